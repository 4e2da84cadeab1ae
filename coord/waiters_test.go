package coord

import (
	"bytes"
	"math/rand"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// waitWorld is a set of nodes whose clients block on keys. Each key is a list, modelled by its length.
type waitWorld struct {
	t     *testing.T
	r     *rand.Rand
	now   int64
	nodes []*Waiters
	first ring.NodeID // who coordinates
	up    map[[2]ring.NodeID]bool
	wires map[[2]ring.NodeID][]wire.Message
	items map[string]int
	waits []*client
	got   []*client // in the order in which they got something
	runs  []run
}

// client is a blocked client, with its node and ID.
type client struct {
	node int
	id   uint64
	keys [][]byte
}

// run is the command of a client, on its way to the coordinator.
type run struct {
	*client
	key int
}

func newWaitWorld(t *testing.T, seed int64) *waitWorld {
	h := &waitWorld{
		t: t, r: rand.New(rand.NewSource(seed)), now: 1_000_000, up: map[[2]ring.NodeID]bool{},
		wires: map[[2]ring.NodeID][]wire.Message{}, items: map[string]int{},
	}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 1, member(1))
	for id := ring.NodeID(2); id <= 3; id++ {
		m, _ = m.WithMember(member(id))
	}
	h.first = m.OwnersOf(0)[0]
	for id := ring.NodeID(1); id <= 3; id++ {
		row := func(ref wire.Ref) (c causal.Row, _ error) {
			for i := range h.items[string(ref.Key)] {
				c = c.Add(causal.Version{Dot: causal.Dot{Actor: 1, Seq: uint64(i + 1)}, Kind: causal.KindList})
			}
			return c, nil
		}
		w := NewWaiters(id, row, func(wire.Ref) ring.NodeID { return h.reaches(id) })
		w.Install(m)
		h.nodes = append(h.nodes, w)
	}
	for a := range ring.NodeID(3) {
		for b := range a {
			h.link(a+1, b+1, true)
		}
	}
	return h
}

// reaches returns the coordinator, as far as a node knows.
func (h *waitWorld) reaches(id ring.NodeID) ring.NodeID {
	if id == h.first || h.up[[2]ring.NodeID{id, h.first}] {
		return h.first
	}
	return id
}

func (h *waitWorld) link(a, b ring.NodeID, up bool) {
	for _, x := range [][2]ring.NodeID{{a, b}, {b, a}} {
		h.up[x] = up
		h.wires[x] = nil
		if up {
			h.nodes[x[0]-1].Up(h.now, x[1])
		} else {
			h.nodes[x[0]-1].Down(h.now, x[1])
		}
	}
}

func (h *waitWorld) wait(node int, keys ...string) *client {
	g := &client{node: node}
	for _, k := range keys {
		g.keys = append(g.keys, []byte(k))
	}
	if g.id = h.nodes[node].Wait(h.now, types.Wait{Kind: causal.KindList, Keys: g.keys}); g.id == 0 {
		h.t.Fatal("no place")
	}
	h.waits = append(h.waits, g)
	h.settle()
	return g
}

func (h *waitWorld) push(key string, n int) {
	h.items[key] += n
	for _, w := range h.nodes {
		w.Changed([]byte(key))
	}
	h.settle()
}

// settle ends the tick of every node.
func (h *waitWorld) settle() {
	for i, w := range h.nodes {
		w.Settle()
		for _, o := range w.Outs() {
			if x := [2]ring.NodeID{ring.NodeID(i + 1), o.To}; h.up[x] {
				h.wires[x] = append(h.wires[x], o.Msg)
			}
		}
		w.Reset()
		for _, t := range w.Turns() {
			at := slices.IndexFunc(h.waits, func(g *client) bool { return g.node == i && g.id == t.ID })
			if at < 0 {
				h.t.Fatal("a turn of somebody who has left")
			}
			h.runs = append(h.runs, run{h.waits[at], t.Key})
		}
	}
}

