package node

import (
	"cmp"
	"slices"

	"shoal/causal"
	"shoal/engine"
	"shoal/resp"
	"shoal/ring"
	"shoal/types"
	"shoal/wire"
)

// When this node holds more data than maxmemory, it has keys deleted, as maxmemory-policy says. It deletes nothing by
// itself: what is missing here and nowhere else would come back with the next repair. The key's coordinator does, as
// with a DEL, if the key still is as it was when it was chosen. So replicas agree, and no write that came meanwhile is
// lost.
//
// All owners of a key hold it and are over their limits together. So each chooses among the keys that it coordinates,
// of which it has seen every use, and among the others only when it finds none there.
type eviction struct {
	short  bool                 // this node is over its limit, and nothing can be evicted
	shorts map[ring.NodeID]bool // peers that say the same
	barren int                  // looks in a row that found nothing to evict
	pool   []victim             // the best that were seen, the best last
	Keys   uint64               // evicted
}

// victim is a key that may be evicted.
type victim struct {
	partition ring.Partition
	slot      ring.Slot
	key       string
	worth     int64 // to have it gone
}

const (
	poolSize    = 16   // as in Redis
	mostEvicted = 128  // keys in one batch, so that others wait for little
	barrenMost  = 3    // looks, until writes are refused
	leastMemory = 4096 // bytes: a lower maxmemory has no room for anything, as in Redis, where tests set 1 to meet -OOM
)

// limitMemory compares the data with the limit, at the end of each tick. The lock is held.
func (n *Node) limitMemory() {
	x, limit := &n.mu.eviction, n.settings.MaxMemory.Load()
	if limit == 0 && !x.short {
		return
	}
	short := false
	switch {
	case n.over() <= 0:
		x.barren = 0
	case n.settings.MemoryPolicy.Load().By == resp.Refuse:
		short = true
	default:
		short = x.barren >= barrenMost
		select {
		case n.overfull <- struct{}{}:
		default:
		}
	}
	if short == x.short {
		return
	}
	x.short = short
	n.settings.MemoryShort.Store(short || len(x.shorts) > 0)
	if short {
		n.log.Warn("this node holds more data than maxmemory, and nothing can be evicted: writes that may need more "+
			"are refused", "data", n.store.Data(), "maxmemory", limit)
	}
	for _, x := range n.members() {
		if n.mu.Linked(x.ID) {
			n.mu.Send(x.ID, wire.Item{Kind: wire.ItemMap}) // its header says it
		}
	}
}

// peerShort notes what a peer's frame says of its memory. The lock is held.
func (n *Node) peerShort(peer ring.NodeID, short bool) {
	x := &n.mu.eviction
	if x.shorts[peer] == short {
		return
	}
	if short {
		x.shorts[peer] = true
	} else {
		delete(x.shorts, peer)
	}
	n.settings.MemoryShort.Store(x.short || len(x.shorts) > 0)
}

// outOfMemory reports whether an owner of a slot has no room for more data.
func (n *Node) outOfMemory(slot ring.Slot) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.full(slot)
}

// full is outOfMemory where the lock is held.
func (n *Node) full(slot ring.Slot) bool {
	if n.mu.ring == nil {
		return false
	}
	return slices.ContainsFunc(n.mu.ring.OwnersOf(n.mu.ring.PartitionOfSlot(slot)), func(id ring.NodeID) bool {
		return n.mu.eviction.shorts[id] || id == n.id.Node && n.mu.eviction.short
	})
}

// memoryChanged takes in new values of maxmemory and the like.
func (n *Node) memoryChanged() {
	n.tick(func(int64) {
		n.rememberUses()
		n.mu.eviction.pool, n.mu.eviction.barren = nil, 0
	})
}

// rememberUses lets the store remember what the policy goes by.
func (n *Node) rememberUses() {
	by := n.settings.MemoryPolicy.Load().By
	switch {
	case by == resp.LeastUsed:
		n.store.Remember(engine.UseRate)
		n.mu.Coord.Eval.Remembers(uses{n.store.Store, types.Rate})
	case by == resp.LongIdle || n.settings.MaxMemory.Load() > 0:
		n.store.Remember(engine.LastUse)
		n.mu.Coord.Eval.Remembers(uses{n.store.Store, types.Idle})
	default:
		n.store.Remember(engine.NoUses)
		n.mu.Coord.Eval.Remembers(nil)
	}
}

// uses is the store as the coordinator's memory of uses.
type uses struct {
	*engine.Store
	by types.UseBy // what it remembers
}

func (x uses) Of(p ring.Partition, slot ring.Slot, key []byte) types.Use {
	n, ok := x.UseOf(p, slot, key)
	if !ok && x.by == types.Idle {
		return types.Use{} // when it was written is known
	}
	return types.Use{By: x.by, N: n}
}

// Set is told of a RESTORE. What it says in other terms than the policy's is passed over, as in Redis.
func (x uses) Set(p ring.Partition, slot ring.Slot, key []byte, u types.Use) {
	if u.By == x.by {
		x.SetUse(p, slot, key, u.N)
	}
}

// evictions goes on for as long as the node runs.
func (n *Node) evictions() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.overfull:
		}
		for n.ctx.Err() == nil && n.evictSome() {
		}
	}
}

