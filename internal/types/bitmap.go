package types

import (
	"encoding/binary"
	"math/bits"

	"shoal/internal/causal"
)

var bitmapCommands = []*Command{
	{Name: "setbit", Code: codeSetBit, Class: PrefersHome, Arity: 4, Flags: Grows | Combines | InPlace, Keys: oneKey,
		Run:          setBit,
		WithSettings: withBitLimit, Help: Help{
			Summary: "Sets or clears a bit of a string and returns its old value", Since: "2.2.0", Group: groupBitmap,
			Complexity: perByte,
			ACL:        aclBitmap, KeyFlags: keyExchange,
			Args: []Argument{argKey, integer("offset"), integer("value")}}},
	{Name: "getbit", Code: 297, Arity: 3, Flags: Fast | InPlace, Keys: oneKey, Run: getBit,
		WithSettings: withBitLimit, Help: Help{
			Summary: "Returns a bit of a string", Since: "2.2.0", Group: groupBitmap, Complexity: constant,
			ACL: aclBitmap, KeyFlags: keyRead, Args: []Argument{argKey, integer("offset")}}},
	{Name: "bitcount", Code: 298, Arity: -2, Flags: InPlace, Keys: oneKey, Run: countBits, Help: Help{
		Summary: "Counts the bits that are set in a string", Since: "2.6.0", Group: groupBitmap, Complexity: perByte,
		ACL: aclBitmap, KeyFlags: keyRead,
		Args: []Argument{argKey, {Name: "index", Kind: "block", Flags: []string{"optional"},
			Args: []Argument{integer("start"), {Name: "end-unit-block", Kind: "block", Flags: []string{"optional"},
				Args: []Argument{integer("end"), argIndexUnit}}}}}}},
	{Name: "bitpos", Code: 299, Arity: -3, Flags: InPlace, Keys: oneKey, Run: findBit, Help: Help{
		Summary: "Finds the first set or clear bit in a string", Since: "2.8.7", Group: groupBitmap,
		Complexity: perByte,
		ACL:        aclBitmap, KeyFlags: keyRead,
		Args: []Argument{argKey, integer("bit"), {Name: "index", Kind: "block", Flags: []string{"optional"},
			Args: []Argument{
				integer("start"),
				{Name: "end_index", Kind: "block", Flags: []string{"optional"},
					Args: []Argument{integer("end"), argIndexUnit}},
			}}}}},
	{Name: "bitfield", Code: codeBitField, Class: PrefersHome, Arity: -2, Flags: Grows | InPlace, Keys: oneKey,
		Run:          bitfield(false),
		WithSettings: withFieldLimit, Help: Help{
			Summary: "Reads and changes integers of any width within a string", Since: "3.2.0", Group: groupBitmap,
			Complexity: perByte,
			ACL:        aclBitmap, KeyFlags: keyExchange,
			Args: []Argument{argKey, {Name: "operation", Kind: "oneof", Flags: []string{"optional", "multiple"},
				Args: []Argument{argFieldGet, {Name: "write", Kind: "block", Args: argsFieldWrite}}}}}},
	{Name: "bitfield_ro", Code: 301, Arity: -2, Flags: Fast | InPlace, Keys: oneKey, Run: bitfield(true),
		WithSettings: withFieldLimit, Help: Help{
			Summary: "Reads integers of any width within a string", Since: "6.0.0", Group: groupBitmap,
			Complexity: constant,
			ACL:        aclBitmap, KeyFlags: keyRead, Args: []Argument{argKey, argFieldGet}}},
	{Name: "bitop", Code: 302 | Writes, Arity: -4, Flags: Stores | Grows, Keys: Keys{First: 2, Last: -1, Step: 1},
		Across: bitOp, Help: Help{
			Summary: "Stores the result of a bitwise operation on strings", Since: "2.6.0", Group: groupBitmap,
			Complexity: perByte,
			ACL:        aclBitmap, KeyFlags: keyOverwrite, OtherKeyFlags: keyRead,
			Args: []Argument{text("operation"), {Name: "destkey", Kind: "key"}, argKeys}}},
}