// step runs one event: a link delivers its messages, or the oldest command takes an item. It returns false if there is
// none.
func (h *waitWorld) step() bool {
	var links [][2]ring.NodeID
	for a := range ring.NodeID(3) {
		for b := range ring.NodeID(3) {
			if x := [2]ring.NodeID{a + 1, b + 1}; len(h.wires[x]) > 0 {
				links = append(links, x)
			}
		}
	}
	switch n := h.r.Intn(len(links) + 1); {
	case n < len(links):
		x := links[n]
		items := h.wires[x]
		h.wires[x] = nil
		h.nodes[x[1]-1].Step(h.now, x[0], items)
	case len(h.runs) > 0:
		x := h.runs[0]
		h.runs = h.runs[1:]
		key := string(x.keys[x.key])
		if h.items[key] == 0 {
			h.nodes[x.node].Missed(h.now, x.id, h.r.Intn(4) == 0)
			break
		}
		h.nodes[x.node].Leave(h.now, x.id)
		h.waits = slices.DeleteFunc(h.waits, func(g *client) bool { return g == x.client })
		h.got = append(h.got, x.client)
		h.push(key, -1)
	case len(links) == 0:
		return false
	}
	h.settle()
	return true
}

// quiet runs all events, and lets time pass.
func (h *waitWorld) quiet(ms int64) {
	for end := h.now + ms; h.now < end; h.now += 100 {
		for _, w := range h.nodes {
			w.Tick(h.now)
		}
		h.settle()
		for h.step() {
		}
	}
}

func TestTheLongestWaitIsServedFirst(t *testing.T) {
	for seed := range int64(50) {
		h := newWaitWorld(t, seed)
		var all []*client
		for i := range 9 {
			h.now++
			all = append(all, h.wait(i%3, "k"))
			h.quiet(100)
		}
		for range 9 {
			h.push("k", 1)
			h.quiet(100)
		}
		if !slices.Equal(h.got, all) {
			t.Fatalf("seed %d: served %d, in another order", seed, len(h.got))
		}
	}
}

// The queue is ordered by waiting time, even after a change of coordinator.
func TestTheQueueOrderOutlivesTheCoordinator(t *testing.T) {
	h := newWaitWorld(t, 1)
	first := h.first
	others := slices.DeleteFunc([]ring.NodeID{1, 2, 3}, func(id ring.NodeID) bool { return id == first })
	var all []*client
	for i := range 6 {
		h.now++
		all = append(all, h.wait(int(others[i%2]-1), "k"))
		h.quiet(100)
	}
	h.first = others[0]
	h.link(first, others[0], false)
	h.link(first, others[1], false)
	h.quiet(1000)
	h.push("k", 3)
	h.quiet(1000)
	early := func(g *client) bool { return slices.Contains(all[:3], g) }
	if len(h.got) != 3 || slices.ContainsFunc(h.got, func(g *client) bool { return !early(g) }) {
		t.Fatalf("%d served, or others than the first", len(h.got))
	}
}

// A client whose node is paused does not delay the others for long.
func TestATurnIsLost(t *testing.T) {
	h := newWaitWorld(t, 1)
	h.wait(0, "k")
	h.now++
	h.wait(1, "k")
	h.quiet(100)
	h.push("k", 1)
	for len(h.runs) == 0 && h.step() {
	}
	h.runs = nil
	h.quiet(2000)
	if len(h.got) != 1 || h.got[0].node != 1 {
		t.Fatalf("%d served", len(h.got))
	}
}

// No client stays blocked while the list has an item, whatever the losses, ring changes and network partitions.
func TestNoClientStaysBlockedOnANonEmptyList(t *testing.T) {
	served := 0
	for seed := range int64(300) {
		h := newWaitWorld(t, seed)
		keys := []string{"k", "l", "m"}
		for range 60 {
			h.now += int64(h.r.Intn(300))
			switch h.r.Intn(10) {
			case 0:
				a := ring.NodeID(h.r.Intn(3))
				h.link(a+1, (a+1)%3+1, h.r.Intn(2) == 0)
			case 1:
				h.first = ring.NodeID(h.r.Intn(3) + 1)
			case 2, 3, 4:
				h.wait(h.r.Intn(3), keys[h.r.Intn(3):]...)
			case 5, 6:
				h.push(keys[h.r.Intn(3)], 1+h.r.Intn(3))
			default:
				for range h.r.Intn(10) {
					h.step()
				}
			}
		}
		for a := range ring.NodeID(3) {
			h.link(a+1, (a+1)%3+1, true)
		}
		h.quiet(2 * renewEvery)
		for _, g := range h.waits {
			for _, key := range g.keys {
				if h.items[string(key)] > 0 {
					t.Fatalf("seed %d: a client waits for %s, which has %d items", seed, key, h.items[string(key)])
				}
			}
		}
		served += len(h.got)
	}
	if served < 1000 {
		t.Fatalf("only %d were served", served)
	}
}

