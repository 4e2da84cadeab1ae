package evict

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// Fractions of the limit. Headroom is below the margin, and the margin and the window together are below a tenth.
const (
	headroomPart = 64 // a full node may grow by this between two divisions
	marginPart   = 25 // a node that is this far above its limit is overfull
	windowPart   = 32 // the writes in progress in a full cluster
)

// Times in ms.
const (
	divideEvery  = 20   // while the data is near the limit and changes
	refreshEvery = 1000 // otherwise
	stuckAfter   = 5000 // an overfull node whose data has not shrunk for this long is short
)

// minLimit is in bytes. As in Redis, nothing fits into a lower maxmemory.
const minLimit = 4096

// State is what a node tells its peers about its memory.
type State struct {
	Evicts   bool // it has keys that its policy may evict, and obeys quotas
	Overfull bool // eviction has fallen behind, so writes that may add data should wait
	Short    bool // it is above its limit and can evict nothing, so such writes are refused
}

// Replica describes one of the node's partitions.
type Replica struct {
	Partition ring.Partition
	Evictor   ring.NodeID // the node that should evict its keys
	Holding
}

// Holding is the content of a replica.
type Holding struct {
	Bytes int64 // that count toward the limit
	Keys  int64 // that the policy may evict
}

// Budget compares a node's data with its limit, and divides the limit into quotas. The zero value has no limit.
//
// A quota is an amount to keep, not an amount to evict. So it may arrive late or from several owners, and no more is
// evicted than necessary.
type Budget struct {
	limit  int64 // 0: none
	evicts bool  // the policy allows eviction

	data    int64 // at the last Observe
	ceiling int64 // above it, the node is overfull
	fineAt  int64 // when the data last shrank or was below the ceiling

	divided struct {
		valid          bool
		at, data, keys int64
	}
}

// Configure sets the limit, and whether the policy allows eviction.
func (b *Budget) Configure(now, limit int64, evicts bool, data int64) {
	*b = Budget{limit: limit, evicts: evicts, data: data, ceiling: data, fineAt: now}
}

// Over reports whether the data exceeded the limit at the last Observe.
func (b *Budget) Over() bool { return b.limit > 0 && (b.data > b.limit || b.limit <= minLimit) }

// Observe takes the size of the node's data at the end of a tick, and reports whether Divide is due.
//
// After the limit was lowered, the ceiling follows the data down at half its pace. So writes go on during the long
// eviction, and cannot keep it from ending.
func (b *Budget) Observe(now, data int64) (due bool) {
	freed := max(0, b.data-data)
	b.data, b.ceiling = data, max(b.limit+min(b.limit, 1<<62)/marginPart, b.ceiling-freed/2)
	if freed > 0 || data <= b.ceiling {
		b.fineAt = now
	}
	d := &b.divided
	age, moved := now-d.at, max(data-d.data, d.data-data)
	switch {
	case !b.evicts:
		return !d.valid
	case !d.valid || age >= refreshEvery:
		return true
	case b.limit == 0:
		return false
	case moved > b.limit/headroomPart, moved > 0 && d.keys == 0 && b.Over():
		return true
	}
	return age >= divideEvery && (b.Over() || moved > 0 && data > b.limit/2)
}

// Invalidate makes Divide due, because the peers have changed.
func (b *Budget) Invalidate() { b.divided.valid = false }

// State returns the node's state at the last Observe.
func (b *Budget) State(now int64) State {
	s := State{Evicts: b.evicts && b.divided.keys > 0}
	if b.Over() {
		s.Short = !s.Evicts || now-b.fineAt >= stuckAfter
		s.Overfull = !s.Short && b.data > b.ceiling
	}
	return s
}

// Divide returns a quota for each of nodes, which must include the evictor of every replica. They are zero if the
// node has no limit or does not evict.
//
// Below the limit, every evictor may grow by the same amount. Above it, all shrink in proportion to what they hold.
// As in TCP's congestion control, this moves memory from those that do not use their headroom to those that do.
func (b *Budget) Divide(now int64, nodes []ring.NodeID, replicas []Replica) []wire.Quota {
	d := &b.divided
	d.valid, d.at, d.data, d.keys = true, now, b.data, 0
	for _, r := range replicas {
		d.keys += r.Keys
	}
	quotas := make([]wire.Quota, len(nodes))
	if b.limit == 0 || !b.evicts {
		return quotas
	}
	for _, r := range replicas {
		q := &quotas[slices.Index(nodes, r.Evictor)]
		q.Bytes, q.Partitions = q.Bytes+r.Bytes, append(q.Partitions, r.Partition)
	}
	free, n := max(0, b.limit-b.data), int64(len(nodes))
	for i := range quotas {
		q := &quotas[i]
		q.Window = max(1, (b.limit/windowPart+free/2)/n)
		switch {
		case b.limit <= minLimit:
			q.Bytes = 0
		case b.Over():
			q.Bytes = int64(float64(q.Bytes) * float64(b.limit) / float64(b.data))
		default:
			q.Bytes += max(free, b.limit/headroomPart/n)
		}
	}
	return quotas
}
