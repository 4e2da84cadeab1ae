package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
)

// A write that neither sets nor clears a TTL in Redis must not remove one, at its coordinator or through a merge. These
// checks run in worlds of counters and of collections, whose TTLs do not end during the run.

// values returns what the operation wrote, apart from TTL versions.
func (op *operation) values() []*fact {
	return slices.DeleteFunc(slices.Clone(op.facts), func(f *fact) bool { return f.isTTL })
}

// noteTTL records what a new version does to the TTL of its key, and checks what its coordinator made of it.
func (o *oracle) noteTTL(f *fact, before, after causal.Row) {
	now := o.w.now + epochMs
	created, deleted := before.Visible(now) == nil, after.Visible(now) == nil
	// A removal wins over a concurrent EXPIRE, even a newer one, so a write that finds both begins without a TTL.
	overTTL := created && slices.ContainsFunc(before.Versions, func(v causal.Version) bool { return v.Expiry != 0 })
	// So does a concurrent SET, and an increment of its value has no TTL either.
	overSet := f.op.code == opIncrement && slices.ContainsFunc(before.Versions, isLastingString)
	if deleted || f.op.code == opSet || f.op.code == opPersist || overTTL || overSet {
		o.ttlCleared[f.key] = max(o.ttlCleared[f.key], f.hlc)
	}
	if created && f.op.code == opIncrement {
		o.counterBegan[f.key] = max(o.counterBegan[f.key], f.hlc)
	}
	if f.op.code == opExpire && (f.kind == causal.KindCount || f.isTTL) {
		o.expires[f.key] = append(o.expires[f.key], f)
	}
	if !o.w.cfg.elements || o.w.cfg.initialLevel() < ring.Level3 || !f.kind.Element() {
		return
	}
	switch want := before.ExpiresAt(); {
	case created && after.ExpiresAt() != 0:
		o.w.fail("TTL inherited: op %d creates key %s, which expires at %d", f.op.id, f.key, after.ExpiresAt())
	case !created && after.ExpiresAt() != want && after.Find(f.dot).Expiry != want:
		o.w.fail("TTL changed: op %d moves the expiry of key %s from %d to %d", f.op.id, f.key, want, after.ExpiresAt())
	}
}

// checkTTL proves that a stored row expires as a whole if it reflects an EXPIRE of the counter or collection that is
// newer than every write that cleared the key's TTL.
func (o *oracle) checkTTL(d *disk, key string, row causal.Row) {
	if o.w.cfg.initialLevel() < ring.Level3 || !o.w.cfg.counts && !o.w.cfg.elements {
		return
	}
	if v := causal.NewestTTL(row.Versions); v != nil && slices.Contains(o.expires[key], o.byDot[v.Dot]) {
		if slices.ContainsFunc(row.Versions, func(x causal.Version) bool {
			return x.Kind.Element() && x.Expiry != v.Expiry
		}) {
			o.w.fail("TTL missed: not all elements of key %s on node %d have the deadline of %s: %s",
				key, d.node, o.name(v.Dot), o.names(row))
		}
	}
	removed := slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Kind != causal.KindCount && v.Counts()
	})
	for _, f := range o.expires[key] {
		if removed && f.hlc < o.counterBegan[key] { // an EXPIRE that a removal has beaten spares a later counter
			continue
		}
		if f.hlc > o.ttlCleared[key] && o.holds(row, f) && outlivesTTL(row) {
			o.w.fail("TTL LOST: key %s never expires on node %d, although nothing cleared the TTL of op %d: %s",
				key, d.node, f.op.id, o.names(row))
		}
	}
}

// outlivesTTL reports whether a key still exists long after every TTL has ended. A string that was set concurrently
// without a TTL may.
func outlivesTTL(row causal.Row) bool {
	const longAfter = epochMs + 1_000_000_000
	c := types.Call{Code: opGet, Rules: &types.Rules{}, Snapshot: types.Snapshot{Row: row, Now: longAfter}}
	c.Run()
	return c.Reply.Form != types.Null && !slices.ContainsFunc(row.Versions, isLastingString)
}

func isLastingString(v causal.Version) bool {
	return (v.Kind == causal.KindString || v.Kind == causal.KindOverCounts) && v.Expiry == 0
}

// endElements applies a new TTL version to the elements of its key, or the newest TTL version to a new element.
func (o *oracle) endElements(f *fact, v *causal.Version) {
	if !v.IsTTL() {
		if by := o.endings[f.key]; by != nil {
			o.endElement(f, by)
		}
		return
	}
	f.isTTL, f.reach = true, v.Reach()
	if f.expiry == causal.Never {
		f.expiry = 0
	}
	if by := o.endings[f.key]; by != nil && ttlWins(by, f) {
		return
	}
	o.endings[f.key] = f
	for _, x := range o.facts {
		o.endElement(x, f)
	}
}

// ttlWins reports whether the TTL version x wins over y. One of feature level 2 loses against one of a later level.
func ttlWins(x, y *fact) bool {
	if (x.reach == causal.ReachOlder) != (y.reach == causal.ReachOlder) {
		return y.reach == causal.ReachOlder
	}
	return x.hlc > y.hlc || x.hlc == y.hlc && y.expiry != 0 && (x.expiry == 0 || x.expiry > y.expiry)
}

func (o *oracle) endElement(x, by *fact) {
	covered := x.hlc < by.hlc || by.reach == causal.ReachOpen && int64(x.hlc>>16) < by.expiry
	if !x.kind.Element() || x.key != by.key || !covered {
		return
	}
	soon := by.expiry != 0 && (o.w.cfg.jumps > 0 || by.expiry < o.w.now+epochMs+500_000) // else the run ends first
	if x.expires, x.expiry = x.expires || soon, by.expiry; x.expires {
		x.seen.each(func(i int) { o.facts[i].killed = true })
	}
}
