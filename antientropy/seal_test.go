package antientropy

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

const sealStart, sealAge = 1_800_000_000_000, 500

// sealWorld has two owners and a non-owner of one partition, in which five actors have ended.
type sealWorld struct {
	now     int64
	ids     []ring.NodeID
	sealers []*Sealer
	stores  []*sealStore
	hints   map[ring.NodeID]bool
	ended   []causal.Actor
	all     causal.Actor // the horizon that seals them
	fenced  map[ring.NodeID]bool
}

type sealStore struct {
	memory
	world *sealWorld
}

func (s *sealStore) Renew(ring.Partition) error {
	s.replica.ActorID = causal.NewActor(s.world.now, 7)
	return nil
}

func newSealWorld(t *testing.T, level ring.Level) *sealWorld {
	x := &sealWorld{now: sealStart, hints: map[ring.NodeID]bool{}, fenced: map[ring.NodeID]bool{}}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 2, 1, member(1))
	for id := ring.NodeID(2); id <= 3; id++ {
		next, err := m.WithMember(member(id))
		if err != nil {
			t.Fatal(err)
		}
		m = next
	}
	m = m.AtLevel(level)
	x.ids = append(slices.Clone(m.OwnersOf(0)), m.Fallbacks(0)...)
	for i := range int64(5) {
		x.ended = append(x.ended, causal.NewActor(sealStart-10_000+i, 0))
	}
	x.all = x.ended[4] + 1
	for i, id := range x.ids {
		s := &sealStore{world: x}
		s.replica.ActorID = causal.NewActor(sealStart, uint32(i))
		for _, a := range x.ended {
			s.replica.Clock.Add(causal.Dot{Actor: a, Seq: 1})
		}
		peers := newPeerClocks(id, s)
		peers.install(m)
		c := NewSealer(SealConfig{
			Self: id, Incarnation: s.replica.ActorID, Every: 10, Partitions: 1, Surveys: 1, Timeout: 100, Actors: 2,
			Age: sealAge, Patience: 3000,
		}, s, peers, func(ring.Partition) bool { return x.hints[id] })
		c.Install(m)
		x.sealers, x.stores = append(x.sealers, c), append(x.stores, s)
	}
	for i := range x.ids {
		for j := range x.ids {
			x.connect(i, j)
		}
	}
	x.report()
	return x
}

func (x *sealWorld) connect(i, j int) {
	if i != j {
		x.sealers[i].Connected(x.ids[j], x.sealers[j].cfg.Incarnation)
		x.sealers[i].Up(x.now, x.ids[j])
	}
}

// pass lets time pass in steps of 10 ms, and returns the first owner's horizon.
func (x *sealWorld) pass(ms int64) causal.Actor {
	for end := x.now + ms; x.now < end; x.now += 10 {
		for i, c := range x.sealers {
			c.Tick(x.now)
			x.fenced[x.ids[i]] = x.fenced[x.ids[i]] || len(c.Fenced()) == len(x.ids)
			out := slices.Clone(c.Outs())
			c.Reset()
			for _, o := range out {
				x.sealers[slices.Index(x.ids, o.To)].Step(x.now, x.ids[i], []wire.Message{o.Msg})
			}
		}
	}
	return x.stores[0].replica.Clock.Horizon()
}

// report tells the first owner the second one's durable clock.
func (x *sealWorld) report() {
	second := &x.stores[1].replica
	x.sealers[0].peers.Heard(0, x.ids[1], second.ActorID, &second.Clock, false)
}

func TestEndedActorsAreSealedInOneSurvey(t *testing.T) {
	x := newSealWorld(t, ring.Level4)
	if got := x.pass(1000); got != x.all || x.sealers[0].Stats.Surveys != 1 {
		t.Errorf("horizon %d, want %d; %+v", got, x.all, x.sealers[0].Stats)
	}
	for _, id := range x.ids {
		if !x.fenced[id] {
			t.Errorf("member %d has raised no fence", id)
		}
	}
}

func TestNoActorIsSealedBelowFeatureLevel4(t *testing.T) {
	x := newSealWorld(t, ring.Level3)
	if got := x.pass(1000); got != 0 || x.sealers[0].Stats.Surveys != 0 {
		t.Errorf("horizon %d, %+v", got, x.sealers[0].Stats)
	}
}

