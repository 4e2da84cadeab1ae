package node

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// evictor enforces maxmemory. It never deletes locally, because repair would bring back a key that only this replica
// lacks. Instead the key's coordinator deletes it, like a DEL, if the key has not changed since it was chosen. So the
// replicas agree, and no concurrent write is lost.
//
// All owners of a key reach their limits at about the same time. So each picks among the keys that it coordinates,
// whose every use it has seen, and among the others only if it finds none.
//
// The executor's lock guards the evictor, except settings and overfull.
type evictor struct {
	env
	member   *member.Member
	store    *store
	settings *resp.Settings
	overfull chan struct{} // holds a token when keys must be evicted

	short      bool                 // this node is over its limit and can evict nothing
	shortPeers map[ring.NodeID]bool // peers that report the same
	barren     int                  // consecutive attempts that evicted nothing
	pool       []victim             // the best candidates so far, the best one last
	evicted    uint64               // keys
}

// victim is a key that may be evicted.
type victim struct {
	wire.Ref
	score int64 // the higher, the better to evict
}

const (
	poolSize   = 16   // as in Redis
	maxEvicted = 128  // keys per batch, so that clients wait little
	maxBarren  = 3    // failed attempts before writes are refused
	minMemory  = 4096 // bytes; as in Redis, nothing fits into a lower maxmemory
)

// checkLimit compares the data with maxmemory at the end of each tick. It reports whether short has changed, which the
// peers must then be told.
func (x *evictor) checkLimit() (changed bool) {
	limit := x.settings.MaxMemory.Load()
	if limit == 0 && !x.short {
		return false
	}
	short := false
	switch {
	case x.excess() <= 0:
		x.barren = 0
	case x.settings.MemoryPolicy.Load().By == resp.Refuse:
		short = true
	default:
		short = x.barren >= maxBarren
		wake(x.overfull)
	}
	if short == x.short {
		return false
	}
	x.short = short
	x.settings.MemoryShort.Store(short || len(x.shortPeers) > 0)
	if short {
		x.log.Warn("this node holds more data than maxmemory and can evict nothing; refusing writes that may add data",
			"data", x.store.Data(), "maxmemory", limit)
	}
	return true
}

// setPeerShort records whether a peer is out of memory.
func (x *evictor) setPeerShort(peer ring.NodeID, short bool) {
	if x.shortPeers[peer] == short {
		return
	}
	if short {
		x.shortPeers[peer] = true
	} else {
		delete(x.shortPeers, peer)
	}
	x.settings.MemoryShort.Store(x.short || len(x.shortPeers) > 0)
}

// ownerIsShort reports whether an owner of a slot is out of memory.
func (x *evictor) ownerIsShort(slot ring.Slot) bool {
	m := x.member.Map()
	return m != nil && slices.ContainsFunc(m.OwnersOf(m.PartitionOfSlot(slot)), func(id ring.NodeID) bool {
		return x.shortPeers[id] || id == x.self.ID && x.short
	})
}

// refusesScriptWrite is ownerIsShort with a fast path for a cluster in which no node is short.
func (x *evictor) refusesScriptWrite(slot ring.Slot) bool {
	return x.settings.MemoryShort.Load() && x.ownerIsShort(slot)
}

// trackUses has the store record what the eviction policy needs: the last use of each key, its frequency, or nothing.
func (x *evictor) trackUses() {
	by := x.settings.MemoryPolicy.Load().By
	switch {
	case by == resp.LeastUsed:
		x.store.SetAccessStat(engine.UseRate)
		x.member.Coord.Eval.TrackUses(uses{x.store.Store, types.Rate})
	case by == resp.LongIdle || x.settings.MaxMemory.Load() > 0:
		x.store.SetAccessStat(engine.LastUse)
		x.member.Coord.Eval.TrackUses(uses{x.store.Store, types.Idle})
	default:
		x.store.SetAccessStat(engine.NoAccessStat)
		x.member.Coord.Eval.TrackUses(nil)
	}
}

// uses gives the coordinator access to the store's record of key uses.
type uses struct {
	store *engine.Store
	by    types.UseBy // what the store records
}

func (x uses) Overlook(on bool) { x.store.Overlook(on) }

func (x uses) Of(ref wire.Ref) types.Use {
	n, ok := x.store.UseOf(ref)
	if !ok && x.by == types.Idle {
		return types.Use{} // the caller falls back to the time of the last write
	}
	return types.Use{By: x.by, N: n}
}

// Set applies the IDLETIME or FREQ of a RESTORE. As in Redis, the one that does not match the policy is ignored.
func (x uses) Set(ref wire.Ref, u types.Use) {
	if u.By == x.by {
		x.store.SetUse(ref, u.N)
	}
}

// excess returns by how many bytes the data exceeds the limit.
func (x *evictor) excess() int64 {
	switch limit := x.settings.MaxMemory.Load(); {
	case limit == 0:
		return 0
	case limit <= minMemory:
		return x.store.Data() + 1
	default:
		return x.store.Data() - limit
	}
}

