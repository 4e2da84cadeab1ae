package types

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/tally"
)

// elements is a collection as commands see it: one element for each name, in the order in which they were last written
// at one coordinator. A name is a hash's field, the member of a set, the position of a list's item.
//
// In the key's row each element is a version under a dot of its own, so that owners join what was written on both sides
// of a cut as they join siblings: what a removal had not seen stays, and of two values of one name the newest is shown.
// Commands open a collection, change it by put and drop, and close it, which makes the row. All names and values alias
// the row.
type elements struct {
	call    *Call
	kind    causal.Kind
	list    []element // what was dropped stays in place
	count   int       // of those that are there
	expiry  int64     // of the key, unix ms, 0: none
	twins   bool      // two versions of one name are in the row
	changed bool

	// by hash of the name: that without its lower half, and the place in list plus one; empty for a few elements
	table []uint64

	addition addition

	large bool // the elements are in big, and list, count, twins and table are not used
	big   bigElements
}

type element struct {
	name, value []byte
	version     int32 // in the row, -1: none
	state       elementState
	twin        bool // it has several versions
}

// addition is what a command adds to the number in an element: see causal.Count.
type addition struct {
	at   int // place in the list, plus one; 0: there is none
	by   tally.Amount
	had  []byte
	last causal.Dot
}

type elementState uint8

const (
	elementKept elementState = iota
	elementPut
	elementGone
)

// fewElements is how many are searched one by one.
const fewElements = 12

// open reads the collection of a kind. It is empty where the key does not exist; ok is false, and the error answered,
// where the key holds another type. It does not say that the command looked: a command whose reply or effect depends on
// what is there sets Looked; one that only adds need not, and is written at once.
func (c *Call) open(k causal.Kind) (e *elements, ok bool) {
	e = &c.elements
	*e = elements{call: c, kind: k, list: e.list[:0], table: e.table[:0]}
	if big := c.Row.Elements; big != nil && big.Kind() == k && !c.Row.Over(c.Now) {
		e.large, e.expiry = true, big.Expiry()
		e.big = bigElements{Elements: big, stamp: c.Stamp}
		return e, true
	}
	if v := c.Row.Shown(c.Now); v == nil {
		return e, true
	} else if v.Kind != k {
		c.Looked = true
		c.fail(errWrongType)
		return nil, false
	}
	e.expiry = c.collectionExpiry(k)
	e.list = slices.Grow(e.list, len(c.Row.Versions)+1)
	if len(c.Row.Versions) > fewElements {
		e.makeTable(len(c.Row.Versions))
	}
	var twins [][]causal.Version // by place in the list
	for i := range c.Row.Versions {
		v := &c.Row.Versions[i]
		if v.Kind != k || !v.Live(c.Now) {
			continue
		}
		name, value := v.Element()
		x := element{name: name, value: value, version: int32(i)}
		if at, hash, free := e.find(name); at < 0 {
			e.add(x, hash, free)
		} else {
			if !e.twins {
				e.twins, twins = true, make([][]causal.Version, len(c.Row.Versions))
			}
			x := &e.list[at]
			if !x.twin {
				twins[at] = append(twins[at], c.Row.Versions[x.version])
			}
			twins[at] = append(twins[at], *v)
			if x.twin = true; newer(v, &c.Row.Versions[x.version]) {
				x.value, x.version = value, int32(i)
			}
		}
	}
	for i := range e.list {
		if x := &e.list[i]; x.twin {
			x.value, _, _ = causal.Together(twins[i])
		}
	}
	return e, true
}

// versionsOf is the live versions of an element.
func (c *Call) versionsOf(k causal.Kind, name []byte) (list []causal.Version) {
	for i := range c.Row.Versions {
		if v := &c.Row.Versions[i]; v.Kind == k && v.Live(c.Now) {
			if have, _ := v.Element(); string(have) == string(name) {
				list = append(list, *v)
			}
		}
	}
	return list
}

