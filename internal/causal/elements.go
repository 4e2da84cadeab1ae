package causal

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"shoal/internal/btree"
)

// Elements holds the elements of a large collection in trees, so that the cost of a change depends on the elements it
// touches, not on the size of the collection. It is equivalent to a list of versions of one kind: Row.Flat converts to
// that list, and Row.ToLarge converts from it.
//
// Elements is a persistent data structure. It is copied by assignment, and modifying a copy affects only that copy. Of
// two copies of a modified value, only one may be modified further.
type Elements struct {
	stamps
	kind       Kind
	named      btree.Tree    // by position or name: the newest version of each name
	siblings   btree.Tree    // by name and dot: the other, concurrent versions of a name
	ranked     btree.Tree    // the index of a sorted set, stream or hash: see index.go
	deadlines  Deadlines     // of the first and last entry in the index of a hash
	persistent int           // number of versions without a TTL
	expiries   []expiryCount // the other versions, by expiry time
	hlc        uint64        // the newest that any element has had
	digest     uint64        // of all dots
	bytes      int           // of names and values
	conflicts  int           // number of names whose versions hold different values
	since      *since        // non-nil during an edit: see Row.Edit
}

// writer is an actor that wrote elements.
type writer struct {
	actor Actor
	least uint64 // lower bound on the sequence numbers of its versions here
}

// expiryCount counts the versions that expire at one time, in Unix milliseconds.
type expiryCount struct {
	at int64
	n  int
}

// ElementRef identifies a version of an element.
type ElementRef struct {
	Dot  Dot
	Name []byte
}

const shareNames = 255

func newElements(k Kind) Elements {
	e := Elements{kind: k, named: btree.Tree{Share: shareNames}, ranked: btree.Tree{Share: scoreBytes}}
	if k.hashed() {
		e.named.Share = positionBytes
	}
	if k == KindStream {
		e.ranked.Share = shareNames
	}
	return e
}

// Kind returns the kind of the elements.
func (e *Elements) Kind() Kind { return e.kind }

// Len returns the number of distinct names.
func (e *Elements) Len() int { return e.named.Len() }

// scratch is stack memory for building keys and versions, which the trees copy. Longer ones are allocated.
type scratch [128]byte

// key returns a name's key in named. It may alias r.
func (e *Elements) key(r *scratch, name []byte) []byte {
	if !e.kind.hashed() {
		return name
	}
	putPosition(r[:positionBytes], PositionOf(name))
	return append(r[:positionBytes], name...)
}

func putPosition(b []byte, position uint64) {
	for i := range positionBytes {
		b[i] = byte(position >> (positionBits - 8*(i+1)))
	}
}

// nameOf returns the name of an entry of named.
func (e *Elements) nameOf(x *btree.Entry) []byte {
	if e.kind.hashed() {
		return x.Tail(positionBytes)
	}
	return x.Key()
}

// Get returns the visible value of a name. It aliases immutable memory.
func (e *Elements) Get(name []byte) (value []byte, ok bool) {
	var r scratch
	b, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return nil, false
	}
	return e.value(name, b), true
}

// value returns the value of show(name, b).
func (e *Elements) value(name, b []byte) []byte {
	if b[0] >= shortStamp {
		return afterShortStamp(b)
	}
	return e.show(name, b).value
}

// show merges the versions of a name into the visible element. b is the newest of them, encoded.
func (e *Elements) show(name, b []byte) element {
	x := e.read(b)
	if x.added != nil && e.siblings.Len() > 0 {
		return together(e.kind, x, e.siblingsOf(name))
	}
	return x
}

// Put replaces all versions of a name with one, and reports whether the name is new. It copies name and value.
func (e *Elements) Put(name []byte, v Version, value []byte) (isNew bool) {
	return e.PutWith(name, v, nil, value)
}

// PutWith is Put for a value with an "added" record.
func (e *Elements) PutWith(name []byte, v Version, added, value []byte) (isNew bool) {
	var r scratch
	return e.put(e.key(&r, name), name, &element{v.Dot, v.HLC, v.Expiry, added, value})
}

func (e *Elements) put(key, name []byte, x *element) (isNew bool) {
	if e.siblings.Len() > 0 {
		if siblings := e.siblingsOf(name); len(siblings) > 0 {
			uncountConflict(e, name)
			b, _ := e.named.Get(key)
			e.unrank(name, b) // the rank is that of the merged value
			for _, t := range siblings {
				e.siblings, _ = e.siblings.Delete(siblingKey(name, t.dot))
				e.forget(name, &t)
			}
			e.rank(name, b)
		}
	}
	_, had := e.swap(key, name, x)
	return !had
}

// swap replaces the only version of a name, or adds the first.
func (e *Elements) swap(key, name []byte, x *element) (old element, had bool) {
	x.expiry = e.ttl.of(x.hlc, x.expiry)
	e.remember(name, x)
	var r scratch
	var b []byte
	if e.named, b, had = e.named.Swap(key, e.append(r[:0], x)); had {
		old = e.read(b)
		e.forget(name, &old)
	}
	if e.kind.indexed() {
		e.rerank(name, old.value, x.value, had)
	} else if e.kind == KindHash && (old.added != nil || x.added != nil) {
		e.Fields().reindex(name, ttlOf(&old, nil).deadline, ttlOf(x, nil).deadline)
	}
	return old, had
}

