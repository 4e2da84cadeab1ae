package types

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/tally"
	"shoal/ring"
)

// elements is a collection as commands see it: one element per name, in the order in which they were last written at
// one coordinator. A name is a hash field, a set member or the position of a list item.
//
// In the key's row, each element is a version with its own dot. Owners therefore merge writes from both sides of a
// network partition as they merge siblings: an element that a removal had not seen survives, and of two values for one
// name the newest is visible.
//
// A command opens a collection with open or read, changes it with put and drop, and calls close, which builds the new
// row. All names and values alias the row.
type elements struct {
	call        *Call
	kind        causal.Kind
	list        []element // dropped and expired elements keep their position
	count       int       // number of elements that exist
	expiry      int64     // the key's expiry in unix ms; 0: none
	anySiblings bool      // the row has several versions of some name
	changed     bool

	// table indexes list by name. An entry is the upper half of the name's hash and the position in list plus one. It
	// is empty for small collections.
	table []uint64

	addition addition

	large bool // the elements are in big, and list, count, anySiblings and table are not used
	big   bigElements
}

type element struct {
	name, value []byte
	deadline    int64 // of a hash field, in Unix ms; 0: none
	version     int32 // index in the row's versions; -1: none
	state       elementState
	hasSiblings bool // the element has several versions
	last        bool // it was written with putLast
}

// addition is the increment that a command applies to a numeric element; see causal.Count.
type addition struct {
	at  int // position in list, plus one; 0: no increment
	inc causal.Increment
}

type elementState uint8

const (
	elementKept elementState = iota
	elementPut
	elementRetimed // a hash field that keeps its values, and gets another deadline
	elementGone
	elementExpired // a hash field that is absent, but keeps its versions
)

func (x *element) exists() bool { return x.state < elementGone }

// maxLinearSearch is the size up to which a collection is searched linearly.
const maxLinearSearch = 12

// open opens the key as a collection of kind k, which is empty if the key does not exist. If the key has another type,
// it replies WRONGTYPE and ok is false. On success it does not set ReadsState, so a command that only adds elements is
// written at once. A command whose reply or effect depends on the contents must use read instead.
func (c *Call) open(k causal.Kind) (e *elements, ok bool) {
	e = &c.elements
	*e = elements{call: c, kind: k, list: e.list[:0], table: e.table[:0]}
	if big := c.Row.Elements; big != nil && big.Kind() == k && !c.Row.AllExpired(c.Now) {
		e.large, e.expiry = true, big.Expiry()
		e.big = openLarge(big, c.Now)
		e.big.stamp = c.Stamp
		return e, true
	}
	if v := c.Row.Visible(c.Now); v == nil {
		return e, true
	} else if v.Kind != k {
		c.ReadsState = true
		c.fail(errWrongType)
		return nil, false
	}
	e.expiry = c.collectionExpiry(k)
	e.list = slices.Grow(e.list, len(c.Row.Versions)+1)
	if len(c.Row.Versions) > maxLinearSearch {
		e.makeTable(len(c.Row.Versions))
	}
	var siblingVersions [][]causal.Version // by position in list
	timed := false
	for i := range c.Row.Versions {
		v := &c.Row.Versions[i]
		if v.Kind != k || !v.Live(c.Now) {
			continue
		}
		name, value := v.Element()
		x := element{name: name, value: value, version: int32(i)}
		timed = timed || v.HasFieldTTL()
		if at, hash, free := e.find(name); at < 0 {
			e.add(x, hash, free)
		} else {
			if !e.anySiblings {
				e.anySiblings, siblingVersions = true, make([][]causal.Version, len(c.Row.Versions))
			}
			x := &e.list[at]
			if !x.hasSiblings {
				siblingVersions[at] = append(siblingVersions[at], c.Row.Versions[x.version])
			}
			siblingVersions[at] = append(siblingVersions[at], *v)
			x.hasSiblings = true
			if newer(v, &c.Row.Versions[x.version]) {
				x.value, x.version = value, int32(i)
			}
		}
	}
	if timed || e.anySiblings {
		mergeVersions(e, siblingVersions)
	}
	return e, true
}

// mergeVersions derives the values and deadlines of the elements that have several versions or a TTL.
func mergeVersions(e *elements, siblingVersions [][]causal.Version) {
	for i := range e.list {
		x := &e.list[i]
		versions := e.call.Row.Versions[x.version : x.version+1]
		if x.hasSiblings {
			versions = siblingVersions[i]
		} else if !versions[0].HasFieldTTL() {
			continue
		}
		m := causal.MergeElement(versions)
		x.value, x.deadline = m.Value(), m.Deadline()
		if m.Expired(e.call.Now) {
			x.state = elementExpired
			e.count--
		}
	}
}

