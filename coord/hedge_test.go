package coord

import (
	"testing"

	"shoal/internal/wire"
)

func TestAForwardedReadIsHedged(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	x.held[[2]int{d, a}], x.held[[2]int{b, a}] = true, true
	id := x.begin(d, op("get"))
	x.wait(10)
	x.wait(10)
	if r := x.done[id]; string(r.Value) != "v" {
		t.Fatalf("%+v", r)
	}
}

// An error of the command itself is an answer, so the node does not wait for another.
func TestTheFirstErrorOfAHedgedReadIsItsAnswer(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, op("hset", "f", "v")), wire.OK)
	x.held[[2]int{d, a}], x.held[[2]int{b, a}], x.held[[2]int{d, c}] = true, true, true
	id := x.begin(d, op("get"))
	x.wait(10)
	x.wait(10)
	x.ends(id, wire.Failed)
}

func TestHedgesAreRare(t *testing.T) {
	var p hedger
	for range 10 {
		p.ended()
	}
	if !p.spend() || p.spend() {
		t.Error("one operation in ten may be asked for twice")
	}
	for range 990 {
		p.observe(0)
	}
	for range 9 {
		p.observe(30)
	}
	if d := p.delay(100); d != minHedgeDelay {
		t.Errorf("1 answer in 100 is slow, and others are asked after %d ms", d)
	}
	for range 10 * windowSize {
		p.observe(30)
	}
	if d := p.delay(100); d != 32 {
		t.Errorf("answers take 30 ms, and others are asked after %d ms", d)
	}
	if d := p.delay(20); d != 20 {
		t.Errorf("%d ms", d)
	}
}

func TestAnOwnerThatLagsIsAskedLast(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{a, b}] = true // b is up and does not answer
	id := x.begin(a, plainSet("1"))
	if _, ok := x.done[id]; ok {
		t.Fatal("acknowledged without a second copy")
	}
	x.wait(10)
	x.ends(id, wire.OK)
	for range 100 {
		x.expect(x.do(a, plainSet("2")), wire.OK)
		x.expect(x.do(a, op("get")), wire.OK)
	}
	if h := x.machines[a].Stats.Hedges; h != 1 {
		t.Errorf("%d hedges", h)
	}
	x.held = map[[2]int]bool{}
	x.wait(lagPeriod)
	x.expect(x.do(a, plainSet("3")), wire.OK)
	if v := x.stores[b].rows["k"].Versions; len(v) != 1 || string(v[0].Payload) != "3" {
		t.Errorf("b holds %+v", v)
	}
}

func TestNoReadWaitsForAFirstOwnerThatLags(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("1")), wire.OK)
	x.held[[2]int{b, a}] = true
	id := x.begin(b, op("get"))
	x.wait(10)
	x.ends(id, wire.OK)
	hedges := x.machines[b].Stats.Hedges
	if hedges != 1 {
		t.Fatalf("%d hedges", hedges)
	}
	for range 100 {
		if r := x.do(b, op("get")); string(r.Value) != "1" {
			t.Fatalf("%+v", r)
		}
	}
	if h := x.machines[b].Stats.Hedges; h != hedges {
		t.Errorf("%d hedges", h)
	}
	x.machines[b].View.lagging[x.ids[c]] = x.now + lagPeriod
	x.held = map[[2]int]bool{}
	x.sent = 0
	x.do(b, op("get"))
	if x.sent != 2 {
		t.Errorf("%d messages where all lag", x.sent)
	}
}

func TestForwardedWritesDoNotMeasure(t *testing.T) {
	x := newCluster(t)
	m := x.machines[b]
	for range 200 {
		x.token++
		m.Exec(x.now, x.token, []wire.Op{plainSet("v")})
		sent := lasting(m.Effects().Peers[0].Items)
		m.Reset()
		x.wait(90)
		x.machines[a].Step(x.now, x.ids[b], sent)
		x.settle()
		x.ends(x.token, wire.OK)
	}
	if d := m.hedger.delay(100); d != minHedgeDelay {
		t.Errorf("others are asked after %d ms", d)
	}
}

