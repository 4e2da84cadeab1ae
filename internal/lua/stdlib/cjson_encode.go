package stdlib

import (
	"fmt"
	"math"
	"strconv"

	"shoal/internal/lua"
)

type jsonEncoder struct {
	buffer
	options *jsonOptions
	entries entryStack
}

func (l *Libraries) encodeJSON(s *lua.State, options *jsonOptions) int {
	if s.Top() != 1 {
		badArgument(s, 1, "expected 1 argument")
	}
	e := jsonEncoder{l.newBuffer(s), options, l.borrowEntries()}
	e.value(s.Get(1), 0)
	l.returnEntries(e.entries)
	return push(s, l.finish(&e.buffer))
}

func (e *jsonEncoder) refuse(t lua.Type, reason string) {
	e.s.Errorf("Cannot serialise %s: %s", t, reason)
}

func (e *jsonEncoder) value(v lua.Value, depth int) {
	e.s.Spend(2)
	switch v.Type() {
	case lua.TypeString:
		text, _ := v.AsString()
		e.string(text)
	case lua.TypeNumber:
		f, _ := v.AsNumber()
		e.number(f)
	case lua.TypeBoolean:
		e.write(strconv.FormatBool(v.Truthy()))
	case lua.TypeNil, lua.TypeUserdata:
		e.write("null")
	case lua.TypeTable:
		depth++
		if depth > e.options.encodeDepth {
			e.s.Errorf("Cannot serialise, excessive nesting (%d)", depth)
		}
		if n := e.arrayLength(v.Table()); n > 0 {
			e.array(v.Table(), n, depth)
		} else {
			e.object(v.Table(), depth)
		}
	default:
		e.refuse(v.Type(), "type not supported")
	}
}

// arrayLength returns the largest key of a table, or 0 if the table must be encoded as an object.
func (e *jsonEncoder) arrayLength(t *lua.Table) int {
	largest, count := 0.0, 0
	eachEntry(e.s, t, func(key, _ lua.Value) bool {
		n, _ := key.AsNumber()
		if n < 1 || n != math.Floor(n) {
			largest = 0
			return false
		}
		largest, count = max(largest, n), count+1
		return true
	})
	o := e.options
	if o.sparseRatio > 0 && largest > float64(count*o.sparseRatio) && largest > float64(o.sparseSafe) {
		if !o.convertSparse {
			e.refuse(lua.TypeTable, "excessively sparse array")
		}
		return 0
	}
	return int(min(largest, math.MaxInt32))
}

func (e *jsonEncoder) array(t *lua.Table, length, depth int) {
	e.writeByte('[')
	for i := 1; i <= length; i++ {
		if i > 1 {
			e.writeByte(',')
		}
		e.value(t.GetInt(i), depth)
	}
	e.writeByte(']')
}

func (e *jsonEncoder) object(t *lua.Table, depth int) {
	e.writeByte('{')
	first := e.entries.push(e.s, t, ascending)
	for i := first; i < len(e.entries); i++ {
		if i > first {
			e.writeByte(',')
		}
		key := e.entries[i].key
		if text, ok := key.AsString(); ok {
			e.string(text)
		} else if f, ok := key.AsNumber(); ok {
			e.writeByte('"')
			e.number(f)
			e.writeByte('"')
		} else {
			e.refuse(key.Type(), "table key must be a number or string")
		}
		e.writeByte(':')
		e.value(e.entries[i].value, depth)
	}
	e.entries.pop(first)
	e.writeByte('}')
}

func (e *jsonEncoder) number(f float64) {
	e.s.Spend(numberSteps)
	e.reserve(maxNumberText)
	switch finite := !math.IsInf(f, 0) && !math.IsNaN(f); {
	case finite && e.options.precision < 14:
		e.b = strconv.AppendFloat(e.b, f, 'g', e.options.precision, 64)
	case !finite && e.options.invalidAsNull:
		e.write("null")
	case !finite && !e.options.encodeInvalid:
		e.refuse(lua.TypeNumber, "must not be NaN or Inf")
	case math.IsNaN(f):
		e.write("nan")
	default:
		e.b = lua.AppendNumber(e.b, f, 14)
	}
}

// jsonEscapes has the escape sequence of each byte that needs one.
var jsonEscapes = func() (table [256]string) {
	for c := range table {
		if classes[c]&controls != 0 {
			table[c] = fmt.Sprintf(`\u%04x`, c)
		}
	}
	for i := range len(jsonEscapedBytes) {
		table[jsonEscapedBytes[i]] = `\` + jsonEscapeLetters[i:i+1]
	}
	return table
}()

// The short escape sequences: what follows the backslash, and what it stands for.
const jsonEscapeLetters, jsonEscapedBytes = `"\/bfnrt`, "\"\\/\b\f\n\r\t"

func (e *jsonEncoder) string(text string) {
	e.s.Spend(len(text) / scannedPerStep)
	e.reserve(len(text) + 2)
	e.writeByte('"')
	copied := 0
	for i := range len(text) {
		if escape := jsonEscapes[text[i]]; escape != "" {
			e.write(text[copied:i])
			e.write(escape)
			copied = i + 1
		}
	}
	e.write(text[copied:])
	e.writeByte('"')
}
