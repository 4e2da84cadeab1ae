package causal

import (
	"encoding/binary"
	"math"
	"slices"
)

// The trees of Elements store a version as a stamp followed by the value. For a set member the stamp is a third of the
// stored bytes, so the common case has a short form:
//
//	short  7 bytes: a set bit, the actor's number, the HLC's milliseconds and its counter; then seq
//	long   a zero byte, the actor's number, seq, the HLC in 8 bytes, and twice the expiry;
//	       if that is odd, the length-prefixed "added" record follows
//
// Numbers without a stated size are unsigned varints.
const (
	shortStamp                          = 0x80 // smallest first byte of a short stamp
	shortBytes                          = 7
	shortActor, shortTime, shortCounter = 4, 42, 9 // bits
)

// stamps holds what the stamps of a collection share.
type stamps struct {
	writers []writer // append-only, because stamps refer to actors by index
	ttl     ttl      // applies to older versions
}

// number returns an actor's index in writers, and adds the actor if it is new. The current writers are the last ones.
func (s *stamps) number(a Actor) int {
	for i, w := range slices.Backward(s.writers) {
		if w.actor == a {
			return i
		}
	}
	s.writers = append(slices.Clip(s.writers), writer{a, math.MaxUint64})
	return len(s.writers) - 1
}

func (s *stamps) append(b []byte, x *element) []byte {
	number, ms, counter := uint64(s.number(x.dot.Actor)), x.hlc>>16, x.hlc&0xFFFF
	if x.added == nil && x.expiry == 0 && number>>shortActor|ms>>shortTime|counter>>shortCounter == 0 {
		bits := ((1<<shortActor|number)<<shortTime|ms)<<shortCounter | counter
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

// read decodes bytes that append wrote or parse accepted.
func (s *stamps) read(b []byte) (x element) {
	s.parse(b, &x)
	return x
}

// parse decodes a version into the zero value x, and reports whether b is valid.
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
	return ok && s.complete(x, bits>>(shortTime+shortCounter)&(1<<shortActor-1), b)
}

// parseLong is parse for a long stamp, after its zero byte.
func (s *stamps) parseLong(b []byte, x *element) bool {
	number, b, _ := cutUvarint(b) // on failure b is empty, which the next check catches
	if x.dot.Seq, b, _ = cutUvarint(b); len(b) < 8 {
		return false
	}
	x.hlc = binary.BigEndian.Uint64(b)
	expiry, b, ok := cutUvarint(b[8:])
	x.expiry = int64(expiry / 2)
	if expiry&1 != 0 {
		var n uint64
		if n, b, ok = cutUvarint(b); n > uint64(len(b)) {
			return false
		}
		x.added, b = b[:n:n], b[n:]
	}
	return ok && s.complete(x, number, b)
}

// complete fills in a version's value, and its actor and effective expiry from the collection.
func (s *stamps) complete(x *element, number uint64, value []byte) bool {
	if number >= uint64(len(s.writers)) {
		return false
	}
	x.dot.Actor, x.value, x.expiry = s.writers[number].actor, value[:len(value):len(value)], s.ttl.of(x.hlc, x.expiry)
	return true
}

func afterShortStamp(b []byte) (value []byte) {
	i := shortBytes
	for b[i] >= 0x80 {
		i++
	}
	return b[i+1:]
}
