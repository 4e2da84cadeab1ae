package node

import (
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

// policyView shows the store as the eviction policy sees it. It implements evict.Store.
type policyView struct {
	store    *store
	settings *resp.Settings
	wall     int64            // the time that decides expiry, which the evictor sets
	imports  ring.DatabaseSet // likewise
	watch    types.Call       // reused by Mark
}

func (v *policyView) Bytes(p ring.Partition) int64 { return v.store.Sampler().Bytes(p) }

func (v *policyView) Holding(p ring.Partition) evict.Holding {
	h := evict.Holding{Bytes: v.Bytes(p)}
	if policy := v.settings.MemoryPolicy.Load(); policy.By != resp.Refuse {
		h.Keys = v.store.Sampler().Keys(p, v.wall, policy.Expiring) - v.importedKeys(p, policy.Expiring)
	}
	return h
}

// importedKeys counts the live keys of a partition that are under import, or those of them that expire. They are not
// evicted.
func (v *policyView) importedKeys(p ring.Partition, onlyExpiring bool) (n int64) {
	for _, db := range v.imports.List() {
		keys, expiring, _ := v.store.CountDatabase(p, db, v.wall)
		if onlyExpiring {
			keys = expiring
		}
		n += keys
	}
	return n
}

func (v *policyView) Sample(p ring.Partition, random uint64, offer func(evict.Candidate)) {
	policy, n := v.settings.MemoryPolicy.Load(), int(min(v.settings.MemorySamples.Load(), maxSamples))
	if policy.By == resp.AnyKey {
		n = 1
	}
	from := randomCursor(v.store.ringMap(), p, random)
	v.store.Sampler().Sample(p, from, v.wall, n, policy.Expiring, func(s engine.Sampled) {
		if v.imports.HasKey(s.Key) {
			return
		}
		c := evict.Candidate{Ref: wire.Ref{Partition: p, Slot: s.Slot, Key: s.Key}, Score: s.Idle, Bytes: s.Bytes}
		if policy.By == resp.SoonOver {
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
	row, err := v.store.Look(ref)
	if err != nil || v.imports.HasKey(ref.Key) || v.settings.MemoryPolicy.Load().Expiring && engine.NeverExpires(row) {
		return nil, false
	}
	v.watch.Snapshot = types.Snapshot{Row: row, Now: v.wall}
	err = causal.Try(func() {
		if ok = row.Visible(v.wall) != nil; ok {
			v.watch.Run()
		}
	})
	v.watch.Snapshot = types.Snapshot{}
	return v.watch.Reply.Value, ok && err == nil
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
