package causal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"

	"shoal/internal/btree"
)

// Format is the format version, the first byte of this package's encodings. Rows have additional formats.
const (
	Format      = 1
	formatWide  = 2  // a row with Elements as earlier versions wrote it: see decoder.narrow
	formatDelta = 3  // a delta
	formatLarge = 4  // a row with Elements
	formatHead  = 9  // the head of a paged row, which only DecodeHead reads
	FormatFiled = 10 // reserved for a store's reference to a row that is in a file
)

// ErrMalformed is wrapped by every decoding error.
var ErrMalformed = errors.New("malformed causal encoding")

// ErrUnreadable is wrapped by a store's errors about corrupt data. Its other errors may be transient.
var ErrUnreadable = errors.New("unreadable")

// ErrHole is the ErrUnreadable of a read in a range of keys from which the store has removed a corrupt block. The rows
// that the store returns from that range are valid, but any other key in it may have been lost.
var ErrHole = fmt.Errorf("%w: it may have been in a corrupt block", ErrUnreadable)

// ErrNewerFormat is wrapped, along with ErrMalformed, for an encoding that only a later version of shoal may know.
var ErrNewerFormat = errors.New("unknown encoding, probably from a newer version of shoal")

// All encodings are canonical: one value has one encoding, and a decoder refuses any other, so bytes can be compared
// and hashed. Integers are minimal unsigned varints, actors 8 bytes big endian.

// Append encodes the vector: count, then (actor, seq) each.
func (v Vector) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(v)))
	for _, d := range v {
		b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
		b = binary.AppendUvarint(b, d.Seq)
	}
	return b
}

// Append encodes the row: format, vector, count, then per version the index of its actor in the vector, seq, kind and
// flags in one byte, hlc, expiry, payload length, payload. An origin precedes the kind: originMark, actor, seq, hlc.
// A sealed actor has the index of the horizon, and then its distance from the previous version's actor.
func (c Row) Append(b []byte) []byte {
	switch {
	case c.Elements != nil:
		return AppendLarge(b, c, btree.Tree.Append)
	case c.Text != nil:
		return appendText(b, c)
	case c.Delta != nil:
		return c.appendDelta(b)
	}
	if len(c.Versions) > 1000 { // growing by append would copy them five times
		b = GrowBytes(b, c.Size())
	}
	b = append(b, Format)
	b = c.Vector.Append(b)
	b = binary.AppendUvarint(b, uint64(len(c.Versions)))
	at, horizon, sealed := 0, c.Vector.Horizon(), Actor(0)
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.Dot.Actor < horizon {
			b = binary.AppendUvarint(append(b, 0), uint64(v.Dot.Actor-sealed))
			sealed = v.Dot.Actor
		} else {
			for c.Vector[at].Actor != v.Dot.Actor { // both are sorted by actor
				at++
			}
			b = binary.AppendUvarint(b, uint64(at))
		}
		b = binary.AppendUvarint(b, v.Dot.Seq)
		if o := v.Origin; o != nil {
			b = binary.BigEndian.AppendUint64(append(b, byte(originMark)), uint64(o.Dot.Actor))
			b = appendHLC(binary.AppendUvarint(b, o.Dot.Seq), o.HLC)
		}
		kind := byte(v.Kind) | v.Flags<<kindBits
		if v.Mortal {
			kind |= mortalFlag
		}
		b = append(b, kind)
		b = appendHLC(b, v.HLC)
		b = binary.AppendUvarint(b, uint64(v.Expiry))
		b = binary.AppendUvarint(b, uint64(len(v.Payload)))
		b = AppendBytes(b, v.Payload)
	}
	return b
}

// appendHLC is binary.AppendUvarint with a fast path for nine bytes, the length of every timestamp since 2004.
func appendHLC(b []byte, hlc uint64) []byte {
	last := hlc >> 56
	if last == 0 || last >= 0x80 {
		return binary.AppendUvarint(b, hlc)
	}
	x := hlc&0x00000000_0FFFFFFF | hlc&0x00FFFFFF_F0000000<<4
	x = x&0x00003FFF_00003FFF | x&0x0FFFC000_0FFFC000<<2
	x = x&0x007F007F_007F007F | x&0x3F803F80_3F803F80<<1
	return append(binary.LittleEndian.AppendUint64(b, x|0x80808080_80808080), byte(last))
}

