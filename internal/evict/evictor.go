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
	maxFruitless  = 64   // consecutive attempts without a victim, after which a quota is given up
	maxInProgress = 8192 // deletions
	warmUp        = 3    // attempts that fill an empty pool
	quotaLasts    = 3 * refreshEvery
)

// Evictor chooses the keys that a node deletes to meet its quotas. It meets each quota once: what is written
// afterwards is left to the owner's next round, which may find better victims elsewhere.
type Evictor struct {
	store    Store
	order    Order
	random   random
	quotas   []*quota
	requests []request // for surveys
	last     lastSurvey
	failures failures

	takeovers takeovers

	inProgress int             // deletions
	promised   int64           // bytes that they have yet to free
	chosen     map[uint64]bool // hashes of their keys, and of some earlier victims
}

// quota is a wire.Quota of one owner.
type quota struct {
	wire.Quota
	owner  ring.NodeID
	until  int64
	pool   pool
	excess int64 // bytes that remain to be evicted
}

// NewEvictor returns an Evictor without quotas.
func NewEvictor(store Store, seed uint64) *Evictor {
	return &Evictor{
		store: store, random: random(seed), chosen: map[uint64]bool{}, failures: failures{},
		takeovers: takeovers{of: map[ring.Partition]takeover{}},
	}
}

// SetOrder must be called when the policy changes, because scores of different policies cannot be compared.
func (e *Evictor) SetOrder(o Order) {
	e.order, e.last = o, lastSurvey{}
	for _, q := range e.quotas {
		q.pool, q.excess = pool{}, 0
	}
}

// SetQuota replaces the quota of an owner, which may be this node. The zero quota removes it.
func (e *Evictor) SetQuota(now int64, owner ring.NodeID, q wire.Quota) {
	e.quotas = slices.DeleteFunc(e.quotas, func(q *quota) bool { return q.owner == owner })
	if q.Window == 0 {
		e.dropRequest(owner)
		return
	}
	excess := -q.Bytes - e.promised
	for _, p := range q.Partitions {
		excess += e.store.Bytes(p)
	}
	e.quotas = append(e.quotas, &quota{Quota: q, owner: owner, until: now + quotaLasts, excess: excess})
	if q.Round != 0 {
		e.addRequest(now, owner, q)
		e.takeovers.noteFloor(q.Floor)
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

// Busy reports whether a quota remains to be met or answered, so that the next tick should follow soon.
func (e *Evictor) Busy() bool {
	return len(e.requests) > 0 || slices.ContainsFunc(e.quotas, (*quota).unmet)
}

func (q *quota) unmet() bool { return q.excess > 0 }

// Deletions are the victims of one Choose.
type Deletions struct {
	Ops   []wire.Op
	Bytes int64 // that they free

	partitions []ring.Partition // of each
	startedAt  int64
	promised   int64
}

// Choose returns the deletions that meet all quotas, as far as one tick allows. If there are any, the caller must run
// them, and call Started and Finished.
func (e *Evictor) Choose(now int64) Deletions {
	e.quotas = slices.DeleteFunc(e.quotas, func(q *quota) bool { return now > q.until })
	if !slices.ContainsFunc(e.quotas, (*quota).unmet) {
		return Deletions{}
	}
	if e.inProgress == 0 || len(e.chosen) > 2*maxInProgress {
		clear(e.chosen)
	}
	t := turn{samples: min(maxSamples, maxInProgress-e.inProgress)}
	t.startedAt = now
	for i := range e.quotas {
		if q := e.quotas[(i+int(now))%len(e.quotas)]; q.unmet() { // no quota is always the last
			e.meet(q, e.strata(now, q.Partitions), &t)
		}
	}
	return t.Deletions
}

// turn is the work of one Choose.
type turn struct {
	Deletions
	samples int // that are left
}

// strata groups the partitions in which keys can be evicted.
func (e *Evictor) strata(now int64, partitions []ring.Partition) strata {
	return newStrata(partitions, func(p ring.Partition) Holding {
		if e.failures.avoids(now, p) {
			return Holding{}
		}
		return e.store.Holding(p)
	})
}

// meet chooses victims until a quota is met, or gives it up if it finds none. Each victim counts for all quotas that
// have its partition.
func (e *Evictor) meet(q *quota, x strata, t *turn) {
	offer := q.pool.offer
	for fruitless := 0; q.unmet() && t.samples > 0; {
		if len(x.list) == 0 || fruitless == maxFruitless {
			q.excess = 0
			return
		}
		t.samples -= max(1, e.sample(t.startedAt, &q.pool, x, offer))
		c, mark, ok := e.take(q)
		if !ok {
			fruitless++
			continue
		}
		fruitless = 0
		t.Ops = append(t.Ops, wire.Op{Code: types.Evict, Key: c.Key, Args: [][]byte{mark}})
		t.partitions = append(t.partitions, c.Partition)
		t.Bytes += c.Bytes
		for _, other := range e.quotas {
			if _, has := slices.BinarySearch(other.Partitions, c.Partition); has {
				other.excess -= c.Bytes
			}
		}
	}
}

// sample offers keys of every stratum to a pool, and returns the calls of Store.Sample. It begins with a stratum that
// is drawn by its size, because the first of equal candidates wins.
func (e *Evictor) sample(now int64, p *pool, x strata, offer func(Candidate)) (calls int) {
	n := len(x.list)
	switch {
	case e.order == Random:
		n = 1
	case p.empty():
		n *= warmUp
	}
	for first := e.random.draw(x.keys); calls < n && !p.unbeatable(); calls++ {
		e.sampleStratum(now, &x.list[(first+calls)%len(x.list)], offer)
	}
	return calls
}

func (e *Evictor) sampleStratum(now int64, s *stratum, offer func(Candidate)) {
	p := s.partitions[e.random.draw(s.keys)]
	e.store.Sample(p, e.random.next(), e.takeovers.correct(now, p, offer))
}

// take returns the best candidate of a quota's pool that can still be evicted.
func (e *Evictor) take(q *quota) (c Candidate, mark []byte, ok bool) {
	for c, ok = q.pool.take(); ok; c, ok = q.pool.take() {
		if q.Round != 0 && c.Score < q.Floor {
			return c, nil, false
		}
		if hash := xxhash.Sum64(c.Key); !e.chosen[hash] {
			e.chosen[hash] = true
			if mark, ok = e.store.Mark(c.Ref); ok {
				break
			}
		}
	}
	return c, mark, ok
}

// Started records that deletions are in progress. freed is the part of their bytes that the store has dropped at once.
// The rest waits for other nodes, and is not evicted a second time.
func (e *Evictor) Started(d *Deletions, freed int64) {
	d.promised = max(0, d.Bytes-freed)
	e.inProgress += len(d.Ops)
	e.promised += d.promised
	e.last = lastSurvey{}
}

// Finished takes the results of deletions, and returns how many keys they evicted.
func (e *Evictor) Finished(now int64, d *Deletions, results []wire.Result) (evicted int) {
	e.inProgress -= len(d.Ops)
	e.promised -= d.promised
	for i, p := range d.partitions {
		if results[i].Status != wire.OK {
			e.failures.note(d.startedAt, now, p)
			continue
		}
		delete(e.failures, p)
		evicted += int(results[i].Int)
	}
	return evicted
}