// evictSome has some keys deleted and reports whether it did.
func (n *Node) evictSome() bool {
	var ops []wire.Op
	n.mu.Lock()
	if n.mu.ring != nil && !n.mu.closed {
		ops = n.chooseVictims()
	}
	n.mu.Unlock()
	out, gone := make([]wire.Result, len(ops)), uint64(0)
	n.Exec(ops, out)
	for i := range out {
		if out[i].Status == wire.OK && out[i].Int == 1 {
			gone++
		}
	}
	n.mu.Lock()
	x := &n.mu.eviction
	if x.Keys += gone; gone > 0 {
		x.barren = 0
	} else if n.over() > 0 {
		x.barren++
	}
	n.mu.Unlock()
	if gone == 0 { // what was chosen is used, or the key's owners are away: others may do
		n.sleep(tickEvery)
	}
	return gone > 0
}

// over is by how many bytes the data is over the limit. The lock is held.
func (n *Node) over() int64 {
	switch limit := n.settings.MaxMemory.Load(); {
	case limit == 0:
		return 0
	case limit <= leastMemory:
		return n.store.Data() + 1
	default:
		return n.store.Data() - limit
	}
}

// chooseVictims makes the operations that delete as many keys as are needed. The lock is held.
func (n *Node) chooseVictims() (ops []wire.Op) {
	over := n.over()
	if over <= 0 || n.settings.MemoryPolicy.Load().By == resp.Refuse {
		return nil
	}
	where := n.evictable()
	if where.rows == 0 {
		return nil
	}
	each := max(1, n.store.Data()/max(1, n.ownKeys()))
	owners := int64(min(n.mu.ring.N, len(n.mu.ring.Members))) // who all have as much to do
	chosen := map[string]bool{}
	for want := min(mostEvicted, over/each/owners+1); want > 0; want-- {
		v, ok := n.chooseVictim(&where)
		if !ok {
			break
		}
		if chosen[v.key] {
			continue
		}
		row, err := n.store.Row(v.partition, v.slot, []byte(v.key))
		if err != nil {
			continue
		}
		chosen[v.key] = true
		ops = append(ops, wire.Op{Code: types.Evict, Key: []byte(v.key), Args: [][]byte{markOf(row, n.wall())}})
	}
	return ops
}

// markOf is by what the coordinator sees that the row is still this one.
func markOf(row causal.Container, now int64) []byte {
	c := types.Call{Code: types.Watch, Rules: &types.Rules{}, Picture: types.Picture{Row: row, Now: now}}
	c.Run()
	return c.Reply.Value
}

// chooseVictim looks at some more keys and takes the best of all that were seen.
func (n *Node) chooseVictim(where *places) (v victim, ok bool) {
	x, policy := &n.mu.eviction, n.settings.MemoryPolicy.Load()
	samples := int(min(n.settings.MemorySamples.Load(), 64))
	if policy.By == resp.AnyKey {
		samples, x.pool = 1, x.pool[:0]
	}
	for tries := 0; tries < 4 && (tries == 0 || len(x.pool) == 0); tries++ {
		p := where.draw(n.world.Random())
		first, last := n.mu.ring.SlotRange(p)
		from, to := ring.CursorAt(first), ring.CursorAt(last+1)
		at := from + ring.Cursor(n.world.Random()%uint64(to-from))
		n.store.Sample(p, n.world.Random(), at, samples, policy.Expiring, func(s engine.Sampled) {
			worth := s.Idle
			if policy.By == resp.SoonOver {
				worth = -s.Until
			}
			x.offer(victim{p, s.Slot, string(s.Key), worth})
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
func (x *eviction) offer(v victim) {
	if slices.ContainsFunc(x.pool, func(have victim) bool { return have.key == v.key }) {
		return
	}
	at, _ := slices.BinarySearchFunc(x.pool, v, func(a, b victim) int { return cmp.Compare(a.worth, b.worth) })
	if x.pool = slices.Insert(x.pool, at, v); len(x.pool) > poolSize {
		x.pool = slices.Delete(x.pool, 0, 1)
	}
}

// places are the partitions in which keys can be evicted, with how many each has.
type places struct {
	partitions []ring.Partition
	keys       []int64
	rows       int64
}

// evictable lists the partitions that this node coordinates, or all of its own when those are empty. The lock is held.
func (n *Node) evictable() (own places) {
	var all places
	now := n.wall()
	for _, p := range n.store.Partitions() {
		keys := n.store.Count(p, now)
		if keys == 0 {
			continue
		}
		all.add(p, keys)
		if first, ok := n.mu.Coord.View.First(p); ok && first == n.id.Node {
			own.add(p, keys)
		}
	}
	if own.rows == 0 || n.mu.eviction.barren > 0 {
		return all
	}
	return own
}

func (x *places) add(p ring.Partition, keys int64) {
	x.partitions, x.keys, x.rows = append(x.partitions, p), append(x.keys, keys), x.rows+keys
}

// draw draws a partition, by the keys that each has.
func (x *places) draw(random uint64) ring.Partition {
	at, i := int64(random%uint64(x.rows)), 0
	for ; at >= x.keys[i]; i++ {
		at -= x.keys[i]
	}
	return x.partitions[i]
}
