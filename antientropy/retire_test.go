package antientropy

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// retireWorld is a set of members with Retirers, owners first. The test delivers their messages.
type retireWorld struct {
	t        *testing.T
	now      int64
	ids      []ring.NodeID
	retirers []*Retirer
	stores   []*hashStore
	hints    map[ring.NodeID]bool
	alter    func(from, to int, msg *wire.Message) (lost bool)
	fenced   [][]causal.Actor
}

const over causal.Actor = 5 // the actor to retire

// newRetireWorld makes n members, of which the first two own the only partition.
func newRetireWorld(t *testing.T, n int) *retireWorld {
	x := &retireWorld{t: t, now: 1000, hints: map[ring.NodeID]bool{}}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 2, 1, member(1))
	for id := ring.NodeID(2); int(id) <= n; id++ {
		next, err := m.WithMember(member(id))
		if err != nil {
			t.Fatal(err)
		}
		m = next
	}
	x.ids = append(slices.Clone(m.OwnersOf(0)), m.Fallbacks(0)...)
	for i, id := range x.ids {
		s := &hashStore{
			memory: memory{rows: map[string]causal.Row{}, corrupt: map[string]bool{}}, actor: causal.Actor(10 + i),
		}
		s.replica.ActorID = s.actor
		peers := newPeerClocks(id, s)
		peers.install(m)
		blocking := func(ring.Partition) (v causal.Vector) {
			for _, row := range s.rows { // order-free: joined
				if len(row.Versions) == 0 || row.Versions[0].Kind == causal.KindTombstone {
					v = v.Join(row.Vector)
				}
			}
			return v
		}
		c := NewRetirer(RetireConfig{
			Self: id, Incarnation: causal.Actor(100 + i), Every: 10, After: 100, Timeout: 1000, Rows: 3, Partitions: 4,
			Actors: 2,
		}, s, peers, blocking, func(ring.Partition) bool { return x.hints[id] })
		c.Install(m)
		x.retirers, x.stores = append(x.retirers, c), append(x.stores, s)
	}
	x.fenced = make([][]causal.Actor, n)
	for i := range x.ids {
		for j := range x.ids {
			x.connect(i, j)
		}
	}
	for i := range 2 {
		x.retirers[i].peers.Heard(0, x.ids[1-i], x.stores[1-i].actor, &causal.Clock{}, false)
	}
	return x
}

// boot gives a member another incarnation, and tells nobody.
func (x *retireWorld) boot(i int, incarnation causal.Actor) {
	x.retirers[i].cfg.Incarnation, x.retirers[i].roll.boots[x.ids[i]] = incarnation, incarnation
}

// connect tells i of a connection with the present boot of j.
func (x *retireWorld) connect(i, j int) {
	if i != j {
		x.retirers[i].Connected(x.ids[j], x.retirers[j].cfg.Incarnation)
		x.retirers[i].Up(x.now, x.ids[j])
	}
}

// pass lets time pass in steps of 10 ms.
func (x *retireWorld) pass(ms int64) {
	for end := x.now + ms; x.now < end; x.now += 10 {
		for i, c := range x.retirers {
			c.Tick(x.now)
			x.fenced[i] = append(x.fenced[i], c.Fenced()...)
			out := slices.Clone(c.Outs())
			c.Reset()
			for _, o := range out {
				to := slices.Index(x.ids, o.To)
				if x.alter == nil || !x.alter(i, to, &o.Msg) {
					x.retirers[to].Step(x.now, x.ids[i], []wire.Message{o.Msg})
					x.fenced[to] = append(x.fenced[to], x.retirers[to].Fenced()...)
					x.retirers[to].fenced = nil
				}
			}
		}
	}
}

func (x *retireWorld) hold(i int, seqs ...uint64) {
	for _, n := range seqs {
		x.stores[i].replica.Mark([]causal.Dot{{Actor: over, Seq: n}})
	}
}

func (x *retireWorld) bases(want ...uint64) {
	x.t.Helper()
	for i, n := range want {
		if got := x.stores[i].replica.Clock.Base(over); got != n {
			x.t.Errorf("owner %d: base %d, want %d", i, got, n)
		}
	}
}

