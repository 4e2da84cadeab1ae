package antientropy

import (
	"math"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// endlessGarbage is a store whose partitions have an endless supply of dead rows.
type endlessGarbage struct {
	*gcStore
	trimmed [2]int
}

func (s *endlessGarbage) Dead(_ ring.Partition, _ int64, _ causal.Frontier, limit int, fn DeadRow) bool {
	for range limit {
		// it waits for a dot that never comes
		fn(0, []byte("k"), causal.Row{Vector: causal.Vector{{Actor: 99, Seq: 1}}})
	}
	return true
}

func (s *endlessGarbage) Trim(p ring.Partition, to causal.Vector) {
	s.trimmed[p]++
	s.gcStore.Trim(p, to)
}

// onlyOwner returns the Collector of the sole owner of the given number of partitions. It visits one per tick.
func onlyOwner(partitions int) (*endlessGarbage, *Collector) {
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 1, partitions, member(1))
	s := &endlessGarbage{gcStore: &gcStore{memory: &memory{rows: map[string]causal.Row{}, corrupt: map[string]bool{}}}}
	s.replica.ActorID = 10
	syncer := New(Config{Self: 1, Every: 1000, Retry: 100, W: 1}, s)
	syncer.Install(0, m, func(ring.Partition) bool { return true })
	r := NewCollector(GCConfig{Self: 1, Every: 100, Partitions: 1, Rows: 5}, s, syncer)
	r.Install(0, m)
	return s, r
}

// However many dead rows wait to be examined, the log of each partition is trimmed in turn. Otherwise a log would grow
// for as long as deletions outpace GC.
func TestLogsAreTrimmedWhileCollectionIsBehind(t *testing.T) {
	s, r := onlyOwner(2)
	for turn := range int64(100) {
		d := s.replica.Next()
		s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString}),
			[]causal.Dot{d})
		r.Tick(turn * 50)
	}
	if s.trimmed[0] < 20 || s.trimmed[1] < 20 {
		t.Fatalf("trimmed %v times", s.trimmed)
	}
}

// After a full sync or an adopted clock, not every processed dot has a log entry. The watermark must still rise over
// them. Otherwise the replica's hash sum would differ from that of owners with the same rows until the next write.
func TestTheWatermarkRisesOverUnloggedDots(t *testing.T) {
	s, r := onlyOwner(1)
	d := causal.Dot{Actor: 9, Seq: 1}
	s.replica.Clock.Add(d)
	for turn := range int64(20) {
		r.Tick(turn * 50)
	}
	if !s.replica.Watermark.Covers(d) || s.trimmed[0] != 1 {
		t.Fatalf("GC watermark %v after %d trims", s.replica.Watermark, s.trimmed[0])
	}
}

// A Collector with more than one tick of garbage reports Busy, so that ticks come soon. It stops when it is done or
// waits for other owners.
func TestTheCollectorStaysBusyWithABacklog(t *testing.T) {
	s, r := onlyOwner(4)
	write := func() {
		d := s.replica.Next()
		s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString}),
			[]causal.Dot{d})
	}
	write()
	r.Tick(0)
	if !r.Busy() {
		t.Error("three more partitions wait")
	}
	for now := range int64(10) {
		r.Tick(1000 + 100*now)
	}
	if r.Busy() {
		t.Error("busy with nothing")
	}
	s.replica.Clock.Add(causal.Dot{Actor: 9, Seq: 2}) // a gap, which blocks the watermark
	s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}, []causal.Dot{{Actor: 9, Seq: 2}})
	for now := range int64(10) {
		r.Tick(3000 + 100*now)
		if r.Busy() {
			t.Fatal("busy with what waits for others")
		}
	}
}

// A row with a horizon does not list the dots that it has deleted. If the watermark stayed below them until the next
// trim, an owner that still holds one of those versions would not be sent into a full sync, and would keep it.
func TestCollectingASealedRowRaisesTheWatermarkOverItsSealedDots(t *testing.T) {
	x := newGCWorld(t, 100)
	deleted := causal.Dot{Actor: 3, Seq: 1}
	for _, s := range x.stores {
		s.replica.Clock.Add(deleted)
		s.replica.Clock.Union(new(causal.Seal(deleted.Actor + 1)))
	}
	x.put("k", causal.Version{Kind: causal.KindTombstone})
	first := x.gcStores[0]
	row := first.rows["k"]
	row.Vector = row.Vector.Join(causal.Vector{{Seq: uint64(deleted.Actor + 1)}})
	first.rows["k"] = row
	for i := range x.collectors[0].partitions {
		x.collectors[0].partitions[i].trim = math.MaxInt64
	}
	x.pass(25)
	x.sync()
	x.pass(50)
	if w := first.replica.Watermark; first.collects != 1 || first.trims != 0 || !w.Covers(deleted) || w.Horizon() != 0 {
		t.Errorf("GC watermark %v after %d collections and %d trims", w, first.collects, first.trims)
	}
}
