package script

import (
	"math"

	lua "github.com/yuin/gopher-lua"
)

// jsonOptions are what scripts may set with cjson's functions. They last for a run.
type jsonOptions struct {
	sparseConvert bool
	sparseRatio   int
	sparseSafe    int
	encodeDepth   int
	decodeDepth   int
	digits        int
	encodeInvalid int // numbers that are none: 0 refused, 1 as they are, 2 null
	decodeInvalid bool
	keepBuffer    bool
}

func defaultJSON() jsonOptions {
	return jsonOptions{
		sparseRatio: 2, sparseSafe: 10, encodeDepth: 1000, decodeDepth: 1000, digits: 14, decodeInvalid: true,
		keepBuffer: true,
	}
}

func (m *Machine) cjson() *lua.LTable {
	t := m.library(map[string]function{
		"decode": jsonDecode, "encode": jsonEncode, "new": func(a args) int {
			a.take(10 * sizeFunction)
			a.Push(a.m.cjson())
			return 1
		},
		"encode_sparse_array": func(a args) int {
			o := &a.m.json
			a.atMost(3)
			a.switched(1, &o.sparseConvert)
			a.limited(2, &o.sparseRatio, 0, math.MaxInt32)
			a.limited(3, &o.sparseSafe, 0, math.MaxInt32)
			return 3
		},
		"encode_max_depth": func(a args) int {
			a.atMost(1)
			return a.limited(1, &a.m.json.encodeDepth, 1, maxNesting)
		},
		"decode_max_depth": func(a args) int {
			a.atMost(1)
			return a.limited(1, &a.m.json.decodeDepth, 1, maxNesting)
		},
		"encode_number_precision": func(a args) int { a.atMost(1); return a.limited(1, &a.m.json.digits, 1, 14) },
		"encode_keep_buffer":      func(a args) int { a.atMost(1); return a.switched(1, &a.m.json.keepBuffer) },
		"decode_invalid_numbers":  func(a args) int { a.atMost(1); return a.switched(1, &a.m.json.decodeInvalid) },
		"encode_invalid_numbers":  jsonEncodeInvalid,
	})
	t.RawSetString("null", null)
	t.RawSetString("_NAME", lua.LString("cjson"))
	t.RawSetString("_VERSION", lua.LString("2.1.0"))
	return t
}

// maxNesting is what the depth of JSON may be set to: reading it is a recursion.
const maxNesting = 10000

// atMost refuses more than n arguments and makes those that are missing nil.
func (a args) atMost(n int) {
	if a.GetTop() > n {
		a.bad(n+1, "found too many arguments")
	}
	a.SetTop(n)
}

func (a args) limited(i int, setting *int, low, high int) int {
	if !a.absent(i) {
		n := a.int(i)
		if n < low || n > high {
			a.bad(1, "expected integer between "+formatNumber(float64(low), 14)+" and "+formatNumber(float64(high), 14))
		}
		*setting = n
	}
	return a.push(float64(*setting))
}

func (a args) switched(i int, setting *bool) int {
	switch v := a.Get(i); v {
	case lua.LNil:
	case lua.LTrue, lua.LFalse:
		*setting = v == lua.LTrue
	default:
		s := a.str(i)
		if s != "on" && s != "off" {
			a.bad(i, "invalid option '"+s+"'")
		}
		*setting = s == "on"
	}
	return a.pushBool(*setting)
}

func jsonEncodeInvalid(a args) int {
	a.atMost(1)
	o := &a.m.json
	if a.Get(1) == lua.LString("null") {
		o.encodeInvalid = 2
	} else if !a.absent(1) {
		on := false
		a.switched(1, &on)
		o.encodeInvalid = 0
		if on {
			o.encodeInvalid = 1
		}
	}
	if o.encodeInvalid == 2 {
		return a.pushString("null")
	}
	return a.pushBool(o.encodeInvalid == 1)
}

func jsonEncode(a args) int {
	if a.GetTop() != 1 {
		a.bad(1, "expected 1 argument")
	}
	e := jsonEncoder{args: a}
	e.value(a.Get(1), 0)
	a.take(len(e.b) - e.counted)
	return a.pushString(string(e.b))
}

