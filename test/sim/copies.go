package sim

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// A TTL change copies a string. The oracle checks both halves of the rule for copies: a copy is never a sibling of a
// write that removed its value, and is dropped only if a write removed or replaced that value.

// shapeSessions makes TTL changes frequent, and concurrent with other writes, in some worlds with TTLs and faults.
func (c *Config) shapeSessions(r *random) {
	if c.expiry && c.faults && !c.sequence && !c.elements && !c.pairs && r.percent(50) {
		c.sessions, c.cuts, c.owned, c.clients = true, true, false, max(c.clients, 3)
	}
}

// drawSession returns a TTL change in three of ten cases, in a world with sessions, and otherwise nil.
func (w *World) drawSession(key string) *operation {
	if !w.cfg.sessions || !w.rand.percent(30) {
		return nil
	}
	op := w.newOp(opExpire, key)
	op.ttl = 1_000_000
	if w.cfg.ages {
		op.ttl = int64(w.rand.between(200, 4000))
	}
	return op
}

// lineage is what the oracle knows about a fact's part in that rule.
type lineage struct {
	origin  *fact // of a copy: the fact that first held its value
	buries  bool  // it is the tombstone that a replica wrote for a dropped copy
	removal bool  // it may have been written over a deletion or a live value, rather than over an expired one
	ended   set   // the origins of the values that it has certainly removed, directly or through what it replaced
}

// source is the fact that first held a fact's value.
func (f *fact) source() *fact {
	if f.origin != nil {
		return f.origin
	}
	return f
}

// newerValue reports whether reads prefer f to g.
func (f *fact) newerValue(g *fact) bool {
	return cmp.Or(cmp.Compare(f.source().hlc, g.source().hlc), cmp.Compare(f.hlc, g.hlc), f.dot.Compare(g.dot)) > 0
}

func isString(k causal.Kind) bool { return k == causal.KindString || k == causal.KindOverCounts }

// replacedFacts lists the facts of the versions that a write has taken from a row.
func (o *oracle) replacedFacts(before, after causal.Row) (gone []*fact) {
	for i := range before.Versions {
		if x := o.byDot[before.Versions[i].Dot]; x != nil && after.Find(x.dot) == nil {
			gone = append(gone, x)
		}
	}
	return gone
}

// noteLineage fills in the lineage of the new version v.
func (o *oracle) noteLineage(d *disk, f *fact, v *causal.Version, before, after causal.Row) {
	gone := o.replacedFacts(before, after)
	gated := o.w.cfg.initialLevel() < ring.Level3
	changesTTL := !gated && isString(f.kind) && (f.op.code == opExpire || f.op.code == opPersist)
	for _, x := range gone {
		if x.value == f.value && (v.Origin == nil && changesTTL || v.Origin != nil && v.Origin.Dot == x.source().dot) {
			f.lineage = lineage{origin: x.source(), removal: x.removal, ended: x.ended}
			f.removal = f.removal || o.replacesSibling(f, gone, after)
			return
		}
	}
	if v.Origin != nil {
		o.w.fail("invention: %s of key %s is no copy of %s", o.name(f.dot), f.key, o.name(v.Origin.Dot))
	}
	deleted := len(gone) > 0 && !slices.ContainsFunc(before.Versions, func(x causal.Version) bool {
		return x.Kind != causal.KindTombstone
	})
	f.removal = f.gone() || deleted || f.op.code == opVSet // its context may cover values that its coordinator lacks
	evaluated := o.w.nodes[d.node].wall()
	if o.w.cfg.jumps > 0 || o.w.workload != nil { // the command may have run at another time
		evaluated = 0
	}
	binding := f.gone() && !v.IsTTL() || isString(f.kind) && (!gated || v.Flags&causal.FlagReplaces != 0)
	for _, x := range gone {
		f.removal = f.removal || !x.gone() && (x.expiry == 0 || x.expiry > evaluated)
		live := isString(x.kind) && (x.expiry == 0 || x.expiry > o.w.latestClock())
		if binding && (live || deleted || f.gone()) {
			f.ended.join(x.ended)
		}
		if binding && live && !o.holdsValue(after, x.source(), f) {
			f.ended.add(x.source().n)
		}
	}
}

