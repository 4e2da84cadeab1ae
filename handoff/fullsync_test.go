package handoff

import (
	"fmt"
	"slices"
	"testing"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// syncWorld holds the owners of one partition, with Syncers and FullSyncers. The test delivers their messages.
type syncWorld struct {
	t         *testing.T
	now       int64
	ring      *ring.Map
	ids       []ring.NodeID
	pullers   []*antientropy.Syncer
	refillers []*FullSyncer
	stores    []*logStore
	parted    map[[2]int]bool
	alter     func(from, to int, msg *wire.Message) (lost bool)
}

func newSyncWorld(t *testing.T, n int, change func(*FullSyncConfig)) *syncWorld {
	x := &syncWorld{t: t, now: 1000, parted: map[[2]int]bool{}}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, n, 1, member(1))
	for id := ring.NodeID(2); int(id) <= n; id++ {
		next, err := m.WithMember(member(id))
		if err != nil {
			t.Fatal(err)
		}
		m = next
	}
	x.ring, x.ids = m, m.OwnersOf(0)
	for i, id := range x.ids {
		s := newLogStore(causal.Actor(100 * (i + 1)))
		p := antientropy.New(antientropy.Config{
			Self: id, Every: 1000, Retry: 100, W: ring.Majority, MaxEntries: 100, MaxBytes: 1 << 20, MaxInFlight: 10,
		}, s)
		cfg := FullSyncConfig{
			Self: id, Retry: 100, Repeat: 1000, MaxSyncs: 2, MaxRows: 2, MaxBytes: 1 << 20, TickRows: 100,
		}
		if change != nil {
			change(&cfg)
		}
		r := NewFullSyncer(cfg, s, p)
		x.pullers, x.refillers, x.stores = append(x.pullers, p), append(x.refillers, r), append(x.stores, s)
	}
	for i := range x.ids {
		x.install(i, true)
	}
	x.each(func(i, j int) { x.up(i, j) })
	return x
}

func (x *syncWorld) install(i int, trusted bool) {
	x.pullers[i].Install(x.now, x.ring, func(ring.Partition) bool { return trusted })
	x.refillers[i].Install(x.now, x.ring)
}

func (x *syncWorld) each(f func(i, j int)) {
	for i := range x.ids {
		for j := range x.ids {
			if i != j {
				f(i, j)
			}
		}
	}
}

func (x *syncWorld) up(i, j int) {
	x.pullers[i].Up(x.now, x.ids[j])
	x.refillers[i].Up(x.now, x.ids[j])
}

// part takes the connection of two owners down, or up again.
func (x *syncWorld) part(i, j int, down bool) {
	x.parted[[2]int{i, j}], x.parted[[2]int{j, i}] = down, down
	for _, e := range [][2]int{{i, j}, {j, i}} {
		if !down {
			x.up(e[0], e[1])
			continue
		}
		x.pullers[e[0]].Down(x.now, x.ids[e[1]])
		x.refillers[e[0]].Down(x.now, x.ids[e[1]])
	}
}

// pass lets time pass in steps of 10 ms.
func (x *syncWorld) pass(ms int64) {
	for end := x.now + ms; x.now < end; x.now += 10 {
		for i := range x.ids {
			for _, part := range []wire.Part{x.pullers[i], x.refillers[i]} {
				part.Tick(x.now)
				out := slices.Clone(part.Outs())
				part.Reset()
				x.deliver(i, out)
			}
		}
	}
}

func (x *syncWorld) deliver(from int, out []wire.Out) {
	for _, o := range out {
		to := slices.Index(x.ids, o.To)
		if x.parted[[2]int{from, to}] || x.alter != nil && x.alter(from, to, &o.Msg) {
			continue
		}
		for _, part := range []wire.Part{x.pullers[to], x.refillers[to]} {
			part.Step(x.now, x.ids[from], []wire.Message{o.Msg})
			answers := slices.Clone(part.Outs())
			part.Reset()
			x.deliver(to, answers)
		}
	}
}

// equal fails unless all owners hold the same versions and are in sync.
func (x *syncWorld) equal() {
	x.t.Helper()
	dots := func(s *logStore, key string) (out []causal.Dot) {
		row, _ := s.Row(wire.Ref{Key: []byte(key)})
		for i := range row.Versions {
			if row.Versions[i].Kind != causal.KindTombstone {
				out = append(out, row.Versions[i].Dot)
			}
		}
		return out
	}
	for i, s := range x.stores {
		for key := range s.rows {
			for j, o := range x.stores {
				if !slices.Equal(dots(s, key), dots(o, key)) {
					x.t.Errorf("key %s: owner %d has %v, owner %d has %v", key, i, dots(s, key), j, dots(o, key))
				}
			}
		}
		if !x.pullers[i].InSync(0) || s.replica.Syncing || x.refillers[i].Syncing(0) {
			x.t.Errorf("owner %d: whole %v, filling %v", i, x.pullers[i].InSync(0), s.replica.Syncing)
		}
	}
}