// storedElement returns an element as the command found it.
func storedElement(e *elements, name []byte) causal.Merged {
	return causal.MergeElement(e.versionsOf(name))
}

// hasSiblings reports whether some element had concurrent versions when the command began.
func (e *elements) hasSiblings() bool {
	if e.large {
		return e.call.Row.Elements.Versions() > e.call.Row.Elements.Len()
	}
	return e.anySiblings
}

// versionsOf returns the versions that an element had when the command began.
func (e *elements) versionsOf(name []byte) []causal.Version {
	if e.large {
		return e.call.Row.Elements.VersionsOf(name)
	}
	list := e.call.Rules.Arena.Versions(1)
	for i := range e.call.Row.Versions {
		if v := &e.call.Row.Versions[i]; v.Kind == e.kind && v.Live(e.call.Now) {
			if have, _ := v.Element(); string(have) == string(name) {
				list = append(list, *v)
			}
		}
	}
	return list
}

// read is open for commands whose reply or effect depends on the contents. It sets ReadsState.
func (c *Call) read(k causal.Kind) (e *elements, ok bool) {
	c.ReadsState = true
	return c.open(k)
}

// collectionExpiry returns when a collection expires, or 0 for never. That is the latest expiry of its elements, so
// that a TTL extended on one side of a network partition is not cut short by the other side's TTL.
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

// at returns the position of a name in list, or -1 if it is absent. It also finds dropped elements.
func (e *elements) at(name []byte) int {
	at, _, _ := e.find(name)
	return at
}

// find is like at. For an absent name it also returns the hash and the free table slot, to be passed to add.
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

// makeTable resets the table, with capacity for at least 2n elements.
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
	case len(e.list) > maxLinearSearch:
		e.makeTable(len(e.list))
		for i := range e.list {
			_, hash, free := e.find(e.list[i].name)
			e.table[free] = hash>>32<<32 | uint64(i+1)
		}
	}
}

// len returns the number of elements.
func (e *elements) len() int {
	if e.large {
		return e.big.Len() - e.big.expired
	}
	return e.count
}

// get returns the value of a name.
func (e *elements) get(name []byte) (value []byte, ok bool) {
	if e.large {
		if isHidden(&e.big, name) {
			return nil, false
		}
		return e.big.Get(name)
	}
	if at := e.at(name); at >= 0 && e.list[at].exists() {
		return e.list[at].value, true
	}
	return nil, false
}

// all yields each name and its value. The collection must not be modified during the iteration.
func (e *elements) all(yield func(name, value []byte) bool) {
	if e.large {
		e.big.inTurn(yield)
		return
	}
	for i := range e.list {
		if x := &e.list[i]; x.exists() && !yield(x.name, x.value) {
			return
		}
	}
}

// put writes an element without a TTL, and reports whether its name is new. Neither slice may be modified afterwards.
func (e *elements) put(name, value []byte) (added bool) {
	e.changed = true
	if e.large {
		return putLarge(e, name, e.nextVersion(), nil, value)
	}
	at, hash, free := e.find(name)
	if at < 0 {
		e.add(element{name: name, value: value, version: -1, state: elementPut}, hash, free)
		return true
	}
	x := &e.list[at]
	if x.state == elementExpired {
		reportExpiredField(e.call)
	}
	if added = !x.exists(); added {
		e.count++
	}
	x.value, x.deadline, x.state = value, 0, elementPut
	return added
}

// putLast is put for an element that describes those that the command has put before. It is newer than they are, so a
// TTL that covers only the older elements of a collection never removes it and leaves them.
func (e *elements) putLast(name, value []byte) {
	e.put(name, value)
	if !e.large {
		e.list[e.at(name)].last = true
	}
}

// putSum is put for the result of an increment. It records the amount, so that concurrent increments, such as those on
// the other side of a network partition, all count. A field keeps its TTL. A command may call it at most once.
func (e *elements) putSum(name, value []byte, by tally.Amount) {
	inc := causal.Increment{Key: e.call.Key, By: by, Folds: e.call.Rules.Level >= ring.Level3}
	if e.large {
		had, v := e.big.Elements.MergedAt(name), e.nextVersion()
		putLarge(e, name, v, had.SumRecord(inc, v, e.call.Now), value)
		return
	}
	e.put(name, value)
	e.addition = addition{e.at(name) + 1, inc}
}

