package sim

import (
	"slices"

	"shoal/internal/causal"
)

// Owners collect a dead collection at different times, and its key can be created again meanwhile. The new key must
// get nothing of the old one, and an owner may drop the old one unseen only if it was dead and all owners had it.

// succession is what the oracle knows about a fact's part in that rule.
type succession struct {
	collectedAfter int  // the number of facts when a replica first collected this expired element, or 0
	succeeded      bool // a replica has dropped it for a new key, as it may
	mayReturn      bool // a replica whose watermark lagged has revived it
}

func (o *oracle) noteExpiredAndCollected(f *fact, v *causal.Version) {
	if v.Kind.Element() && f.collectedAfter == 0 {
		f.collectedAfter = len(o.facts)
	}
}

// checkStaysExpired proves that the TTL of a key that was created again revives no element that had been collected.
// That is not promised if the replica's watermark may lag: in a ring change, or after it has lost writes.
func (o *oracle) checkStaysExpired(d *disk, f *fact, row causal.Row) {
	ttl := causal.NewestTTL(row.Versions)
	if f.collectedAfter == 0 || ttl == nil || !row.Find(f.dot).Live(o.w.now+epochMs) {
		return
	}
	f.mayReturn = f.mayReturn || o.w.cfg.moves > 0 || d.rolledBackAt > f.at
	if t := o.byDot[ttl.Dot]; t != nil && t.n >= f.collectedAfter && !f.mayReturn {
		o.w.fail("expired element revived: %s gives %s of key %s a new deadline on node %d: %s",
			o.name(t.dot), o.name(f.dot), f.key, d.node, o.names(row))
	}
}

// noteSuccessor records that a dead row, which all owners had, has given way to a key that was written after its end.
func (o *oracle) noteSuccessor(r *replica, before, after causal.Row) {
	if causal.NewestTTL(before.Versions) == nil || !r.Watermark.Join(r.SourceWatermark).CoversAll(before.Vector) {
		return
	}
	overlaps := func(v causal.Version) bool {
		return before.Vector.Covers(v.Dot) || before.Visible(int64(v.HLC>>16)) != nil
	}
	if len(after.Versions) == 0 || slices.ContainsFunc(after.Versions, overlaps) {
		return
	}
	for _, v := range before.Unpacked().Versions {
		if f := o.byDot[v.Dot]; f != nil {
			f.succeeded = true
		}
	}
}