// Each scan takes several times the timeout of a survey.
func TestAnActorIsRetiredInALargePartition(t *testing.T) {
	x := newRetireWorld(t, 3)
	for owner := range 2 {
		x.hold(owner, 1, 4)
		for i := range 1000 * (owner + 1) {
			x.stores[owner].rows[fmt.Sprint("key", i)] = causal.Row{}
		}
	}
	x.pass(20_000)
	x.bases(4, 4)
}

func TestAnActorWithAPermanentGapIsRetired(t *testing.T) {
	x := newRetireWorld(t, 3)
	x.hold(0, 1, 4)
	x.hold(1, 1, 4)
	x.pass(60)
	x.bases(1, 1) // the gap may still be filled
	x.pass(200)
	x.bases(4, 4)
	if s := x.retirers[0].Stats; s.Surveys != 1 || s.Completed != 1 || s.Retired != 1 {
		t.Errorf("%+v", s)
	}
	for i := range x.ids {
		if !slices.Contains(x.fenced[i], over) {
			t.Errorf("member %d has fenced %v", i, x.fenced[i])
		}
	}
	x.pass(2000)
	if n := x.retirers[0].Stats.Surveys + x.retirers[1].Stats.Surveys; n != 1 {
		t.Errorf("%d surveys", n)
	}
}

// A dot that was superseded before any other replica saw it is in vectors but in no clock, and blocks the row's GC.
func TestAnActorNamedOnlyByAVectorIsRetired(t *testing.T) {
	x := newRetireWorld(t, 3)
	dead := causal.Row{}.Add(causal.Version{Dot: causal.Dot{Actor: 77, Seq: 1}, Kind: causal.KindTombstone})
	dead.Vector = causal.Vector{{Actor: over, Seq: 6}}.Join(dead.Vector)
	for i := range 10 { // more than a slice
		x.stores[1].rows[string(rune('a'+i))] = causal.Row{}
	}
	x.stores[1].rows["k"] = dead
	x.hold(0, 1)
	x.hold(1, 1)
	x.pass(500)
	x.bases(6, 6)
}

// A dot that only one member holds still exists. An owner that lacks it does not retire the actor, and accepts it
// later.
func TestAnOwnerThatLacksAnExistingDotDoesNotRetire(t *testing.T) {
	x := newRetireWorld(t, 3)
	x.hold(0, 1, 4)
	x.hold(1, 1, 2, 4)
	x.hold(2, 3) // not an owner, but it still has a replica
	x.pass(500)
	x.bases(1, 2)
	x.hold(0, 2)
	x.hold(1, 3)
	x.pass(1000)
	x.bases(2, 4)
	x.hold(0, 3)
	x.bases(4, 4)
}

// An actor that may still issue dots is not retired. Its own node decides that.
func TestACurrentActorIsNotRetired(t *testing.T) {
	x := newRetireWorld(t, 3)
	x.hold(0, 4)
	x.stores[1].replica.ActorID = over
	x.pass(1000)
	x.bases(0, 0)
	if s := x.retirers[0].Stats; s.Surveys == 0 || s.Refused == 0 {
		t.Errorf("%+v", s)
	}
	x.retirers[0].peers.Heard(0, x.ids[1], over, &causal.Clock{}, false)
	n := x.retirers[0].Stats.Surveys
	x.pass(1000)
	if x.retirers[0].Stats.Surveys != n {
		t.Error("asked although the life is known to be current")
	}
}