// Drop removes all versions of a name and reports whether there were any.
func (e *Elements) Drop(name []byte) bool {
	var r scratch
	return e.drop(e.key(&r, name), name)
}

func (e *Elements) drop(key, name []byte) bool {
	uncountConflict(e, name)
	if _, had := e.cut(key, name); !had {
		return false
	}
	if e.siblings.Len() > 0 {
		for _, t := range e.siblingsOf(name) {
			e.siblings, _ = e.siblings.Delete(siblingKey(name, t.dot))
			e.forget(name, &t)
		}
	}
	return true
}

// cut removes and returns the newest version of a name.
func (e *Elements) cut(key, name []byte) (old element, had bool) {
	named, b, had := e.named.Cut(key)
	if had {
		e.unrank(name, b)
		e.named, old = named, e.read(b)
		e.forget(name, &old)
	}
	return old, had
}

// join adds a version as a sibling of those with the same name.
func (e *Elements) join(key, name []byte, x *element) {
	uncountConflict(e, name)
	x.expiry = e.ttl.of(x.hlc, x.expiry)
	e.remember(name, x)
	newest := e.append(nil, x)
	if b, ok := e.named.Get(key); ok {
		e.unrank(name, b)
		old := e.read(b)
		if sibling := old.dot; x.newer(&old) {
			e.siblings = e.siblings.Set(siblingKey(name, sibling), b)
		} else {
			e.siblings = e.siblings.Set(siblingKey(name, x.dot), newest)
			newest = b
		}
	}
	e.named = e.named.Set(key, newest)
	e.rank(name, newest)
	countConflict(e, name)
}

// remove removes one version of a name, and reports whether it existed.
func (e *Elements) remove(name []byte, d Dot) bool {
	var r scratch
	key := e.key(&r, name)
	b, ok := e.named.Get(key)
	if !ok || !e.has(name, d) {
		return false
	}
	uncountConflict(e, name)
	e.unrank(name, b)
	newest := e.read(b)
	if newest.dot != d {
		sibling, _ := e.siblings.Get(siblingKey(name, d))
		x := e.read(sibling)
		e.siblings, _ = e.siblings.Delete(siblingKey(name, d))
		e.forget(name, &x)
		e.rank(name, b)
		countConflict(e, name)
		return true
	}
	e.named, _ = e.named.Delete(key)
	e.forget(name, &newest)
	if others := e.siblingsOf(name); len(others) > 0 { // promote the newest sibling
		next := slices.MaxFunc(others, func(a, b element) int {
			if a.newer(&b) {
				return 1
			}
			return -1
		})
		b = e.append(nil, &next)
		e.siblings, _ = e.siblings.Delete(siblingKey(name, next.dot))
		e.named = e.named.Set(key, b)
		e.rank(name, b)
		countConflict(e, name)
	}
	return true
}

// has reports whether a version exists.
func (e *Elements) has(name []byte, d Dot) bool {
	var r scratch
	if b, ok := e.named.Get(e.key(&r, name)); ok && e.read(b).dot == d {
		return true
	}
	_, ok := e.siblings.Get(siblingKey(name, d))
	return ok
}

func siblingKey(name []byte, d Dot) []byte {
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(name)+16), uint32(len(name)))
	b = append(b, name...)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, uint64(d.Actor)), d.Seq)
}

func (e *Elements) siblingsOf(name []byte) (list []element) {
	if e.siblings.Len() == 0 {
		return nil
	}
	from := siblingKey(name, Dot{})
	for x := range e.siblings.From(e.siblings.Rank(from)) {
		if string(x.Key()[:4+len(name)]) != string(from[:4+len(name)]) {
			break
		}
		list = append(list, e.read(x.Value))
	}
	return list
}

// remember and forget update the counters and the change list for a version that is added or removed.

func (e *Elements) remember(name []byte, x *element) {
	l := &e.writers[e.number(x.dot.Actor)]
	if x.dot.Seq < l.least {
		e.writers = slices.Clone(e.writers)
		e.writers[e.number(x.dot.Actor)].least = x.dot.Seq
	}
	e.count(x, 1, len(name)+len(x.added)+len(x.value))
	e.hlc = max(e.hlc, x.hlc)
	if e.since != nil {
		e.since.put = append(e.since.put, written{name, *x})
	}
}

func (e *Elements) forget(name []byte, x *element) {
	e.count(x, -1, -len(name)-len(x.added)-len(x.value))
	if e.since != nil {
		e.since.gone = append(e.since.gone, ElementRef{x.dot, name})
	}
}

func (e *Elements) count(x *element, n, bytes int) {
	e.bytes += bytes
	e.digest += uint64(n) * mix(x.dot)
	e.countExpiry(x.expiry, n)
}

