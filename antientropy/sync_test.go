package antientropy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// memory is a Store of one partition's replica.
type memory struct {
	replica causal.Replica
	rows    map[string]causal.Row
	log     []wire.LogEntry
	corrupt map[string]bool
	broken  bool // the log breaks off
	synced  *causal.Clock
	full    bool
	passing error // a transient error that the corrupt rows return instead
}

func (s *memory) Replica(ring.Partition) *causal.Replica { return &s.replica }

func (s *memory) Full() bool { return s.full }

func (s *memory) Durable(ring.Partition) *causal.Clock {
	if s.synced != nil {
		return s.synced
	}
	return &s.replica.Clock
}

// sync makes the clock durable. Until the first call, the whole clock counts as durable.
func (s *memory) sync() {
	c := s.replica.Clock.Clone()
	s.synced = &c
}

func (s *memory) Row(ref wire.Ref) (causal.Row, error) {
	if s.corrupt[string(ref.Key)] {
		return causal.Row{}, cmp.Or(s.passing, causal.ErrUnreadable)
	}
	return s.replica.View(s.rows[string(ref.Key)]), nil
}

func (s *memory) Look(ref wire.Ref) (causal.Row, error) {
	row, err := s.Row(ref)
	return row.ToLarge(1), err
}

func (s *memory) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	s.rows[string(ref.Key)] = row
	s.Mark(ref, dots)
}

func (s *memory) Mark(ref wire.Ref, dots []causal.Dot) {
	s.replica.Mark(dots)
	for _, d := range dots {
		s.log = append(s.log, wire.LogEntry{Dot: d, Slot: ref.Slot, Key: ref.Key})
	}
}

func (s *memory) Flush(_ ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.replica.Flush(dropped)
	s.replica.Mark([]causal.Dot{dot})
	s.log = append(s.log, wire.LogEntry{Dot: dot, Dropped: dropped})
}

func (s *memory) SetLearner(g causal.Learner, _ ...ring.Partition) error {
	s.replica.Learner, s.replica.Syncing = g, g != causal.NoLearner
	return nil
}

func (s *memory) AdoptClock(_ ring.Partition, c *causal.Clock) { s.replica.Clock.Union(c) }

func (s *memory) Log(_ ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	slices.SortFunc(s.log, func(x, y wire.LogEntry) int { return x.Dot.Compare(y.Dot) })
	for _, e := range s.log {
		if !lacks.Contains(e.Dot) && !fn(e) {
			return nil
		}
	}
	if s.broken {
		return errors.New("checksum")
	}
	return nil
}

// write is a plain SET of this replica.
func (s *memory) write(key string) causal.Dot {
	row := s.rows[key]
	d := s.replica.Next()
	row = row.Discard(row.Context()).Add(causal.Version{Dot: d, Kind: causal.KindString, Payload: []byte(key)})
	s.Put(wire.Ref{Key: []byte(key)}, row, []causal.Dot{d})
	return d
}

// owners is a set of Syncers for one partition. The test delivers their messages.
type owners struct {
	now     int64
	ids     []ring.NodeID
	syncers []*Syncer
	stores  []*memory
	heard   func(*wire.Message) // sees each delivered message; may be nil
}

func newOwners(t *testing.T, n, w int, trusted bool, change func(*Config)) *owners {
	x := &owners{now: 1000}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, n, 1, member(1))
	for id := ring.NodeID(2); int(id) <= n; id++ {
		next, err := m.WithMember(member(id))
		if err != nil {
			t.Fatal(err)
		}
		m = next
	}
	x.ids = m.OwnersOf(0)
	for i, id := range x.ids {
		s := &memory{rows: map[string]causal.Row{}, corrupt: map[string]bool{}}
		s.replica.ActorID = causal.Actor(10 + i)
		cfg := Config{Self: id, Every: 1000, Retry: 100, W: ring.Quorum(w),
			MaxEntries: 100, MaxBytes: 1 << 20, MaxInFlight: 10}
		if change != nil {
			change(&cfg)
		}
		p := New(cfg, s)
		p.Install(x.now, m, func(ring.Partition) bool { return trusted })
		x.syncers, x.stores = append(x.syncers, p), append(x.stores, s)
	}
	return x
}