// Every member must answer a survey. A member that does not answer, or that holds a hint, may hold the dot.
func TestEveryMemberMustAnswer(t *testing.T) {
	for name, prevent := range map[string]func(x *retireWorld) (undo func()){
		"down": func(x *retireWorld) func() {
			x.retirers[0].Down(x.now, x.ids[2])
			x.retirers[1].Down(x.now, x.ids[2])
			return func() { x.connect(0, 2); x.connect(1, 2) }
		},
		"silent": func(x *retireWorld) func() {
			x.alter = func(from, _ int, msg *wire.Message) bool { return from == 2 && msg.Kind == wire.MsgActorKnown }
			return func() { x.alter = nil }
		},
		"hint": func(x *retireWorld) func() {
			x.hints[x.ids[2]] = true
			return func() { x.hints[x.ids[2]] = false }
		},
		"filling": func(x *retireWorld) func() {
			x.stores[2].replica.Syncing = true
			return func() { x.stores[2].replica.Syncing = false }
		},
		"other map": func(x *retireWorld) func() {
			r := *x.retirers[2].ring
			r.Epoch++
			x.retirers[2].Install(&r)
			return func() { x.retirers[2].Install(x.retirers[0].ring) }
		},
	} {
		x := newRetireWorld(t, 3)
		x.hold(0, 4)
		undo := prevent(x)
		x.pass(2500)
		x.bases(0, 0)
		undo()
		x.pass(2500)
		x.bases(4, 0)
		if t.Failed() {
			t.Fatal(name)
		}
	}
}

// A member that is still connected to an earlier boot may receive the actor's dots over that connection. It therefore
// answers only after the connection has closed.
func TestAConnectionToAnEarlierBootPreventsRetirement(t *testing.T) {
	x := newRetireWorld(t, 3)
	x.hold(0, 4)
	x.boot(1, 201) // it has booted: member 2 has not noticed
	x.connect(0, 1)
	x.pass(1000)
	x.bases(0, 0)
	if x.retirers[0].Stats.Refused == 0 {
		t.Error("member 2 has answered")
	}
	x.retirers[2].Down(x.now, x.ids[1])
	x.pass(1000)
	x.bases(4)
}

// A member that restarts during a survey may have lost dots that it reported.
func TestASurveyEndsWithAConnection(t *testing.T) {
	x := newRetireWorld(t, 3)
	x.hold(0, 4)
	x.alter = func(from, _ int, msg *wire.Message) bool { return from == 2 }
	x.pass(150)
	if x.retirers[0].survey == nil || len(x.retirers[0].survey.actors[0].left) != 1 {
		t.Fatal("nothing is asked")
	}
	late := wire.Message{
		Kind: wire.MsgActorKnown, ID: x.retirers[0].survey.actors[0].id, ActorID: over, Clock: &causal.Clock{},
	}
	x.retirers[0].Down(x.now, x.ids[2])
	x.connect(0, 2)
	x.retirers[0].Step(x.now, x.ids[2], []wire.Message{late})
	x.bases(0)
}

// An old actor of a process that is still running is not fenced, because that would cut off its node.
func TestARenewedActorIsNotFenced(t *testing.T) {
	x := newRetireWorld(t, 3)
	x.boot(1, over)
	x.connect(0, 1)
	x.connect(2, 1)
	x.hold(0, 4)
	x.pass(500)
	x.bases(4)
	for i, f := range x.fenced {
		if len(f) != 0 {
			t.Errorf("member %d has fenced %v", i, f)
		}
	}
}

// Duplicate, late and invalid messages do no harm.
func TestInvalidRetirementMessages(t *testing.T) {
	x := newRetireWorld(t, 2)
	dots := causal.Upto(over, 4)
	x.hold(0, 1, 2, 3, 4, 7)
	for _, msg := range []wire.Message{
		// below the known dots
		{Kind: wire.MsgRetireActor, ActorID: over, Digest: 3, Clock: &dots},
		// the current actor
		{Kind: wire.MsgRetireActor, ActorID: x.stores[0].actor, Digest: 9, Clock: &causal.Clock{}},
		// an unknown partition
		{Kind: wire.MsgRetireActor, Partition: 9, ActorID: over, Digest: 9, Clock: &causal.Clock{}},
		// not asked
		{Kind: wire.MsgActorKnown, ID: 1, ActorID: over, Clock: &causal.Clock{}},
		// an unknown partition
		{Kind: wire.MsgActor, Partition: 9, ActorID: over, Digest: 2, Repair: &wire.Repair{}},
	} {
		x.retirers[0].Step(x.now, x.ids[1], []wire.Message{msg})
	}
	x.bases(4)
	if c := &x.stores[0].replica.Clock; c.Contains(causal.Dot{Actor: x.stores[0].actor, Seq: 1}) ||
		len(x.retirers[0].Outs()) != 0 {
		t.Fatalf("%+v", c)
	}
}
