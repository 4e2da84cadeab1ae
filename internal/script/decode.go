package script

import (
	"bytes"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"shoal/internal/types"
)

// fromReply makes the Lua value of a command's reply. Failed says that it is an error.
func (a args) fromReply(r types.Reply) (v lua.LValue, failed bool) {
	switch r.Form {
	case types.OK:
		return a.field("ok", lua.LString("OK")), false
	case types.Int:
		return lua.LNumber(r.Int), false
	case types.Bulk:
		a.take(len(r.Value) + sizeSlot)
		return lua.LString(r.Value), false
	case types.Simple:
		return a.field("ok", lua.LString(r.Value)), false
	case types.Error:
		return a.errorTable(r.Err), true
	case types.Raw:
		return a.decode(r.Value), false
	case types.Tree:
		return a.decode(types.AppendTree(nil, r.Value, a.m.resp)), false
	}
	return a.null(), false
}

func (a args) null() lua.LValue {
	if a.m.resp == 3 {
		return lua.LNil
	}
	return lua.LFalse
}

func (a args) field(name string, v lua.LValue) *lua.LTable {
	a.take(sizeTable)
	t := a.CreateTable(0, 1)
	t.RawSetString(name, v)
	return t
}

// errorTable is how scripts see errors. A text without a prefix gets ERR.
func (a args) errorTable(text string) *lua.LTable { return a.field("err", lua.LString(text)) }

func (a args) decode(b []byte) lua.LValue {
	d := decoder{a: a, b: b}
	return d.value()
}

// decoder reads the replies of this program, so that it need not expect damage; what it cannot read is null.
type decoder struct {
	a args
	b []byte
}

func (d *decoder) line() (kind byte, text []byte) {
	end := bytes.Index(d.b, []byte("\r\n"))
	if end < 1 {
		d.b = nil
		return '_', nil
	}
	kind, text = d.b[0], d.b[1:end]
	d.b = d.b[end+2:]
	return kind, text
}

func (d *decoder) bulk(size int) string {
	if size < 0 || size+2 > len(d.b) {
		d.b = nil
		return ""
	}
	s := string(d.b[:size])
	d.a.take(size + sizeSlot)
	d.b = d.b[size+2:]
	return s
}

func (d *decoder) value() lua.LValue {
	kind, text := d.line()
	n, _ := strconv.Atoi(string(text))
	switch kind {
	case ':':
		return lua.LNumber(n)
	case '+':
		return d.a.field("ok", lua.LString(text))
	case '-':
		return d.a.errorTable(string(text))
	case '$':
		if n >= 0 {
			return lua.LString(d.bulk(n))
		}
	case '*', '>':
		if n >= 0 {
			return d.array(n)
		}
	case '%':
		return d.keyed("map", n, true)
	case '~':
		return d.keyed("set", n, false)
	case '#':
		return lua.LBool(string(text) == "t")
	case ',':
		f, _ := parseNumber(string(text))
		return d.a.field("double", lua.LNumber(f))
	case '(':
		return d.a.field("big_number", lua.LString(text))
	case '=':
		if s := d.bulk(n); len(s) >= 4 {
			t := d.a.field("string", lua.LString(s[4:]))
			t.RawSetString("format", lua.LString(s[:3]))
			return d.a.field("verbatim_string", t)
		}
	}
	return d.a.null()
}

func (d *decoder) array(n int) lua.LValue {
	d.a.take(sizeTable + sizeSlot*n)
	t := d.a.CreateTable(min(n, arraySlots), 0)
	for i := 1; i <= n && len(d.b) > 0; i++ {
		if v := d.value(); v != lua.LNil {
			d.a.set(t, lua.LNumber(i), v)
		}
	}
	return t
}

func (d *decoder) keyed(name string, n int, values bool) lua.LValue {
	d.a.take(sizeTable)
	t := d.a.CreateTable(0, min(n, 1<<10))
	for i := 0; i < n && len(d.b) > 0; i++ {
		k, v := d.value(), lua.LValue(lua.LTrue)
		if values {
			v = d.value()
		}
		if k != lua.LNil {
			d.a.set(t, k, v)
		}
	}
	return d.a.field(name, t)
}
