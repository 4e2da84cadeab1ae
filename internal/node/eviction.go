package node

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// When this node holds more data than maxmemory, it has keys deleted, as maxmemory-policy says. It deletes nothing by
// itself: what is missing here and nowhere else would come back with the next repair. The key's coordinator does, as
// with a DEL, if the key still is as it was when it was chosen. So replicas agree, and no write that came meanwhile is
// lost.
//
// All owners of a key hold it and are over their limits together. So each chooses among the keys that it coordinates,
// of which it has seen every use, and among the others only when it finds none there.
type evictor struct {
	n        *Node
	overfull chan struct{} // holds a token when something is to be evicted

	// under the node's lock
	short   bool                 // this node is over its limit, and nothing can be evicted
	shorts  map[ring.NodeID]bool // peers that say the same
	barren  int                  // looks in a row that found nothing to evict
	pool    []victim             // the best that were seen, the best last
	evicted uint64               // keys
}

// victim is a key that may be evicted.
type victim struct {
	wire.Ref
	worth int64 // to have it gone
}

const (
	poolSize    = 16   // as in Redis
	mostEvicted = 128  // keys in one batch, so that others wait for little
	barrenMost  = 3    // looks, until writes are refused
	leastMemory = 4096 // bytes: a lower maxmemory has no room for anything, as in Redis, where tests set 1 to meet -OOM
)

// limitMemory compares the data with the limit, at the end of each tick. The lock is held.
func (x *evictor) limitMemory() {
	limit := x.n.settings.MaxMemory.Load()
	if limit == 0 && !x.short {
		return
	}
	short := false
	switch {
	case x.over() <= 0:
		x.barren = 0
	case x.n.settings.MemoryPolicy.Load().By == resp.Refuse:
		short = true
	default:
		short = x.barren >= barrenMost
		wake(x.overfull)
	}
	if short == x.short {
		return
	}
	x.short = short
	x.n.settings.MemoryShort.Store(short || len(x.shorts) > 0)
	if short {
		x.n.log.Warn("this node holds more data than maxmemory, and nothing can be evicted: writes that may need more "+
			"are refused", "data", x.n.store.Data(), "maxmemory", limit)
	}
	x.n.tellHeader()
}

// peerShort notes what a peer's frame says of its memory. The lock is held.
func (x *evictor) peerShort(peer ring.NodeID, short bool) {
	if x.shorts[peer] == short {
		return
	}
	if short {
		x.shorts[peer] = true
	} else {
		delete(x.shorts, peer)
	}
	x.n.settings.MemoryShort.Store(x.short || len(x.shorts) > 0)
}

// outOfMemory reports whether an owner of a slot has no room for more data.
func (x *evictor) outOfMemory(slot ring.Slot) bool {
	x.n.mu.Lock()
	defer x.n.mu.Unlock()
	return x.full(slot)
}

// full is outOfMemory where the lock is held.
func (x *evictor) full(slot ring.Slot) bool {
	if x.n.mu.ring == nil {
		return false
	}
	return slices.ContainsFunc(x.n.mu.ring.OwnersOf(x.n.mu.ring.PartitionOfSlot(slot)), func(id ring.NodeID) bool {
		return x.shorts[id] || id == x.n.id.Node && x.short
	})
}

// memoryChanged takes in new values of maxmemory and the like.
func (x *evictor) memoryChanged() {
	x.n.tick(func(int64) {
		x.rememberUses()
		x.pool, x.barren = nil, 0
	})
}

// rememberUses lets the store remember what the policy goes by.
func (x *evictor) rememberUses() {
	by := x.n.settings.MemoryPolicy.Load().By
	switch {
	case by == resp.LeastUsed:
		x.n.store.Remember(engine.UseRate)
		x.n.mu.Coord.Eval.Remembers(uses{x.n.store.Store, types.Rate})
	case by == resp.LongIdle || x.n.settings.MaxMemory.Load() > 0:
		x.n.store.Remember(engine.LastUse)
		x.n.mu.Coord.Eval.Remembers(uses{x.n.store.Store, types.Idle})
	default:
		x.n.store.Remember(engine.NoUses)
		x.n.mu.Coord.Eval.Remembers(nil)
	}
}

// uses is the store as the coordinator's memory of uses.
type uses struct {
	*engine.Store
	by types.UseBy // what it remembers
}

func (x uses) Of(ref wire.Ref) types.Use {
	n, ok := x.UseOf(ref)
	if !ok && x.by == types.Idle {
		return types.Use{} // when it was written is known
	}
	return types.Use{By: x.by, N: n}
}

// Set is told of a RESTORE. What it says in other terms than the policy's is passed over, as in Redis.
func (x uses) Set(ref wire.Ref, u types.Use) {
	if u.By == x.by {
		x.SetUse(ref, u.N)
	}
}

// run goes on for as long as the node runs.
func (x *evictor) run() {
	for {
		select {
		case <-x.n.ctx.Done():
			return
		case <-x.overfull:
		}
		for x.n.ctx.Err() == nil && x.evictSome() {
		}
	}
}

