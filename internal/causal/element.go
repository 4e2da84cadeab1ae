package causal

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/dchest/siphash"

	"shoal/internal/btree"
)

// An element's payload is a varint of twice the name's length, the name, and the value. If the varint is odd, a
// length-prefixed "added" record lies between the name and the value. It describes increments (counted.go) or the TTL
// of a hash field (field_record.go).

// element is a version of an element without its name.
type element struct {
	dot    Dot
	hlc    uint64
	expiry int64
	added  []byte // nil for a plain write without a field TTL
	value  []byte
}

// newer orders the versions of an element. Any value comes before a TTL change.
func (x *element) newer(than *element) bool {
	if x.isChange() != than.isChange() {
		return than.isChange()
	}
	return x.hlc > than.hlc || x.hlc == than.hlc && x.dot.Compare(than.dot) > 0
}

// isValueAt reports whether the version is a value whose key has not expired at the given time.
func (x *element) isValueAt(at int64) bool { return (x.expiry == 0 || at < x.expiry) && !x.isChange() }

// Element returns the name and value of a version that is an element of a collection. Both alias the payload.
func (v *Version) Element() (name, value []byte) {
	name, x := v.element()
	return name, x.value
}

func (v *Version) element() (name []byte, x element) {
	x = element{dot: v.Dot, hlc: v.HLC, expiry: v.Expiry}
	n, b, ok := cutUvarint(v.Payload)
	if !ok || n/2 > uint64(len(b)) {
		return nil, x // never written
	}
	name, b = b[:n/2:n/2], b[n/2:]
	if n&1 != 0 {
		size, rest, ok := cutUvarint(b)
		if !ok || size > uint64(len(rest)) {
			return nil, x
		}
		x.added, b = rest[:size:size], rest[size:]
	}
	x.value = b
	return name, x
}

// Sibling reports whether the row holds both v and another value of the same element that is live at the time at (Unix
// ms) and not covered by seen.
func (c Row) Sibling(v *Version, seen Vector, at int64) bool {
	if v.IsFieldTTLChange() {
		return false
	}
	name, _ := v.Element()
	other := func(x *element) bool { return x.dot != v.Dot && !seen.Covers(x.dot) && x.isValueAt(at) }
	if e := c.Elements; e != nil && e.kind == v.Kind {
		if e.siblings.Len() == 0 || !e.has(name, v.Dot) {
			return false
		}
		var r scratch
		b, ok := e.named.Get(e.key(&r, name))
		newest := element{}
		if ok {
			newest = e.read(b)
		}
		return ok && other(&newest) ||
			slices.ContainsFunc(e.siblingsOf(name), func(x element) bool { return other(&x) })
	}
	return (Row{Versions: c.Versions}).Find(v.Dot) != nil &&
		slices.ContainsFunc(c.Versions, func(y Version) bool {
			if y.Kind != v.Kind {
				return false
			}
			have, x := y.element()
			return string(have) == string(name) && other(&x)
		})
}

// AnySibling reports whether Sibling is true for any element in of that actor wrote. It scans the row once, however
// many there are.
func (c Row) AnySibling(of []Version, actor Actor, seen Vector, at int64) bool {
	unseen := map[elementName]bool{}
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Kind.Element() && !seen.Covers(v.Dot) && v.Live(at) {
			name, _ := v.Element()
			unseen[elementName{v.Kind, string(name)}] = true
		}
	}
	return slices.ContainsFunc(of, func(v Version) bool {
		if !v.Kind.Element() || v.Dot.Actor != actor {
			return false
		}
		name, _ := v.Element()
		return (c.Elements != nil || unseen[elementName{v.Kind, string(name)}]) && c.Sibling(&v, seen, at)
	})
}

// elementName identifies an element within its row.
type elementName struct {
	kind Kind
	name string
}

// HasConflict reports whether the row holds several live values, at the time at (Unix ms), for any element named in of.
// The versions in of need not be in the row.
func (c Row) HasConflict(of []Version, at int64) bool {
	return slices.ContainsFunc(c.LiveDots(of, at), func(dots []Dot) bool { return len(dots) > 1 })
}

