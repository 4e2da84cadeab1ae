package causal

import (
	"encoding/binary"
	"math"
	"slices"
)

// A version stands in the trees of Elements as its stamp and its value. Of a set's member the stamp is a third of all
// that is kept, so the usual one is short:
//
//	short  7 bytes: a bit that is set, the number of its life, the hlc's milliseconds and its counter; then seq
//	long   a zero, the number of its life, seq, the hlc in 8 bytes, twice the expiry. Where one is added to that, what
//	       was added to the value follows, behind its length
//
// Numbers whose size is not said are unsigned varints.
const (
	shortStamp                         = 0x80 // the least first byte
	shortBytes                         = 7
	shortLife, shortTime, shortCounter = 4, 42, 9 // bits
)

// stamps is what the stamps of a collection leave out.
type stamps struct {
	life []life // whose dots there are; only appended to, since versions name them by their number
	end  ending // when older versions end
}

func (s *stamps) number(a Actor) int {
	i := slices.IndexFunc(s.life, func(l life) bool { return l.actor == a })
	if i < 0 {
		i = len(s.life)
		s.life = append(s.life[:i:i], life{a, math.MaxUint64})
	}
	return i
}

func (s *stamps) append(b []byte, x *element) []byte {
	number, ms, counter := uint64(s.number(x.dot.Actor)), x.hlc>>16, x.hlc&0xFFFF
	if x.added == nil && x.expiry == 0 && number>>shortLife|ms>>shortTime|counter>>shortCounter == 0 {
		bits := ((1<<shortLife|number)<<shortTime|ms)<<shortCounter | counter
		b = binary.BigEndian.AppendUint64(b, bits<<8)
		return append(binary.AppendUvarint(b[:len(b)-1], x.dot.Seq), x.value...)
	}
	b = binary.AppendUvarint(append(b, 0), number)
	b = binary.AppendUvarint(b, x.dot.Seq)
	b = binary.BigEndian.AppendUint64(b, x.hlc)
	if x.added == nil {
		return append(binary.AppendUvarint(b, uint64(x.expiry)*2), x.value...)
	}
	b = binary.AppendUvarint(b, uint64(x.expiry)*2+1)
	b = append(binary.AppendUvarint(b, uint64(len(x.added))), x.added...)
	return append(b, x.value...)
}

// read is for what append wrote, or parse has accepted.
func (s *stamps) read(b []byte) (x element) {
	s.parse(b, &x)
	return x
}

// parse reads a version into a zero one and reports whether the bytes are one.
func (s *stamps) parse(b []byte, x *element) (ok bool) {
	if len(b) <= shortBytes {
		return false
	}
	if b[0] < shortStamp {
		return b[0] == 0 && s.parseLong(b[1:], x)
	}
	bits := binary.BigEndian.Uint64(b) >> 8
	x.hlc = bits>>shortCounter&(1<<shortTime-1)<<16 | bits&(1<<shortCounter-1)
	x.dot.Seq, b, ok = cutUvarint(b[shortBytes:])
	return ok && s.complete(x, bits>>(shortTime+shortCounter)&(1<<shortLife-1), b)
}

// parseLong is parse behind the zero of a long stamp.
func (s *stamps) parseLong(b []byte, x *element) bool {
	number, b, _ := cutUvarint(b) // which leaves nothing where it fails
	if x.dot.Seq, b, _ = cutUvarint(b); len(b) < 8 {
		return false
	}
	x.hlc = binary.BigEndian.Uint64(b)
	expiry, b, ok := cutUvarint(b[8:])
	if x.expiry = int64(expiry / 2); expiry&1 != 0 {
		var n uint64
		if n, b, ok = cutUvarint(b); n > uint64(len(b)) {
			return false
		}
		x.added, b = b[:n:n], b[n:]
	}
	return ok && s.complete(x, number, b)
}

// complete gives a version its value, and what the collection knows of it: its life and its end.
func (s *stamps) complete(x *element, life uint64, value []byte) bool {
	if life >= uint64(len(s.life)) {
		return false
	}
	x.dot.Actor, x.value, x.expiry = s.life[life].actor, value[:len(value):len(value)], s.end.of(x.hlc, x.expiry)
	return true
}

func behindShortStamp(b []byte) (value []byte) {
	i := shortBytes
	for b[i] >= 0x80 {
		i++
	}
	return b[i+1:]
}
