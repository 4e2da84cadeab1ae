package executor

import (
	"slices"
	"sync"
	"sync/atomic"

	"shoal/internal/evict"
	"shoal/internal/member"
	"shoal/ring"
)

// board is all that the executors of a node share. Each writes only its own entry, and none waits for another.
type board struct {
	topics  *Topics
	entries []*entry // by span

	mu          sync.Mutex  // guards the fields below, which change rarely
	maps        []*ring.Map // that each executor has installed
	announced   *ring.Map   // the newest that all have
	memoryShort executorSet
	diskShort   executorSet
}

// entry is what one executor publishes.
type entry struct {
	mail mailbox
	_    cacheLine // the mailbox is written by others

	data       atomic.Int64                   // see dataBytes
	evicts     atomic.Bool                    // see evict.State
	short      atomic.Bool                    // likewise
	surveyed   atomic.Pointer[evict.Surveyed] // set before evicts
	position   atomic.Uint64
	syncedRows atomic.Int64
	standing   atomic.Pointer[member.Standing]
	_          cacheLine
}

type cacheLine [64]byte

// executorSet has one bit for each executor.
type executorSet uint16

// alone reports whether the node has a single executor.
func (b *board) alone() bool { return len(b.entries) == 1 }

// others yields the entries of all executors but one.
func (b *board) others(own ring.Span) func(yield func(*entry) bool) {
	return func(yield func(*entry) bool) {
		for i, e := range b.entries {
			if i != int(own.Index) && !yield(e) {
				return
			}
		}
	}
}

// standings implements member.Config.Siblings for the first executor.
func (b *board) standings() (list []member.Standing) {
	for _, e := range b.entries[1:] {
		list = append(list, *e.standing.Load())
	}
	return list
}

// dataBeside returns the size of the other executors' keys and values, and the part of it in those that can evict.
func (b *board) dataBeside(own ring.Span) (all, evictable int64) {
	for e := range b.others(own) {
		bytes := e.data.Load()
		all += bytes
		if e.evicts.Load() {
			evictable += bytes
		}
	}
	return all, evictable
}

// surveysBeside returns the last surveys of the other executors that can evict.
func (b *board) surveysBeside(own ring.Span) (list []evict.Surveyed) {
	for e := range b.others(own) {
		if e.evicts.Load() {
			list = append(list, *e.surveyed.Load())
		}
	}
	return list
}

func (b *board) anyShort() bool {
	return slices.ContainsFunc(b.entries, func(e *entry) bool { return e.short.Load() })
}

func (b *board) syncedRows() (rows int64) {
	for _, e := range b.entries {
		rows += e.syncedRows.Load()
	}
	return rows
}

// setIn adds an executor to one of the board's sets or removes it, and tells report whether the set has any.
func (b *board) setIn(set *executorSet, own ring.Span, in bool, report func(anyIn bool)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	*set &^= 1 << own.Index
	if in {
		*set |= 1 << own.Index
	}
	report(*set != 0)
}

// spread passes a ring map to the other executors.
func (b *board) spread(own ring.Span, m *ring.Map) {
	for e := range b.others(own) {
		e.mail.postMap(m)
	}
}

// installed records an executor's new map, and calls announce if all have now reached a newer one than before.
func (b *board) installed(own ring.Span, m *ring.Map, announce func(*ring.Map)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.maps[own.Index] = m
	for _, other := range b.maps {
		if other == nil {
			return
		}
		if other.Epoch < m.Epoch {
			m = other
		}
	}
	if b.announced == nil || b.announced.Epoch < m.Epoch {
		b.announced = m
		announce(m)
	}
}

// lags reports whether an executor has an older map than the given one.
func (b *board) lags(m *ring.Map) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.announced != nil && b.announced.Epoch < m.Epoch
}
