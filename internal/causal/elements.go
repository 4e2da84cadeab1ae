package causal

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"shoal/internal/btree"
	"shoal/internal/tally"
)

// Elements are those of a large collection, kept so that a change costs what it touches and not what the key holds.
// They stand for as many versions of one kind, each with its dot, as a small collection has in its container:
// Container.Flat is that container, Row.Grown makes them of it.
//
// They are immutable but for their owner: who works on a copy (Elements is copied by assignment) changes that alone.
// Two copies of one that was changed must not both be changed further.
type Elements struct {
	stamps
	kind     Kind
	named    btree.Tree // by place or name: of each name the version that is shown
	twins    btree.Tree // by name and dot: other versions of a name, written on other sides of a cut
	ranked   btree.Tree // of sorted sets: the members by score
	ever     int        // how many versions do not end
	expiries []endings  // of the others, by time
	hlc      uint64     // the newest, ever
	digest   uint64     // of all dots
	bytes    int        // of names and values
	since    *since     // while they are being changed: see Row.Edit
}

// life is one that wrote elements.
type life struct {
	actor Actor
	least uint64 // seq: none of its versions here has less
}

// endings counts the versions that end at one time, unix ms.
type endings struct {
	at int64
	n  int
}

// Touched is a version of an element.
type Touched struct {
	Dot  Dot
	Name []byte
}

const (
	livesMost  = 1 << 10 // a row of more lives is merged as a container
	shareNames = 255
)

func newElements(k Kind) Elements {
	e := Elements{kind: k, named: btree.Tree{Share: shareNames}, ranked: btree.Tree{Share: scoreBytes}}
	if k.hashed() {
		e.named.Share = placeBytes
	}
	return e
}

// Kind is that of all elements.
func (e *Elements) Kind() Kind { return e.kind }

// Len is the number of names.
func (e *Elements) Len() int { return e.named.Len() }

// room is memory on the stack in which keys are put together, and versions, since the trees copy what they keep. What
// is longer is allocated.
type room [128]byte

// key is what a name stands by. It may lie in r.
func (e *Elements) key(r *room, name []byte) []byte {
	if !e.kind.hashed() {
		return name
	}
	putPlace(r[:placeBytes], PlaceOf(name))
	return append(r[:placeBytes], name...)
}

func putPlace(b []byte, place uint64) {
	for i := range placeBytes {
		b[i] = byte(place >> (placeBits - 8*(i+1)))
	}
}

// nameOf is the name of an entry of named.
func (e *Elements) nameOf(x *btree.Entry) []byte {
	if e.kind.hashed() {
		return x.Tail(placeBytes)
	}
	return x.Key()
}

// Get is the value that is shown of a name. It aliases memory that never changes.
func (e *Elements) Get(name []byte) (value []byte, ok bool) {
	var r room
	b, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return nil, false
	}
	return e.value(name, b), true
}

// value is that of show.
func (e *Elements) value(name, b []byte) []byte {
	if b[0] >= shortStamp {
		return behindShortStamp(b)
	}
	return e.show(name, b).value
}

// show is what the versions of a name come to. b is the newest of them.
func (e *Elements) show(name, b []byte) element {
	x := e.read(b)
	if x.added != nil && e.twins.Len() > 0 {
		return together(e.kind, x, e.twinsOf(name))
	}
	return x
}

// Put writes an element in the place of all versions of its name, and reports whether the name is new. Name and value
// are copied.
func (e *Elements) Put(name []byte, v Version, value []byte) (isNew bool) {
	var r room
	return e.put(e.key(&r, name), name, &element{v.Dot, v.HLC, v.Expiry, nil, value})
}

func (e *Elements) put(key, name []byte, x *element) (isNew bool) {
	if e.twins.Len() > 0 {
		if twins := e.twinsOf(name); len(twins) > 0 {
			b, _ := e.named.Get(key)
			e.unrank(name, b) // their sum
			for _, t := range twins {
				e.twins, _ = e.twins.Delete(twinKey(name, t.dot))
				e.forget(name, &t)
			}
			e.rank(name, b)
		}
	}
	_, had := e.swap(key, name, x)
	return !had
}

