package script

import (
	"bytes"
	"strconv"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
	"shoal/internal/types"
)

const (
	maxReply      = 256 << 20 // bytes
	maxReplyDepth = 1 << 10   // of nested tables

	bytesPerStep = 64 // that are copied
)

// toReply converts the result of a script.
func (m *Machine) toReply(v lua.Value) types.Reply {
	if text, ok := v.AsString(); ok {
		return types.Reply{Form: types.Bulk, Value: []byte(text)}
	}
	if f, ok := v.AsNumber(); ok {
		return types.Reply{Form: types.Int, Int: stdlib.ToInt64(f)}
	}
	if v.IsNil() {
		return types.Reply{}
	}
	e := replyEncoder{s: m.state, protocol: m.protocol, b: m.spare}
	e.value(v, 0)
	if e.err != "" {
		return refuse(e.err)
	}
	m.keepSpare(e.b)
	if cap(e.b) <= maxSpare {
		e.b = bytes.Clone(e.b)
	}
	return types.Reply{Form: types.Tree, Value: e.b}
}

// replyEncoder writes a Lua value as a types.Tree, which is RESP3 until the client's version is known.
type replyEncoder struct {
	s        *lua.State
	protocol int // that the script has chosen
	b        []byte
	err      string // replaces the whole reply
}

func (e *replyEncoder) value(v lua.Value, depth int) {
	e.s.Spend(2)
	switch v.Type() {
	case lua.TypeString:
		text, _ := v.AsString()
		e.blob('$', "", text)
	case lua.TypeNumber:
		f, _ := v.AsNumber()
		e.integer(':', stdlib.ToInt64(f))
	case lua.TypeBoolean:
		e.boolean(v.Truthy())
	case lua.TypeTable:
		e.table(v.Table(), depth)
	default:
		e.line('_', "")
	}
}

// fits counts the steps for n more bytes, and reports whether the reply may have them.
func (e *replyEncoder) fits(n int) bool {
	e.s.Spend(n / bytesPerStep)
	if len(e.b)+n > maxReply && e.err == "" {
		e.err = "ERR the script's reply is larger than 256 MiB"
	}
	return e.err == ""
}

func (e *replyEncoder) line(kind byte, text string) {
	if e.fits(len(text)) {
		e.b = append(append(append(e.b, kind), text...), '\r', '\n')
	}
}

func (e *replyEncoder) integer(kind byte, n int64) {
	if e.fits(0) {
		e.b = append(strconv.AppendInt(append(e.b, kind), n, 10), '\r', '\n')
	}
}

// blob writes a string that is preceded by its length.
func (e *replyEncoder) blob(kind byte, prefix, text string) {
	e.integer(kind, int64(len(prefix)+len(text)))
	if e.fits(len(text)) {
		e.b = append(append(append(e.b, prefix...), text...), '\r', '\n')
	}
}

func (e *replyEncoder) boolean(b bool) {
	switch {
	case e.protocol == 3 && b:
		e.line('#', "t")
	case e.protocol == 3:
		e.line('#', "f")
	case b:
		e.line(':', "1")
	default:
		e.line('_', "")
	}
}

func (e *replyEncoder) table(t *lua.Table, depth int) {
	if depth > maxReplyDepth {
		e.err = "ERR reached lua stack limit"
		return
	}
	if e.tagged(t, depth) {
		return
	}
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		n++
	}
	e.integer('*', int64(n))
	for i := 1; i <= n && e.err == ""; i++ {
		e.value(t.GetInt(i), depth+1)
	}
}

// tagged writes a table whose field names a type of reply, such as {ok = "OK"}, and reports whether it is one.
func (e *replyEncoder) tagged(t *lua.Table, depth int) bool {
	if text, ok := t.GetString("err").AsString(); ok && depth == 0 && errorLine(text) != "" {
		e.err = errorLine(text)
	} else if ok {
		e.line('-', errorLine(text))
	} else if text, ok := t.GetString("ok").AsString(); ok {
		e.line('+', oneLine(text))
	} else if f, ok := t.GetString("double").AsNumber(); ok {
		e.line(',', string(types.AppendFloat(nil, f)))
	} else if text, ok := t.GetString("big_number").AsString(); ok {
		e.line('(', oneLine(text))
	} else if format, text, ok := verbatimString(t); ok {
		e.blob('=', format+":", text)
	} else if entries := t.GetString("map").Table(); entries != nil {
		e.entries('%', entries, depth)
	} else if members := t.GetString("set").Table(); members != nil {
		e.entries('~', members, depth)
	} else {
		return false
	}
	return true
}

// verbatimString returns the parts of {verbatim_string = {format = ..., string = ...}}. A format has three bytes.
func verbatimString(t *lua.Table) (format, text string, ok bool) {
	if t = t.GetString("verbatim_string").Table(); t == nil {
		return "", "", false
	}
	format, hasFormat := t.GetString("format").AsString()
	text, hasText := t.GetString("string").AsString()
	return (format[:min(len(format), 3)] + "   ")[:3], text, hasFormat && hasText
}

// entries writes a table as a map, or its keys as a set.
func (e *replyEncoder) entries(kind byte, t *lua.Table, depth int) {
	n := int64(0)
	key, _, next := t.Entry(0)
	for ; !key.IsNil(); key, _, next = t.Entry(next) {
		n++
	}
	e.s.Spend(next)
	e.integer(kind, n)
	for key, value, next := t.Entry(0); !key.IsNil() && e.err == ""; key, value, next = t.Entry(next) {
		e.value(key, depth+1)
		if kind == '%' {
			e.value(value, depth+1)
		}
	}
}
