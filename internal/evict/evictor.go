package evict

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store is the node's data as the eviction policy sees it.
type Store interface {
	// Bytes returns Holding(p).Bytes, and costs less.
	Bytes(p ring.Partition) int64
	Holding(p ring.Partition) Holding
	// Sample calls offer with a few keys of a partition that the policy may evict, or with none if it finds none soon.
	// The key is valid during the call.
	Sample(p ring.Partition, random uint64, offer func(Candidate))
	// Mark returns the argument of types.Evict for a key. ok is false if the policy may no longer evict the key.
	Mark(ref wire.Ref) (mark []byte, ok bool)
}

const (
	maxSamples    = 1024 // calls of Store.Sample per tick, and therefore victims, so that clients wait little
	maxFruitless  = 64   // consecutive samples without a victim, before a pause
	maxInProgress = 8192 // deletions
	pause         = 10   // ms after a failure
	quotaLasts    = 3 * refreshEvery
)

// Evictor chooses the keys that a node deletes to keep its quotas.
type Evictor struct {
	store  Store
	random uint64
	quotas []*quota

	inProgress  int   // deletions
	promised    int64 // bytes that they have yet to free
	pausedUntil int64
	behind      bool

	chosen map[uint64]bool // hashes of this tick's victims
	keys   []int64         // scratch space: the running sum of the keys in a quota's partitions
}

// quota is a wire.Quota of one owner.
type quota struct {
	wire.Quota
	owner  ring.NodeID
	until  int64
	pool   pool
	excess int64 // bytes that this tick has yet to evict
}

// NewEvictor returns an Evictor without quotas.
func NewEvictor(store Store, seed uint64) *Evictor {
	return &Evictor{store: store, random: seed, chosen: map[uint64]bool{}}
}

// SetQuota replaces the quota of an owner, which may be this node. The zero quota removes it.
func (e *Evictor) SetQuota(now int64, owner ring.NodeID, q wire.Quota) {
	i := slices.IndexFunc(e.quotas, func(q *quota) bool { return q.owner == owner })
	if i < 0 {
		i, e.quotas = len(e.quotas), append(e.quotas, &quota{owner: owner})
	}
	have := e.quotas[i]
	if !slices.Equal(have.Partitions, q.Partitions) {
		have.pool = pool{}
	}
	have.Quota, have.until = q, now+quotaLasts
	if q.Window == 0 {
		e.quotas = slices.Delete(e.quotas, i, i+1)
	}
}

// Window returns the smallest window of all quotas, or 0 if there is none.
func (e *Evictor) Window() (bytes int64) {
	for _, q := range e.quotas {
		if bytes == 0 || q.Window < bytes {
			bytes = q.Window
		}
	}
	return bytes
}

// ForgetCandidates must be called when the policy changes, because scores of different policies cannot be compared.
func (e *Evictor) ForgetCandidates() {
	for _, q := range e.quotas {
		q.pool = pool{}
	}
}

// Behind reports whether the last Choose left a quota exceeded, so that the next should follow soon.
func (e *Evictor) Behind() bool { return e.behind }

// Choose returns the deletions that bring the data within all quotas, as far as one tick allows, and the bytes that
// they free. The caller must run them, and call Started and Finished.
func (e *Evictor) Choose(now int64) (ops []wire.Op, bytes int64) {
	e.quotas = slices.DeleteFunc(e.quotas, func(q *quota) bool { return now > q.until })
	e.behind = false
	for _, q := range e.quotas {
		q.excess = -q.Bytes - e.promised
		for _, p := range q.Partitions {
			q.excess += e.store.Bytes(p)
		}
		e.behind = e.behind || q.excess > 0
	}
	if !e.behind || now < e.pausedUntil {
		return nil, 0
	}
	clear(e.chosen)
	t := turn{samples: min(maxSamples, maxInProgress-e.inProgress)}
	for i := range e.quotas {
		e.keep(e.quotas[(i+int(now))%len(e.quotas)], &t) // no quota is always the last
	}
	e.behind = slices.ContainsFunc(e.quotas, func(q *quota) bool { return q.excess > 0 })
	if len(t.ops) == 0 {
		e.pausedUntil = now + pause
	}
	return t.ops, t.bytes
}

// turn is the work of one Choose.
type turn struct {
	samples int // that are left
	ops     []wire.Op
	bytes   int64
}

// keep chooses victims until a quota is kept. Each victim counts for all quotas that have its partition.
func (e *Evictor) keep(q *quota, t *turn) {
	if q.excess <= 0 || !e.countKeys(q.Partitions) {
		return
	}
	offer := q.pool.offer
	for fruitless := 0; q.excess > 0 && t.samples > 0 && fruitless < maxFruitless; t.samples-- {
		if !q.pool.unbeatable() {
			e.store.Sample(q.Partitions[e.draw()], e.next(), offer)
		}
		c, mark, ok := e.take(&q.pool)
		if !ok {
			fruitless++
			continue
		}
		fruitless = 0
		t.ops, t.bytes = append(t.ops, wire.Op{Code: types.Evict, Key: c.Key, Args: [][]byte{mark}}), t.bytes+c.Bytes
		for _, other := range e.quotas {
			if _, has := slices.BinarySearch(other.Partitions, c.Partition); has {
				other.excess -= c.Bytes
			}
		}
	}
}

// take returns the best candidate of a pool that can still be evicted.
func (e *Evictor) take(p *pool) (c Candidate, mark []byte, ok bool) {
	for c, ok = p.take(); ok; c, ok = p.take() {
		if hash := xxhash.Sum64(c.Key); !e.chosen[hash] {
			e.chosen[hash] = true
			if mark, ok = e.store.Mark(c.Ref); ok {
				break
			}
		}
	}
	return c, mark, ok
}

// countKeys prepares draw, and reports whether the partitions have any key to evict.
func (e *Evictor) countKeys(partitions []ring.Partition) bool {
	e.keys = e.keys[:0]
	sum := int64(0)
	for _, p := range partitions {
		sum += e.store.Holding(p).Keys
		e.keys = append(e.keys, sum)
	}
	return sum > 0
}

// draw returns the index of a partition, with a probability proportional to its keys.
func (e *Evictor) draw() int {
	i, _ := slices.BinarySearch(e.keys, 1+int64(e.next()%uint64(e.keys[len(e.keys)-1])))
	return i
}

// next returns a pseudo-random number (SplitMix64).
func (e *Evictor) next() uint64 {
	e.random += 0x9e3779b97f4a7c15
	z := (e.random ^ e.random>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Started records that deletions are in progress. promised is the part of their bytes that the store still holds,
// because they wait for other nodes. It is not evicted a second time.
func (e *Evictor) Started(deletions int, promised int64) {
	e.inProgress, e.promised = e.inProgress+deletions, e.promised+promised
}

// Finished takes the results of the deletions of one Started, and returns how many keys they evicted. If there was
// none, the keys have changed or their owners are unreachable, and the Evictor pauses.
func (e *Evictor) Finished(now int64, results []wire.Result, promised int64) (evicted int) {
	e.inProgress, e.promised = e.inProgress-len(results), e.promised-promised
	for i := range results {
		if results[i].Status == wire.OK && results[i].Int == 1 {
			evicted++
		}
	}
	if evicted == 0 {
		e.pausedUntil = now + pause
	}
	return evicted
}