func TestForwardedWritesSpendNoHedges(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{b, a}] = true
	id := x.begin(b, plainSet("v"))
	saved := x.machines[b].hedger.budget
	for range 5 {
		x.wait(100)
	}
	if m := x.machines[b]; m.Stats.Hedges != 0 || m.hedger.budget != saved {
		t.Errorf("%d hedges, %d of %d saved", m.Stats.Hedges, m.hedger.budget, saved)
	}
	x.wait(500)
	x.ends(id, wire.Uncertain)
}

// A write asks for its acknowledgement from the owner that gets a frame anyway, so that the other copy can be delayed.
func TestAWritePrefersAnOwnerThatAlreadyGetsAFrame(t *testing.T) {
	asked := func(prepare func(x *cluster, m *Machine)) (who []int) {
		x := newCluster(t)
		m := x.machines[a]
		prepare(x, m)
		m.Exec(x.now, 1, []wire.Op{plainSet("v")})
		for _, o := range m.Effects().Peers {
			for _, it := range o.Items {
				if it.Kind == wire.MsgWrite && it.ID != 0 {
					who = append(who, x.index(o.To))
				}
			}
		}
		return who
	}
	for name, test := range map[string]struct {
		prepare func(x *cluster, m *Machine)
		want    int
	}{
		"nobody is sent anything":   {func(*cluster, *Machine) {}, b},
		"the third is answered":     {func(x *cluster, m *Machine) { m.out.send(x.ids[c], wire.MsgAck, 7) }, c},
		"what the third gets waits": {func(x *cluster, m *Machine) { m.out.send(x.ids[c], wire.MsgLease, 7) }, b},
		"the third lags": {func(x *cluster, m *Machine) {
			m.out.send(x.ids[c], wire.MsgAck, 7)
			m.View.lagging[x.ids[c]] = x.now + lagPeriod
		}, b},
	} {
		if who := asked(test.prepare); len(who) != 1 || who[0] != test.want {
			t.Errorf("%s: owners %v are asked, want %d", name, who, test.want)
		}
	}
}

// If a large collection was written while one owner kept a read waiting, the next owner does not send its full state,
// and the reply is based on what that owner has.
func TestAHedgedReadIsNotSentTheKey(t *testing.T) {
	x := filled(t, "rpush")
	x.machines[a].hedger.budget = maxHedgeBudget
	x.held[[2]int{b, a}], x.held[[2]int{c, a}] = true, true
	x.machines[a].View.lagging[x.ids[c]] = x.now + 1 // b is asked
	before := x.bytes
	x.machines[a].Exec(x.now, 1000, []wire.Op{op("llen")})
	x.machines[a].Exec(x.now, 1001, []wire.Op{op("lindex", "-1")})
	x.begin(a, op("rpush", "meanwhile"))
	x.held[[2]int{c, a}] = false
	x.wait(10)
	if x.done[1000].Int != 1001 || string(x.done[1001].Value) != "meanwhile" {
		t.Fatalf("%+v %+v", x.done[1000], x.done[1001])
	}
	if n := x.bytes - before; n > 1500 {
		t.Errorf("they send %d bytes", n)
	}
}

// If the first owner that was asked answers after all, its answer is about the row as it was.
func TestAHedgedReadShowsNothingThatOnlyItsOwnerHas(t *testing.T) {
	x := filled(t, "rpush")
	m := x.machines[a]
	m.hedger.budget = maxHedgeBudget
	m.View.lagging[x.ids[c]] = x.now + 1 // b is asked
	x.held[[2]int{a, b}], x.held[[2]int{a, c}] = true, true
	id := x.begin(a, op("llen"))
	question := m.ops.first().id
	x.begin(a, op("rpush", "nobody hears of it"))
	x.wait(10)
	m.Step(x.now, x.ids[b], []wire.Message{{Kind: wire.MsgRow, ID: question, Flags: wire.FlagSame | wire.FlagInSync}})
	x.settle()
	x.ends(id, wire.OK)
	if x.done[id].Int != 1000 {
		t.Fatalf("%+v", x.done[id])
	}
}
