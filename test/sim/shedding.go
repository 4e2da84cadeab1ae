package sim

import (
	"slices"
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// expiries is the workload of keys that expire while owners are away, and whose TTLs are extended or removed meanwhile.
// The oracle checks that a replica sheds only expired values and keeps their dots, and that an element is lost only to
// a TTL change whose coordinator did not have it.
type expiries struct {
	w    *World
	idle int // percent of the turns in which a client does nothing, so that keys expire
}

func shapeExpiries(c *Config, r *random) bool {
	c.clients, c.keys, c.jumps, c.expiry = r.between(2, 3), r.between(2, 4), 0, true
	c.gcEvery, c.load = int64(r.between(20, 100)), 7000
	c.cuts, c.kills = true, true
	if r.percent(70) {
		c.strict = false
	}
	return c.faults && !c.force
}

func startExpiries(w *World) workload {
	w.keys = cachedKeys(w)
	if owners := w.cfg.n; w.cfg.members > 1 && w.cfg.moves == 0 {
		w.absence = absence{from: int64(w.rand.between(800, 3000)), nodes: w.rand.between(1, max(1, owners-1))}
	}
	return &expiries{w: w, idle: w.rand.between(80, 97)}
}

// absence is a network partition that lasts for longer than TTLs, which random faults rarely do.
type absence struct {
	from  int64 // 0: none, or it has begun
	nodes int   // on one side
}

func (w *World) beginAbsence() {
	if w.absence.from == 0 || w.now < w.absence.from {
		return
	}
	first, until := w.rand.below(len(w.nodes)), w.now+int64(w.rand.between(2000, 5000))
	away := func(n *node) bool { return (n.index+first)%len(w.nodes) < w.absence.nodes }
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if away(a) && !away(b) {
				w.cutLink(a, b, until, 0)
			}
		}
	}
	w.absence.from = 0
}

func (x *expiries) draw(*client) []*operation {
	w := x.w
	w.beginAbsence()
	if w.rand.percent(x.idle) {
		return nil
	}
	key, ttl := w.keys[w.rand.below(len(w.keys))], strconv.Itoa(w.rand.between(50, 1500))
	switch n := w.rand.below(100); {
	case n < 25:
		return []*operation{w.newCommand("pexpire", key, ttl)}
	case n < 32:
		return []*operation{w.newCommand("persist", key)}
	case n < 35:
		return []*operation{w.newCommand("del", key)}
	case n < 45:
		return []*operation{w.newCommand("exists", key)}
	case n < 55:
		return []*operation{drawCachedWrite(w, key)}
	}
	op := drawCachedWrite(w, key)
	if op.code == opSet {
		op.args[0] = append(op.args[0], strings.Repeat(".", 16)...)
	}
	var chain types.Chain
	chain.Add(op.code, op.args)
	chain.Add(types.Named("pexpire"), [][]byte{[]byte(ttl)})
	op.code, op.args = chain.Code, chain.Args
	return []*operation{op}
}

func (x *expiries) ended(*operation) {}

func (x *expiries) settled() {}

// shedding is what the oracle knows about a fact's part in the rule for expired values.
type shedding struct {
	shedAt int64 // the earliest deadline at which a replica has shed it; 0: none has
	held   set   // of a TTL version: the facts in the row that it was written to
}

// shed checks a row that replaces another without a write.
func (o *oracle) shed(d *disk, key string, row, left causal.Row) {
	o.w.stats.shed++
	o.w.trace("  SHED key %s on node %d: %s", key, d.node, o.names(row))
	left = left.Unpacked()
	for _, v := range row.Unpacked().Versions {
		placeholder, f := left.Find(v.Dot), o.byDot[v.Dot]
		switch {
		case placeholder == nil:
			o.w.fail("shed without a trace: node %d forgets %s of key %s", d.node, o.name(v.Dot), key)
		case !placeholder.IsShed() || v.IsShed() || f == nil:
		case row.Live(&v, o.w.now+epochMs-skewBound):
			o.w.fail("shed alive: node %d drops the value of %s of key %s", d.node, o.name(v.Dot), key)
		case f.shedAt == 0 || v.Expiry < f.shedAt:
			f.shedAt = v.Expiry
		}
	}
}

// noteHeld records which versions the writer of a TTL version had.
func (o *oracle) noteHeld(f *fact, after causal.Row) {
	if !f.isTTL {
		return
	}
	for i := range after.Versions {
		if x := o.byDot[after.Versions[i].Dot]; x != nil {
			f.held.add(x.n)
		}
	}
}

// lapsed reports whether an element was shed, and a TTL change that did not have it has put off its deadline.
func (o *oracle) lapsed(f *fact) bool {
	return f.shedAt != 0 && f.kind.Element() && slices.ContainsFunc(o.facts, func(t *fact) bool {
		covers := t.hlc > f.hlc || t.reach == causal.ReachOpen && int64(f.hlc>>16) < t.expiry
		return t.isTTL && t.key == f.key && !t.held.has(f.n) && (t.expiry == 0 || t.expiry > f.shedAt || !covers)
	})
}

// expiredAway reports whether a vector shows that f, or a fact that had replaced it, was dropped for having expired.
func (o *oracle) expiredAway(f *fact, v causal.Vector) bool {
	return slices.ContainsFunc(o.facts, func(x *fact) bool {
		return (x == f || x.seen.has(f.n)) && o.lapsed(x) && v.Covers(x.dot)
	})
}

// collectLapsed records that the lapsed elements of a collected row are gone for good. No write has seen them, so only
// the row's vector had shown that they were dropped.
func (o *oracle) collectLapsed(key string, row, left causal.Row) {
	for _, f := range o.facts {
		if f.key == key && o.lapsed(f) && o.holds(row, f) && !o.holds(left, f) {
			o.collect(f)
		}
	}
}

// shedByBug returns what a planted bug leaves of a row that has expired, if anything.
func shedByBug(row causal.Row, expired int64) (left causal.Row, ok bool) {
	sheddable := func(v causal.Version) bool { return v.Sheddable() }
	at := row.ExpiresAt()
	if !bug(ShedWithoutDots) && !bug(ShedRegardless) || at == 0 || at > expired ||
		!slices.ContainsFunc(row.Versions, sheddable) {
		return left, false
	}
	left = row.Shed()
	if bug(ShedWithoutDots) {
		left.Versions = slices.DeleteFunc(left.Versions, func(v causal.Version) bool { return v.IsShed() })
	}
	return left, true
}
