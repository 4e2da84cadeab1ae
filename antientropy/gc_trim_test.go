package antientropy

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// cemetery has partitions with dead rows without end.
type cemetery struct {
	*grave
	trimmed [2]int
}

func (s *cemetery) Dead(_ ring.Partition, _ int64, _ causal.Vector, limit int, fn DeadRow) bool {
	for range limit {
		// it waits for a dot that never comes
		fn(0, []byte("k"), causal.Row{Vector: causal.Vector{{Actor: 99, Seq: 1}}})
	}
	return true
}

func (s *cemetery) Trim(p ring.Partition, to causal.Vector) {
	s.trimmed[p]++
	s.grave.Trim(p, to)
}

// onlyOwner is the reaper of a node that owns all of so many partitions alone. It looks at one in each turn.
func onlyOwner(partitions int) (*cemetery, *Collector) {
	m := ring.Found(ring.ClusterID{1}, [32]byte{}, 1, partitions, member(1))
	s := &cemetery{grave: &grave{memory: &memory{rows: map[string]causal.Row{}, corrupt: map[string]bool{}}}}
	s.replica.ActorID = 10
	syncer := New(Config{Self: 1, Every: 1000, Retry: 100, W: 1}, s)
	syncer.Install(0, m, func(ring.Partition) bool { return true })
	r := NewCollector(GCConfig{Self: 1, Every: 100, Partitions: 1, Rows: 5}, s, syncer)
	r.Install(0, m)
	return s, r
}

// However many dead rows wait to be looked at, the logs of all partitions are trimmed in their turn. Held up by them, a
// log grew as long as more was deleted than could be looked at.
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

// A replica was filled, or took a clock over: not every dot that it has processed has a log entry. Its horizon rises
// over them all the same, or it would say another sum than the other owners of the same rows, until somebody writes
// there again.
func TestTheWatermarkRisesOverUnloggedDots(t *testing.T) {
	s, r := onlyOwner(1)
	d := causal.Dot{Actor: 9, Seq: 1}
	s.replica.Clock.Add(d)
	for turn := range int64(20) {
		r.Tick(turn * 50)
	}
	if !s.replica.Watermark.Covers(d) || s.trimmed[0] != 1 {
		t.Fatalf("horizon %v after %d trims", s.replica.Watermark, s.trimmed[0])
	}
}

// Who has more to forget than one turn may says so while that goes on, so that turns come soon; and it is quiet when
// all is done, or when the others are waited for.
func TestTheCollectorStaysBusyWithABacklog(t *testing.T) {
	s, r := onlyOwner(4)
	write := func() {
		d := s.replica.Next()
		s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString}),
			[]causal.Dot{d})
	}
	write()
	if r.Tick(0); !r.Busy() {
		t.Error("three more partitions wait")
	}
	for now := range int64(10) {
		r.Tick(1000 + 100*now)
	}
	if r.Busy() {
		t.Error("busy with nothing")
	}
	s.replica.Clock.Add(causal.Dot{Actor: 9, Seq: 2}) // a hole: the horizon cannot rise
	s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}, []causal.Dot{{Actor: 9, Seq: 2}})
	for now := range int64(10) {
		if r.Tick(3000 + 100*now); r.Busy() {
			t.Fatal("busy with what waits for others")
		}
	}
}
