package stdlib

import (
	"math"

	"shoal/internal/lua"
)

const (
	maxPackDepth   = 16 // a table that is nested more deeply is packed as nil
	maxUnpackDepth = 1000
)

// The type bytes of MessagePack. A "fix" type has a small length in its low bits. Where several sizes exist, the
// constant is the smallest, and each following byte doubles the size.
const (
	packFixMap    = 0x80
	packFixArray  = 0x90
	packFixString = 0xa0
	packNil       = 0xc0
	packFalse     = 0xc2
	packTrue      = 0xc3
	packFloat32   = 0xca
	packFloat64   = 0xcb
	packUint8     = 0xcc
	packInt8      = 0xd0
	packString8   = 0xd9
	packArray16   = 0xdc
	packMap16     = 0xde
	packNegative  = 0xe0
)

func (l *Libraries) msgpackLibrary() *lua.Table {
	t := NewTable(Functions{
		"pack":         l.packMessages,
		"unpack":       func(s *lua.State) int { return unpackMessages(s, 0, 0) },
		"unpack_limit": func(s *lua.State) int { return unpackMessages(s, checkInt(s, 2), optionalInt(s, 3, 0)) },
		"unpack_one":   func(s *lua.State) int { return unpackMessages(s, 1, optionalInt(s, 2, 0)) },
	})
	t.SetString("_NAME", lua.String("cmsgpack"))
	t.SetString("_VERSION", lua.String("lua-cmsgpack 0.4.0"))
	t.SetString("_COPYRIGHT", lua.String("Copyright (C) 2012, Salvatore Sanfilippo"))
	t.SetString("_DESCRIPTION", lua.String("MessagePack C implementation for Lua"))
	return t
}

type packer struct {
	buffer
	entries entryStack
}

func (l *Libraries) packMessages(s *lua.State) int {
	if s.Top() == 0 {
		badArgument(s, 0, "MessagePack pack needs input.")
	}
	p := packer{l.newBuffer(s), l.borrowEntries()}
	for i := 1; i <= s.Top(); i++ {
		p.value(s.Get(i), 0)
	}
	l.returnEntries(p.entries)
	return push(s, l.finish(&p.buffer))
}

func (p *packer) value(v lua.Value, depth int) {
	p.s.Spend(2)
	switch t := v.Type(); {
	case t == lua.TypeString:
		text, _ := v.AsString()
		p.string(text)
	case t == lua.TypeNumber:
		f, _ := v.AsNumber()
		p.number(f)
	case t == lua.TypeBoolean && v.Truthy():
		p.writeByte(packTrue)
	case t == lua.TypeBoolean:
		p.writeByte(packFalse)
	case t == lua.TypeTable && depth < maxPackDepth:
		p.table(v.Table(), depth+1)
	default:
		p.writeByte(packNil)
	}
}

// typed writes a type byte and a big-endian number of size bytes.
func (p *packer) typed(kind byte, n uint64, size int) {
	p.writeByte(kind)
	p.writeInteger(n, size, true)
}

// sizeClass returns the smallest i for which an unsigned number fits into 1<<i bytes.
func sizeClass(n uint64) (i byte) {
	for i < 3 && n>>(8<<i) != 0 {
		i++
	}
	return i
}

func (p *packer) string(text string) {
	if n := uint64(len(text)); n < 32 {
		p.writeByte(packFixString | byte(n))
	} else {
		p.typed(packString8+sizeClass(n), n, 1<<sizeClass(n))
	}
	p.write(text)
}

func (p *packer) number(f float64) {
	switch n := ToInt64(f); {
	case float64(n) != f && float64(float32(f)) == f:
		p.typed(packFloat32, uint64(math.Float32bits(float32(f))), 4)
	case float64(n) != f:
		p.typed(packFloat64, math.Float64bits(f), 8)
	case -32 <= n && n <= 127:
		p.writeByte(byte(n))
	case n > 0:
		size := sizeClass(uint64(n))
		p.typed(packUint8+size, uint64(n), 1<<size)
	default:
		size := sizeClass(uint64(^n) << 1) // the shift makes room for the sign
		p.typed(packInt8+size, uint64(n), 1<<size)
	}
}

// header writes the length of an array or a map.
func (p *packer) header(n int, fixKind, kind16 byte) {
	switch {
	case n < 16:
		p.writeByte(fixKind | byte(n))
	case n <= math.MaxUint16:
		p.typed(kind16, uint64(n), 2)
	default:
		p.typed(kind16+1, uint64(n), 4)
	}
}