// Size returns an upper bound on the row's encoded length in bytes.
func (c Row) Size() int {
	n := largeSize(c) + 1 + binary.MaxVarintLen64 + len(c.Vector)*(8+binary.MaxVarintLen64) + binary.MaxVarintLen64
	for i := range c.Versions {
		n += 5*binary.MaxVarintLen64 + 1 + len(c.Versions[i].Payload)
		if c.Versions[i].Origin != nil {
			n += 1 + 8 + 2*binary.MaxVarintLen64
		}
	}
	return n
}

// DecodeRow decodes a whole buffer. Payloads alias b.
func DecodeRow(b []byte) (Row, error) {
	d := decoder{b: b}
	return d.row()
}

func (d *decoder) row() (Row, error) {
	var c Row
	switch f := d.byte(); {
	case f == formatLarge || f == formatWide:
		c = d.large(f == formatWide)
	case f == formatDelta:
		c = d.delta()
	case f != Format:
		d.later("format %d", f)
	default:
		c = d.flat()
	}
	if err := d.end(); err != nil {
		return Row{}, err
	}
	return c, nil
}

func (d *decoder) flat() Row {
	c := Row{Vector: d.vector()}
	n := d.count(6)
	if n > 0 {
		c.Versions = d.arena.takeVersions(n)
	}
	horizon, previous := c.Vector.Horizon(), Actor(0)
	for i := range n {
		c.Versions = append(c.Versions, Version{})
		v := &c.Versions[i]
		if horizon != 0 && len(d.b) > 0 && d.b[0] == 0 {
			d.sealedVersion(v, previous, horizon)
		} else {
			d.listedVersion(v, c.Vector)
		}
		if d.err != nil {
			break
		}
		previous = v.Dot.Actor
		if v.Expiry < 0 {
			d.fail("negative expiry")
		}
		if i > 0 && c.Versions[i-1].Dot.Compare(v.Dot) >= 0 {
			d.fail("versions out of order")
		}
	}
	return c
}

// listedVersion reads a version whose actor has an entry in the vector.
func (d *decoder) listedVersion(v *Version, vector Vector) {
	at := d.version(v)
	switch {
	case d.err != nil:
	case at >= uint64(len(vector)):
		d.fail("actor index %d of %d", at, len(vector))
	case v.Dot.Seq == 0 || v.Dot.Seq > vector[at].Seq:
		d.fail("dot seq %d is not covered by the vector's %d", v.Dot.Seq, vector[at].Seq)
	default:
		v.Dot.Actor = vector[at].Actor
	}
}

// sealedVersion reads a version whose actor is below the horizon. previous is the actor of the version before it.
func (d *decoder) sealedVersion(v *Version, previous, horizon Actor) {
	d.b = d.b[1:]
	v.Dot.Actor = previous + Actor(d.version(v))
	if d.err == nil && (v.Dot.Seq == 0 || v.Dot.Actor < previous || !v.Dot.Actor.sealedBy(horizon)) {
		d.fail("dot %v is not below the horizon", v.Dot)
	}
}

// version reads a version into the zero value v, except for its actor, whose index it returns.
func (d *decoder) version(v *Version) (actor uint64) {
	b, ok := d.b, true
	if actor, b, ok = cutUvarint(b); ok {
		v.Dot.Seq, b, ok = cutUvarint(b)
	}
	if ok && len(b) > 0 && b[0] == byte(originMark) {
		v.Origin, b, ok = cutOrigin(b[1:])
	}
	if !ok || len(b) == 0 {
		d.fail("bad varint")
		return 0
	}
	v.Kind, v.Flags, v.Mortal, b = Kind(b[0]&(1<<kindBits-1)), b[0]&^mortalFlag>>kindBits, b[0]&mortalFlag != 0, b[1:]
	var expiry, size uint64
	if v.HLC, b, ok = cutUvarint(b); ok {
		if expiry, b, ok = cutUvarint(b); ok {
			size, b, ok = cutUvarint(b)
		}
	}
	if !ok || size > uint64(len(b)) {
		d.fail("bad varint, or %d bytes of %d", size, len(b))
		return 0
	}
	v.Expiry = int64(expiry)
	if size > 0 {
		v.Payload = b[:size:size]
	}
	d.b = b[size:]
	return actor
}