// chooseVictims returns the operations that evict this node's share of the excess.
func (x *evictor) chooseVictims() (ops []wire.Op) {
	over := x.excess()
	if over <= 0 || x.settings.MemoryPolicy.Load().By == resp.Refuse {
		return nil
	}
	where := x.evictable()
	if where.rows == 0 {
		return nil
	}
	each := max(1, x.store.Data()/max(1, liveKeys(x.store.Store, x.clock.wall())))
	owners := int64(min(x.member.Map().N, len(x.member.Map().Members))) // they all evict the same share
	chosen := map[string]bool{}
	for want := min(maxEvicted, over/each/owners+1); want > 0; want-- {
		v, ok := x.chooseVictim(&where)
		if !ok {
			break
		}
		if chosen[string(v.Key)] {
			continue
		}
		row, err := x.store.Look(v.Ref)
		if err != nil || x.settings.MemoryPolicy.Load().Expiring && engine.NeverExpires(row) {
			continue // the key may have changed since it entered the pool
		}
		chosen[string(v.Key)] = true
		ops = append(ops, wire.Op{Code: types.Evict, Key: v.Key, Args: [][]byte{versionOf(row, x.clock.wall())}})
	}
	return ops
}

// versionOf returns the value by which the coordinator checks that a row has not changed.
func versionOf(row causal.Row, now int64) []byte {
	c := types.Call{Code: types.Watch, Rules: &types.Rules{}, Snapshot: types.Snapshot{Row: row, Now: now}}
	c.Run()
	return c.Reply.Value
}

// chooseVictim samples some more keys, and takes the best one from the pool.
func (x *evictor) chooseVictim(where *candidates) (v victim, ok bool) {
	policy := x.settings.MemoryPolicy.Load()
	samples := int(min(x.settings.MemorySamples.Load(), 64))
	if policy.By == resp.AnyKey {
		samples, x.pool = 1, x.pool[:0]
	}
	for tries := 0; tries < 4 && (tries == 0 || len(x.pool) == 0); tries++ {
		p := where.draw(x.world.Random())
		first, last := x.member.Map().SlotRange(p)
		from, to := ring.CursorAt(first), ring.CursorAt(last+1)
		at := from + ring.Cursor(x.world.Random()%uint64(to-from))
		x.store.Sample(p, x.world.Random(), at, samples, policy.Expiring, func(s engine.Sampled) {
			score := s.Idle
			if policy.By == resp.SoonOver {
				score = -s.Until
			}
			x.offer(victim{wire.Ref{Partition: p, Slot: s.Slot, Key: bytes.Clone(s.Key)}, score})
		})
	}
	if len(x.pool) == 0 {
		return v, false
	}
	v = x.pool[len(x.pool)-1]
	x.pool = x.pool[:len(x.pool)-1]
	return v, true
}

// offer adds a key to the pool if it is among the best.
func (x *evictor) offer(v victim) {
	if slices.ContainsFunc(x.pool, func(have victim) bool { return bytes.Equal(have.Key, v.Key) }) {
		return
	}
	at, _ := slices.BinarySearchFunc(x.pool, v, func(a, b victim) int { return cmp.Compare(a.score, b.score) })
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

// evictable lists the partitions that this node coordinates, or all of its own when those are empty.
func (x *evictor) evictable() (own candidates) {
	var all candidates
	now := x.clock.wall()
	for _, p := range x.store.Partitions() {
		keys := x.store.Count(p, now)
		if keys == 0 {
			continue
		}
		all.add(p, keys)
		if x.member.Coord.Election.Leads(p) {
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

// draw picks a partition with a probability proportional to its keys.
func (x *candidates) draw(random uint64) ring.Partition {
	at, i := int64(random%uint64(x.rows)), 0
	for ; at >= x.keys[i]; i++ {
		at -= x.keys[i]
	}
	return x.partitions[i]
}

// memoryLimiter drives the evictor through the executor.
type memoryLimiter struct {
	exec    *executor
	evictor *evictor
}

// outOfMemory reports whether an owner of a slot is out of memory.
func (l memoryLimiter) outOfMemory(slot ring.Slot) (short bool) {
	l.exec.locked(func() { short = l.evictor.ownerIsShort(slot) })
	return short
}

// settingsChanged applies a new maxmemory or policy.
func (l memoryLimiter) settingsChanged() {
	l.exec.tick(func(int64) {
		l.evictor.trackUses()
		l.evictor.pool, l.evictor.barren = nil, 0
	})
}

// run evicts keys whenever the node is over its limit, until the node stops.
func (l memoryLimiter) run() {
	for {
		select {
		case <-l.exec.tasks.ctx.Done():
			return
		case <-l.evictor.overfull:
		}
		for !l.exec.tasks.stopping() && l.evictBatch() {
		}
	}
}

// evictBatch evicts some keys, and reports whether it succeeded for any.
func (l memoryLimiter) evictBatch() bool {
	var ops []wire.Op
	e := l.evictor
	l.exec.locked(func() {
		if e.member.Map() != nil && !l.exec.service.closed {
			ops = e.chooseVictims()
		}
	})
	out, gone := make([]wire.Result, len(ops)), uint64(0)
	l.exec.run(ops, out)
	for i := range out {
		if out[i].Status == wire.OK && out[i].Int == 1 {
			gone++
		}
	}
	l.exec.locked(func() {
		if e.evicted += gone; gone > 0 {
			e.barren = 0
		} else if e.excess() > 0 {
			e.barren++
		}
	})
	if gone == 0 { // the keys have changed or their owners are unreachable; other keys may do later
		l.exec.tasks.sleep(tickEvery)
	}
	return gone > 0
}