// A client that times out continues at once, possibly before the tick in which it left has ended.
func TestAClientThatLeftMayReuseItsBuffer(t *testing.T) {
	h := newWaitWorld(t, 1)
	w, key := h.nodes[h.first%3], []byte("jobs") // not the coordinator
	id := w.Wait(h.now, types.Wait{Kind: causal.KindList, Keys: [][]byte{key}})
	w.Reset()
	w.Leave(h.now, id)
	copy(key, "PING")
	if it := w.Outs()[0].Msg; it.Kind != wire.MsgLeave || string(it.Key) != "jobs" {
		t.Errorf("it leaves the line of %q", it.Key)
	}
}

func TestATurnThatArrivesDuringARunGetsItsOwnRun(t *testing.T) {
	h := newWaitWorld(t, 1)
	remote := int(h.first) % 3 // the node after the coordinator
	c, w := h.wait(remote, "jobs"), h.nodes[remote]
	turn := []wire.Message{{Kind: wire.MsgTurn, ID: c.id, Key: []byte("jobs")}}
	w.Step(h.now, h.first, turn)
	if got := w.Turns(); len(got) != 1 {
		t.Fatalf("the first turn starts %d runs, want 1", len(got))
	}
	w.Step(h.now, h.first, turn)
	if got := w.Turns(); len(got) != 0 {
		t.Fatalf("the second turn starts %d runs beside the first, want none", len(got))
	}
	w.Missed(h.now, c.id, false)
	if got := w.Turns(); len(got) != 1 || len(w.Outs()) != 0 {
		t.Fatalf("after the miss: %d runs and %d messages, want 1 run and no report of a miss", len(got), len(w.Outs()))
	}
	w.Missed(h.now, c.id, false)
	if got := w.Turns(); len(got) != 0 || len(w.Outs()) != 1 {
		t.Fatalf("after the second miss: %d runs and %d messages, want only the report", len(got), len(w.Outs()))
	}
}

func TestAJointRunUsesAllTurns(t *testing.T) {
	h := newWaitWorld(t, 1)
	m := h.nodes[h.first%3] // not the coordinator
	var keys [][]byte
	var turns []wire.Message
	for i := range 2 * maxScannedKeys {
		keys = append(keys, []byte{byte(i)})
	}
	id := m.Wait(h.now, types.Wait{Kind: causal.KindStream, Keys: keys, Joint: true})
	for _, key := range keys {
		turns = append(turns, wire.Message{Kind: wire.MsgTurn, ID: id, Key: key})
	}
	m.Reset()
	m.Step(h.now, h.first, turns)
	runs := 0
	for len(m.Turns()) > 0 {
		runs++
		m.Missed(h.now, id, false)
	}
	if runs != 1 {
		t.Errorf("%d turns take %d runs", len(turns), runs)
	}
	var queued [][]byte
	for _, o := range m.Outs() {
		if o.Msg.Kind == wire.MsgAwait {
			queued = append(queued, o.Msg.Key)
		}
	}
	if !slices.EqualFunc(queued, keys, bytes.Equal) {
		t.Errorf("the client waits again for %v", queued)
	}
}

// One transaction fills both keys, the client's second one first.
func TestAClientIsServedFromTheFirstOfItsKeys(t *testing.T) {
	for node := range 3 {
		h := newWaitWorld(t, 1)
		waiting, coordinator := h.nodes[node], h.nodes[h.first-1]
		send := func(from, to *Waiters) {
			var frame []wire.Message
			for _, out := range from.Outs() {
				frame = append(frame, out.Msg)
			}
			from.Reset()
			to.Step(h.now, from.self, frame)
		}
		id := waiting.Wait(h.now, types.Wait{Kind: causal.KindList, Keys: [][]byte{[]byte("high"), []byte("low")}})
		send(waiting, coordinator)
		coordinator.Settle()
		for _, key := range []string{"low", "high"} {
			h.items[key]++
			coordinator.Changed([]byte(key))
		}
		coordinator.Settle()
		send(coordinator, waiting)
		if turns := waiting.Turns(); !slices.Equal(turns, []Turn{{ID: id, Key: 0}}) {
			t.Errorf("the client at node %d has the turns %v", node, turns)
		}
	}
}