// swap writes an element in the place of the one version that there is of its name, if there is any.
func (e *Elements) swap(key, name []byte, x *element) (old element, had bool) {
	x.expiry = e.end.of(x.hlc, x.expiry)
	e.remember(name, x)
	var r room
	var b []byte
	if e.named, b, had = e.named.Swap(key, e.append(r[:0], x)); had {
		old = e.read(b)
		e.forget(name, &old)
	}
	if e.kind == KindSortedSet && (!had || string(old.value) != string(x.value)) {
		if had {
			e.ranked, _ = e.ranked.Delete(rankKey(&r, name, old.value))
		}
		e.ranked = e.ranked.Set(rankKey(&r, name, x.value), nil)
	}
	return old, had
}

// PutSum is Put for the outcome of an addition.
func (e *Elements) PutSum(name []byte, v Version, value []byte, by tally.Amount) {
	var r room
	key, had := e.key(&r, name), element{}
	if b, ok := e.named.Get(key); ok {
		had = e.show(name, b)
	}
	e.put(key, name, &element{v.Dot, v.HLC, v.Expiry, Count(had.added, had.dot, by, v), value})
}

// Drop removes all versions of a name and reports whether there were any.
func (e *Elements) Drop(name []byte) bool {
	var r room
	return e.drop(e.key(&r, name), name)
}

func (e *Elements) drop(key, name []byte) bool {
	if _, had := e.cut(key, name); !had {
		return false
	}
	if e.twins.Len() > 0 {
		for _, t := range e.twinsOf(name) {
			e.twins, _ = e.twins.Delete(twinKey(name, t.dot))
			e.forget(name, &t)
		}
	}
	return true
}

// cut removes the newest version of a name, which is answered.
func (e *Elements) cut(key, name []byte) (old element, had bool) {
	named, b, had := e.named.Cut(key)
	if had {
		e.unrank(name, b)
		e.named, old = named, e.read(b)
		e.forget(name, &old)
	}
	return old, had
}

// join takes a version in beside those of its name.
func (e *Elements) join(key, name []byte, x *element) {
	x.expiry = e.end.of(x.hlc, x.expiry)
	e.remember(name, x)
	newest := e.append(nil, x)
	if b, ok := e.named.Get(key); ok {
		e.unrank(name, b)
		old := e.read(b)
		if twin := old.dot; x.newer(&old) {
			e.twins = e.twins.Set(twinKey(name, twin), b)
		} else {
			e.twins = e.twins.Set(twinKey(name, x.dot), newest)
			newest = b
		}
	}
	e.named = e.named.Set(key, newest)
	e.rank(name, newest)
}

// rank and unrank put a member of a sorted set where its score belongs, and take it away. b is its newest version.

func (e *Elements) rank(name, b []byte) {
	if e.kind == KindSortedSet {
		var r room
		x := e.show(name, b)
		e.ranked = e.ranked.Set(rankKey(&r, name, x.value), nil)
	}
}

func (e *Elements) unrank(name, b []byte) {
	if e.kind == KindSortedSet {
		var r room
		x := e.show(name, b)
		e.ranked, _ = e.ranked.Delete(rankKey(&r, name, x.value))
	}
}

// remove takes out one version of a name, if it is there.
func (e *Elements) remove(name []byte, d Dot) bool {
	var r room
	key := e.key(&r, name)
	b, ok := e.named.Get(key)
	if !ok || !e.has(name, d) {
		return false
	}
	e.unrank(name, b)
	newest := e.read(b)
	if newest.dot != d {
		twin, _ := e.twins.Get(twinKey(name, d))
		x := e.read(twin)
		e.twins, _ = e.twins.Delete(twinKey(name, d))
		e.forget(name, &x)
		e.rank(name, b)
		return true
	}
	e.named, _ = e.named.Delete(key)
	e.forget(name, &newest)
	if others := e.twinsOf(name); len(others) > 0 { // the newest of them comes in its place
		next := slices.MaxFunc(others, func(a, b element) int {
			if a.newer(&b) {
				return 1
			}
			return -1
		})
		b = e.append(nil, &next)
		e.twins, _ = e.twins.Delete(twinKey(name, next.dot))
		e.named = e.named.Set(key, b)
		e.rank(name, b)
	}
	return true
}

