package causal

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/dchest/siphash"

	"shoal/internal/btree"
)

// The payload of an element is twice the length of its name, the name, and its value. Where one more stands in front,
// the value is a number that was added to, and what was added stands between name and value, behind its length: see
// counted.go.

// element is a version of an element without its name.
type element struct {
	dot    Dot
	hlc    uint64
	expiry int64
	added  []byte // nil: the value was written
	value  []byte
}

func (x *element) newer(than *element) bool {
	return x.hlc > than.hlc || x.hlc == than.hlc && x.dot.Compare(than.dot) > 0
}

// Element is the name and the value of a version that is an element of a collection. Both alias the payload.
func (v *Version) Element() (name, value []byte) {
	name, x := v.element()
	return name, x.value
}

func (v *Version) element() (name []byte, x element) {
	x = element{dot: v.Dot, hlc: v.HLC, expiry: v.Expiry}
	n, b, ok := cutUvarint(v.Payload)
	if !ok || n/2 > uint64(len(b)) {
		return nil, x // nobody writes this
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

// Sibling reports whether the container holds v and, beside it, another value of the same element, which is live at a
// time, unix ms, and which seen does not cover.
func (c Row) Sibling(v *Version, seen Vector, at int64) bool {
	name, _ := v.Element()
	other := func(x *element) bool {
		return x.dot != v.Dot && !seen.Covers(x.dot) && (x.expiry == 0 || at < x.expiry)
	}
	if e := c.Elements; e != nil && e.kind == v.Kind {
		if e.twins.Len() == 0 || !e.has(name, v.Dot) {
			return false
		}
		var r room
		b, ok := e.named.Get(e.key(&r, name))
		newest := element{}
		if ok {
			newest = e.read(b)
		}
		return ok && other(&newest) || slices.ContainsFunc(e.twinsOf(name), func(x element) bool { return other(&x) })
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

// AnySibling reports whether Sibling holds for one of some versions that is an element and of a life. It looks through the
// container once, however many they are.
func (c Row) AnySibling(of []Version, life Actor, seen Vector, at int64) bool {
	unseen := map[elementName]bool{}
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Kind.Element() && !seen.Covers(v.Dot) && v.Live(at) {
			name, _ := v.Element()
			unseen[elementName{v.Kind, string(name)}] = true
		}
	}
	return slices.ContainsFunc(of, func(v Version) bool {
		if !v.Kind.Element() || v.Dot.Actor != life {
			return false
		}
		name, _ := v.Element()
		return (c.Elements != nil || unseen[elementName{v.Kind, string(name)}]) && c.Sibling(&v, seen, at)
	})
}

// elementName tells an element from the others of its row.
type elementName struct {
	kind Kind
	name string
}

// Contested reports whether the container holds several values, live at a time (unix ms), of one of the elements that
// some versions are values of. These need not be in the container.
func (c Row) Contested(of []Version, at int64) bool {
	return slices.ContainsFunc(c.LiveDots(of, at), func(dots []Dot) bool { return len(dots) > 1 })
}

// LiveDots is, for each of some versions, the dots of the values that the container holds of that element and that are
// live at a time (unix ms). The versions need not be in the container. Of several of one element the first is answered.
func (c Row) LiveDots(of []Version, at int64) [][]Dot {
	dots, place := make([][]Dot, len(of)), map[elementName]int{}
	for i := range of {
		name, _ := of[i].Element()
		key := elementName{of[i].Kind, string(name)}
		if _, asked := place[key]; asked {
			continue
		}
		place[key] = i
		if e := c.Elements; e != nil && e.kind == key.kind {
			dots[i] = e.liveDots(name, at)
		}
	}
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Kind.Element() && v.Live(at) {
			name, _ := v.Element()
			if j, asked := place[elementName{v.Kind, string(name)}]; asked {
				dots[j] = append(dots[j], v.Dot)
			}
		}
	}
	return dots
}

// liveDots is the dots of the versions of a name that are live at a time.
func (e *Elements) liveDots(name []byte, at int64) (dots []Dot) {
	var r room
	newest, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return nil
	}
	for _, x := range append(e.twinsOf(name), e.read(newest)) {
		if x.expiry == 0 || at < x.expiry {
			dots = append(dots, x.dot)
		}
	}
	return dots
}

// ElementPayload is the payload of an element whose value was written.
func ElementPayload(name, value []byte) []byte { return CountedPayload(name, nil, value) }

// CountedPayload is the payload of an element. added is what Count answered, nil where the value was written.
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

// Elements of hashes, sets and sorted sets stand in the order of a hash of their names, so that a place in it can be
// the cursor of HSCAN and its kin: it is the same on every node and never changes. Cursors end at 2^53: some clients
// read them as floating point numbers.
const (
	placeBits  = 53
	placeBytes = 3 // the first ones, which an element is kept by: a key has room for few elements that agree in them
	PlaceEnd   = uint64(1) << placeBits
)

// PlaceOf is the place of a name.
func PlaceOf(name []byte) uint64 {
	const a, b = 0x656c656d656e7473, 0x6f66206120686173 // any two numbers; part of the stored format
	return siphash.Hash(a, b, name) >> (64 - placeBits)
}

// hashed reports whether a kind's elements stand by place. Those of lists and streams stand by name.
func (k Kind) hashed() bool { return k == KindHash || k == KindSet || k == KindSortedSet }

// The value of a sorted set's member is its score: a float64, 8 bytes, big-endian. Members stand by score, and those of
// one score by name.
const scoreBytes = 8

// rankKey is what brings a member to its rank, if keys are ordered by their bytes. It may lie in r.
func rankKey(r *room, member, value []byte) []byte {
	binary.BigEndian.PutUint64(r[:], 0)
	if len(value) == scoreBytes { // nobody writes anything else
		binary.BigEndian.PutUint64(r[:], sortable(binary.BigEndian.Uint64(value)))
	}
	return append(r[:scoreBytes], member...)
}

// sortable turns the bits of a float64 into a number of the same order.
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
