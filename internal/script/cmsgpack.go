package script

import (
	"encoding/binary"
	"math"

	lua "github.com/yuin/gopher-lua"
)

// packNesting is how deep cmsgpack looks into tables. What lies deeper is nil.
const packNesting = 16

func (m *Machine) cmsgpack() *lua.LTable {
	t := m.library(map[string]function{
		"pack":   msgPack,
		"unpack": func(a args) int { return msgUnpack(a, math.MaxInt32, 0, true) },
		"unpack_one": func(a args) int {
			return msgUnpack(a, 1, a.optInt(2, 0), false)
		},
		"unpack_limit": func(a args) int {
			limit, offset := a.int(2), a.optInt(3, 0)
			if limit == 0 && offset == 0 {
				return msgUnpack(a, math.MaxInt32, 0, true)
			}
			return msgUnpack(a, limit, offset, false)
		},
	})
	t.RawSetString("_NAME", lua.LString("cmsgpack"))
	t.RawSetString("_VERSION", lua.LString("lua-cmsgpack 0.4.0"))
	t.RawSetString("_COPYRIGHT", lua.LString("Copyright (C) 2012, Salvatore Sanfilippo"))
	t.RawSetString("_DESCRIPTION", lua.LString("MessagePack C implementation for Lua"))
	return t
}

func msgPack(a args) int {
	if a.GetTop() == 0 {
		a.bad(0, "MessagePack pack needs input.")
	}
	p := packer{args: a}
	for i := 1; i <= a.GetTop(); i++ {
		p.value(a.Get(i), 0)
	}
	a.take(len(p.b) - p.counted)
	return a.pushString(string(p.b))
}

type packer struct {
	args
	b       []byte
	counted int
}

func (p *packer) value(v lua.LValue, level int) {
	if len(p.b)-p.counted > 1<<12 {
		p.take(len(p.b) - p.counted)
		p.counted = len(p.b)
	}
	p.spend(1)
	switch v := v.(type) {
	case lua.LString:
		p.head(len(v), 0xa0, 31, 0xd9, 0xda, 0xdb)
		p.b = append(p.b, v...)
	case lua.LBool:
		p.b = append(p.b, 0xc2)
		if v {
			p.b[len(p.b)-1] = 0xc3
		}
	case lua.LNumber:
		p.number(float64(v))
	case *lua.LTable:
		if level < packNesting {
			p.table(p.read(v), level)
			return
		}
		p.b = append(p.b, 0xc0)
	default:
		p.b = append(p.b, 0xc0)
	}
}

// head writes a length in the shortest form: within one byte up to short, else behind a byte for one, two or four. one
// is 0 where there is no such form.
func (p *packer) head(n int, within byte, short int, one, two, four byte) {
	switch {
	case n <= short:
		p.b = append(p.b, within|byte(n))
	case n <= math.MaxUint8 && one != 0:
		p.b = append(p.b, one, byte(n))
	case n <= math.MaxUint16:
		p.b = binary.BigEndian.AppendUint16(append(p.b, two), uint16(n))
	default:
		p.b = binary.BigEndian.AppendUint32(append(p.b, four), uint32(n))
	}
}

func (p *packer) number(f float64) {
	if n := toInt64(f); float64(n) == f && !math.IsInf(f, 0) {
		p.integer(n)
		return
	}
	if short := float32(f); float64(short) == f {
		p.b = binary.BigEndian.AppendUint32(append(p.b, 0xca), math.Float32bits(short))
		return
	}
	p.b = binary.BigEndian.AppendUint64(append(p.b, 0xcb), math.Float64bits(f))
}

func (p *packer) integer(n int64) {
	switch {
	case -32 <= n && n <= 127:
		p.b = append(p.b, byte(n))
	case 0 <= n && n <= math.MaxUint8:
		p.b = append(p.b, 0xcc, byte(n))
	case 0 <= n && n <= math.MaxUint16:
		p.b = binary.BigEndian.AppendUint16(append(p.b, 0xcd), uint16(n))
	case 0 <= n && n <= math.MaxUint32:
		p.b = binary.BigEndian.AppendUint32(append(p.b, 0xce), uint32(n))
	case 0 <= n:
		p.b = binary.BigEndian.AppendUint64(append(p.b, 0xcf), uint64(n))
	case n >= math.MinInt8:
		p.b = append(p.b, 0xd0, byte(n))
	case n >= math.MinInt16:
		p.b = binary.BigEndian.AppendUint16(append(p.b, 0xd1), uint16(n))
	case n >= math.MinInt32:
		p.b = binary.BigEndian.AppendUint32(append(p.b, 0xd2), uint32(n))
	default:
		p.b = binary.BigEndian.AppendUint64(append(p.b, 0xd3), uint64(n))
	}
}