// has reports whether a version is there.
func (e *Elements) has(name []byte, d Dot) bool {
	var r room
	if b, ok := e.named.Get(e.key(&r, name)); ok && e.read(b).dot == d {
		return true
	}
	_, ok := e.twins.Get(twinKey(name, d))
	return ok
}

func twinKey(name []byte, d Dot) []byte {
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(name)+16), uint32(len(name)))
	b = append(b, name...)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, uint64(d.Actor)), d.Seq)
}

func (e *Elements) twinsOf(name []byte) (list []element) {
	if e.twins.Len() == 0 {
		return nil
	}
	from := twinKey(name, Dot{})
	for x := range e.twins.From(e.twins.Rank(from)) {
		if string(x.Key()[:4+len(name)]) != string(from[:4+len(name)]) {
			break
		}
		list = append(list, e.read(x.Value))
	}
	return list
}

// remember and forget keep account of a version that comes or goes.

func (e *Elements) remember(name []byte, x *element) {
	l := &e.life[e.number(x.dot.Actor)]
	if x.dot.Seq < l.least {
		e.life = slices.Clone(e.life)
		e.life[e.number(x.dot.Actor)].least = x.dot.Seq
	}
	e.count(x, 1, len(name)+len(x.added)+len(x.value))
	if e.hlc = max(e.hlc, x.hlc); e.since != nil {
		e.since.put = append(e.since.put, written{name, *x})
	}
}

func (e *Elements) forget(name []byte, x *element) {
	e.count(x, -1, -len(name)-len(x.added)-len(x.value))
	if e.since != nil {
		e.since.gone = append(e.since.gone, Touched{x.dot, name})
	}
}

func (e *Elements) count(x *element, n, bytes int) {
	e.bytes += bytes
	e.digest += uint64(n) * mix(x.dot)
	e.countEnd(x.expiry, n)
}

func (e *Elements) countEnd(at int64, n int) {
	if at == 0 {
		e.ever += n
		return
	}
	i, found := slices.BinarySearchFunc(e.expiries, at, func(x endings, at int64) int { return cmp.Compare(x.at, at) })
	e.expiries = slices.Clone(e.expiries)
	if !found {
		e.expiries = slices.Insert(e.expiries, i, endings{at: at})
	}
	if e.expiries[i].n += n; e.expiries[i].n == 0 {
		e.expiries = slices.Delete(e.expiries, i, i+1)
	}
}

// Expiry is when the collection ends: with the last of its elements. 0: never.
func (e *Elements) Expiry() int64 {
	if e.ever > 0 || len(e.expiries) == 0 {
		return 0
	}
	return e.expiries[len(e.expiries)-1].at
}

// elementExtra is what an element takes beside its name and value, about, bytes.
const elementExtra = 24

// Size is about how many bytes the elements take where they are stored. It depends on them alone, and not on how they
// came to be there: whoever counts can take off what was counted before.
func (e *Elements) Size() int { return e.bytes + elementExtra*e.Versions() }

// Memory is about how many bytes the elements take in memory: pages, an eighth for the nodes above them, and what
// the smallest collection has of both.
func (e *Elements) Memory() int {
	pages := e.named.Size() + e.ranked.Size() + e.twins.Size()
	return pages + pages/8 + 640
}

// live reports whether all versions are, at now.
func (e *Elements) live(now int64) bool { return len(e.expiries) == 0 || now < e.expiries[0].at }

// behind reports whether all versions were written after whatever a clock has of their lives.
func (e *Elements) behind(c *Clock) bool {
	return !slices.ContainsFunc(e.life, func(l life) bool { return l.least <= c.Max(l.actor) })
}

// All yields the elements, by place or name.
func (e *Elements) All(yield func(name, value []byte) bool) { e.From(0)(yield) }

// From yields the elements from an index on, by place or name.
func (e *Elements) From(i int) func(yield func(name, value []byte) bool) {
	return func(yield func(name, value []byte) bool) {
		for x := range e.named.From(i) {
			name := e.nameOf(&x)
			if !yield(name, e.value(name, x.Value)) {
				return
			}
		}
	}
}

// Values is From for a list, without the names, which would have to be put together.
func (e *Elements) Values(i int) func(yield func(value []byte) bool) {
	return func(yield func(value []byte) bool) {
		for x := range e.named.From(i) {
			if !yield(e.read(x.Value).value) {
				return
			}
		}
	}
}