func member(id ring.NodeID) ring.Member {
	return ring.Member{
		ID: id, Name: fmt.Sprint("n", id), Client: fmt.Sprintf("h:%d", id), Peer: fmt.Sprintf("h:%d", 100+id),
		Weight: 1,
	}
}

// connect connects two owners.
func (x *owners) connect(i, j int) {
	x.syncers[i].Up(x.now, x.ids[j])
	x.syncers[j].Up(x.now, x.ids[i])
}

// settle sends requests and delivers messages until none is left.
func (x *owners) settle() {
	for quiet := false; !quiet; {
		quiet = true
		for i, p := range x.syncers {
			p.Tick(x.now)
			out := slices.Clone(p.Outs())
			p.Reset()
			for _, o := range out {
				quiet = false
				if x.heard != nil {
					x.heard(&o.Msg)
				}
				x.syncers[slices.Index(x.ids, o.To)].Step(x.now, x.ids[i], []wire.Message{o.Msg})
			}
		}
	}
}

func (x *owners) has(i int, key string, d causal.Dot) bool {
	return x.stores[i].rows[key].Find(d) != nil
}

func TestAnOwnerFetchesMissedWrites(t *testing.T) {
	x := newOwners(t, 2, 2, true, nil)
	old, last, other := x.stores[0].write("k"), x.stores[0].write("k"), x.stores[1].write("j")
	x.connect(0, 1)
	x.settle()
	if !x.has(1, "k", last) || !x.has(0, "j", other) {
		t.Fatal("a version is missing")
	}
	for i, s := range x.stores {
		for _, d := range []causal.Dot{old, last, other} {
			if !s.replica.Clock.Contains(d) {
				t.Errorf("owner %d has not processed %v", i, d)
			}
		}
	}
}

// A request that carried another one's clock could claim dots that were only skimmed. Its answer would lack them, and
// its clock would be adopted all the same.
func TestAQueuedRequestKeepsItsClock(t *testing.T) {
	x := newOwners(t, 3, 2, true, func(c *Config) { c.MaxInFlight = 3 })
	x.connect(0, 1)
	x.connect(0, 2)
	m := x.syncers[0]
	first, second := m.syncs[0][0].peer, m.syncs[0][1].peer
	m.Fetch(x.now, 0, second)
	dot := x.stores[0].write("k")
	m.Fetch(x.now+1, 0, first)
	m.Tick(x.now + 1)
	if m.syncs[0][0].peer != second {
		t.Fatal("the syncs were not sorted")
	}
	has := map[ring.NodeID]bool{}
	for _, o := range m.Outs() {
		if o.Msg.Kind == wire.MsgSync {
			has[o.To] = o.Msg.Clock.Contains(dot)
		}
	}
	if len(has) != 2 || !has[first] || has[second] {
		t.Errorf("only the request to %v may have the dot: %v", first, has)
	}
}

func TestALargeAnswerComesInPieces(t *testing.T) {
	x := newOwners(t, 2, 2, false, func(c *Config) { c.MaxEntries = 3 })
	for i := range 10 {
		x.stores[0].write(fmt.Sprint("k", i))
	}
	x.connect(0, 1)
	x.settle()
	if len(x.stores[1].rows) != 10 || !x.syncers[1].InSync(0) {
		t.Fatalf("%d of 10 rows, whole: %v", len(x.stores[1].rows), x.syncers[1].InSync(0))
	}
	if n := x.syncers[0].Stats.Answers; n < 4 {
		t.Fatalf("%d answers", n)
	}
}

// Only an answer that left nothing out carries the clock.
func TestAnIncompleteAnswerHasNoClock(t *testing.T) {
	x := newOwners(t, 2, 2, true, func(c *Config) { c.MaxEntries = 1 })
	x.stores[0].write("k")
	x.stores[0].write("j")
	x.syncers[0].Step(x.now, x.ids[1], []wire.Message{{Kind: wire.MsgSync, ID: 5, Clock: new(causal.Clock)}})
	if msg := x.syncers[0].Outs()[0].Msg; msg.Has(wire.FlagComplete) || msg.Clock != nil || len(msg.Entries) != 1 {
		t.Fatalf("%+v", msg)
	}
}

