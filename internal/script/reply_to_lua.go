package script

import (
	"bytes"
	"math/bits"
	"strings"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
	"shoal/internal/types"
)

// maxShared is the size up to which the strings of a reply or of an argument list share one allocation.
const maxShared = 4 << 10

// toLua converts the reply of a command.
func (m *Machine) toLua(r types.Reply) lua.Value {
	s := m.state
	switch r.Form {
	case types.OK:
		return newField(s, "ok", lua.String("OK"))
	case types.Int:
		return lua.Number(float64(r.Int))
	case types.Bulk:
		return newString(s, r.Value)
	case types.Simple:
		return newField(s, "ok", newString(s, r.Value))
	case types.Error:
		return newError(s, r.Err)
	case types.Raw:
		return decodeReply(s, r.Value, m.protocol)
	case types.Tree:
		s.Alloc(len(r.Value))
		b := types.AppendTree(m.spare, r.Value, m.protocol)
		m.keepSpare(b)
		return decodeReply(s, b, m.protocol)
	}
	return null(m.protocol)
}

func null(protocol int) lua.Value {
	if protocol == 3 {
		return lua.Nil
	}
	return lua.False
}

func newString(s *lua.State, b []byte) lua.Value {
	s.Alloc(len(b))
	return lua.String(string(b))
}

// newField returns a table with one field.
func newField(s *lua.State, name string, v lua.Value) lua.Value {
	t := s.NewTable(0, 1)
	t.SetString(name, v)
	return t.Value()
}

// newError returns the table in which scripts see an error.
func newError(s *lua.State, text string) lua.Value {
	s.Alloc(len(text))
	return newField(s, "err", lua.String(text))
}

// newList returns a table with room for n values. Its size is a power of two, as if it had grown one value at a time,
// because the size decides the length of a table with holes.
func newList(s *lua.State, n int) *lua.Table { return s.NewTable(listSize(n), 0) }

// listSize returns the size of the array part that newList gives n values.
func listSize(n int) int {
	if n == 0 {
		return 0
	}
	return 1 << bits.Len(uint(n-1))
}

func totalBytes(values [][]byte) (n int) {
	for _, v := range values {
		n += len(v)
	}
	return n
}

// newStringList returns the keys or the arguments of a function.
func newStringList(s *lua.State, values [][]byte) lua.Value {
	t, size := newList(s, len(values)), totalBytes(values)
	s.Alloc(size)
	var shared strings.Builder
	shared.Grow(min(size, maxShared))
	for i, v := range values {
		if start := shared.Len(); len(v) <= shared.Cap()-start {
			shared.Write(v)
			t.SetInt(i+1, lua.String(shared.String()[start:]))
		} else {
			t.SetInt(i+1, lua.String(string(v)))
		}
	}
	return t.Value()
}

// replyDecoder converts a reply in RESP. Only this program's replies get here; anything malformed becomes null.
type replyDecoder struct {
	s        *lua.State
	protocol int
	data     []byte
	shared   string // a copy of data into which strings point, or "" if each is a copy of its own
	offset   int
}

func decodeReply(s *lua.State, data []byte, protocol int) lua.Value {
	d := replyDecoder{s: s, protocol: protocol, data: data}
	if len(data) <= maxShared && stdlib.MayShare(s) && bytes.IndexByte(data, '$') >= 0 {
		s.Alloc(len(data))
		d.shared = string(data)
	}
	return d.value()
}

// line consumes a line, and returns its type byte and the rest.
func (d *replyDecoder) line() (kind byte, text []byte) {
	rest := d.data[d.offset:]
	end := bytes.IndexByte(rest, '\n')
	if end < 2 {
		d.offset = len(d.data)
		return '_', nil
	}
	d.offset += end + 1
	return rest[0], rest[1 : end-1]
}

// bulk consumes the content of a bulk string.
func (d *replyDecoder) bulk(size int) lua.Value {
	start := d.offset
	d.offset += size + 2
	if d.offset > len(d.data) {
		d.offset = len(d.data)
		return null(d.protocol)
	}
	if d.shared != "" {
		return lua.String(d.shared[start : start+size])
	}
	return newString(d.s, d.data[start:start+size])
}

func (d *replyDecoder) value() lua.Value {
	s := d.s
	s.Spend(4)
	kind, text := d.line()
	switch kind {
	case '+':
		return newField(s, "ok", newString(s, text))
	case '-':
		return newError(s, string(text))
	case '#':
		return lua.Bool(string(text) == "t")
	case ',':
		f, _ := lua.ParseNumber(string(text))
		return newField(s, "double", lua.Number(f))
	case '(':
		return newField(s, "big_number", newString(s, text))
	}
	n, _ := types.ParseInt(text)
	switch {
	case kind == ':':
		return lua.Number(float64(n))
	case n < 0 || n > int64(len(d.data)):
	case kind == '$':
		return d.bulk(int(n))
	case kind == '*' || kind == '>':
		return d.array(int(n))
	case kind == '%':
		return newField(s, "map", d.entries(int(n), true))
	case kind == '~':
		return newField(s, "set", d.entries(int(n), false))
	case kind == '=':
		return d.verbatim(int(n))
	}
	return null(d.protocol)
}

func (d *replyDecoder) array(n int) lua.Value {
	t := newList(d.s, n)
	for i := 1; i <= n; i++ {
		t.SetInt(i, d.value())
	}
	return t.Value()
}

// entries converts a map, or a set, whose members become keys with the value true.
func (d *replyDecoder) entries(n int, hasValues bool) lua.Value {
	t := d.s.NewTable(0, n)
	for range n {
		key, value := d.value(), lua.True
		if hasValues {
			value = d.value()
		}
		if !key.IsNil() {
			d.s.RawSet(t, key, value)
		}
	}
	return t.Value()
}

func (d *replyDecoder) verbatim(size int) lua.Value {
	content, _ := d.bulk(size).AsString()
	format, text, _ := strings.Cut(content, ":")
	t := d.s.NewTable(0, 2)
	t.SetString("string", lua.String(text))
	t.SetString("format", lua.String(strings.Clone(format)))
	return newField(d.s, "verbatim_string", t.Value())
}