func (e *Elements) countExpiry(at int64, n int) {
	if at == 0 {
		e.persistent += n
		return
	}
	i, found := slices.BinarySearchFunc(e.expiries, at, func(x expiryCount, at int64) int {
		return cmp.Compare(x.at, at)
	})
	e.expiries = slices.Clone(e.expiries)
	if !found {
		e.expiries = slices.Insert(e.expiries, i, expiryCount{at: at})
	}
	e.expiries[i].n += n
	if e.expiries[i].n == 0 {
		e.expiries = slices.Delete(e.expiries, i, i+1)
	}
}

// Expiry returns when the collection's last element expires, or 0 for never.
func (e *Elements) Expiry() int64 {
	if e.persistent > 0 || len(e.expiries) == 0 {
		return 0
	}
	return e.expiries[len(e.expiries)-1].at
}

// elementExtra is the approximate number of bytes that an element needs in addition to its name and value.
const elementExtra = 24

// Size returns the approximate stored size of the elements. It depends only on their content, not on their history, so
// a caller can subtract exactly what it added earlier.
func (e *Elements) Size() int { return e.bytes + elementExtra*e.Versions() }

// Memory returns the approximate bytes that the elements keep in memory: the leaves that are in no stored page, an
// eighth more for inner nodes, and a fixed minimum.
func (e *Elements) Memory() int {
	leaves := e.named.Resident() + e.ranked.Resident() + e.siblings.Resident()
	return leaves + leaves/8 + 640
}

// live reports whether all versions are live at now.
func (e *Elements) live(now int64) bool { return len(e.expiries) == 0 || now < e.expiries[0].at }

// allAfter reports whether every version is newer than all of its actor's dots in c.
func (e *Elements) allAfter(c *Clock) bool {
	return !slices.ContainsFunc(e.writers, func(l writer) bool { return l.least <= c.Max(l.actor) })
}

// All yields the elements, ordered by position or name.
func (e *Elements) All(yield func(name, value []byte) bool) { e.From(0)(yield) }

// From yields the elements from index i on, ordered by position or name.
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

// Values is From for a list. It omits the names, which are costly to assemble.
func (e *Elements) Values(i int) func(yield func(value []byte) bool) {
	return func(yield func(value []byte) bool) {
		for x := range e.named.From(i) {
			if !yield(e.read(x.Value).value) {
				return
			}
		}
	}
}

// At returns the element at index i, which must exist, in the order of From.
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

// Before returns the number of elements of a list or stream with smaller names.
func (e *Elements) Before(name []byte) int { return e.named.Rank(name) }

// Between yields the elements of a hash, set or sorted set whose positions are in [from, to).
func (e *Elements) Between(from, to uint64) func(yield func(name, value []byte) bool) {
	return func(yield func(name, value []byte) bool) {
		if from >= PositionEnd {
			return
		}
		const rest = positionBits - 8*positionBytes // low bits of a position, which the tree does not order by
		var key [positionBytes]byte
		putPosition(key[:], from)
		for name, value := range e.From(e.named.Rank(key[:])) {
			if at := PositionOf(name); at>>rest > to>>rest || at >= from && at < to && !yield(name, value) {
				return
			}
		}
	}
}

// ByScore yields the members and scores of a sorted set from a rank on. With down, it yields those before the rank, in
// descending order.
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

// Rank returns the number of members of a sorted set before the first for which is returns true. is must also return
// true for all later members.
func (e *Elements) Rank(is func(member []byte, score float64) bool) int {
	return e.ranked.Search(func(x *btree.Entry) bool { // x may be the prefix of a key
		return is(x.Tail(min(scoreBytes, x.KeyLen())), scoreOfRank(x))
	})
}

// mix hashes a dot, so that sums of hashes distinguish sets of dots.
func mix(d Dot) uint64 {
	hi, lo := bits.Mul64(uint64(d.Actor)^0xa0761d6478bd642f, d.Seq^0xe7037ed1a0b428db)
	return hi ^ lo
}

// AsWritten yields the elements in write order, as far as their timestamps show it. It sorts all of them.
func (e *Elements) AsWritten(yield func(name, value []byte) bool) {
	type shown struct {
		name, value []byte
		dot         Dot
	}
	type turn struct { // small, because sorting moves it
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

// Newest returns the newest hybrid logical clock value that any element has had.
func (e *Elements) Newest() uint64 { return e.hlc }

// Bytes returns the total length of all names and values.
func (e *Elements) Bytes() int { return e.bytes }

// Versions returns the number of versions. A name can have several.
func (e *Elements) Versions() int { return e.named.Len() + e.siblings.Len() }

// LiveDigest returns a hash of the live versions that is the same for the flat and the large form of a row.
func (c Row) LiveDigest(now int64) (sum uint64) {
	if c = c.ReadableAt(now); c.Elements != nil && !c.AllExpired(now) {
		return c.Elements.digest
	}
	for i := range c.Versions {
		if v := &c.Versions[i]; c.Live(v, now) {
			sum += mix(v.Dot)
		}
	}
	return sum
}