// An answer to an earlier request, under any actor ID or connection, is dropped entirely. Its clock does not belong to
// the clock in the current request.
func TestAnAnswerToAnotherRequestIsDropped(t *testing.T) {
	x := newOwners(t, 2, 2, true, nil)
	d := x.stores[0].write("k")
	answer := x.answered(1, 0)
	x.syncers[1].Up(x.now, x.ids[0])
	x.syncers[1].Tick(x.now)
	x.syncers[1].Step(x.now, x.ids[0], []wire.Message{answer})
	if x.stores[1].replica.Clock.Contains(d) || x.syncers[1].Current(0) {
		t.Fatal("the late answer was taken")
	}
}

// answered lets one owner send a request to another, and returns the answer.
func (x *owners) answered(from, to int) wire.Message {
	x.syncers[from].Up(x.now, x.ids[to])
	x.syncers[from].Tick(x.now)
	msg := x.syncers[from].Outs()[0].Msg
	x.syncers[from].Reset()
	x.syncers[to].Step(x.now, x.ids[from], []wire.Message{msg})
	defer x.syncers[to].Reset()
	return x.syncers[to].Outs()[0].Msg
}

// An answer that is large or on a slow link is still accepted. Retries repeat the same request, with backoff.
func TestASlowAnswer(t *testing.T) {
	x := newOwners(t, 2, 2, true, func(c *Config) { c.MaxInFlight = 1 })
	d := x.stores[0].write("k")
	answer, again := x.answered(1, 0), 0
	for range 300 {
		x.now += 10
		x.syncers[1].Tick(x.now)
		again += len(x.syncers[1].Outs())
		x.syncers[1].Reset()
	}
	x.syncers[1].Step(x.now, x.ids[0], []wire.Message{answer, answer})
	if !x.stores[1].replica.Clock.Contains(d) || !x.syncers[1].Current(0) || x.syncers[1].asked != 0 {
		t.Fatal("the answer was dropped")
	}
	if again < 3 || again > 6 {
		t.Fatalf("put again %d times in 30 times Retry", again)
	}
}

func TestAFlushIsSynced(t *testing.T) {
	x := newOwners(t, 2, 2, true, nil)
	x.stores[0].write("k")
	x.connect(0, 1)
	x.settle()
	clock := x.stores[0].replica.Clock.Clone()
	x.stores[0].Flush(0, x.stores[0].replica.Next(), &clock)
	x.now += 1000
	x.settle()
	if row, _ := x.stores[1].Row(wire.Ref{Key: []byte("k")}); len(row.Versions) != 0 {
		t.Fatal("the flushed value lives")
	}
}

// A row that cannot be read hides its dots: they must not be marked, nor the clock adopted.
func TestACorruptRowKeepsItsDotsUnmarked(t *testing.T) {
	x := newOwners(t, 2, 2, false, nil)
	d, last, other := x.stores[0].write("k"), x.stores[0].write("k"), x.stores[0].write("j")
	x.stores[0].corrupt["k"] = true
	x.connect(0, 1)
	x.settle()
	c := &x.stores[1].replica.Clock
	if c.Contains(d) || c.Contains(last) || !c.Contains(other) || x.syncers[1].InSync(0) {
		t.Fatalf("%v, whole: %v", slices.Collect(c.Entries()), x.syncers[1].InSync(0))
	}
}

// A log that cannot be read to its end may hide any entry. The entries that were read are used, but the clock is not
// adopted.
func TestABrokenLogGivesNoClock(t *testing.T) {
	x := newOwners(t, 2, 2, false, nil)
	d := x.stores[0].write("k")
	x.stores[0].broken = true
	x.syncers[0].Step(x.now, x.ids[1], []wire.Message{{Kind: wire.MsgSync, ID: 5, Clock: new(causal.Clock)}})
	msg := x.syncers[0].Outs()[0].Msg
	if msg.Has(wire.FlagComplete) || msg.Clock != nil || len(msg.Entries) != 1 || msg.Entries[0].Dot != d {
		t.Fatalf("%+v", msg)
	}
}

