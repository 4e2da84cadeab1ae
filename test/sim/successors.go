package sim

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// Owners collect a row at different times, and its key can be created again meanwhile. From feature level 4 on, the new
// key must get nothing of a dead collection.

// succession is what the oracle knows about a fact's part in that rule.
type succession struct {
	collectedAfter int  // the number of facts when a replica first collected this expired element, or 0
	mayReturn      bool // a replica has collected it below level 4
}

func (o *oracle) noteExpiredAndCollected(d *disk, f *fact, v *causal.Version) {
	f.mayReturn = f.mayReturn || d.ring.Level() < ring.Level4
	if v.Kind.Element() && f.collectedAfter == 0 {
		f.collectedAfter = len(o.facts)
	}
}

// checkStaysExpired proves that the TTL of a key that was created again revives no element that had been collected.
func (o *oracle) checkStaysExpired(d *disk, f *fact, row causal.Row) {
	ttl := causal.NewestTTL(row.Versions)
	if f.collectedAfter == 0 || f.mayReturn || ttl == nil || !row.Find(f.dot).Live(o.w.now+epochMs) {
		return
	}
	if t := o.byDot[ttl.Dot]; t != nil && t.n >= f.collectedAfter {
		o.w.fail("expired element revived: %s gives %s of key %s a new deadline on node %d: %s",
			o.name(t.dot), o.name(f.dot), f.key, d.node, o.names(row))
	}
}

// seeEnded records what the end of a collection has seen: all that the owner which asked for it had.
func (o *oracle) seeEnded(f *fact, after causal.Row) {
	for _, x := range o.facts {
		if x.key == f.key && after.Vector.Covers(x.dot) {
			o.closure(x, &f.seen)
		}
	}
}

// checkEnd proves that an owner asks for the end of a collection only if nothing of it is live by any correct clock.
func (o *oracle) checkEnd(d *disk, key string) {
	r := d.live[o.w.partition(key)]
	if r == nil {
		return
	}
	if row := r.View(r.rows[key]); row.Visible(o.w.now+epochMs-skewBound) != nil {
		o.w.fail("collected alive: node %d asks for the end of %s of key %s", d.node, o.names(row), key)
	}
}
