package script

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// What a table costs, bytes. They are rough, and rather too much.
const (
	sizeTable    = 320
	sizeField    = 120
	sizeSlot     = 16 // of an array
	sizeFunction = 240
)

// arraySlots is how far tables are arrays, one more than the largest index: the interpreter makes all slots below an
// index that is written. What lies beyond is found like any other key.
const arraySlots = 1 << 16

func init() {
	lua.MaxArrayIndex = arraySlots
	lua.CompatVarArg = false // no table "arg" for each call of a function with "..."
}

// checked are the functions of rewrite.go, in the order of helpers.
var checked = []function{concat, length, newTable, spread, store, made}

func made(a args) int {
	a.take(sizeFunction)
	return a.GetTop()
}

func concat(a args) int {
	n := a.GetTop()
	size := 0
	var few [8]string
	parts := few[:0]
	for i := 1; i <= n; i++ {
		s, ok := toString(a.Get(i))
		if !ok {
			return concatObjects(a)
		}
		size += len(s)
		parts = append(parts, s)
	}
	a.take(size + sizeSlot)
	return a.pushString(join(parts, size))
}

// copyPiece is how much is copied at once. A copy cannot be interrupted, and a collector that waits for one keeps all
// goroutines waiting.
const copyPiece = 256 << 10

// join puts strings of so many bytes together.
func join(parts []string, size int) string {
	var b strings.Builder
	b.Grow(size)
	for _, s := range parts {
		for s != "" {
			s = writePiece(&b, s)
		}
	}
	return b.String()
}

// writePiece is a call of its own, since that is where a goroutine can be stopped.
//
//go:noinline
func writePiece(b *strings.Builder, s string) (rest string) {
	n := min(len(s), copyPiece)
	b.WriteString(s[:n])
	return s[n:]
}

// concatObjects goes from right to left, as Lua does, since operands may be objects with a way of their own.
func concatObjects(a args) int {
	n := a.GetTop()
	right := a.Get(n)
	for i := n - 1; i > 0; i-- {
		left := a.Get(i)
		l, ok1 := toString(left)
		r, ok2 := toString(right)
		if ok1 && ok2 {
			a.take(len(l) + len(r) + sizeSlot)
			right = lua.LString(l + r)
			continue
		}
		by := metamethod(a.LState, left, "__concat")
		if by == lua.LNil {
			by = metamethod(a.LState, right, "__concat")
		}
		if by == lua.LNil {
			wrong := right
			if !ok1 {
				wrong = left
			}
			a.fail("attempt to concatenate a %s value", wrong.Type())
		}
		a.Push(by)
		a.Push(left)
		a.Push(right)
		a.Call(2, 1)
		right = a.Get(-1)
		a.Pop(1)
	}
	a.Push(right)
	return 1
}

func metamethod(l *lua.LState, v lua.LValue, event string) lua.LValue {
	if t, ok := v.(*lua.LTable); ok {
		if mt, ok := t.Metatable.(*lua.LTable); ok {
			return mt.RawGetString(event)
		}
	}
	return lua.LNil
}

func length(a args) int {
	switch v := a.Get(1).(type) {
	case lua.LString:
		return a.push(float64(len(v)))
	case *lua.LTable:
		return a.push(float64(border(v)))
	default:
		a.fail("attempt to get length of a %s value", v.Type())
		return 0
	}
}

// border is Lua's length: an index with a value, and none behind it. The last slot of a table's array always has a
// value, which whoever writes to tables sees to; hence Len does not search.
func border(t *lua.LTable) int {
	n := t.Len()
	if n < arraySlots-1 || t.RawGet(lua.LNumber(n+1)) == lua.LNil {
		return n
	}
	low, high := n+1, 2*(n+1)
	for ; t.RawGet(lua.LNumber(high)) != lua.LNil; high *= 2 {
		low = high
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; t.RawGet(lua.LNumber(middle)) != lua.LNil {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// newTable gets how many values were listed, the table with them or nil, and keys with their values.
func newTable(a args) int {
	listed := int(a.Get(1).(lua.LNumber))
	a.take(sizeTable + sizeSlot*listed)
	t, ok := a.Get(2).(*lua.LTable)
	if !ok {
		t = a.CreateTable(0, 1)
	} else if listed > 0 && t.RawGetInt(listed) == lua.LNil {
		shorten(t, listed)
	}
	for i := 3; i < a.GetTop(); i += 2 {
		a.set(t, a.Get(i), a.Get(i+1))
	}
	a.Push(t)
	return 1
}

// shorten drops the empty slots at the end of an array of this length.
func shorten(t *lua.LTable, n int) {
	for ; n > 0 && t.RawGetInt(n) == lua.LNil; n-- {
		t.Remove(n)
	}
}

// spread gets a table, how many values it lists, and those that follow.
func spread(a args) int {
	t, n := a.Get(1).(*lua.LTable), int(a.Get(2).(lua.LNumber))
	for i := 3; i <= a.GetTop(); i++ {
		if v := a.Get(i); v != lua.LNil {
			a.set(t, lua.LNumber(n+i-2), v)
		}
	}
	a.Push(t)
	return 1
}

// store is t[k] = v.
func store(a args) int {
	object, key, value := a.Get(1), a.Get(2), a.Get(3)
	for range 100 {
		t, ok := object.(*lua.LTable)
		if !ok {
			a.fail("attempt to index a %s value", object.Type())
		}
		if a.m.guards(t) != nil {
			a.fail("%s", errReadonly)
		}
		mt, ok := t.Metatable.(*lua.LTable)
		if !ok || t.RawGet(key) != lua.LNil {
			a.set(t, key, value)
			return 0
		}
		switch by := mt.RawGetString("__newindex").(type) {
		case *lua.LNilType:
			a.set(t, key, value)
			return 0
		case *lua.LFunction:
			a.Push(by)
			a.Push(t)
			a.Push(key)
			a.Push(value)
			a.Call(3, 0)
			return 0
		default:
			object = by
		}
	}
	a.fail("loop in settable")
	return 0
}

// set writes to a table itself and counts what it grows by.
func (a args) set(t *lua.LTable, key, value lua.LValue) {
	switch k := key.(type) {
	case lua.LString:
		if value == lua.LNil {
			a.m.removed++
		} else if t.RawGetString(string(k)) == lua.LNil {
			a.take(sizeField)
		}
		t.RawSetString(string(k), value)
	case lua.LNumber:
		a.setNumber(t, k, value)
	case *lua.LNilType:
		a.fail("table index is nil")
	default:
		if value == lua.LNil {
			a.m.removed++
		}
		a.take(sizeField)
		t.RawSetH(key, value)
	}
}

func (a args) setNumber(t *lua.LTable, k lua.LNumber, value lua.LValue) {
	i := int(k)
	if lua.LNumber(i) != k || i < 1 || i >= arraySlots {
		if k != k {
			a.fail("table index is NaN")
		}
		if value == lua.LNil {
			a.m.removed++
		} else {
			a.take(sizeField)
		}
		t.RawSet(k, value)
		return
	}
	switch n := t.Len(); {
	case i < n || i == n && value != lua.LNil:
		t.RawSetInt(i, value)
	case i == n:
		shortenBy(t, n)
	case value != lua.LNil:
		a.take(sizeSlot * (i - n))
		t.RawSetInt(i, value)
	}
}

// shortenBy removes the last value of an array of this length, and the empty slots before it.
func shortenBy(t *lua.LTable, n int) {
	t.Remove(n)
	shorten(t, n-1)
}
