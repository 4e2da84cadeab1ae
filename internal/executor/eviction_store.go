package executor

import (
	"math/bits"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/evict"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// maxSamples bounds maxmemory-samples.
const maxSamples = 64

// policyView shows the store as the eviction policy sees it. It implements evict.Store, whose partitions are shards:
// see member.Replica.
type policyView struct {
	store       *store
	clients     Clients
	locateShard func(shard ring.Partition) (stored ring.Partition, ok bool)
	wall        int64      // the time that decides expiry, which the evictor sets
	marker      types.Call // reused by Mark

	// install sets these.
	ring                      *ring.Map
	firstStrong               ring.Partition   // the number of strong database 0
	keptMerging, keptStrongly ring.DatabaseSet // not evicted from merging partitions, and from strong replicas

	numbered map[ring.Partition]ring.DatabaseSet // databases 1 to 15, by their merging partitions
}

// install takes a ring map. Nothing is evicted from a database that is under import or switching.
func (v *policyView) install(m *ring.Map) {
	imports := m.Imports()
	v.ring, v.firstStrong = m, ring.Partition(m.Q)
	v.marker.Rules.Level = m.Level()
	v.keptMerging, v.keptStrongly = imports|m.RaftDatabases(), imports
	v.numbered = map[ring.Partition]ring.DatabaseSet{}
	for db := 1; db < ring.Databases; db++ {
		v.numbered[m.Home(db)] |= ring.OneDatabase(db)
	}
	for db, x := range m.Modes() {
		if x.Mode.Switching() {
			v.keptStrongly |= ring.OneDatabase(db)
		}
	}
}

func (v *policyView) isStrong(shard ring.Partition) bool { return shard >= v.firstStrong }

// locate returns where the store has a replica, and the databases whose keys must stay in it.
func (v *policyView) locate(shard ring.Partition) (p ring.Partition, kept ring.DatabaseSet, ok bool) {
	if !v.isStrong(shard) {
		return shard, v.keptMerging, true
	}
	p, ok = v.locateShard(shard)
	return p, v.keptStrongly, ok
}

func (v *policyView) Bytes(shard ring.Partition) int64 {
	if p, _, ok := v.locate(shard); ok {
		return v.store.Sampler().Bytes(p)
	}
	return 0
}

func (v *policyView) Holding(shard ring.Partition) (h evict.Holding) {
	p, kept, ok := v.locate(shard)
	if !ok {
		return h
	}
	h.Bytes = v.store.Sampler().Bytes(p)
	if _, policy, _ := v.clients.MaxMemory(); policy.By != evict.Refuse && h.Bytes > 0 {
		h.Keys = v.store.Sampler().Keys(p, v.wall, policy.Expiring) - v.keysOf(kept, p, policy.Expiring)
		h.Apart = v.isStrong(shard) || v.keysOf(v.numbered[p]&^kept, p, policy.Expiring) > 0
	}
	return h
}

// keysOf counts the live keys that some databases have in a partition, or those of them that expire.
func (v *policyView) keysOf(dbs ring.DatabaseSet, p ring.Partition, onlyExpiring bool) (n int64) {
	for ; dbs != 0; dbs &= dbs - 1 {
		db := bits.TrailingZeros16(uint16(dbs))
		keys, expiring, _ := v.store.CountDatabase(p, db, v.wall)
		if onlyExpiring {
			keys = expiring
		}
		n += keys
	}
	return n
}

func (v *policyView) Sample(shard ring.Partition, random uint64, offer func(evict.Candidate)) {
	p, kept, ok := v.locate(shard)
	if !ok {
		return
	}
	_, policy, samples := v.clients.MaxMemory()
	n := int(min(samples, maxSamples))
	if policy.By == evict.Random {
		n = 1
	}
	from := ring.Cursor(random) % ring.CursorEnd
	if !v.isStrong(shard) {
		from = v.ring.CursorIn(p, random)
	}
	v.store.Sampler().Sample(p, from, v.wall, n, policy.Expiring, func(s engine.Sampled) {
		if kept.HasKey(s.Key) {
			return
		}
		c := evict.Candidate{Ref: wire.Ref{Partition: shard, Slot: s.Slot, Key: s.Key}, Score: s.Idle, Bytes: s.Bytes}
		switch {
		case policy.By == evict.Random:
			c.Score = 0
		case policy.By == evict.SoonestExpiry:
			c.Score = -s.Until
		case s.Idle == engine.NotInMemory:
			c.Score = evict.BestScore
		}
		offer(c)
	})
}

func (v *policyView) Mark(ref wire.Ref) (mark []byte, ok bool) {
	p, kept, held := v.locate(ref.Partition)
	ref.Partition = p
	if !held || kept.HasKey(ref.Key) {
		return nil, false
	}
	row, err := v.store.Look(ref)
	_, policy, _ := v.clients.MaxMemory()
	if err != nil || policy.Expiring && engine.NeverExpires(row) {
		return nil, false
	}
	v.marker.Snapshot = types.Snapshot{Row: row, Now: v.wall}
	err = causal.Try(func() {
		if ok = row.Visible(v.wall) != nil; ok {
			mark = v.marker.EvictMark()
		}
	})
	v.marker.Snapshot = types.Snapshot{}
	return mark, ok && err == nil
}

// uses gives the member access to the store's record of key uses.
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