// replacesSibling reports whether the copy f, which a lock's renewal by SET has written, replaces another value too.
func (o *oracle) replacesSibling(f *fact, gone []*fact, after causal.Row) bool {
	return f.op.code != opExpire && f.op.code != opPersist && slices.ContainsFunc(gone, func(x *fact) bool {
		return !x.gone() && x.source() != f.origin && !o.holdsValue(after, x.source(), f)
	})
}

// holdsValue reports whether a row holds an origin or a copy of it, apart from the fact that is being written.
func (o *oracle) holdsValue(row causal.Row, origin, written *fact) bool {
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Dot != written.dot && v.Kind != causal.KindTombstone && v.Source().Dot == origin.dot
	})
}

// overrules reports whether f is a copy whose value g has removed or replaced, without f seeing that. A replica that
// has collected the origin cannot show that a later write had seen it.
func overrules(g, f *fact) bool {
	x := f.origin
	return x != nil && g.key == f.key && g.removal && g.source() != x && !f.seen.has(g.n) &&
		(g.seen.has(x.n) || x.collected || x.forgotten)
}

// followsOverruling reports whether g, or a write that it had seen, overrules f. A write over the expired value of the
// one that did is no removal itself.
func (o *oracle) followsOverruling(g, f *fact) bool {
	overrulesFirst := func(x *fact) bool { return (x == g || g.seen.has(x.n)) && overrules(x, f) }
	return f.origin != nil && slices.ContainsFunc(o.facts, overrulesFirst)
}

// overruled reports whether a fact is a copy that a write or a flush overrules, or one that was evicted or shed.
func (o *oracle) overruled(f *fact) bool {
	return o.evicted(f) || o.lapsed(f) || f.origin != nil &&
		(o.flushed(f.origin) || slices.ContainsFunc(o.facts, func(g *fact) bool { return overrules(g, f) }))
}

// removedWithoutTrace reports whether a fact is a copy whose value was removed by something that rows need not show: a
// flush, or a write that has been garbage-collected.
func (o *oracle) removedWithoutTrace(f *fact) bool {
	collected := func(g *fact) bool { return (g.collected || g.forgotten) && overrules(g, f) }
	return f.origin != nil && (o.flushed(f.origin) || slices.ContainsFunc(o.facts, collected))
}

// checkCopies checks that no copy is a sibling of a write that has removed its value.
func (o *oracle) checkCopies(d *disk, f *fact, row causal.Row) {
	if f.origin == nil {
		return
	}
	for i := range row.Versions {
		if g := o.byDot[row.Versions[i].Dot]; g != nil && g.ended.has(f.origin.n) {
			o.w.fail("revived by a TTL change: node %d stores %s of key %s (%s) beside %s, which removed that value",
				d.node, o.name(f.dot), f.key, f.value, o.name(g.dot))
		}
	}
}

// noteBurial records the tombstone that a replica writes when it drops a value that no write has seen. A copy may have
// been in the incoming row only, so the vector tells which copies the tombstone has seen.
func (o *oracle) noteBurial(d *disk, p ring.Partition, key string, v *causal.Version, after causal.Row) {
	op := &operation{id: -1, code: opDel, key: key, partition: p, any: true}
	f, justified := &fact{n: len(o.facts), dot: v.Dot, key: key, op: op, kind: v.Kind, hlc: v.HLC, at: o.w.now}, false
	for _, x := range o.facts {
		if x.origin != nil && x.origin.dot == v.Origin.Dot && after.Vector.Covers(x.dot) && after.Find(x.dot) == nil {
			o.closure(x, &f.seen)
			justified = justified || o.overruled(x)
		}
	}
	if x := o.byDot[v.Origin.Dot]; x != nil && (o.evicted(x) || o.lapsed(x)) {
		justified = true
	}
	o.noteHeritage(d, d.live[p], f, v, after)
	if !justified {
		o.w.fail("TTL change dropped: node %d buries a copy of %s of key %s, which nobody removed: %s",
			d.node, o.name(v.Origin.Dot), key, o.names(after))
	}
	f.buries = true
	o.add(f)
	op.done = true
	o.w.stats.buried++
}
