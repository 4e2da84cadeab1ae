package coord

import (
	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// replicatedRows caches which rows R owners hold in their current state. A miss costs a quorum read.
type replicatedRows struct {
	tags       []uint64 // by key hash: the row's tag, with the lowest bit set if R owners hold it
	generation uint64   // part of every tag, so that incrementing it empties the cache
	until      int64    // when the last lease ends, by Uptime; without a lease, writes do not pay for the cache
	stale      bool     // rows have changed while there was no lease
}

// renew records that there is a lease until then.
func (x *replicatedRows) renew(until int64) {
	x.until = max(x.until, until)
	if x.stale {
		x.generation, x.stale = x.generation+1, false
	}
}

func (x *replicatedRows) slot(hash uint64) *uint64 { return &x.tags[hash&uint64(len(x.tags)-1)] }

// changed invalidates a key's entry, even if the row is back in an earlier state. A nil key invalidates all entries.
func (x *replicatedRows) changed(uptime int64, key []byte) {
	switch {
	case key == nil:
		x.generation++
	case uptime >= x.until:
		x.stale = true
	case len(x.tags) > 0:
		*x.slot(xxhash.Sum64(key)) = 0
	}
}

// find returns a row's slot in the cache and its tag. The slot is nil if the cache is not in use.
func (ls *Leases) find(p ring.Partition, key []byte, row *causal.Row) (slot *uint64, tag uint64) {
	if len(ls.rows.tags) == 0 || ls.of(p) == nil || ls.rows.stale || ls.Uptime >= ls.rows.until {
		return nil, 0
	}
	h := xxhash.Sum64(key)
	tag = (h ^ row.Digest()) * 0x9e3779b97f4a7c15
	tag = (tag ^ tag>>32 ^ uint64(ls.store.Replica(p).ActorID) + ls.rows.generation) * 0xd6e8feb86659fd93
	return ls.rows.slot(h), tag &^ 1
}

// watch notes a row that is about to be read from R owners or sent to them, and returns the tag for confirm.
func (ls *Leases) watch(op *wire.Op, row *causal.Row) uint64 {
	slot, tag := ls.find(op.Partition, op.Key, row)
	if slot != nil {
		*slot = tag
	}
	return tag
}

// confirm records that R owners hold the row with a tag, unless it has changed since watch.
func (ls *Leases) confirm(key []byte, tag uint64) {
	if tag == 0 {
		return
	}
	if slot := ls.rows.slot(xxhash.Sum64(key)); *slot == tag {
		*slot |= 1
	}
}

// noteReplicated records that R owners hold a row.
func (ls *Leases) noteReplicated(p ring.Partition, key []byte, row *causal.Row) {
	if slot, tag := ls.find(p, key, row); slot != nil {
		*slot = tag | 1
	}
}

// replicated reports whether R owners are known to hold a row: from their durable clocks, or from a quorum's replies.
// During a vote on the key they may hold a newer one.
func (ls *Leases) replicated(p ring.Partition, key []byte, row *causal.Row) bool {
	if ls.proposals.holds(key) {
		return false
	}
	if ls.durableAtR(p, row) { // first, because the clocks are in the CPU cache and the key's tag is not
		return true
	}
	slot, tag := ls.find(p, key, row)
	return slot != nil && *slot == tag|1
}

// allReplicated reports whether R owners are known to hold all the rows.
func (ls *Leases) allReplicated(p ring.Partition, rows []wire.KeyRow) bool {
	for i := range rows {
		if !ls.replicated(p, rows[i].Key, &rows[i].Row) {
			return false
		}
	}
	return true
}

// maxClockLookups bounds the versions of a row that durableAtR looks up.
const maxClockLookups = 8

// durableAtR reports whether the durable clocks of R-1 other owners have all versions of a row.
func (ls *Leases) durableAtR(p ring.Partition, row *causal.Row) bool {
	if row.Large() || len(row.Versions) == 0 || len(row.Versions) > maxClockLookups {
		return false
	}
	need := quorum(ls.cfg.R, ls.ring.OwnersOf(p)) - 1
	for _, l := range ls.of(p) {
		if c := ls.cfg.Others.DurableAt(p, l.peer); c != nil && containsAll(c, row) {
			need--
			if need <= 0 {
				return true
			}
		}
	}
	return false
}

func containsAll(c *causal.Clock, row *causal.Row) bool {
	for i := range row.Versions {
		if !c.Contains(row.Versions[i].Dot) {
			return false
		}
	}
	return true
}