const groupBitmap = "bitmap"

var (
	aclBitmap    = []string{"bitmap"}
	argIndexUnit = Choice("index_unit", Token("byte", "BYTE"), Token("bit", "BIT"))

	argFieldGet = Argument{
		Name: "encoding_offset", Kind: "block", Token: "GET", Args: []Argument{text("encoding"), integer("offset")},
	}
	argsFieldWrite = []Argument{
		{Name: "wrap_sat_fail", Kind: "oneof", Token: "OVERFLOW", Flags: []string{"optional"},
			Args: []Argument{Token("wrap", "WRAP"), Token("sat", "SAT"), Token("fail", "FAIL")}},
		{Name: "write_operation", Kind: "oneof", Args: []Argument{
			{Name: "encoding_offset_value", Kind: "block", Token: "SET", Args: []Argument{
				text("encoding"), integer("offset"), integer("value"),
			}},
			{Name: "encoding_offset_increment", Kind: "block", Token: "INCRBY", Args: []Argument{
				text("encoding"), integer("offset"), integer("increment"),
			}}}},
	}
)

// A string is a sequence of bits, starting with the highest bit of the first byte. Bits past its end are 0.

func setBit(c *Call) {
	offset, ok := parseBitOffset(c.Args[0])
	if !ok {
		c.fail(errBitOffset)
		return
	}
	if string(c.Args[1]) != "0" && string(c.Args[1]) != "1" {
		c.fail(errBit)
		return
	}
	s, ok := c.openString()
	if !ok {
		return
	}
	if s.outgrowsKey(offset/8 + 1) {
		c.fail(errBitOffset)
		return
	}
	var b [1]byte
	s.read(b[:], offset/8)
	was := bitAt(b[:], offset%8)
	if bit := int64(c.Args[1][0] - '0'); bit != was || offset/8 >= s.size() {
		b[0] ^= byte(was^bit) << (7 - offset%8)
		s.write(offset/8, b[:])
		s.close()
		c.event(StringEvents, "setbit")
	}
	c.int(was)
}

// parseBitOffset parses a bit offset within the maximum string length.
func parseBitOffset(b []byte) (offset int64, ok bool) {
	offset, ok = ParseInt(b)
	return offset, ok && offset >= 0 && offset/8 < MaxString
}

func bitAt(b []byte, offset int64) int64 { return int64(b[offset/8] >> (7 - offset%8) & 1) }

// keep writes a new value and preserves the TTL of the old value v, which may be nil.
func (c *Call) keep(v *causal.Version, value []byte) {
	expiry := int64(0)
	if v != nil {
		expiry = v.Expiry
	}
	c.put(value, expiry)
}

func getBit(c *Call) {
	offset, ok := parseBitOffset(c.Args[0])
	if !ok {
		c.fail(errBitOffset)
		return
	}
	if s, ok := c.openString(); ok {
		var b [1]byte
		s.read(b[:], offset/8)
		c.int(bitAt(b[:], offset%8))
	}
}

// countBits is BITCOUNT key [start [end [BYTE | BIT]]]. Only Valkey takes a start without an end.
func countBits(c *Call) {
	start, end, unit := int64(0), int64(-1), int64(8)
	ok1, ok2, ok3 := true, true, len(c.Args) == 0
	switch len(c.Args) {
	case 1:
		start, ok3 = ParseInt(c.Args[0]) // Redis's error for any single argument is that of the syntax
	case 2, 3:
		start, ok1 = ParseInt(c.Args[0])
		end, ok2 = ParseInt(c.Args[1])
		unit, ok3 = indexUnit(c.Args[2:])
	}
	switch {
	case !ok1 || !ok2:
		c.fail(errNotInteger)
		return
	case !ok3:
		c.fail(errSyntax)
		return
	}
	s, ok := c.openString()
	if !ok {
		return
	}
	if start < 0 && end < 0 && start > end {
		c.int(0)
		return
	}
	from, to := bitRange(start, end, s.size()*8, unit)
	n := int64(0)
	s.bitPieces(from, to, func(b []byte, _, from, to int64) bool {
		n += ones(b, from, to)
		return true
	})
	c.int(n)
}