// read is open for commands whose reply or effect depends on what is there.
func (c *Call) read(k causal.Kind) (e *elements, ok bool) {
	c.Looked = true
	return c.open(k)
}

// breaks ends a trial of a command that takes something from a collection of a kind, whatever is in it, where that is
// large, and reports whether it did.
func (c *Call) breaks(k causal.Kind) bool {
	if c.Broken = c.Trial && c.Row.Elements != nil && c.Row.Elements.Kind() == k; c.Broken {
		c.Looked = true
	}
	return c.Broken
}

// collectionExpiry is when a collection ends: with the last of its elements, since what one side of a cut has prolonged
// must not end by what the other had said. 0: never.
func (c *Call) collectionExpiry(k causal.Kind) (expiry int64) {
	if c.Row.Elements != nil {
		return c.Row.Elements.Expiry()
	}
	for i := range c.Row.Versions {
		if v := &c.Row.Versions[i]; v.Kind == k && v.Live(c.Now) {
			if v.Expiry == 0 {
				return 0
			}
			expiry = max(expiry, v.Expiry)
		}
	}
	return expiry
}

func newer(a, b *causal.Version) bool {
	return a.HLC > b.HLC || a.HLC == b.HLC && a.Dot.Compare(b.Dot) > 0
}

// at is the place of a name in the list, -1 when it is not there. What was dropped is found, too.
func (e *elements) at(name []byte) int {
	at, _, _ := e.find(name)
	return at
}

// find is at; for a name that is not there it returns the hash and the free slot of the table for add.
func (e *elements) find(name []byte) (at int, hash uint64, free int) {
	if len(e.table) == 0 {
		for i := range e.list {
			if string(e.list[i].name) == string(name) {
				return i, 0, 0
			}
		}
		return -1, 0, 0
	}
	hash = xxhash.Sum64(name)
	mask := len(e.table) - 1
	for i := int(hash) & mask; ; i = (i + 1) & mask {
		x := e.table[i]
		if x == 0 {
			return -1, hash, i
		}
		if at := int(uint32(x)) - 1; x>>32 == hash>>32 && string(e.list[at].name) == string(name) {
			return at, hash, i
		}
	}
}

// makeTable begins an empty table with room for twice as many elements.
func (e *elements) makeTable(n int) {
	size := 64
	for size < 4*n {
		size *= 2
	}
	if cap(e.table) < size {
		e.table = make([]uint64, size)
		return
	}
	e.table = e.table[:size]
	clear(e.table)
}

// add appends an element that find has not found.
func (e *elements) add(x element, hash uint64, free int) {
	e.list = append(e.list, x)
	e.count++
	switch {
	case len(e.table) >= 2*len(e.list):
		e.table[free] = hash>>32<<32 | uint64(len(e.list))
	case len(e.list) > fewElements:
		e.makeTable(len(e.list))
		for i := range e.list {
			_, hash, free := e.find(e.list[i].name)
			e.table[free] = hash>>32<<32 | uint64(i+1)
		}
	}
}

// len is the number of elements.
func (e *elements) len() int {
	if e.large {
		return e.big.Len()
	}
	return e.count
}

// get is the value of a name.
func (e *elements) get(name []byte) (value []byte, ok bool) {
	if e.large {
		return e.big.Get(name)
	}
	if at := e.at(name); at >= 0 && e.list[at].state != elementGone {
		return e.list[at].value, true
	}
	return nil, false
}

// all yields each name and its value. The collection must not be changed meanwhile.
func (e *elements) all(yield func(name, value []byte) bool) {
	if e.large {
		e.big.inTurn(yield)
		return
	}
	for i := range e.list {
		if x := &e.list[i]; x.state != elementGone && !yield(x.name, x.value) {
			return
		}
	}
}