type jsonEncoder struct {
	args
	b       []byte
	counted int
}

func (e *jsonEncoder) refuse(v lua.LValue, why string) {
	e.fail("Cannot serialise %s: %s", v.Type(), why)
}

func (e *jsonEncoder) value(v lua.LValue, depth int) {
	if len(e.b)-e.counted > 1<<12 {
		e.take(len(e.b) - e.counted)
		e.counted = len(e.b)
	}
	e.spend(1)
	switch v := v.(type) {
	case lua.LString:
		e.string(string(v))
	case lua.LNumber:
		e.number(v)
	case lua.LBool:
		e.b = append(e.b, v.String()...)
	case *lua.LTable:
		if depth++; depth > e.m.json.encodeDepth {
			e.fail("Cannot serialise, excessive nesting (%d)", depth)
		}
		v = e.read(v)
		if n := e.length(v); n > 0 {
			e.array(v, n, depth)
		} else {
			e.object(v, depth)
		}
	case *lua.LNilType:
		e.b = append(e.b, "null"...)
	default:
		if v != null {
			e.refuse(v, "type not supported")
		}
		e.b = append(e.b, "null"...)
	}
}

// length is that of an array, and -1 when the table has other keys, or holes in excess.
func (e *jsonEncoder) length(t *lua.LTable) int {
	largest, items := 0.0, 0
	for k, _ := t.Next(lua.LNil); k != lua.LNil; k, _ = t.Next(k) {
		e.spend(1)
		n, ok := k.(lua.LNumber)
		if !ok || n < 1 || math.Floor(float64(n)) != float64(n) {
			return -1
		}
		largest = max(largest, float64(n))
		items++
	}
	o := &e.m.json
	if o.sparseRatio > 0 && largest > float64(items*o.sparseRatio) && largest > float64(o.sparseSafe) {
		if !o.sparseConvert {
			e.refuse(t, "excessively sparse array")
		}
		return -1
	}
	return int(largest)
}

func (e *jsonEncoder) array(t *lua.LTable, n, depth int) {
	e.b = append(e.b, '[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			e.b = append(e.b, ',')
		}
		e.value(t.RawGet(lua.LNumber(i)), depth)
	}
	e.b = append(e.b, ']')
}

func (e *jsonEncoder) object(t *lua.LTable, depth int) {
	e.b = append(e.b, '{')
	first := true
	for k, v := t.Next(lua.LNil); k != lua.LNil; k, v = t.Next(k) {
		if !first {
			e.b = append(e.b, ',')
		}
		first = false
		switch k := k.(type) {
		case lua.LNumber:
			e.b = append(e.b, '"')
			e.number(k)
			e.b = append(e.b, '"')
		case lua.LString:
			e.string(string(k))
		default:
			e.refuse(k, "table key must be a number or string")
		}
		e.b = append(e.b, ':')
		e.value(v, depth)
	}
	e.b = append(e.b, '}')
}

func (e *jsonEncoder) number(n lua.LNumber) {
	if f := float64(n); math.IsInf(f, 0) || math.IsNaN(f) {
		switch {
		case e.m.json.encodeInvalid == 0:
			e.refuse(n, "must not be NaN or Inf")
		case e.m.json.encodeInvalid == 2:
			e.b = append(e.b, "null"...)
			return
		case math.IsNaN(f):
			e.b = append(e.b, "nan"...)
			return
		}
	}
	e.b = appendNumber(e.b, float64(n), e.m.json.digits)
}

func (e *jsonEncoder) string(s string) {
	const hex = "0123456789abcdef"
	e.b = append(e.b, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\' || c == '/':
			e.b = append(e.b, '\\', c)
		case c == '\b':
			e.b = append(e.b, `\b`...)
		case c == '\t':
			e.b = append(e.b, `\t`...)
		case c == '\n':
			e.b = append(e.b, `\n`...)
		case c == '\f':
			e.b = append(e.b, `\f`...)
		case c == '\r':
			e.b = append(e.b, `\r`...)
		case c < ' ' || c == 0x7f:
			e.b = append(e.b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		default:
			e.b = append(e.b, c)
		}
	}
	e.b = append(e.b, '"')
}