// drop removes an element and reports whether it existed.
func (e *elements) drop(name []byte) bool {
	if e.large {
		gone := !isHidden(&e.big, name) && e.big.edit(e.call).Drop(name)
		e.changed, e.big.dropped = e.changed || gone, e.big.dropped || gone
		return gone
	}
	at := e.at(name)
	if at < 0 || !e.list[at].exists() {
		return false
	}
	e.list[at].state = elementGone
	e.count--
	e.changed = true
	return true
}

// close builds the new row if anything changed: each changed element replaces all versions of its name. If no element
// remains, the key is deleted as by DEL.
func (e *elements) close() {
	if !e.changed {
		return
	}
	if e.len() == 0 {
		if e.call.Row.Visible(e.call.Now) != nil {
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

// rewrite builds the row of a changed collection. It drops dead versions, but carries their counter state over into a
// tombstone. Concurrent versions of an element remain siblings until the element is written again.
func (c *Call) rewrite(e *elements) {
	rows := c.Row.Versions
	fresh := appendWritten(c.Rules.Arena.Versions(1), e, false)
	if e.kind == causal.KindStream { // no other type uses putLast
		fresh = appendWritten(fresh, e, true)
	}
	kept := c.Rules.Arena.Versions(len(rows) + len(fresh) + 1)
	var memory []causal.Version
	hidesValue := false
	next := 0 // position in list, which follows the row's order unless an element has siblings
	for i := range rows {
		v := &rows[i]
		switch {
		case v.Kind == e.kind && v.Live(c.Now):
			at := next
			next++
			if e.anySiblings {
				name, _ := v.Element()
				at = e.at(name)
			}
			if state := e.list[at].state; state == elementKept || state == elementExpired ||
				state == elementRetimed && !v.IsFieldTTLChange() {
				kept = append(kept, *v)
			}
		case v.IsTTL():
			kept = append(kept, *v)
		case c.Row.Live(v, c.Now): // a concurrent write of another type
			kept, hidesValue = append(kept, *v), true
		case v.Counts():
			memory = append(memory, *v)
		}
	}
	if hidesValue && len(fresh) == 0 {
		kept, memory = dropUncovered(e, kept, memory)
	}
	if len(fresh) == 0 || len(memory) > 0 {
		t := c.version(causal.KindTombstone)
		c.over(&t, memory)
		fresh = append(fresh, t)
	}
	c.compose(kept, fresh)
}

// appendWritten appends a new version for each element that was written with putLast, or else for each other one.
func appendWritten(fresh []causal.Version, e *elements, last bool) []causal.Version {
	for i := range e.list {
		if x := &e.list[i]; x.last == last && (x.state == elementPut || x.state == elementRetimed) {
			v := e.call.version(e.kind)
			v.Payload, v.Expiry = newPayload(e, i, v), e.expiry
			fresh = append(fresh, v)
		}
	}
	return fresh
}

// dropUncovered removes the values of other types from kept if a removal of elements would make one of them visible.
// It adds their counter state to memory.
func dropUncovered(e *elements, kept, memory []causal.Version) (_, _ []causal.Version) {
	if v := (causal.Row{Versions: kept}).Visible(e.call.Now); v == nil || v.Kind == e.kind {
		return kept, memory
	}
	left := kept[:0]
	for _, v := range kept {
		if v.Kind == e.kind || v.IsTTL() {
			left = append(left, v)
		} else if v.Counts() {
			memory = append(memory, v)
		}
	}
	return left, memory
}

// newPayload returns the payload of v, the new version of the element at a position in list.
func newPayload(e *elements, at int, v causal.Version) []byte {
	x := &e.list[at]
	switch {
	case x.state == elementRetimed:
		had := storedElement(e, x.name)
		return causal.CountedPayload(x.name, had.ChangeRecord(x.deadline), nil)
	case e.addition.at == at+1:
		had := storedElement(e, x.name)
		return causal.CountedPayload(x.name, had.SumRecord(e.addition.inc, v, e.call.Now), x.value)
	}
	return causal.CountedPayload(x.name, causal.ValueRecord(x.deadline), x.value)
}

// compose builds After from the kept versions and the new ones, both in dot order. It may modify kept.
func (c *Call) compose(kept, fresh []causal.Version) {
	at := len(kept)
	for at > 0 && kept[at-1].Dot.Actor > c.Last.Actor {
		at--
	}
	if cap(kept) == 0 {
		kept = causal.CloneVersions(fresh)
	} else {
		kept = slices.Insert(kept, at, fresh...)
	}
	c.After = causal.Row{Versions: kept, Vector: c.Rules.Arena.Vector(c.Row.Vector).With(fresh[len(fresh)-1].Dot)}
}