// table writes an array if the keys are exactly 1 to n, and otherwise a map.
func (p *packer) table(t *lua.Table, depth int) {
	count, largest := 0, 0.0
	eachEntry(p.s, t, func(key, _ lua.Value) bool {
		n, _ := key.AsNumber()
		if n < 1 || n != math.Floor(n) {
			largest = -1
			return false
		}
		count, largest = count+1, max(largest, n)
		return true
	})
	if largest == float64(count) {
		p.header(count, packFixArray, packArray16)
		for i := 1; i <= count; i++ {
			p.value(t.GetInt(i), depth)
		}
		return
	}
	// Any fixed order would do. This one also gives the bytes that Redis's own test suite expects.
	first := p.entries.push(p.s, t, descending)
	p.header(len(p.entries)-first, packFixMap, packMap16)
	for i := first; i < len(p.entries); i++ {
		p.value(p.entries[i].key, depth)
		p.value(p.entries[i].value, depth)
	}
	p.entries.pop(first)
}

// unpackMessages returns the offset at which to continue, or -1 at the end, and up to limit values from an offset on.
// If both arguments are 0, it returns all values and no offset.
func unpackMessages(s *lua.State, limit, offset int) int {
	data, all := checkString(s, 1), limit == 0 && offset == 0
	switch {
	case limit < 0 || offset < 0:
		s.Errorf("Invalid request to unpack with offset of %d and limit of %d.", offset, len(data))
	case offset > len(data):
		s.Errorf("Start offset %d greater than input length %d.", offset, len(data))
	}
	s.SetTop(1)
	u, count := unpacker{s, data[offset:]}, 0
	for ; u.rest != "" && (all || count < limit); count++ {
		if s.Top() == maxValues {
			s.Errorf("too many return values at once; use unpack_one or unpack_limit instead.")
		}
		s.Push(u.value(0))
	}
	if all {
		return count
	}
	next := len(data) - len(u.rest)
	if u.rest == "" {
		next = -1
	}
	s.Replace(1, lua.Int(next))
	return count + 1
}

type unpacker struct {
	s    *lua.State
	rest string
}

// take consumes n bytes.
func (u *unpacker) take(n int) string {
	if n > len(u.rest) {
		u.s.Errorf("Missing bytes in input.")
	}
	taken := u.rest[:n]
	u.rest = u.rest[n:]
	return taken
}

func (u *unpacker) unsigned(size int) uint64 { return readInteger(u.take(size), true) }

func (u *unpacker) value(depth int) lua.Value {
	if depth > maxUnpackDepth {
		u.s.Errorf("too many nested tables")
	}
	u.s.Spend(4)
	kind := u.take(1)[0]
	switch {
	case kind < packFixMap || kind >= packNegative:
		return lua.Int(int(int8(kind)))
	case kind < packFixArray:
		return u.mapOf(int(kind-packFixMap), depth)
	case kind < packFixString:
		return u.arrayOf(int(kind-packFixArray), depth)
	case kind < packNil:
		return substring(u.s, u.take(int(kind-packFixString)))
	}
	switch kind {
	case packNil:
		return lua.Nil
	case packFalse, packTrue:
		return lua.Bool(kind == packTrue)
	case packFloat32:
		return lua.Number(float64(math.Float32frombits(uint32(u.unsigned(4)))))
	case packFloat64:
		return lua.Number(math.Float64frombits(u.unsigned(8)))
	case packUint8, packUint8 + 1, packUint8 + 2, packUint8 + 3: // Redis takes the largest size as signed
		return lua.Number(float64(int64(u.unsigned(1 << (kind - packUint8)))))
	case packInt8, packInt8 + 1, packInt8 + 2, packInt8 + 3:
		size := 1 << (kind - packInt8)
		return lua.Number(float64(signExtend(u.unsigned(size), size)))
	case packString8, packString8 + 1, packString8 + 2:
		return substring(u.s, u.take(int(u.unsigned(1<<(kind-packString8)))))
	case packArray16, packArray16 + 1:
		return u.arrayOf(int(u.unsigned(2<<(kind-packArray16))), depth)
	case packMap16, packMap16 + 1:
		return u.mapOf(int(u.unsigned(2<<(kind-packMap16))), depth)
	}
	u.s.Errorf("Bad data format in input.")
	return lua.Nil
}

// arrayOf lets the table grow as in Redis. Reserving room would change the length of an array that contains nil.
func (u *unpacker) arrayOf(n, depth int) lua.Value {
	t := u.s.NewTable(0, 0)
	for i := 1; i <= n; i++ {
		u.s.RawSet(t, lua.Int(i), u.value(depth+1))
	}
	return t.Value()
}

func (u *unpacker) mapOf(n, depth int) lua.Value {
	const mostReserved = 32 // the length is not verified yet
	reserved := 0
	if u.rest != "" && u.rest[0]&^31 == packFixString { // integer keys may belong in the array part instead
		reserved = min(n, mostReserved)
	}
	t := u.s.NewTable(0, reserved)
	for range n {
		key := u.value(depth + 1)
		u.s.RawSet(t, key, u.value(depth+1))
	}
	return t.Value()
}