func TestSealingWaitsForEveryDot(t *testing.T) {
	for name, obstruct := range map[string]func(x *sealWorld) (undo func()){
		"a member is down": func(x *sealWorld) func() {
			x.sealers[0].Down(x.now, x.ids[2])
			return func() { x.connect(0, 2) }
		},
		"two other members are not connected": func(x *sealWorld) func() {
			x.sealers[1].Down(x.now, x.ids[2])
			return func() { x.connect(1, 2) }
		},
		"a member is connected to an earlier boot": func(x *sealWorld) func() {
			x.sealers[1].Connected(x.ids[2], x.ended[0])
			return func() { x.connect(1, 2) }
		},
		"a non-owner holds a hint": func(x *sealWorld) func() {
			x.hints[x.ids[2]] = true
			return func() { clear(x.hints) }
		},
		"a replica is in a full sync": func(x *sealWorld) func() {
			x.stores[1].replica.Syncing = true
			return func() { x.stores[1].replica.Syncing = false }
		},
		"only another owner has a dot": func(x *sealWorld) func() {
			dot := causal.Dot{Actor: x.ended[0] - 1, Seq: 1}
			x.stores[1].replica.Clock.Add(dot)
			return func() { x.stores[0].replica.Clock.Add(dot) }
		},
		"a sealed actor would have a gap": func(x *sealWorld) func() {
			x.stores[0].replica.Clock.Add(causal.Dot{Actor: x.ended[0], Seq: 3})
			return func() { x.stores[0].replica.Clock.Add(causal.Dot{Actor: x.ended[0], Seq: 2}) }
		},
		"a member's clock is behind the horizon": func(x *sealWorld) func() {
			x.sealers[2].Drift(-60_000)
			return func() { x.sealers[2].Drift(0) }
		},
		"an owner that has to take a new actor ID has a full disk": func(x *sealWorld) func() {
			x.stores[1].replica.ActorID, x.stores[1].full = x.ended[0]-1, true
			return func() { x.stores[1].full = false }
		},
	} {
		x := newSealWorld(t, ring.Level4)
		undo := obstruct(x)
		if got := x.pass(2000); got != 0 {
			t.Errorf("%s: horizon %d", name, got)
		}
		undo()
		if got := x.pass(2000); got != x.all {
			t.Errorf("%s, and then no longer: horizon %d, want %d", name, got, x.all)
		}
	}
}

// A node that has not restarted for a long time must not hold the horizon back.
func TestAnOwnerBelowTheHorizonTakesANewActorIDFirst(t *testing.T) {
	x := newSealWorld(t, ring.Level4)
	x.stores[1].replica.ActorID = x.ended[0] - 1
	if got := x.pass(sealAge); got != 0 {
		t.Errorf("horizon %d while a proposal of the old actor may be in flight", got)
	}
	if got := x.pass(1000); got != x.all || x.stores[1].replica.ActorID < got || x.sealers[1].Stats.Renewed != 1 {
		t.Errorf("horizon %d, actor ID %d, %+v", got, x.stores[1].replica.ActorID, x.sealers[1].Stats)
	}
}

func TestANewActorIDWaitsForWritesInProgressButNotForever(t *testing.T) {
	x := newSealWorld(t, ring.Level4)
	x.stores[1].replica.ActorID = x.ended[0] - 1
	x.sealers[1].Writing = func(ring.Partition) bool { return true }
	x.pass(2900)
	if x.sealers[1].Stats.Renewed != 0 {
		t.Error("the owner has not waited")
	}
	if got := x.pass(1000); got != x.all {
		t.Errorf("horizon %d, want %d", got, x.all)
	}
}

// The tombstone of such a row would never be stable.
func TestAHorizonThatOnlyARowHasIsRaisedAgain(t *testing.T) {
	x := newSealWorld(t, ring.Level4)
	x.pass(1000)
	lost := x.all + 100
	x.sealers[0].Blocking = func(ring.Partition) causal.Vector { return causal.Vector{{Seq: uint64(lost)}} }
	if got := x.pass(1000); got != lost {
		t.Errorf("horizon %d, want %d", got, lost)
	}
}

func TestAHorizonStaysBelowAnActorAtWorkIfEnoughHaveEndedThere(t *testing.T) {
	x := newSealWorld(t, ring.Level4)
	x.stores[1].replica.ActorID = x.ended[3]
	x.report()
	if got := x.pass(2000); got != x.ended[2]+1 || x.sealers[1].Stats.Renewed != 0 {
		t.Errorf("horizon %d, want %d; %+v", got, x.ended[2]+1, x.sealers[1].Stats)
	}
}

func TestAHorizonIsSettledOnceNoConcurrentWriteCanLackIt(t *testing.T) {
	x := newSealWorld(t, ring.Level4)
	first, second := &x.stores[0].replica, &x.stores[1].replica
	want := func(horizon causal.Actor, when string) {
		t.Helper()
		x.report()
		x.pass(100)
		if got := x.sealers[0].Settled(0); got != horizon {
			t.Errorf("%s: %d, want %d", when, got, horizon)
		}
	}
	want(0, "only the first owner has the horizon")
	second.Clock.Add(causal.Dot{Actor: second.ActorID, Seq: 1})
	second.Clock.Union(&first.Clock)
	want(0, "the second owner has written before it had the horizon")
	first.Clock.Union(&second.Clock)
	want(x.all, "the first owner has that write")
}