// A replica that may have lost recent writes is in sync after syncing from N-W+1 in-sync others, or from all others.
func TestWhenAReplicaIsInSync(t *testing.T) {
	x := newOwners(t, 5, 3, false, nil)
	for j := 1; j < 4; j++ {
		x.connect(0, j)
	}
	x.settle()
	if x.syncers[0].InSync(0) {
		t.Fatal("whole by three of four that may all have lost the same write")
	}
	x.connect(0, 4)
	x.settle()
	if !x.syncers[0].InSync(0) {
		t.Fatal("not whole after all others")
	}
	for i := 1; i < 5; i++ { // only owner 0 is in sync and counts
		if x.syncers[i].InSync(0) {
			t.Fatalf("owner %d is whole by one", i)
		}
	}
}

// Owner 0 acknowledges a write of owner 2, loses it, and restarts before owner 1 has received its copy. When that copy
// arrives, owner 2 counts three acknowledgements and answers its client.
func TestAReplicaIsNotInSyncWhileAWriteThatItLostIsInFlight(t *testing.T) {
	x := newOwners(t, 3, 3, true, nil)
	x.syncers[0].cfg.Deadline, x.syncers[0].inSync[0] = 1000, false
	dot := x.stores[2].write("k")
	x.connect(0, 1)
	x.settle()
	if x.syncers[0].InSync(0) {
		t.Fatal("whole without the write")
	}
	x.connect(1, 2)
	x.settle()
	x.now += 1000
	x.settle()
	if !x.syncers[0].InSync(0) || !x.has(0, "k", dot) {
		t.Fatal("one other owner is not enough after the deadline")
	}
}

// A new preferred coordinator has missed some of the writes that its predecessor coordinated.
func TestANewPreferredCoordinatorSyncsFromTheOthers(t *testing.T) {
	x := newOwners(t, 3, 2, true, nil)
	for _, link := range [][2]int{{0, 1}, {0, 2}, {1, 2}} {
		x.connect(link[0], link[1])
	}
	x.settle()
	next := *x.syncers[0].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{{x.ids[1], x.ids[0], x.ids[2]}}
	dot := x.stores[2].write("k") // by the old map, and no copy for the second owner
	for i, p := range x.syncers {
		p.Install(x.now, &next, func(ring.Partition) bool { return true })
		if got, want := p.Current(0), i != 1; got != want {
			t.Errorf("owner %d has all that others coordinated: %v", i, got)
		}
	}
	x.settle()
	if !x.syncers[1].Current(0) || !x.has(1, "k", dot) {
		t.Fatal("the new first owner lacks what the others have")
	}
}

// Every owner is asked, even if only one request fits at a time and each is due again before all have had a turn.
func TestEveryOwnerHasItsTurn(t *testing.T) {
	x := newOwners(t, 3, 2, false, func(c *Config) { c.MaxInFlight = 1 })
	x.connect(0, 1)
	x.connect(0, 2)
	p, asked := x.syncers[0], map[ring.NodeID]int{}
	for range 10 {
		x.now += 10_000
		p.Tick(x.now)
		out := slices.Clone(p.Outs())
		p.Reset()
		for _, o := range out {
			asked[o.To]++
			peer := x.syncers[slices.Index(x.ids, o.To)]
			peer.Step(x.now, x.ids[0], []wire.Message{o.Msg})
			p.Step(x.now, o.To, []wire.Message{peer.Outs()[0].Msg})
			peer.Reset()
		}
	}
	if len(asked) != 2 {
		t.Fatalf("asked only %v", asked)
	}
}

// Peers without a map or a replica do not answer. Requests to them must not exhaust the concurrency limit.
func TestUnansweredRequestsAreParked(t *testing.T) {
	x := newOwners(t, 3, 2, false, func(c *Config) { c.MaxInFlight = 1 })
	p := x.syncers[0]
	p.Up(x.now, x.ids[1])
	p.Tick(x.now) // never answered
	p.Up(x.now, x.ids[2])
	asked := map[ring.NodeID]bool{}
	for range 5 {
		p.Reset()
		x.now += 100
		p.Tick(x.now)
		for _, o := range p.Outs() {
			asked[o.To] = true
		}
	}
	if len(asked) != 2 {
		t.Fatalf("asked only %v", asked)
	}
}
