package rdb

import (
	"encoding/binary"
	"errors"
	"hash/crc64"
	"math"
)

// Kind is the type of a value.
type Kind uint8

// The kinds, with the numbers of their plain forms.
const (
	String    Kind = 0
	List      Kind = 1
	Set       Kind = 2
	Hash      Kind = 4
	SortedSet Kind = 5
	Streams   Kind = 19 // there is no plain form

	// Only File yields these, without their content.
	Module Kind = 7 // its one item is the name of the module's type
	Array  Kind = 28
)

// Value is a value of any type.
type Value struct {
	Kind   Kind
	Items  [][]byte  // the string; the items or members; of a hash each field with its value behind it
	Scores []float64 // of a sorted set's members
	// Deadlines has the Unix time in ms at which each field of a hash expires, or 0. It is nil if none does.
	Deadlines []int64
	Stream    *Stream // of Streams, which have no items
}

// What can be wrong with a dump.
var (
	ErrChecksum = errors.New("rdb: the checksum is wrong")
	ErrFormat   = errors.New("rdb: the value cannot be read")
	ErrSize     = errors.New("rdb: the value would take too much memory")
)

// version is that of the files of Redis 5 and 6, which brought the last of what is written.
const version = 9

// valkeyVersion is the first version of Valkey's own dialect.
const valkeyVersion = 80

const footer = 2 + 8 // version and checksum

// Append appends a value's dump.
func (v *Value) Append(b []byte) []byte {
	at := len(b)
	if v.Deadlines != nil {
		return seal(v.appendTimedHash(b), at, deadlinesVersion)
	}
	if v.Kind == Streams {
		form, version := v.Stream.form()
		return seal(v.Stream.append(append(b, form), form), at, version)
	}
	b = append(b, byte(v.Kind))
	if v.Kind != String {
		n := len(v.Items)
		if v.Kind == Hash {
			n /= 2
		}
		b = appendLength(b, n)
	}
	for i, item := range v.Items {
		b = append(appendLength(b, len(item)), item...)
		if v.Kind == SortedSet {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v.Scores[i]))
		}
	}
	return seal(b, at, version)
}

func seal(b []byte, at int, version uint16) []byte {
	b = binary.LittleEndian.AppendUint16(b, version)
	return binary.LittleEndian.AppendUint64(b, checksum(b[at:]))
}

// A length has 6, 14, 32 or 64 bits, which its first byte tells.
func appendLength(b []byte, n int) []byte {
	switch {
	case n < 1<<6:
		return append(b, byte(n))
	case n < 1<<14:
		return append(b, 0x40|byte(n>>8), byte(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, 0x80), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, 0x81), uint64(n))
}

// checksum is the CRC-64 of Jones, which begins with 0 and is not turned over at the end.
func checksum(b []byte) uint64 { return extendChecksum(0, b) }

// extendChecksum continues a checksum over more bytes.
func extendChecksum(sum uint64, b []byte) uint64 { return ^crc64.Update(^sum, jones, b) }

var jones = crc64.MakeTable(0x95ac9329ac4bc9b5)

// unseal checks a payload's checksum, and returns its content and its version.
func unseal(b []byte) (content []byte, version uint16, ok bool) {
	end := len(b) - footer
	if end < 0 || binary.LittleEndian.Uint64(b[end+2:]) != checksum(b[:end+2]) {
		return nil, 0, false
	}
	return b[:end:end], binary.LittleEndian.Uint16(b[end:]), true
}

// Decode reads a dump. What it returns may alias b.
func Decode(b []byte) (Value, error) {
	content, version, ok := unseal(b)
	if !ok || len(content) == 0 {
		return Value{}, ErrChecksum
	}
	left := roomFor(len(b))
	r := reader{b: content[1:], room: &left, valkey: version >= valkeyVersion}
	var whole pieces
	r.value(content[0], &whole)
	v := whole.Value
	if left < 0 {
		return Value{}, ErrSize
	}
	if r.bad || len(r.b) > 0 || v.Kind != String && v.Kind != Streams && len(v.Items) == 0 {
		return Value{}, ErrFormat
	}
	return v, nil
}