func (p *packer) table(t *lua.LTable, level int) {
	n, largest, list := 0, 0.0, true
	for k, _ := t.Next(lua.LNil); k != lua.LNil; k, _ = t.Next(k) {
		p.spend(1)
		n++
		f, ok := k.(lua.LNumber)
		if !ok || f <= 0 || lua.LNumber(int32(f)) != f {
			list = false
		}
		largest = max(largest, float64(f))
	}
	if list && int(largest) == n {
		p.head(n, 0x90, 15, 0, 0xdc, 0xdd)
		for i := 1; i <= n; i++ {
			p.value(t.RawGet(lua.LNumber(i)), level+1)
		}
		return
	}
	p.head(n, 0x80, 15, 0, 0xde, 0xdf)
	for k, v := t.Next(lua.LNil); k != lua.LNil; k, v = t.Next(k) {
		p.value(k, level+1)
		p.value(v, level+1)
	}
}

// msgUnpack answers up to limit values from an offset on, and before them, unless all are wanted, where to go on, or
// -1.
func msgUnpack(a args, limit, offset int, all bool) int {
	s := a.str(1)
	switch {
	case limit < 0 || offset < 0:
		a.fail("Invalid request to unpack with offset of %d and limit of %d.", offset, len(s))
	case offset > len(s):
		a.fail("Start offset %d greater than input length %d.", offset, len(s))
	}
	u := unpacker{args: a, s: s[offset:]}
	var values []lua.LValue
	for len(u.s) > 0 && len(values) < limit {
		values = append(values, u.value(0))
		if len(values) > maxResults {
			a.fail("too many return values at once; use unpack_one or unpack_limit instead.")
		}
	}
	if !all {
		next := len(s) - len(u.s)
		if len(u.s) == 0 {
			next = -1
		}
		a.push(float64(next))
	}
	for _, v := range values {
		a.Push(v)
	}
	if all {
		return len(values)
	}
	return len(values) + 1
}

type unpacker struct {
	args
	s string
}

// need takes bytes off the front.
func (u *unpacker) need(n int) string {
	if n > len(u.s) {
		u.fail("Missing bytes in input.")
	}
	s := u.s[:n]
	u.s = u.s[n:]
	return s
}

func (u *unpacker) uint(size int) (n uint64) {
	for _, c := range []byte(u.need(size)) {
		n = n<<8 | uint64(c)
	}
	return n
}

func (u *unpacker) value(depth int) lua.LValue {
	if depth > maxNesting/10 {
		u.fail("too many nested tables")
	}
	u.spend(1)
	c := u.need(1)[0]
	switch {
	case c < 0x80:
		return lua.LNumber(c)
	case c < 0x90:
		return u.hash(int(c&15), depth)
	case c < 0xa0:
		return u.array(int(c&15), depth)
	case c < 0xc0:
		return u.text(int(c & 31))
	case c >= 0xe0:
		return lua.LNumber(int8(c))
	}
	switch c {
	case 0xc0:
		return lua.LNil
	case 0xc2, 0xc3:
		return lua.LBool(c == 0xc3)
	case 0xca:
		return lua.LNumber(math.Float32frombits(uint32(u.uint(4))))
	case 0xcb:
		return lua.LNumber(math.Float64frombits(u.uint(8)))
	case 0xcc, 0xcd, 0xce:
		return lua.LNumber(u.uint(1 << (c - 0xcc)))
	case 0xcf, 0xd3: // lua_pushinteger takes both for signed
		return lua.LNumber(int64(u.uint(8)))
	case 0xd0:
		return lua.LNumber(int8(u.uint(1)))
	case 0xd1:
		return lua.LNumber(int16(u.uint(2)))
	case 0xd2:
		return lua.LNumber(int32(u.uint(4)))
	case 0xd9, 0xda, 0xdb:
		return u.text(int(u.uint(1 << (c - 0xd9))))
	case 0xdc, 0xdd:
		return u.array(int(u.uint(2<<(c-0xdc))), depth)
	case 0xde, 0xdf:
		return u.hash(int(u.uint(2<<(c-0xde))), depth)
	}
	u.fail("Bad data format in input.")
	return nil
}

func (u *unpacker) text(n int) lua.LValue {
	u.take(sizeSlot)
	return lua.LString(u.need(n))
}

func (u *unpacker) array(n, depth int) lua.LValue {
	u.take(sizeTable)
	t := u.CreateTable(0, 1)
	for i := 1; i <= n; i++ {
		if v := u.value(depth + 1); v != lua.LNil {
			u.set(t, lua.LNumber(i), v)
		}
	}
	return t
}

func (u *unpacker) hash(n, depth int) lua.LValue {
	u.take(sizeTable)
	t := u.CreateTable(0, 1)
	for range n {
		k := u.value(depth + 1)
		u.set(t, k, u.value(depth+1))
	}
	return t
}
