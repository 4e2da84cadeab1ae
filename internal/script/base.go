package script

import (
	"fmt"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// baseFunctions are Lua's basic functions, as far as Redis leaves them to scripts.
var baseFunctions = map[string]function{
	"assert": baseAssert, "collectgarbage": baseCollectGarbage, "error": baseError, "gcinfo": baseGCInfo,
	"getmetatable": baseGetMetatable,
	"ipairs":       baseIpairs, "load": baseLoad, "loadstring": baseLoadString, "next": baseNext, "pairs": basePairs,
	"pcall":    basePcall,
	"rawequal": baseRawEqual, "rawget": baseRawGet, "rawset": baseRawSet, "select": baseSelect,
	"setmetatable": baseSetMetatable,
	"tonumber":     baseToNumber, "tostring": baseToString, "type": baseType, "unpack": baseUnpack,
	"xpcall": baseXpcall,
}

func baseAssert(a args) int {
	if v := a.any(1); v == lua.LNil || v == lua.LFalse {
		a.fail("%s", a.optStr(2, "assertion failed!"))
	}
	return a.GetTop()
}

// baseCollectGarbage answers what Lua does for an interpreter with 40 KB, which nobody can tell from a real one.
func baseCollectGarbage(a args) int {
	if a.optStr(1, "collect") == "count" {
		return a.push(40)
	}
	return a.push(0)
}

func baseGCInfo(a args) int { return a.push(40) }

func baseError(a args) int {
	level := a.optInt(2, 1)
	if s, ok := toString(a.Get(1)); ok && level > 0 {
		a.Error(lua.LString(where(a.LState, level)+s), 0)
	}
	a.Error(a.Get(1), 0)
	return 0
}

func baseGetMetatable(a args) int {
	var mt lua.LValue = lua.LNil
	switch v := a.any(1).(type) {
	case *lua.LTable:
		if mt = v.Metatable; a.m.guards(v) != nil {
			mt = a.m.sealed
		}
	case lua.LString:
		mt = a.m.stringMeta
	}
	if t, ok := mt.(*lua.LTable); ok {
		if shown := t.RawGetString("__metatable"); shown != lua.LNil {
			mt = shown
		}
	}
	a.Push(mt)
	return 1
}

func baseSetMetatable(a args) int {
	t := a.target(1)
	mt := a.Get(2)
	if _, ok := mt.(*lua.LTable); !ok && (mt != lua.LNil || a.GetTop() < 2) {
		a.bad(2, "nil or table expected")
	}
	if old, ok := t.Metatable.(*lua.LTable); ok && old.RawGetString("__metatable") != lua.LNil {
		a.fail("cannot change a protected metatable")
	}
	t.Metatable = mt
	a.Push(t)
	return 1
}

func baseIpairs(a args) int {
	a.Push(a.m.ipairsStep)
	a.Push(a.table(1))
	a.push(0)
	return 3
}

func ipairsStep(a args) int {
	i := a.int(2) + 1
	v := a.read(a.table(1)).RawGet(lua.LNumber(i))
	if v == lua.LNil {
		return 0
	}
	a.push(float64(i))
	a.Push(v)
	return 2
}

func basePairs(a args) int {
	a.Push(a.m.next)
	a.Push(a.table(1))
	a.Push(lua.LNil)
	return 3
}

// manyRemoved is from how many removed keys on a step of a traversal may take long: the interpreter keeps their places.
const manyRemoved = 1 << 12

func baseNext(a args) int {
	if a.m.removed > manyRemoved {
		a.m.meter.poll = a.m.meter.steps
		a.spend(1)
	}
	k, v := a.read(a.table(1)).Next(a.Get(2))
	if k == lua.LNil {
		a.Push(lua.LNil)
		return 1
	}
	a.Push(k)
	a.Push(v)
	return 2
}

func baseRawEqual(a args) int { return a.pushBool(a.RawEqual(a.any(1), a.any(2))) }

func baseRawGet(a args) int {
	a.Push(a.read(a.table(1)).RawGet(a.any(2)))
	return 1
}

func baseRawSet(a args) int {
	a.set(a.target(1), a.any(2), a.any(3))
	a.Push(a.Get(1))
	return 1
}

func baseSelect(a args) int {
	n := a.GetTop()
	if s, ok := a.Get(1).(lua.LString); ok && s == "#" {
		return a.push(float64(n - 1))
	}
	i := a.int(1)
	if i < 0 {
		i = n + i
	} else if i > n {
		i = n
	}
	if i < 1 {
		a.bad(1, "index out of range")
	}
	return n - i
}

func baseToNumber(a args) int {
	base := a.optInt(2, 10)
	if base == 10 {
		if f, ok := toNumber(a.any(1)); ok {
			return a.push(f)
		}
		a.Push(lua.LNil)
		return 1
	}
	s := strings.Trim(a.str(1), spaces)
	if base < 2 || base > 36 {
		a.bad(2, "base out of range")
	}
	if base == 16 && len(s) > 2 && s[0] == '0' && s[1]|0x20 == 'x' {
		s = s[2:]
	}
	negative := strings.HasPrefix(s, "-")
	n, err := strconv.ParseUint(strings.TrimPrefix(s, "-"), base, 64)
	if err != nil && err.(*strconv.NumError).Err != strconv.ErrRange {
		a.Push(lua.LNil)
		return 1
	}
	if negative {
		n = -n
	}
	return a.push(float64(n))
}

func baseToString(a args) int {
	v := a.any(1)
	if by := metamethod(a.LState, v, "__tostring"); by != lua.LNil {
		a.Push(by)
		a.Push(v)
		a.Call(1, 1)
		return 1
	}
	return a.pushString(show(v))
}

// show is tostring without metatables.
func show(v lua.LValue) string {
	if s, ok := toString(v); ok {
		return s
	}
	if v == null {
		return "userdata: (nil)"
	}
	return v.String()
}

func baseType(a args) int { return a.pushString(a.any(1).Type().String()) }

// maxResults is how many values a function may answer, as in Lua.
const maxResults = 7999

func baseUnpack(a args) int {
	t := a.read(a.table(1))
	from := a.optInt(2, 1)
	to := 0
	if a.absent(3) {
		to = border(t)
	} else {
		to = a.int(3)
	}
	if from > to {
		return 0
	}
	n := to - from + 1
	if n <= 0 || n > maxResults {
		a.fail("too many results to unpack")
	}
	a.spend(n)
	for i := from; ; i++ {
		a.Push(t.RawGet(lua.LNumber(i)))
		if i == to {
			return n
		}
	}
}

func baseLoadString(a args) int { return a.load(a.str(1), a.optStr(2, "")) }

func baseLoad(a args) int {
	f, text := a.fn(1), strings.Builder{}
	for {
		a.Push(f)
		a.Call(0, 1)
		piece := a.Get(-1)
		a.Pop(1)
		s, ok := piece.(lua.LString)
		if piece == lua.LNil || s == "" && ok {
			return a.load(text.String(), a.optStr(2, "=(load)"))
		}
		if !ok {
			a.fail("reader function must return a string")
		}
		a.take(len(s))
		text.WriteString(string(s))
	}
}

func (a args) load(text, name string) int {
	a.take(4096 + 100*len(text))
	a.spend(2000)
	if strings.HasPrefix(name, "@") || strings.HasPrefix(name, "=") {
		name = name[1:]
	} else {
		first, _, more := strings.Cut(text, "\n")
		if more || len(first) > 40 {
			first = first[:min(len(first), 40)] + "..."
		}
		name = fmt.Sprintf("[string %q]", first)
	}
	proto, err := compile(text, name)
	if err != nil {
		a.Push(lua.LNil)
		a.pushString(err.Error())
		return 2
	}
	a.Push(a.m.closure(a.LState, proto))
	return 1
}