func (x *syncWorld) wipe(i int) {
	s := x.stores[i]
	s.rows, s.log, s.replica, s.corrupt = map[string]causal.Row{}, nil, new(causal.Replica), map[string]bool{}
	s.FullSync(0, true)
	x.install(i, false)
}

func TestOneInSyncSourceSufficesForAnEmptyReplica(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	for i := range 9 {
		x.stores[i%3].write(fmt.Sprint("k", i))
	}
	x.pass(2000)
	for _, s := range x.stores {
		s.trim() // without the log, incremental sync cannot restore the data
	}
	x.wipe(1)
	x.pass(2000)
	x.equal()
	s := x.stores[1]
	if len(s.rows) != 9 || s.adopts != 1 || !slices.Equal(s.syncs, []bool{true, false}) {
		t.Fatalf("%d rows, %d adoptions, %v", len(s.rows), s.adopts, s.syncs)
	}
	if !s.replica.Clock.CoversVector(x.stores[0].replica.Watermark) {
		t.Fatal("the GC watermark is not covered")
	}
}

// If ranges take longer than Retry to arrive, because their rows are large or the link is slow, the timeout grows.
func TestAFullSyncOverASlowLink(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	for i := range 9 {
		x.stores[i%3].write(fmt.Sprint("k", i))
	}
	x.pass(2000)
	for _, s := range x.stores {
		s.trim()
	}
	type late struct {
		at   int64
		from int
		item wire.Message
	}
	var way []late
	x.alter = func(from, to int, msg *wire.Message) bool {
		if msg.Kind == wire.MsgFullSynced {
			way = append(way, late{x.now + 350, from, *msg})
		}
		return msg.Kind == wire.MsgFullSynced
	}
	x.wipe(1)
	for range 1500 {
		x.pass(10)
		for len(way) > 0 && way[0].at <= x.now {
			x.refillers[1].Step(x.now, x.ids[way[0].from], []wire.Message{way[0].item})
			way = way[1:]
		}
	}
	x.equal()
	if len(x.stores[1].rows) != 9 {
		t.Fatalf("%d rows", len(x.stores[1].rows))
	}
}

// A rolled-back replica has a value whose tombstone was collected. The value is dropped, and writes that the source
// never saw are kept.
func TestAFullSyncDropsWhatTheSourceKnowsToBeDead(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	x.stores[0].write("old")
	x.pass(2000)
	old := x.stores[2].rows["old"]
	clock, log := x.stores[2].replica.Clock.Clone(), slices.Clone(x.stores[2].log)
	x.stores[0].delete("old")
	x.pass(2000)
	for _, s := range x.stores {
		s.collect("old")
	}
	s := x.stores[2] // restored: the row, and the clock as it was
	s.replica = &causal.Replica{ActorID: 900, Clock: clock}
	s.rows, s.log = map[string]causal.Row{"old": old}, log
	x.part(2, 0, true)
	x.part(2, 1, true)
	mine := s.write("mine")
	x.install(2, false)
	x.part(2, 0, false)
	x.part(2, 1, false)
	x.pass(4000)
	x.equal()
	for i, s := range x.stores {
		if len(s.rows["old"].Versions) > 0 || s.rows["mine"].Find(mine) == nil {
			t.Errorf("owner %d: old %v, mine %v", i, s.rows["old"], s.rows["mine"])
		}
	}
}

// A row that the source has lost without a trace is not taken for a deletion.
func TestAFullSyncKeepsWhatTheSourceLost(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	d := x.stores[0].write("k")
	x.pass(2000)
	delete(x.stores[0].rows, "k")
	x.refillers[1].Behind(x.now, 0, x.ids[0])
	x.pass(1000)
	if x.stores[1].replica.Syncing || x.stores[1].rows["k"].Find(d) == nil {
		t.Fatalf("filling %v, %v", x.stores[1].replica.Syncing, x.stores[1].rows["k"])
	}
}