// LiveDots returns, for each version in of, the dots of the row's values for the same element that are live at the time
// at (Unix ms). The versions need not be in the row. If several name one element, only the first gets the result.
func (c Row) LiveDots(of []Version, at int64) [][]Dot {
	dots, index := make([][]Dot, len(of)), map[elementName]int{}
	for i := range of {
		name, _ := of[i].Element()
		key := elementName{of[i].Kind, string(name)}
		if _, asked := index[key]; asked {
			continue
		}
		index[key] = i
		if e := c.Elements; e != nil && e.kind == key.kind {
			dots[i] = e.liveDots(name, at)
		}
	}
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Kind.Element() && v.Live(at) && !v.IsFieldTTLChange() {
			name, _ := v.Element()
			if j, asked := index[elementName{v.Kind, string(name)}]; asked {
				dots[j] = append(dots[j], v.Dot)
			}
		}
	}
	return dots
}

// liveDots returns the dots of a name's versions that are live at the given time.
func (e *Elements) liveDots(name []byte, at int64) (dots []Dot) {
	var r scratch
	newest, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return nil
	}
	for _, x := range append(e.siblingsOf(name), e.read(newest)) {
		if x.isValueAt(at) {
			dots = append(dots, x.dot)
		}
	}
	return dots
}

// ElementPayload returns the payload of an element with a plainly written value.
func ElementPayload(name, value []byte) []byte { return CountedPayload(name, nil, value) }

// CountedPayload returns the payload of an element. added is its "added" record, or nil if it has none.
func CountedPayload(name, added, value []byte) []byte {
	return appendElement(make([]byte, 0, 2*binary.MaxVarintLen32+len(name)+len(added)+len(value)), name, added, value)
}

func appendElement(b, name, added, value []byte) []byte {
	if added == nil {
		b = append(binary.AppendUvarint(b, uint64(len(name))*2), name...)
		return append(b, value...)
	}
	b = append(binary.AppendUvarint(b, uint64(len(name))*2+1), name...)
	b = append(binary.AppendUvarint(b, uint64(len(added))), added...)
	return append(b, value...)
}

// Elements of hashes, sets and sorted sets are ordered by a hash of their names, their position. A position is the same
// on every node and never changes, so it serves as the cursor of HSCAN, SSCAN and ZSCAN. Positions stay below 2^53,
// because some clients parse cursors as floating-point numbers.
const (
	positionBits  = 53
	positionBytes = 3 // leading bytes of the position in a tree key; few elements of one key share them
	PositionEnd   = uint64(1) << positionBits
)

// PositionOf returns the position of a name.
func PositionOf(name []byte) uint64 {
	const a, b = 0x656c656d656e7473, 0x6f66206120686173 // arbitrary, but part of the stored format
	return siphash.Hash(a, b, name) >> (64 - positionBits)
}

// hashed reports whether a kind's elements are ordered by position. Those of lists and streams are ordered by name.
func (k Kind) hashed() bool { return k == KindHash || k == KindSet || k == KindSortedSet }

// The value of a sorted set's member is its score, an 8-byte big-endian float64. Members are ranked by score, then by
// name.
const scoreBytes = 8

// rankKey returns a key whose byte order is the member's rank order. It may alias r.
func rankKey(r *scratch, member, value []byte) []byte {
	binary.BigEndian.PutUint64(r[:], 0)
	if len(value) == scoreBytes { // always true for stored values
		binary.BigEndian.PutUint64(r[:], sortable(binary.BigEndian.Uint64(value)))
	}
	return append(r[:scoreBytes], member...)
}

// sortable maps the bits of a float64 to an integer with the same order.
func sortable(x uint64) uint64 {
	if x>>63 == 1 {
		return ^x
	}
	return x | 1<<63
}

func scoreOfRank(entry *btree.Entry) float64 {
	var b [scoreBytes]byte
	entry.Head(b[:])
	x := binary.BigEndian.Uint64(b[:])
	if x>>63 == 1 {
		return math.Float64frombits(x &^ (1 << 63))
	}
	return math.Float64frombits(^x)
}
