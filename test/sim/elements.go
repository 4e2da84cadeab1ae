package sim

import (
	"cmp"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// In some worlds each key is a collection of one type, whose few elements clients add, change and remove. An element is
// a version like any other and has a fact, so the expected contents follow from what each write had seen.

// collection is a type as clients use it.
type collection struct {
	kind              causal.Kind
	add, remove, show types.Code
	count             types.Code
	put               func(name, value string) []string // arguments of add
	all               []string                          // arguments of show
	taken             bool                              // remove takes what it finds, and has no arguments
	renews            bool                              // add is written again where it met another value
}

var collections = []*collection{
	{kind: causal.KindHash, add: types.Named("hset"), remove: types.Named("hdel"), show: types.Named("hgetall"),
		count: types.Named("hlen"), renews: true,
		put: func(name, value string) []string { return []string{name, value} }},
	{kind: causal.KindSet, add: types.Named("sadd"), remove: types.Named("srem"), show: types.Named("smembers"),
		count: types.Named("scard"),
		put:   func(name, _ string) []string { return []string{name} }},
	{kind: causal.KindSortedSet, add: types.Named("zadd"), remove: types.Named("zrem"), show: types.Named("zrange"),
		all:   []string{"0", "-1"},
		count: types.Named("zcard"), renews: true,
		put: func(name, value string) []string { return []string{value[1:], name} }},
	{kind: causal.KindList, add: types.Named("rpush"), remove: types.Named("lpop"), show: types.Named("lrange"),
		all: []string{"0", "-1"}, taken: true,
		count: types.Named("llen"),
		put:   func(_, value string) []string { return []string{value} }},
}

func (c *Config) shapeElements(r *random) {
	if c.sequence || c.locks || c.counts || c.flushes || c.jumps > 0 || c.moves > 0 || c.pairs || !r.percent(40) {
		return
	}
	c.elements = true
	c.contexts, c.anything, c.ages, c.bulk, c.vanish = false, false, false, false, false
	if !c.faults || r.percent(40) {
		return
	}
	c.keys, c.clients, c.owned, c.expiry = r.between(1, 3), r.between(2, 4), false, true
	if !c.hints && r.percent(40) { // each side of a network partition writes alone
		c.n, c.r, c.w, c.strict, c.cuts = 3, 3, 1, false, true
	}
	if r.percent(50) {
		c.cuts, c.kills, c.wild, c.late, c.load = true, true, true, r.between(0, 6), max(c.load, 3000)
		c.gcEvery, c.syncs, c.every = int64(r.between(20, 100)), int64(r.between(20, 200)), int64(r.between(50, 300))
	}
}

// collectionAt returns the type of a key.
func (w *World) collectionAt(key string) *collection {
	if w.cfg.sequence {
		return collections[0]
	}
	return collections[slices.Index(w.keys, key)%len(collections)]
}

func (w *World) drawElement(key string) *operation {
	as, name := w.collectionAt(key), string(rune('a'+w.rand.below(4)))
	switch x := w.rand.below(100); {
	case x < 42:
		op := w.onCollection(as.add, key)
		if x < 14 && as.renews { // as several clients do, whose writes are combined
			op.with(as.put(string(rune('a'+(int(name[0]-'a')+1+x%3)%4)), op.value))
		}
		return op.with(as.put(name, op.value))
	case x < 65:
		op := w.onCollection(as.remove, key)
		if !as.taken {
			op.with([]string{name})
		}
		return op
	case x < 70:
		return w.newOp(opDel, key)
	case x < 78 && w.cfg.expiry: // it never comes
		op := w.newOp(opExpire, key)
		op.ttl = 1_000_000
		return op
	}
	return w.showAll(key)
}

func (w *World) onCollection(code types.Code, key string) *operation {
	op := w.newOp(code, key)
	op.collection = w.collectionAt(key)
	return op
}

func (w *World) showAll(key string) *operation {
	as := w.collectionAt(key)
	return w.onCollection(as.show, key).with(as.all)
}

func (op *operation) with(args []string) *operation {
	for _, a := range args {
		op.args = append(op.args, []byte(a))
	}
	return op
}

// elementOf returns the name and the value in the payload of an element.
func elementOf(payload string) (name, value string) {
	v := causal.Version{Payload: []byte(payload)}
	n, x := v.Element()
	return string(n), string(x)
}

// shown returns the entries in a reply to show, sorted unless the type has an order. An entry is "name=value" for a
// hash, the value for a list, and otherwise the name.
func (as *collection) shown(r types.Reply) (list []string) {
	words := strings.Split(string(types.AppendTree(nil, r.Value, 2)), "\r\n")
	for i := 2; i < len(words); i += 2 {
		list = append(list, words[i])
	}
	if as.kind == causal.KindHash {
		for i := range len(list) / 2 {
			list[i] = list[2*i] + "=" + list[2*i+1]
		}
		list = list[:len(list)/2]
	}
	if as.kind == causal.KindHash || as.kind == causal.KindSet {
		slices.Sort(list)
	}
	return list
}

// entry formats a fact as shown does.
func (as *collection) entry(f *fact) string {
	switch name, value := elementOf(f.value); as.kind {
	case causal.KindHash:
		return name + "=" + value
	case causal.KindList:
		return value
	default:
		return name
	}
}

// score returns the score of a member of a sorted set.
func (f *fact) score() float64 {
	_, value := elementOf(f.value)
	return math.Float64frombits(binary.BigEndian.Uint64([]byte(value)))
}

// checkPushed checks that a new item follows all items that its coordinator held. One client's pushes therefore keep
// their order wherever each write has seen the previous ones.
func (o *oracle) checkPushed(f *fact, name string, before causal.Row) {
	for i := range before.Versions {
		v := &before.Versions[i]
		if other, _ := v.Element(); v.Kind == causal.KindList && v.Live(o.w.now+epochMs) && string(other) >= name {
			o.w.fail("out of order: op %d puts its item of key %s in front of %s", f.op.id, f.key, o.name(v.Dot))
		}
	}
}

// checkRenewed checks that an operation writes an element at most twice, and the second time over its first value. If
// another write had replaced or removed that value, the operation would take effect twice, and undo that write.
func (o *oracle) checkRenewed(f *fact, before causal.Row) {
	name, _ := elementOf(f.value)
	for _, x := range f.op.facts {
		if other, _ := elementOf(x.value); x != f && other == name && before.Find(x.dot) == nil {
			o.w.fail("applied twice: op %d writes %s of key %s again, and its %s was replaced",
				f.op.id, name, f.key, o.name(x.dot))
		}
	}
}

// seeElement records that a write of an element replaces only that element, and a removal only the elements that it
// removed. since is when the value was first written, because a TTL change does not make it newer.
func (o *oracle) seeElement(f *fact, before, after causal.Row) {
	f.since = f.hlc
	name := ""
	if f.kind.Element() {
		name, _ = elementOf(f.value)
	}
	if f.kind == causal.KindList && f.op.collection != nil {
		o.checkPushed(f, name, before)
	}
	for i := range before.Versions {
		x := o.byDot[before.Versions[i].Dot]
		if x == nil || after.Find(x.dot) != nil {
			continue
		}
		if f.kind.Element() && x.kind == f.kind && !f.op.any {
			if other, _ := elementOf(x.value); other != name {
				continue
			}
			if (f.op.code == opExpire || f.op.code == opPersist) && x.value != f.value {
				continue
			}
		}
		if x.value == f.value && f.op.code == opExpire {
			f.since = x.since
		}
		o.closure(x, &f.seen)
	}
}

// readElements checks a read or a pop in worlds where every answered read had R owners. It must lack no element that
// was acknowledged when it began, and return none that was removed or replaced by then.
func (o *oracle) readElements(op *operation) {
	if there := op.collection.kind == causal.KindSet && op.result.Int == 0; op.code == op.collection.add &&
		len(op.facts) == 0 && !there {
		o.w.fail("acknowledged, not written: %s op %d wrote nothing", codeName(op.code), op.id)
	}
	as, known := op.collection, func(f *fact) bool { return f.key == op.key && o.w.precedes(f, op) }
	var shown []string
	switch {
	case !o.w.cfg.quorumReads():
		return
	case op.code == as.show:
		shown = as.shown(reply(&op.result))
	case op.code == as.remove && as.taken && op.result.Found():
		shown = []string{string(op.result.Value)}
	default:
		return
	}
	var over set
	for _, f := range o.facts {
		if !known(f) {
			continue
		}
		over.join(f.seen)
		if !f.kind.Element() || f.killed || f.expires || op.code != as.show {
			continue
		}
		name, _, _ := strings.Cut(as.entry(f), "=")
		if !slices.ContainsFunc(shown, func(s string) bool { s, _, _ = strings.Cut(s, "="); return s == name }) {
			o.w.fail("missed: %s op %d of key %s shows %v and not %s (op %d)",
				codeName(op.code), op.id, op.key, shown, name, f.op.id)
		}
	}
	for _, s := range shown {
		if !slices.ContainsFunc(o.facts, func(f *fact) bool {
			return f.key == op.key && f.kind.Element() && !over.has(f.n) && as.entry(f) == s
		}) {
			o.w.fail("stale read: %s op %d of key %s shows %s, which was removed or replaced",
				codeName(op.code), op.id, op.key, s)
		}
	}
}

func reply(r *wire.Result) types.Reply {
	return types.Reply{Form: r.Form, Int: r.Int, Value: r.Value, Err: r.Err}
}

// checkElements checks that each collection on every owner has the contents that its history implies, once replicas are
// equal.
func (o *oracle) checkElements() {
	for _, key := range o.w.keys {
		as := o.w.collectionAt(key)
		want := o.elements(key, as)
		for _, n := range o.w.ownersOf(key) {
			r := n.disk.live[o.w.partition(key)]
			row := r.View(r.rows[key])
			c := types.Call{
				Code: as.count, Rules: &types.Rules{}, Snapshot: types.Snapshot{Row: row, Now: o.w.now + epochMs},
			}
			if o.w.cfg.grown {
				c.Row = row.ToLarge(1)
			}
			c.Run()
			count := c.Reply.Int
			c.Code = as.show
			for _, a := range as.all {
				c.Args = append(c.Args, []byte(a))
			}
			c.Run()
			if got := as.shown(c.Reply); !slices.Equal(got, want) {
				o.w.fail("NOT WHAT WAS WRITTEN: key %s is %v on node %d, by its history it is %v: %s",
					key, got, n.index, want, o.names(row))
			} else if count != int64(len(want)) {
				o.w.fail("miscounted: key %s is %v on node %d, which counts %d", key, got, n.index, count)
			}
		}
	}
}

// elements returns the expected contents of a collection. For each name, that is the newest value that no write has
// seen which was acknowledged or has left a trace.
func (o *oracle) elements(key string, as *collection) (list []string) {
	var there, over set
	row := o.w.ownersOf(key)[0].disk.live[o.w.partition(key)].rows[key]
	for i := range row.Versions {
		o.closure(o.byDot[row.Versions[i].Dot], &there)
	}
	for _, f := range o.facts {
		if f.key == key && (f.acked || f.collected || there.has(f.n)) {
			over.join(f.seen)
		}
	}
	newest := map[string]*fact{}
	there.each(func(i int) {
		f := o.facts[i]
		if over.has(i) || !f.kind.Element() {
			return
		}
		name, _ := elementOf(f.value)
		if x := newest[name]; x == nil || f.since > x.since || f.since == x.since && f.dot.Compare(x.dot) > 0 {
			newest[name] = f
		}
	})
	for _, name := range slices.Sorted(maps.Keys(newest)) { // of a list that is its order
		list = append(list, as.entry(newest[name]))
	}
	if as.kind == causal.KindSortedSet {
		slices.SortStableFunc(list, func(a, b string) int { return cmp.Compare(newest[a].score(), newest[b].score()) })
	} else if as.kind != causal.KindList {
		slices.Sort(list)
	}
	return list
}