// The adopted clock predates the first range, so later writes to a row that was already read arrive by incremental
// sync.
func TestTheClockIsTheFirstRanges(t *testing.T) {
	x := newSyncWorld(t, 2, func(c *FullSyncConfig) { c.MaxRows = 1 })
	x.stores[0].write("a")
	x.stores[0].write("b")
	x.pass(1500)
	x.wipe(1)
	late := causal.Dot{}
	x.alter = func(_, to int, msg *wire.Message) bool {
		if to == 0 && msg.Kind == wire.MsgFullSync && msg.Digest == 1 && late.Seq == 0 {
			late = x.stores[0].write(firstRead)
		}
		return msg.Kind == wire.MsgSynced
	}
	x.pass(500)
	if late.Seq == 0 || x.stores[1].replica.Syncing {
		t.Fatal("not filled")
	}
	if x.stores[1].replica.Clock.Contains(late) {
		t.Fatal("the clock claims a row that was read before it changed")
	}
	x.alter = nil
	x.pass(1500)
	x.equal()
}

// Changes between two ranges can restart the full sync: see finish.
func TestAFullSyncRestarts(t *testing.T) {
	for name, between := range map[string]func(s *logStore){
		"source reborn":  func(s *logStore) { s.peers++; s.replica.ActorID, s.replica.Seq = s.peers, 0 },
		"source trimmed": func(s *logStore) { s.write(firstRead); s.trim() },
		"source flushed": func(s *logStore) {
			clock := s.replica.Clock.Clone()
			s.Flush(0, s.replica.Next(), &clock)
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSyncWorld(t, 2, func(c *FullSyncConfig) { c.MaxRows = 1 })
			x.stores[0].write("a")
			x.stores[0].write("b")
			x.pass(1500)
			x.wipe(1)
			happened := false
			x.alter = func(_, to int, msg *wire.Message) bool {
				if to == 0 && msg.Kind == wire.MsgFullSync && msg.Digest == 1 && !happened {
					happened = true
					between(x.stores[0])
				}
				return false
			}
			x.pass(2000)
			if x.refillers[1].Stats.Restarts != 1 || x.refillers[1].Stats.Finished != 1 {
				t.Fatalf("%+v", x.refillers[1].Stats)
			}
			x.equal()
		})
	}
}

// Flushes arrive with the first range, including those that other owners will sync from this one.
func TestAFullSyncBringsTheFlushes(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	x.stores[0].write("k")
	x.pass(1500)
	clock := x.stores[0].replica.Clock.Clone()
	dot := x.stores[0].replica.Next()
	x.stores[0].Flush(0, dot, &clock)
	x.wipe(1)
	x.pass(1000)
	s := x.stores[1]
	if !s.replica.Flushed.Equal(&clock) || !slices.ContainsFunc(s.log, func(e wire.LogEntry) bool {
		return e.Dot == dot && e.Dropped != nil
	}) {
		t.Fatalf("flushed %v, log %v", slices.Collect(s.replica.Flushed.Entries()), s.log)
	}
}

// Sources that are not in sync count only when all of them have been merged.
func TestAFullSyncWithoutAnInSyncSourceMergesAll(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	v := x.stores[0].write("k")
	x.pass(2000)
	// lost its tail
	x.stores[1].rows, x.stores[1].log, x.stores[1].replica = map[string]causal.Row{}, nil,
		&causal.Replica{ActorID: 950}
	x.part(0, 1, true)
	x.part(0, 2, true)
	x.pullers[1].Restart(x.now, 0)
	x.wipe(2)
	x.pass(3000)
	if !x.stores[2].replica.Syncing {
		t.Fatal("filled without the only owner that has the value")
	}
	x.part(0, 1, false)
	x.part(0, 2, false)
	x.pass(4000)
	x.equal()
	if x.stores[2].rows["k"].Find(v) == nil {
		t.Fatal("the value is gone")
	}
}

// A source with a row that it cannot read refuses: a range with a hole would be taken for deletions.
func TestASourceWithACorruptRowRefuses(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	v := x.stores[0].write("k")
	x.pass(2000)
	for _, s := range x.stores {
		s.trim()
	}
	x.stores[0].corrupt["k"] = true
	x.wipe(1)
	x.pass(2000)
	if x.stores[1].replica.Syncing || x.stores[1].rows["k"].Find(v) == nil {
		t.Fatalf("%v", x.stores[1].rows["k"])
	}
	if x.refillers[0].Stats.Unreadable == 0 {
		t.Fatal("the corrupt source was not asked")
	}
}

// A row that is unreadable here is replaced by that of a source whose clock covers this replica's.
func TestAFullSyncReplacesACorruptRow(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	v := x.stores[0].write("k")
	x.pass(2000)
	x.stores[1].corrupt["k"] = true
	delete(x.stores[1].rows, "k")
	x.refillers[1].Behind(x.now, 0, x.ids[0])
	x.pass(1000)
	if x.stores[1].replica.Syncing || x.stores[1].corrupt["k"] || x.stores[1].rows["k"].Find(v) == nil {
		t.Fatalf("%v", x.stores[1].rows["k"])
	}
}
