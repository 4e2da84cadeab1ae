package executor

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// An owner stores every write to a key, whether it coordinates, replicates or repairs it. So a write to the store
// invalidates the key for this node's clients that use CLIENT TRACKING. While an owner may miss writes, because it is
// disconnected from another owner or has not caught up, clients must not cache what it returns.

// changes collects the keys that were written in this tick, while any client tracks keys.
type changes struct {
	list    []wire.Change
	all     bool         // any key may have changed
	tracked func() bool  // reports whether any client tracks keys
	writer  func() int64 // returns the ID of the client whose command is running
}

// Put stores a row and records the change, because clients may cache the key or be blocked on it.
func (s *store) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	s.Store.Put(ref, row, dots)
	if len(dots) > 0 { // otherwise it only tidies up or repairs the row
		s.writes.total++
	}
	s.changed(ref.Key)
}

// Mark records writes that this node has missed, and whose values are gone. A client may have read them through another
// owner.
func (s *store) Mark(ref wire.Ref, dots []causal.Dot) {
	s.Store.Mark(ref, dots)
	s.changed(ref.Key)
}

// Append is Put for another owner's log entry.
func (s *store) Append(c *shipping.Copy) bool {
	stored := s.Store.Append(c)
	if stored {
		s.writes.total++
		s.changed(c.Ref.Key)
	}
	return stored
}

func (s *store) changed(key []byte) {
	s.written(key)
	if s.changes.tracked() {
		s.changes.list = append(s.changes.list, wire.Change{Key: slices.Clone(key), By: s.changes.writer()})
	}
}

// Flush drops the rows of a partition and records the change.
func (s *store) Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	s.Store.Flush(p, dot, dropped)
	s.writes.total++
	s.changes.all = true
}

// sendInvalidations tells this node's clients which keys have changed or expired in this tick. all says that
// any key may have.
func (r *relay) sendInvalidations(all bool) {
	c := &r.store.changes
	if r.clients.Tracks() {
		for _, ref := range r.member.Collector.ExpiredKeys() {
			c.list = append(c.list, wire.Change{Key: ref.Key})
		}
		for _, key := range r.member.Collector.ExpiredHashes() {
			c.list = append(c.list, wire.Change{Key: key})
		}
		if c.all || all {
			r.clients.ChangedAll()
		} else if len(c.list) > 0 {
			r.clients.Changed(c.list)
		}
	}
	clear(c.list)
	c.list, c.all = c.list[:0], false
}

// checkCoverage invalidates all keys if this node has begun to miss writes to some partition.
func (r *relay) checkCoverage() {
	m := r.member.Map()
	if m == nil || !r.clients.Tracks() {
		r.covered = nil
		return
	}
	if len(r.covered) != m.Q {
		r.covered = make([]bool, m.Q)
	}
	for p, end := r.span.Partitions(m.Q); p < end; p++ {
		was := r.covered[p]
		r.covered[p] = r.member.SeesAllWrites(p)
		if was && !r.covered[p] {
			r.store.changes.all = true
		}
	}
}

// uncacheable returns those of the keys for which this node may miss writes.
func (r *relay) uncacheable(keys [][]byte) (out [][]byte) {
	m := r.member.Map()
	if m == nil {
		return keys
	}
	if len(r.covered) != m.Q {
		r.checkCoverage()
	}
	for _, key := range keys {
		if shard := r.member.ShardOf(key); !r.member.SeesAllWrites(shard) {
			out = append(out, key)
		} else if int(shard) < len(r.covered) {
			r.covered[shard] = true
		}
	}
	return out
}
