package node

import (
	"math/bits"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/evict"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// maxSamples bounds maxmemory-samples.
const maxSamples = 64

// policyView shows the store as the eviction policy sees it. It implements evict.Store, whose partitions are the
// numbers of keyReplica.
type policyView struct {
	store      *store
	settings   *resp.Settings
	strongRows func(db int) (ring.Partition, bool)
	wall       int64      // the time that decides expiry, which the evictor sets
	marker     types.Call // reused by Mark

	// install sets these.
	ring                      *ring.Map
	firstStrong               ring.Partition   // the number of strong database 0
	keptMerging, keptStrongly ring.DatabaseSet // not evicted from merging partitions, and from strong replicas
}

// install takes a ring map. Nothing is evicted from a database that is under import or switching.
func (v *policyView) install(m *ring.Map) {
	imports := m.Imports()
	v.ring, v.firstStrong = m, ring.Partition(m.Q)
	v.marker.Rules.Level = m.Level()
	v.keptMerging, v.keptStrongly = imports|m.RaftDatabases(), imports
	for db, x := range m.Modes() {
		if x.Mode.Switching() {
			v.keptStrongly |= ring.OneDatabase(db)
		}
	}
}

// locate returns where the store has a replica, and the databases whose keys must stay in it.
func (v *policyView) locate(number ring.Partition) (p ring.Partition, kept ring.DatabaseSet, ok bool) {
	if number < v.firstStrong {
		return number, v.keptMerging, true
	}
	if db := int(number - v.firstStrong); v.ring != nil && db < ring.Databases {
		p, ok = v.strongRows(db)
	}
	return p, v.keptStrongly, ok
}

func (v *policyView) Bytes(number ring.Partition) int64 {
	if p, _, ok := v.locate(number); ok {
		return v.store.Sampler().Bytes(p)
	}
	return 0
}

func (v *policyView) Holding(number ring.Partition) (h evict.Holding) {
	p, kept, ok := v.locate(number)
	if !ok {
		return h
	}
	h.Bytes = v.store.Sampler().Bytes(p)
	if policy := v.settings.MemoryPolicy.Load(); policy.By != resp.Refuse && h.Bytes > 0 {
		h.Keys = v.store.Sampler().Keys(p, v.wall, policy.Expiring) - v.keysOf(kept, p, policy.Expiring)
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

func (v *policyView) Sample(number ring.Partition, random uint64, offer func(evict.Candidate)) {
	p, kept, ok := v.locate(number)
	if !ok {
		return
	}
	policy, n := v.settings.MemoryPolicy.Load(), int(min(v.settings.MemorySamples.Load(), maxSamples))
	if policy.By == resp.AnyKey {
		n = 1
	}
	from := ring.Cursor(random) % ring.CursorEnd
	if number < v.firstStrong {
		from = randomCursor(v.ring, p, random)
	}
	v.store.Sampler().Sample(p, from, v.wall, n, policy.Expiring, func(s engine.Sampled) {
		if kept.HasKey(s.Key) {
			return
		}
		c := evict.Candidate{Ref: wire.Ref{Partition: number, Slot: s.Slot, Key: s.Key}, Score: s.Idle, Bytes: s.Bytes}
		if policy.By == resp.SoonestExpiry {
			c.Score = -s.Until
		} else if s.Idle == engine.NotInMemory {
			c.Score = evict.BestScore
		}
		offer(c)
	})
}

// randomCursor returns a position in a partition.
func randomCursor(m *ring.Map, p ring.Partition, random uint64) ring.Cursor {
	first, _ := m.SlotRange(p)
	from := ring.CursorAt(first)
	return from + ring.Cursor(random%uint64(partitionEnd(m, p)-from))
}

func (v *policyView) Mark(ref wire.Ref) (mark []byte, ok bool) {
	p, kept, held := v.locate(ref.Partition)
	ref.Partition = p
	if !held || kept.HasKey(ref.Key) {
		return nil, false
	}
	row, err := v.store.Look(ref)
	if err != nil || v.settings.MemoryPolicy.Load().Expiring && engine.NeverExpires(row) {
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
