package script

import (
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"shoal/internal/types"
)

// encoder writes what a script answers as a types.Tree, which is RESP3 until the client's version is known.
type encoder struct {
	m   *Machine
	b   []byte
	err string
}

const (
	maxReply      = 256 << 20 // bytes
	maxReplyDepth = 1 << 10   // of tables in tables
)

// reply makes the reply of a value. The usual ones have forms of their own.
func (m *Machine) reply(v lua.LValue) types.Reply {
	switch v := v.(type) {
	case lua.LString:
		return types.Reply{Form: types.Bulk, Value: []byte(v)}
	case lua.LNumber:
		return types.Reply{Form: types.Int, Int: toInt64(float64(v))}
	case *lua.LNilType:
		return types.Reply{}
	}
	e := encoder{m: m}
	e.value(v, 0)
	if e.err != "" {
		return types.Reply{Form: types.Error, Err: e.err}
	}
	return types.Reply{Form: types.Tree, Value: e.b}
}

func (e *encoder) value(v lua.LValue, depth int) {
	switch v := v.(type) {
	case lua.LString:
		e.bulk(string(v))
	case lua.LNumber:
		e.line(':', strconv.FormatInt(toInt64(float64(v)), 10))
	case lua.LBool:
		e.bool(bool(v))
	case *lua.LTable:
		e.table(e.m.read(v), depth)
	default:
		e.null()
	}
	if !e.m.meter.spend(1) && e.err == "" {
		e.err = errText(e.m.meter.err)
	}
	if len(e.b) > maxReply && e.err == "" {
		e.err = "ERR the script's reply is larger than 256 MiB"
	}
}

// toInt64 is what C makes of a double on x86, where there is no integer for it.
func toInt64(f float64) int64 {
	if f >= -(1<<63) && f < 1<<63 {
		return int64(f)
	}
	return -1 << 63
}

// bool goes by what the script has chosen.
func (e *encoder) bool(b bool) {
	switch {
	case e.m.resp == 3 && b:
		e.line('#', "t")
	case e.m.resp == 3:
		e.line('#', "f")
	case b:
		e.line(':', "1")
	default:
		e.null()
	}
}

func (e *encoder) null() { e.line('_', "") }

func (e *encoder) bulk(s string) {
	e.line('$', strconv.Itoa(len(s)))
	e.b = append(append(e.b, s...), '\r', '\n')
}

func (e *encoder) line(kind byte, s string) {
	e.b = append(append(append(e.b, kind), s...), '\r', '\n')
}

// table writes a table with one of the fields that Redis knows as what that says, and any other as an array.
func (e *encoder) table(t *lua.LTable, depth int) {
	if depth > maxReplyDepth {
		e.err = "ERR reached lua stack limit"
	}
	if e.err != "" {
		return
	}
	if s, ok := t.RawGetString("err").(lua.LString); ok {
		if depth == 0 {
			e.err = oneLine(string(s))
		} else {
			e.line('-', oneLine(string(s)))
		}
		return
	}
	if s, ok := t.RawGetString("ok").(lua.LString); ok {
		e.line('+', oneLine(string(s)))
		return
	}
	if f, ok := t.RawGetString("double").(lua.LNumber); ok {
		e.line(',', formatNumber(float64(f), 17))
		return
	}
	if s, ok := t.RawGetString("big_number").(lua.LString); ok {
		e.line('(', oneLine(string(s)))
		return
	}
	if v, ok := t.RawGetString("verbatim_string").(*lua.LTable); ok {
		format, ok1 := v.RawGetString("format").(lua.LString)
		text, ok2 := v.RawGetString("string").(lua.LString)
		if ok1 && ok2 {
			e.line('=', strconv.Itoa(len(text)+4))
			e.b = append(append(e.b, (format + "   ")[:3]...), ':')
			e.b = append(append(e.b, text...), '\r', '\n')
			return
		}
	}
	if v, ok := t.RawGetString("map").(*lua.LTable); ok {
		e.pairs(v, depth, true)
		return
	}
	if v, ok := t.RawGetString("set").(*lua.LTable); ok {
		e.pairs(v, depth, false)
		return
	}
	n := 0
	for t.RawGet(lua.LNumber(n+1)) != lua.LNil {
		n++
	}
	e.line('*', strconv.Itoa(n))
	for i := 1; i <= n && e.err == ""; i++ {
		e.value(t.RawGet(lua.LNumber(i)), depth+1)
	}
}

// pairs writes a map, or its keys as a set.
func (e *encoder) pairs(t *lua.LTable, depth int, values bool) {
	n := 0
	for k, _ := t.Next(lua.LNil); k != lua.LNil; k, _ = t.Next(k) {
		n++
	}
	kind := byte('~')
	if values {
		kind = '%'
	}
	e.line(kind, strconv.Itoa(n))
	for k, v := t.Next(lua.LNil); k != lua.LNil && e.err == ""; k, v = t.Next(k) {
		e.value(k, depth+1)
		if values {
			e.value(v, depth+1)
		}
	}
}