// cutOrigin reads an origin from the front of b. Only a string or a tombstone may follow it.
func cutOrigin(b []byte) (o *Origin, rest []byte, ok bool) {
	if len(b) < 8 {
		return nil, nil, false
	}
	o = &Origin{Dot: Dot{Actor: Actor(binary.BigEndian.Uint64(b))}}
	if o.Dot.Seq, b, ok = cutUvarint(b[8:]); ok {
		o.HLC, b, ok = cutUvarint(b)
	}
	if !ok || len(b) == 0 || o.Dot.Seq == 0 {
		return nil, nil, false
	}
	kind := Kind(b[0] & (1<<kindBits - 1))
	return o, b, kind == KindString || kind == KindOverCounts || kind == KindShedString || kind == KindTombstone
}

// cutUvarint reads a minimal varint from the front of b. Collections contain thousands, so it reads up to nine bytes at
// once.
func cutUvarint(b []byte) (x uint64, rest []byte, ok bool) {
	if len(b) == 0 {
		return 0, nil, false
	}
	if b[0] < 0x80 {
		return uint64(b[0]), b[1:], true
	}
	const more = 0x80808080_80808080
	if len(b) > 8 {
		x = binary.LittleEndian.Uint64(b)
		last := bits.TrailingZeros64(^x&more) / 8 // 8: the ninth byte, or a later one
		if top := b[last]; top > 0 && top < 0x80 {
			x &= (1<<(8*last) - 1) &^ uint64(more)
			x = x&0x007F007F_007F007F | x&0x7F007F00_7F007F00>>1
			x = x&0x00003FFF_00003FFF | x&0x3FFF0000_3FFF0000>>2
			x = x&0x00000000_0FFFFFFF | x&0x0FFFFFFF_00000000>>4
			return x | uint64(top)<<(7*last), b[last+1:], true
		}
	}
	x, n := binary.Uvarint(b)
	if n <= 0 || b[n-1] == 0 { // too short, too long, or not minimal
		return 0, nil, false
	}
	return x, b[n:], true
}

// Append encodes the clock: format, count, then per actor base, number of runs, and per run the gap to the previous
// end and the length less one. A horizon comes first, as an actor without runs.
func (c *Clock) Append(b []byte) []byte {
	b = append(b, Format)
	if c.horizon == 0 {
		b = binary.AppendUvarint(b, uint64(c.actors()))
	} else {
		b = binary.AppendUvarint(b, uint64(c.actors()+1))
		b = binary.BigEndian.AppendUint64(b, uint64(horizonActor))
		b = append(binary.AppendUvarint(b, uint64(c.horizon)), 0)
	}
	for e := range c.Entries() {
		b = binary.BigEndian.AppendUint64(b, uint64(e.Actor))
		b = binary.AppendUvarint(b, e.Base)
		b = binary.AppendUvarint(b, uint64(len(e.Above)))
		last := e.Base
		for _, r := range e.Above {
			b = binary.AppendUvarint(b, r.From-last)
			b = binary.AppendUvarint(b, r.To-r.From)
			last = r.To
		}
	}
	return b
}

// DecodeClock decodes a whole buffer.
func DecodeClock(b []byte) (Clock, error) {
	d := decoder{b: b}
	d.format()
	var c Clock
	n := d.count(10)
	if n > manyActors {
		c.past = make(Vector, 0, n)
	} else if n > 0 {
		c.entries = make([]Entry, 0, n)
	}
	var previous Actor
	for i := range n {
		e := Entry{Actor: Actor(d.uint64()), Base: d.uvarint()}
		last := e.Base
		runs := d.count(2)
		if runs > 0 {
			e.Above = make([]Range, 0, runs)
		}
		for range runs {
			gap, more := d.uvarint(), d.uvarint()
			r := Range{From: last + gap}
			r.To = r.From + more
			if gap < 2 || r.From < last || r.To < r.From {
				d.fail("run out of order")
				break
			}
			e.Above = append(e.Above, r)
			last = r.To
		}
		if e.Base == 0 && len(e.Above) == 0 {
			d.fail("empty clock entry")
		}
		if i > 0 && previous >= e.Actor || e.Actor == horizonActor && len(e.Above) > 0 {
			d.fail("clock out of order")
		}
		if d.err != nil {
			break
		}
		previous = e.Actor
		if e.Actor == horizonActor {
			c.horizon = Actor(e.Base)
		} else if n > manyActors && len(e.Above) == 0 {
			c.past = append(c.past, Dot{e.Actor, e.Base})
		} else {
			c.entries = append(c.entries, e)
		}
	}
	if err := d.end(); err != nil {
		return Clock{}, err
	}
	return c, nil
}