// evictSome has some keys deleted and reports whether it did.
func (x *evictor) evictSome() bool {
	var ops []wire.Op
	x.n.mu.Lock()
	if x.n.mu.ring != nil && !x.n.mu.closed {
		ops = x.chooseVictims()
	}
	x.n.mu.Unlock()
	out, gone := make([]wire.Result, len(ops)), uint64(0)
	x.n.Exec(ops, out)
	for i := range out {
		if out[i].Status == wire.OK && out[i].Int == 1 {
			gone++
		}
	}
	x.n.mu.Lock()
	if x.evicted += gone; gone > 0 {
		x.barren = 0
	} else if x.over() > 0 {
		x.barren++
	}
	x.n.mu.Unlock()
	if gone == 0 { // what was chosen is used, or the key's owners are away: others may do
		x.n.sleep(tickEvery)
	}
	return gone > 0
}

// over is by how many bytes the data is over the limit. The lock is held.
func (x *evictor) over() int64 {
	switch limit := x.n.settings.MaxMemory.Load(); {
	case limit == 0:
		return 0
	case limit <= leastMemory:
		return x.n.store.Data() + 1
	default:
		return x.n.store.Data() - limit
	}
}

// chooseVictims makes the operations that delete as many keys as are needed. The lock is held.
func (x *evictor) chooseVictims() (ops []wire.Op) {
	over := x.over()
	if over <= 0 || x.n.settings.MemoryPolicy.Load().By == resp.Refuse {
		return nil
	}
	where := x.evictable()
	if where.rows == 0 {
		return nil
	}
	each := max(1, x.n.store.Data()/max(1, x.n.ownKeys()))
	owners := int64(min(x.n.mu.ring.N, len(x.n.mu.ring.Members))) // who all have as much to do
	chosen := map[string]bool{}
	for want := min(mostEvicted, over/each/owners+1); want > 0; want-- {
		v, ok := x.chooseVictim(&where)
		if !ok {
			break
		}
		if chosen[string(v.Key)] {
			continue
		}
		row, err := x.n.store.Look(v.Ref)
		if err != nil || x.n.settings.MemoryPolicy.Load().Expiring && engine.Lasts(row) {
			continue // it may have been in the pool for long
		}
		chosen[string(v.Key)] = true
		ops = append(ops, wire.Op{Code: types.Evict, Key: v.Key, Args: [][]byte{markOf(row, x.n.wall())}})
	}
	return ops
}

// markOf is by what the coordinator sees that the row is still this one.
func markOf(row causal.Row, now int64) []byte {
	c := types.Call{Code: types.Watch, Rules: &types.Rules{}, Picture: types.Picture{Row: row, Now: now}}
	c.Run()
	return c.Reply.Value
}

// chooseVictim looks at some more keys and takes the best of all that were seen.
func (x *evictor) chooseVictim(where *candidates) (v victim, ok bool) {
	policy := x.n.settings.MemoryPolicy.Load()
	samples := int(min(x.n.settings.MemorySamples.Load(), 64))
	if policy.By == resp.AnyKey {
		samples, x.pool = 1, x.pool[:0]
	}
	for tries := 0; tries < 4 && (tries == 0 || len(x.pool) == 0); tries++ {
		p := where.draw(x.n.world.Random())
		first, last := x.n.mu.ring.SlotRange(p)
		from, to := ring.CursorAt(first), ring.CursorAt(last+1)
		at := from + ring.Cursor(x.n.world.Random()%uint64(to-from))
		x.n.store.Sample(p, x.n.world.Random(), at, samples, policy.Expiring, func(s engine.Sampled) {
			worth := s.Idle
			if policy.By == resp.SoonOver {
				worth = -s.Until
			}
			x.offer(victim{wire.Ref{Partition: p, Slot: s.Slot, Key: bytes.Clone(s.Key)}, worth})
		})
	}
	if len(x.pool) == 0 {
		return v, false
	}
	v = x.pool[len(x.pool)-1]
	x.pool = x.pool[:len(x.pool)-1]
	return v, true
}

// offer keeps a key if it is among the best.
func (x *evictor) offer(v victim) {
	if slices.ContainsFunc(x.pool, func(have victim) bool { return bytes.Equal(have.Key, v.Key) }) {
		return
	}
	at, _ := slices.BinarySearchFunc(x.pool, v, func(a, b victim) int { return cmp.Compare(a.worth, b.worth) })
	if x.pool = slices.Insert(x.pool, at, v); len(x.pool) > poolSize {
		x.pool = slices.Delete(x.pool, 0, 1)
	}
}

// candidates are the partitions in which keys can be evicted, with how many each has.
type candidates struct {
	partitions []ring.Partition
	keys       []int64
	rows       int64
}

// evictable lists the partitions that this node coordinates, or all of its own when those are empty. The lock is held.
func (x *evictor) evictable() (own candidates) {
	var all candidates
	now := x.n.wall()
	for _, p := range x.n.store.Partitions() {
		keys := x.n.store.Count(p, now)
		if keys == 0 {
			continue
		}
		all.add(p, keys)
		if first, ok := x.n.mu.Coord.View.First(p); ok && first == x.n.id.Node {
			own.add(p, keys)
		}
	}
	if own.rows == 0 || x.barren > 0 {
		return all
	}
	return own
}

func (x *candidates) add(p ring.Partition, keys int64) {
	x.partitions, x.keys, x.rows = append(x.partitions, p), append(x.keys, keys), x.rows+keys
}

// draw draws a partition, by the keys that each has.
func (x *candidates) draw(random uint64) ring.Partition {
	at, i := int64(random%uint64(x.rows)), 0
	for ; at >= x.keys[i]; i++ {
		at -= x.keys[i]
	}
	return x.partitions[i]
}
