package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// logStore is an in-memory store with the log that incremental and full syncs need. All keys are in slot 0.
type logStore struct {
	memory
	log         []wire.LogEntry
	syncs       []bool
	peers       causal.Actor
	adopts      int
	ranges      int
	alwaysReady bool // for a Range
}

func newLogStore(actor causal.Actor) *logStore {
	return &logStore{peers: actor, memory: memory{
		replica: &causal.Replica{ActorID: actor}, rows: map[string]causal.Row{}, corrupt: map[string]bool{},
	}}
}

func (s *logStore) Range(
	_ ring.Partition, first bool, after wire.Ref, limit, maxBytes int,
	fn func(ring.Slot, []byte, causal.Row, error),
) (bool, error) {
	s.ranges++
	if s.ranges%3 == 1 && !s.alwaysReady { // it is getting ready
		return false, nil
	}
	var keys []string
	for key := range s.rows {
		if first || inOrder(key, string(after.Key)) > 0 {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, inOrder)
	for i, key := range keys {
		if i == limit {
			return false, nil
		}
		row, err := s.Row(wire.Ref{Key: []byte(key)})
		fn(0, []byte(key), row, err)
	}
	return true, nil
}

func inOrder(a, b string) int { return nameOf(0, []byte(a)).compare(nameOf(0, []byte(b))) }

// firstRead is the one of "a" and "b" that a range shows first.
var firstRead = slices.MinFunc([]string{"a", "b"}, inOrder)

func (s *logStore) Adopt(_ ring.Partition, clock, flushed *causal.Clock, watermark causal.Vector) {
	s.adopts++
	s.replica.Clock.Union(clock)
	s.replica.Flushed.Union(flushed)
	s.replica.Watermark = s.replica.Watermark.Join(watermark)
}

func (s *logStore) FullSync(_ ring.Partition, on bool) error {
	s.syncs = append(s.syncs, on)
	s.peers++
	s.replica.Syncing, s.replica.ActorID, s.replica.Seq = on, s.peers, 0
	return nil
}

func (s *logStore) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	delete(s.corrupt, string(ref.Key))
	s.rows[string(ref.Key)] = row
	s.Mark(ref, dots)
}

func (s *logStore) Look(ref wire.Ref) (causal.Row, error) { return s.Row(ref) }

func (s *logStore) Durable(ring.Partition) *causal.Clock { return &s.replica.Clock }

func (s *logStore) Mark(ref wire.Ref, dots []causal.Dot) {
	s.replica.Mark(dots)
	for _, d := range dots {
		s.log = append(s.log, wire.LogEntry{Dot: d, Slot: ref.Slot, Key: ref.Key})
	}
}

func (s *logStore) Flush(_ ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.replica.Flush(dropped)
	s.replica.Mark([]causal.Dot{dot})
	s.log = append(s.log, wire.LogEntry{Dot: dot, Dropped: dropped})
}

func (s *logStore) SetLearner(g causal.Learner, _ ...ring.Partition) error {
	s.replica.Learner, s.replica.Syncing = g, g != causal.NoLearner
	return nil
}

func (s *logStore) AdoptClock(_ ring.Partition, c *causal.Clock) { s.replica.Clock.Union(c) }

func (s *logStore) Log(_ ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	slices.SortFunc(s.log, func(x, y wire.LogEntry) int { return x.Dot.Compare(y.Dot) })
	for _, e := range s.log {
		if !lacks.Contains(e.Dot) && !fn(e) {
			break
		}
	}
	return nil
}

// write is a plain SET of this replica.
func (s *logStore) write(key string) causal.Dot {
	return s.replace(key, causal.Version{Kind: causal.KindString, Payload: []byte(key)})
}

func (s *logStore) delete(key string) causal.Dot { return s.replace(key, causal.Version{}) }

func (s *logStore) replace(key string, v causal.Version) causal.Dot {
	row := s.rows[key]
	v.Dot = s.replica.Next()
	s.Put(wire.Ref{Key: []byte(key)}, row.Discard(row.Context()).Add(v), []causal.Dot{v.Dot})
	return v.Dot
}

// trim trims the log as if it had reached its cap.
func (s *logStore) trim() {
	var to causal.Vector
	for e := range s.replica.Clock.Entries() {
		to = to.With(causal.Dot{Actor: e.Actor, Seq: e.Base})
	}
	s.replica.Watermark = s.replica.Watermark.Join(to)
	s.log = slices.DeleteFunc(s.log, func(e wire.LogEntry) bool { return to.Covers(e.Dot) })
}

// collect garbage-collects a row that every owner is assumed to have.
func (s *logStore) collect(key string) {
	s.replica.Watermark = s.replica.Watermark.Join(s.rows[key].Vector)
	delete(s.rows, key)
}