// Append encodes the context: format, vector, count of dots, (actor, seq) each.
func (x Context) Append(b []byte) []byte {
	b = append(b, Format)
	b = x.Vector.Append(b)
	b = binary.AppendUvarint(b, uint64(len(x.Dots)))
	for _, d := range x.Dots {
		b = binary.BigEndian.AppendUint64(b, uint64(d.Actor))
		b = binary.AppendUvarint(b, d.Seq)
	}
	return b
}

// DecodeContext decodes a whole buffer.
func DecodeContext(b []byte) (Context, error) {
	d := decoder{b: b}
	d.format()
	x := Context{Vector: d.vector()}
	n := d.count(9)
	if n > 0 {
		x.Dots = make([]Dot, 0, n)
	}
	for range n {
		dot := Dot{Actor(d.uint64()), d.uvarint()}
		if k := len(x.Dots); k > 0 && x.Dots[k-1].Compare(dot) >= 0 || x.Vector.Covers(dot) {
			d.fail("context dots out of order")
			break
		}
		x.Dots = append(x.Dots, dot)
	}
	if err := d.end(); err != nil {
		return Context{}, err
	}
	return x, nil
}

// DecodeVector decodes a vector at the start of b and returns the rest of b.
func DecodeVector(b []byte) (Vector, []byte, error) {
	d := decoder{b: b}
	v := d.vector()
	return v, d.b, d.err
}

// decoder reads from the front of b. After the first error every read returns zero, so loops end by their counts,
// which are bounded by the bytes that are left.
type decoder struct {
	b     []byte
	err   error
	arena *Arena // nil: every slice is allocated
}

func (d *decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
		d.b = nil
	}
}

// later fails with ErrNewerFormat: the input is unknown rather than corrupt.
func (d *decoder) later(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s: %w", ErrMalformed, fmt.Sprintf(format, args...), ErrNewerFormat)
		d.b = nil
	}
}

func (d *decoder) format() {
	if f := d.byte(); f != Format {
		d.later("format %d", f)
	}
}

func (d *decoder) byte() byte {
	if len(d.b) == 0 {
		d.fail("too short")
		return 0
	}
	x := d.b[0]
	d.b = d.b[1:]
	return x
}

func (d *decoder) uint64() uint64 {
	if len(d.b) < 8 {
		d.fail("too short")
		return 0
	}
	x := binary.BigEndian.Uint64(d.b)
	d.b = d.b[8:]
	return x
}

func (d *decoder) uvarint() uint64 {
	x, rest, ok := cutUvarint(d.b)
	if !ok {
		d.fail("bad varint")
		return 0
	}
	d.b = rest
	return x
}

// count reads a number of items of at least size bytes each and refuses more than can follow.
func (d *decoder) count(size int) int {
	n := d.uvarint()
	if left := uint64(len(d.b)); n > left || n*uint64(size) > left {
		d.fail("%d items in %d bytes", n, len(d.b))
		return 0
	}
	return int(n)
}

func (d *decoder) vector() Vector {
	n := d.count(9)
	if n == 0 {
		return nil
	}
	v := d.arena.takeDots(n)
	for range n {
		e := Dot{Actor(d.uint64()), d.uvarint()}
		if k := len(v); k > 0 && v[k-1].Actor >= e.Actor || e.Seq == 0 {
			d.fail("vector out of order")
			return nil
		}
		v = append(v, e)
	}
	if v.listsSealed() {
		d.fail("vector has an entry below its horizon")
		return nil
	}
	return v
}

func (d *decoder) end() error {
	if d.err == nil && len(d.b) > 0 {
		d.fail("%d trailing bytes", len(d.b))
	}
	return d.err
}
