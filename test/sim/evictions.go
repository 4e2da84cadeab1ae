package sim

import (
	"slices"
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// evictions is the workload of a full cache: clients change parts of collections and counters, and evict them. The
// oracle checks both halves of the rule in every stored row:
//   - no value outlives the eviction of another that it was written beside or added to;
//   - an eviction drops no write whose coordinator had processed it, or whose generation is at least its own.
type evictions struct {
	w       *World
	percent int // of the operations that evict
}

// cachedWrites has the writes of each type. The first argument of each is the key, "%v" is a new value, and "%n" is one
// of a few names.
var cachedWrites = [][][]string{
	{{"hset", "%n", "%v"}, {"hset", "%n", "%v", "%n", "%v"}, {"hdel", "%n"}, {"hincrby", "sum", "1"}},
	{{"incr"}, {"incr"}, {"incrby", "7"}, {"set", "100"}, {"set", "%v"}},
	{{"sadd", "%n", "%n"}, {"sadd", "%v"}, {"srem", "%n"}},
	{{"zadd", "1", "%n", "2", "%v"}, {"zincrby", "1", "%n"}, {"zrem", "%n"}},
	{{"rpush", "%v", "%v"}, {"lpush", "%v"}, {"ltrim", "1", "-1"}},
	{{"xadd", "*", "%n", "%v"}, {"xadd", "maxlen", "3", "*", "%n", "%v"}},
}

// shapeEvictions prefers worlds in which both sides of a network partition write.
func shapeEvictions(c *Config, r *random) bool {
	c.clients, c.keys, c.jumps = r.between(2, 4), r.between(1, 3), 0
	c.cuts = c.cuts || c.faults && r.percent(70)
	if c.faults && r.percent(50) {
		c.strict = false
	}
	c.focusOnRivals(r)
	c.flushes = c.keys == 3
	return !c.force
}

func startEvictions(w *World) workload {
	w.keys = cachedKeys(w)
	return &evictions{w: w, percent: w.rand.between(3, 25)}
}

// cachedKeys returns the keys of a world. The last byte of each is its index in cachedWrites.
func cachedKeys(w *World) (keys []string) {
	for i := range w.cfg.keys {
		keys = append(keys, "k"+strconv.Itoa(i)+"."+strconv.Itoa(w.rand.below(len(cachedWrites))))
	}
	return keys
}

// drawCachedWrite returns a write for the type of a key that cachedKeys has named.
func drawCachedWrite(w *World, key string) *operation {
	writes := cachedWrites[key[len(key)-1]-'0']
	words := slices.Clone(writes[w.rand.below(len(writes))])
	name := words[0]
	words[0] = key
	for i, word := range words {
		switch word {
		case "%v":
			words[i] = w.nextValue()
		case "%n":
			words[i] = string(rune('a' + w.rand.below(4)))
		}
	}
	return w.newCommand(name, words...)
}

func (x *evictions) draw(*client) []*operation {
	w := x.w
	key := w.keys[w.rand.below(len(w.keys))]
	switch n := w.rand.below(100); {
	case n < x.percent:
		owners := w.ownersOf(key)
		if op := w.evictionAt(owners[w.rand.below(len(owners))], key); op != nil {
			return []*operation{op}
		}
	case n < 35 && w.mayFlush():
		return []*operation{w.newFlush(w.keys)}
	case n < 50: // a pause, so that evictions are cleared and collected between the writes
	case n < 52:
		return []*operation{w.newCommand("del", key)}
	case n < 56:
		return []*operation{w.newCommand("pexpire", key, "1000000")}
	default:
		return []*operation{drawCachedWrite(w, key)}
	}
	return nil
}

// evictionAt returns the eviction of a key as a node holds it, or nil if the key does not exist there.
func (w *World) evictionAt(n *node, key string) *operation {
	r := n.disk.live[w.partition(key)]
	if r == nil || n.disk.ring == nil || r.View(r.rows[key]).Visible(n.wall()) == nil {
		return nil
	}
	c := types.Call{
		Rules:    &types.Rules{Level: n.disk.ring.Level()},
		Snapshot: types.Snapshot{Row: r.View(r.rows[key]), Now: n.wall()},
	}
	op := w.newOp(types.Evict, key)
	op.any, op.args = true, [][]byte{c.EvictMark()}
	return op
}

func (x *evictions) ended(op *operation) {
	if op.code == types.Evict && op.status == wire.OK {
		x.w.stats.evicted += int(op.result.Int)
	}
}

func (x *evictions) settled() {}

// heritage is what the oracle knows about a fact's part in the rule for evictions.
type heritage struct {
	parts   set     // of an element or a count: the parts of the value that it was added to, and theirs
	evicted set     // of an eviction at feature level 4: the parts that it removed
	begins  int     // of an eviction that removed parts: its generation
	under   []*fact // the evictions in the row that it was written to
	knew    set     // the evictions of its key that its coordinator had processed
}

// isPart reports whether a write may be added to the fact's value.
func (f *fact) isPart() bool {
	v := causal.Version{Kind: f.kind, Payload: []byte(f.value)}
	if isString(f.kind) {
		_, err := strconv.Atoi(string(causal.PlainText(&v)))
		return err == nil
	}
	return f.kind != causal.KindTombstone
}

// noteHeritage fills in the heritage of the new version v.
func (o *oracle) noteHeritage(d *disk, r *replica, f *fact, v *causal.Version, before causal.Row) {
	if v.IsEviction() && d.ring.Level() < ring.Level4 {
		o.w.fail("level: node %d writes the eviction %s below level 4", d.node, o.name(f.dot))
	}
	var parts set
	last := 0
	for i := range before.Versions {
		switch x := o.byDot[before.Versions[i].Dot]; {
		case x == nil:
		case x.begins > 0:
			f.under, last = append(f.under, x), max(last, x.begins)
		case x.isPart():
			parts.join(x.parts)
			parts.add(x.n)
		}
	}
	for _, g := range o.evictions[f.key] {
		if r.Clock.Contains(g.dot) || before.Vector.Covers(g.dot) || before.Empty() && isFlushedWithoutGap(r, g.dot) {
			f.knew.add(g.n)
		}
	}
	switch {
	case f.kind.Element() || f.kind == causal.KindCount:
		f.parts = parts
	case f.op.code == types.Evict && len(parts) > 0 && (v.IsEviction() || o.w.cfg.initialLevel() >= ring.Level4):
		f.evicted, f.begins = parts, last+1
		o.evictions[f.key] = append(o.evictions[f.key], f)
	}
}

// isFlushedWithoutGap reports whether flushes have dropped a dot and all earlier ones of its actor.
func isFlushedWithoutGap(r *replica, d causal.Dot) bool { return r.Flushed.Base(d.Actor) >= d.Seq }

// evicts reports whether the eviction g may drop a fact.
func evicts(g, f *fact) bool {
	rival := func(h *fact) bool { return h.begins >= g.begins && !g.knew.has(h.n) }
	return g != f && !f.knew.has(g.n) && !rival(f) && !slices.ContainsFunc(f.under, rival)
}

// evicted reports whether any eviction may drop a fact.
func (o *oracle) evicted(f *fact) bool {
	return slices.ContainsFunc(o.evictions[f.key], func(g *fact) bool { return evicts(g, f) })
}

// evictedForGood reports whether an eviction that drops a fact has been garbage-collected, so that no row shows either.
func (o *oracle) evictedForGood(f *fact) bool {
	return slices.ContainsFunc(o.evictions[f.key], func(g *fact) bool { return g.collected && evicts(g, f) })
}

// checkWhole checks that a row which reflects an eviction holds nothing that was added to the evicted value.
func (o *oracle) checkWhole(d *disk, f *fact, row causal.Row) {
	for _, g := range o.evictions[f.key] {
		if f.parts.meets(g.evicted) && !f.knew.has(g.n) && (row.Vector.Covers(g.dot) || g.collected) && !o.flushed(g) {
			o.w.fail("torn by an eviction: node %d stores %s of key %s (%s) without the rest, which %s evicted: %s",
				d.node, o.name(f.dot), f.key, f.value, o.name(g.dot), o.names(row))
		}
	}
}