// bitPieces calls f with the pieces of the string that hold the bits in [from, to), until f returns false. first is the
// position of a piece's first bit, and the range that f gets is relative to it.
func (s *stringValue) bitPieces(from, to int64, f func(b []byte, first, from, to int64) bool) {
	for at, b := range s.Pieces(int(from/8), int((to+7)/8)) {
		if first := int64(at) * 8; !f(b, first, max(from-first, 0), min(to-first, int64(len(b))*8)) {
			return
		}
	}
}

// indexUnit returns the number of bits per index.
func indexUnit(args [][]byte) (unit int64, ok bool) {
	switch {
	case len(args) == 0 || Is(args[0], "byte"):
		return 8, true
	case Is(args[0], "bit"):
		return 1, true
	}
	return 0, false
}

// bitRange converts an inclusive range of indexes, where negative ones count from the end, to a half-open range of
// bits.
func bitRange(start, end, size, unit int64) (from, to int64) {
	n := size / unit
	if start < 0 {
		start = max(0, n+start)
	}
	if end < 0 {
		end = max(0, n+end)
	}
	end = min(end, n-1)
	if start > end {
		return 0, 0
	}
	return start * unit, (end + 1) * unit
}

// ones counts the set bits in [from, to).
func ones(b []byte, from, to int64) (n int64) {
	for ; from < to && from%8 != 0; from++ {
		n += bitAt(b, from)
	}
	for ; from < to && to%8 != 0; to-- {
		n += bitAt(b, to-1)
	}
	b = b[from/8 : max(from, to)/8]
	for ; len(b) >= 8; b = b[8:] {
		n += int64(bits.OnesCount64(binary.LittleEndian.Uint64(b)))
	}
	for _, x := range b {
		n += int64(bits.OnesCount8(x))
	}
	return n
}

// findBit is BITPOS key bit [start [end [BYTE | BIT]]]. Without an end, the string is treated as padded with zeros.
func findBit(c *Call) {
	bit, ok := ParseInt(c.Args[0])
	switch {
	case !ok:
		c.fail(errNotInteger)
		return
	case bit != 0 && bit != 1:
		c.fail("ERR The bit argument must be 1 or 0.")
		return
	case len(c.Args) > 4:
		c.fail(errSyntax)
		return
	}
	start, end, unit := int64(0), int64(-1), int64(8)
	ok1, ok2, ok3 := true, true, true
	if len(c.Args) > 1 {
		start, ok1 = ParseInt(c.Args[1])
	}
	if len(c.Args) > 2 {
		end, ok2 = ParseInt(c.Args[2])
		unit, ok3 = indexUnit(c.Args[3:])
	}
	switch {
	case ok1 && !ok3:
		c.fail(errSyntax)
		return
	case !ok1 || !ok2:
		c.fail(errNotInteger)
		return
	}
	s, ok := c.openString()
	switch {
	case !ok:
		return
	case !s.exists:
		c.int(-bit)
		return
	}
	from, to := bitRange(start, end, s.size()*8, unit)
	at := int64(-1)
	s.bitPieces(from, to, func(b []byte, first, from, to int64) bool {
		if i := indexBit(b, bit, from, to); i >= 0 {
			at = first + i
		}
		return at < 0
	})
	if at < 0 && bit == 0 && from < to && len(c.Args) < 3 {
		at = to
	}
	c.int(at)
}

// indexBit returns the first position in [from, to) that holds the bit, or -1 if there is none.
func indexBit(b []byte, bit, from, to int64) int64 {
	others := uint64(bit) - 1 // a word in which no bit matches
	for ; from < to; from++ {
		if from%8 == 0 {
			for to-from >= 64 && binary.LittleEndian.Uint64(b[from/8:]) == others {
				from += 64
			}
			for to-from >= 8 && b[from/8] == byte(others) {
				from += 8
			}
		}
		if from < to && bitAt(b, from) == bit {
			return from
		}
	}
	return -1
}
