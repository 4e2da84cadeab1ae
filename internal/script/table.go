package script

import (
	"sort"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

var tableFunctions = map[string]function{
	"concat": tableConcat, "foreach": tableForeach, "foreachi": tableForeachi, "getn": tableGetn, "insert": tableInsert,
	"maxn":   tableMaxn,
	"remove": tableRemove, "setn": tableSetn, "sort": tableSort,
}

func tableGetn(a args) int { return a.push(float64(border(a.read(a.table(1))))) }

func tableSetn(a args) int {
	a.table(1)
	a.fail("'setn' is obsolete")
	return 0
}

func tableMaxn(a args) int {
	t := a.read(a.table(1))
	largest := 0.0
	for k, v := t.Next(lua.LNil); k != lua.LNil; k, v = t.Next(k) {
		a.spend(1)
		if n, ok := k.(lua.LNumber); ok && v != lua.LNil {
			largest = max(largest, float64(n))
		}
	}
	return a.push(largest)
}

func tableConcat(a args) int {
	t, separator := a.read(a.table(1)), a.optStr(2, "")
	i := a.optInt(3, 1)
	last := 0
	if a.absent(4) {
		last = border(t)
	} else {
		last = a.int(4)
	}
	var b strings.Builder
	for ; i <= last; i++ {
		v := t.RawGet(lua.LNumber(i))
		s, ok := toString(v)
		if !ok {
			a.fail("invalid value (%s) at index %d in table for 'concat'", v.Type(), i)
		}
		a.take(len(s) + len(separator))
		b.WriteString(s)
		if i < last {
			b.WriteString(separator)
		}
	}
	return a.pushString(b.String())
}

func tableInsert(a args) int {
	t := a.target(1)
	end := border(t) + 1
	switch a.GetTop() {
	case 2:
		a.set(t, lua.LNumber(end), a.Get(2))
	case 3:
		at := a.int(2)
		a.spend(max(0, end-at) >> 2)
		for i := max(end, at); i > at; i-- {
			a.set(t, lua.LNumber(i), t.RawGet(lua.LNumber(i-1)))
		}
		a.set(t, lua.LNumber(at), a.Get(3))
	default:
		a.fail("wrong number of arguments to 'insert'")
	}
	return 0
}

func tableRemove(a args) int {
	t := a.target(1)
	end := border(t)
	at := a.optInt(2, end)
	if at < 1 || at > end {
		return 0
	}
	a.Push(t.RawGet(lua.LNumber(at)))
	a.spend((end - at) >> 2)
	for i := at; i < end; i++ {
		a.set(t, lua.LNumber(i), t.RawGet(lua.LNumber(i+1)))
	}
	a.set(t, lua.LNumber(end), lua.LNil)
	return 1
}

func tableForeach(a args) int {
	t, f := a.read(a.table(1)), a.fn(2)
	for k, v := t.Next(lua.LNil); k != lua.LNil; k, v = t.Next(k) {
		a.spend(1)
		if a.each(f, k, v) {
			return 1
		}
	}
	return 0
}

func tableForeachi(a args) int {
	t, f := a.read(a.table(1)), a.fn(2)
	for i, n := 1, border(t); i <= n; i++ {
		a.spend(1)
		if a.each(f, lua.LNumber(i), t.RawGet(lua.LNumber(i))) {
			return 1
		}
	}
	return 0
}

// each calls f(k, v) and reports whether it has answered something, which is left on the stack.
func (a args) each(f *lua.LFunction, k, v lua.LValue) bool {
	a.Push(f)
	a.Push(k)
	a.Push(v)
	a.Call(2, 1)
	if a.Get(-1) != lua.LNil {
		return true
	}
	a.Pop(1)
	return false
}

// sorted is a table's values that are being sorted.
type sorted struct {
	a      args
	values []lua.LValue
	before *lua.LFunction // nil: by <
}

func (s *sorted) Len() int      { return len(s.values) }
func (s *sorted) Swap(i, j int) { s.values[i], s.values[j] = s.values[j], s.values[i] }

func (s *sorted) Less(i, j int) bool {
	s.a.spend(1)
	x, y := s.values[i], s.values[j]
	if s.before == nil {
		return s.a.LessThan(x, y)
	}
	s.a.Push(s.before)
	s.a.Push(x)
	s.a.Push(y)
	s.a.Call(2, 1)
	less := lua.LVAsBool(s.a.Get(-1))
	s.a.Pop(1)
	return less
}

func tableSort(a args) int {
	t := a.target(1)
	s := &sorted{a: a}
	if !a.absent(2) {
		s.before = a.fn(2)
	}
	n := border(t)
	a.take(sizeSlot * n)
	s.values = make([]lua.LValue, n)
	for i := range s.values {
		s.values[i] = t.RawGet(lua.LNumber(i + 1))
	}
	sort.Sort(s)
	for i, v := range s.values {
		a.set(t, lua.LNumber(i+1), v)
	}
	return 0
}