// At is the element at an index, which must be there, by place or name.
func (e *Elements) At(i int) (name, value []byte) {
	x := e.named.At(i)
	name = e.nameOf(&x)
	return name, e.value(name, x.Value)
}

// Down yields the elements before an index, from the last to the first.
func (e *Elements) Down(i int) func(yield func(name, value []byte) bool) {
	return func(yield func(name, value []byte) bool) {
		for x := range e.named.Down(i) {
			name := e.nameOf(&x)
			if !yield(name, e.value(name, x.Value)) {
				return
			}
		}
	}
}

// Before is how many elements of a list or stream have lesser names.
func (e *Elements) Before(name []byte) int { return e.named.Rank(name) }

// Between yields the elements of a hash, set or sorted set from one place up to another.
func (e *Elements) Between(from, to uint64) func(yield func(name, value []byte) bool) {
	return func(yield func(name, value []byte) bool) {
		if from >= PlaceEnd {
			return
		}
		const rest = placeBits - 8*placeBytes // bits by which elements are not in order
		var key [placeBytes]byte
		putPlace(key[:], from)
		for name, value := range e.From(e.named.Rank(key[:])) {
			if at := PlaceOf(name); at>>rest > to>>rest || at >= from && at < to && !yield(name, value) {
				return
			}
		}
	}
}

// ByScore yields members and scores of a sorted set, from a rank on, and down yields those before it, from the greatest
// to the least.
func (e *Elements) ByScore(rank int, down bool) func(yield func(member []byte, score float64) bool) {
	return func(yield func(member []byte, score float64) bool) {
		walk := e.ranked.From
		if down {
			walk = e.ranked.Down
		}
		for x := range walk(rank) {
			if !yield(x.Tail(scoreBytes), scoreOfRank(&x)) {
				return
			}
		}
	}
}

// Rank is how many members of a sorted set stand before the first one for which is answers true; it must be true for
// all behind.
func (e *Elements) Rank(is func(member []byte, score float64) bool) int {
	return e.ranked.Search(func(x *btree.Entry) bool { return is(x.Tail(scoreBytes), scoreOfRank(x)) })
}

// mix makes of a dot a number that tells it from others: sums of them tell sets of dots apart.
func mix(d Dot) uint64 {
	hi, lo := bits.Mul64(uint64(d.Actor)^0xa0761d6478bd642f, d.Seq^0xe7037ed1a0b428db)
	return hi ^ lo
}

// AsWritten yields the elements in the order in which they were written, as far as clocks tell it. It sorts them all.
func (e *Elements) AsWritten(yield func(name, value []byte) bool) {
	type shown struct {
		name, value []byte
		dot         Dot
	}
	type turn struct { // small, since sorting moves it
		hlc uint64
		at  int
	}
	list, turns := slices.Grow(make([]shown, 0, 128), e.Len()), slices.Grow(make([]turn, 0, 128), e.Len())
	for entry := range e.named.From(0) {
		name := e.nameOf(&entry)
		x := e.show(name, entry.Value)
		turns = append(turns, turn{x.hlc, len(list)})
		list = append(list, shown{name, x.value, x.dot})
	}
	slices.SortFunc(turns, func(a, b turn) int {
		if a.hlc != b.hlc {
			return cmp.Compare(a.hlc, b.hlc)
		}
		return list[a.at].dot.Compare(list[b.at].dot)
	})
	for _, t := range turns {
		if !yield(list[t.at].name, list[t.at].value) {
			return
		}
	}
}

// Newest is the newest hybrid logical clock value that an element has, or had.
func (e *Elements) Newest() uint64 { return e.hlc }

// Bytes is the length of all names and values.
func (e *Elements) Bytes() int { return e.bytes }

// Versions is the number of versions: of a name there may be several.
func (e *Elements) Versions() int { return e.named.Len() + e.twins.Len() }

// LiveDigest tells the live versions from others, whichever form the container has.
func (c Row) LiveDigest(now int64) (sum uint64) {
	if c = c.Steady(now); c.Elements != nil && !c.Over(now) {
		return c.Elements.digest
	}
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Live(now) {
			sum += mix(v.Dot)
		}
	}
	return sum
}