// put writes an element and reports whether its name is new. Neither slice may be changed afterwards.
func (e *elements) put(name, value []byte) (added bool) {
	e.changed = true
	if e.large {
		return e.big.edit(e.call).Put(name, e.nextVersion(), value)
	}
	at, hash, free := e.find(name)
	if at < 0 {
		e.add(element{name: name, value: value, version: -1, state: elementPut}, hash, free)
		return true
	}
	x := &e.list[at]
	if added = x.state == elementGone; added {
		e.count++
	}
	x.value, x.state = value, elementPut
	return added
}

// putSum is put for the outcome of an addition, of which a command has one at most: where others have added at the same
// time, on the other side of a cut, both count.
func (e *elements) putSum(name, value []byte, by tally.Amount) {
	if e.large {
		e.changed = true
		e.big.edit(e.call).PutSum(name, e.nextVersion(), value, by)
		return
	}
	a := addition{by: by}
	if versions := e.call.versionsOf(e.kind, name); len(versions) > 0 {
		_, a.had, a.last = causal.Together(versions)
	}
	e.put(name, value)
	a.at = e.at(name) + 1
	e.addition = a
}

// drop removes an element and reports whether it was there.
func (e *elements) drop(name []byte) bool {
	if e.large {
		gone := e.big.edit(e.call).Drop(name)
		e.changed, e.big.dropped = e.changed || gone, e.big.dropped || gone
		return gone
	}
	at := e.at(name)
	if at < 0 || e.list[at].state == elementGone {
		return false
	}
	e.list[at].state = elementGone
	e.count--
	e.changed = true
	return true
}

// close writes what was changed, if anything was: the key's row with the changed elements in place of all versions of
// their names. A collection without an element is no more: its key is removed as DEL removes it.
func (e *elements) close() {
	if !e.changed {
		return
	}
	if e.len() == 0 {
		if e.call.Row.Shown(e.call.Now) != nil {
			e.call.remove()
		}
		return
	}
	if e.large {
		e.call.rewriteLarge(e)
	} else {
		e.call.rewrite(e)
	}
}

// rewrite makes the row of a changed collection. What is over goes, but for memory of counts. Twins of an element stay
// siblings of it until it is written again.
func (c *Call) rewrite(e *elements) {
	rows := c.Row.Versions
	var fresh []causal.Version
	for i := range e.list {
		if x := &e.list[i]; x.state == elementPut {
			v, added := c.version(e.kind), []byte(nil)
			if a := &e.addition; a.at == i+1 {
				added = causal.Count(a.had, a.last, a.by, v)
			}
			v.Payload, v.Expiry = causal.CountedPayload(x.name, added, x.value), e.expiry
			fresh = append(fresh, v)
		}
	}
	kept := c.Rules.Arena.Versions(len(rows) + len(fresh) + 1)
	var memory []causal.Version
	next := 0 // in the list, which has the elements of the row in its order unless there are twins
	for i := range rows {
		v := &rows[i]
		switch {
		case v.Kind == e.kind && v.Live(c.Now):
			at := next
			if next++; e.twins {
				name, _ := v.Element()
				at = e.at(name)
			}
			if e.list[at].state == elementKept {
				kept = append(kept, *v)
			}
		case v.Live(c.Now) || v.Ending():
			kept = append(kept, *v) // of another type, written on the other side of a cut, or when elements end
		case v.Counts():
			memory = append(memory, *v)
		}
	}
	if len(fresh) == 0 || len(memory) > 0 {
		t := c.version(causal.KindTombstone)
		c.over(&t, memory)
		fresh = append(fresh, t)
	}
	c.compose(kept, fresh)
}

// compose makes the row of versions that were kept and of new ones, which are in the order of their dots. Kept may be
// changed.
func (c *Call) compose(kept, fresh []causal.Version) {
	at := len(kept)
	for at > 0 && kept[at-1].Dot.Actor > c.Last.Actor {
		at--
	}
	c.After = causal.Row{
		Versions: slices.Insert(kept, at, fresh...),
		Vector:   slices.Clone(c.Row.Vector).With(fresh[len(fresh)-1].Dot),
	}
}
