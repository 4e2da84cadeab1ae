package script

import (
	"strings"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"
)

func jsonDecode(a args) int {
	if a.GetTop() != 1 {
		a.bad(1, "expected 1 argument")
	}
	s := a.str(1)
	if len(s) >= 2 && (s[0] == 0 || s[1] == 0) {
		a.fail("JSON parser does not support UTF-16 or UTF-32")
	}
	d := jsonDecoder{args: a, s: s}
	t := d.next()
	v := d.value(t)
	if t = d.next(); t.kind != jsonEnd {
		d.unexpected("the end", t)
	}
	a.Push(v)
	return 1
}

type jsonDecoder struct {
	args
	s     string
	at    int
	depth int
}

// jsonToken is a piece of JSON. Its kind is the character that it is or begins with, or one of these.
type jsonToken struct {
	kind  byte
	value lua.LValue
	at    int
	wrong string // of jsonError
}

const (
	jsonEnd   = 0
	jsonError = 1
	jsonValue = 'v'
	jsonText  = '"'
)

// jsonNames are cjson's words for pieces that are not expected.
var jsonNames = map[byte]string{'{': "T_OBJ_BEGIN", '}': "T_OBJ_END", '[': "T_ARR_BEGIN", ']': "T_ARR_END",
	jsonText: "T_STRING",
	':':      "T_COLON", ',': "T_COMMA", jsonEnd: "T_END"}

func (d *jsonDecoder) unexpected(wanted string, t jsonToken) {
	found := t.wrong
	switch {
	case t.kind == jsonValue && t.value.Type() == lua.LTNumber:
		found = "T_NUMBER"
	case t.kind == jsonValue && t.value.Type() == lua.LTBool:
		found = "T_BOOLEAN"
	case t.kind == jsonValue:
		found = "T_NULL"
	case t.kind != jsonError:
		found = jsonNames[t.kind]
	}
	d.fail("Expected %s but found %s at character %d", wanted, found, t.at+1)
}

func (d *jsonDecoder) wrong(why string) jsonToken {
	return jsonToken{kind: jsonError, at: d.at, wrong: why}
}

func (d *jsonDecoder) peek(i int) byte {
	if d.at+i < len(d.s) {
		return d.s[d.at+i]
	}
	return 0
}

func (d *jsonDecoder) next() jsonToken {
	for d.at < len(d.s) && strings.IndexByte(" \t\n\r", d.s[d.at]) >= 0 {
		d.at++
	}
	d.spend(1)
	t := jsonToken{kind: d.peek(0), at: d.at}
	switch c := t.kind; {
	case c == 0:
	case strings.IndexByte("{}[],:", c) >= 0:
		d.at++
	case c == '"':
		return d.text(t)
	case c == '-' || isDigit(c):
		if !d.m.json.decodeInvalid && d.invalidNumber() {
			return d.wrong("invalid number")
		}
		return d.number(t)
	case d.word("true"):
		t.kind, t.value = jsonValue, lua.LTrue
	case d.word("false"):
		t.kind, t.value = jsonValue, lua.LFalse
	case d.word("null"):
		t.kind, t.value = jsonValue, null
	case d.m.json.decodeInvalid && strings.IndexByte("+iInN", c) >= 0 && d.invalidNumber():
		return d.number(t)
	default:
		return d.wrong("invalid token")
	}
	return t
}

func (d *jsonDecoder) word(w string) bool {
	if !strings.HasPrefix(d.s[d.at:], w) {
		return false
	}
	d.at += len(w)
	return true
}

// invalidNumber reports what C reads as a number and JSON does not have: a plus, hexadecimal digits, leading zeros, inf
// and nan.
func (d *jsonDecoder) invalidNumber() bool {
	if d.peek(0) == '+' {
		return true
	}
	i := 0
	if d.peek(0) == '-' {
		i++
	}
	if d.peek(i) == '0' {
		return d.peek(i+1)|0x20 == 'x' || isDigit(d.peek(i+1))
	}
	if d.peek(i) <= '9' {
		return false
	}
	rest := strings.ToLower(d.s[d.at+i : min(len(d.s), d.at+i+3)])
	return rest == "inf" || rest == "nan"
}

func (d *jsonDecoder) number(t jsonToken) jsonToken {
	n := numberLength(d.s[d.at:])
	f, ok := parseNumber(d.s[d.at : d.at+n])
	if !ok {
		return d.wrong("invalid number")
	}
	d.at += n
	t.kind, t.value = jsonValue, lua.LNumber(f)
	return t
}

// numberLength is how much of the front of a text C would read as a number.
func numberLength(s string) int {
	i := 0
	if i < len(s) && (s[i] == '-' || s[i] == '+') {
		i++
	}
	for _, word := range []string{"infinity", "inf", "nan"} {
		if len(s) >= i+len(word) && strings.EqualFold(s[i:i+len(word)], word) {
			return i + len(word)
		}
	}
	digit, exponent := isDigit, byte('e')
	if len(s) > i+2 && s[i] == '0' && s[i+1]|0x20 == 'x' && inClass(s[i+2], 'x') {
		digit, exponent = func(c byte) bool { return inClass(c, 'x') }, 'p'
		i += 2
	}
	digits := 0
	for ; i < len(s) && digit(s[i]); i++ {
		digits++
	}
	if i < len(s) && s[i] == '.' {
		for i++; i < len(s) && digit(s[i]); i++ {
			digits++
		}
	}
	if digits == 0 {
		return 0
	}
	if i+1 < len(s) && s[i]|0x20 == exponent {
		j := i + 1
		if s[j] == '-' || s[j] == '+' {
			j++
		}
		if j < len(s) && isDigit(s[j]) {
			for i = j; i < len(s) && isDigit(s[i]); i++ {
			}
		}
	}
	return i
}

const jsonEscapes = `"\/bfnrt`

func (d *jsonDecoder) text(t jsonToken) jsonToken {
	d.at++
	rest := d.s[d.at:]
	if end := strings.IndexAny(rest, "\"\\\x00"); end >= 0 && rest[end] == '"' {
		d.take(sizeSlot)
		d.at += end + 1
		t.value = lua.LString(rest[:end])
		return t
	}
	var b []byte
	for {
		c := d.peek(0)
		switch {
		case c == 0:
			return d.wrong("unexpected end of string")
		case c == '"':
			d.at++
			d.take(len(b) + sizeSlot)
			t.value = lua.LString(b)
			return t
		case c != '\\':
			b = append(b, c)
			d.at++
		case d.peek(1) == 'u':
			r, n := d.unicode()
			if n == 0 {
				return d.wrong("invalid unicode escape code")
			}
			b = utf8.AppendRune(b, r)
			d.at += n
		default:
			i := strings.IndexByte(jsonEscapes, d.peek(1))
			if i < 0 || d.peek(1) == 0 {
				return d.wrong("invalid escape code")
			}
			b = append(b, "\"\\/\b\f\n\r\t"[i])
			d.at += 2
		}
	}
}

// unicode reads \uXXXX, or two of them, and answers how long that was: 0 when it is none.
func (d *jsonDecoder) unicode() (r rune, n int) {
	r = d.hex4(2)
	if r < 0 || r&0xfc00 == 0xdc00 {
		return 0, 0
	}
	if r&0xfc00 != 0xd800 {
		return r, 6
	}
	if d.peek(6) != '\\' || d.peek(7) != 'u' {
		return 0, 0
	}
	low := d.hex4(8)
	if low&0xfc00 != 0xdc00 || low < 0 {
		return 0, 0
	}
	return (r&0x3ff)<<10 + low&0x3ff + 0x10000, 12
}

func (d *jsonDecoder) hex4(i int) (r rune) {
	for k := range 4 {
		c := d.peek(i + k)
		switch {
		case isDigit(c):
			r = r<<4 | rune(c-'0')
		case inClass(c, 'x'):
			r = r<<4 | rune(c|0x20-'a'+10)
		default:
			return -1
		}
	}
	return r
}

func (d *jsonDecoder) value(t jsonToken) lua.LValue {
	switch t.kind {
	case jsonText, jsonValue:
		return t.value
	case '{', '[':
		if d.depth++; d.depth > d.m.json.decodeDepth {
			d.fail("Found too many nested data structures (%d) at character %d", d.depth, d.at)
		}
		d.take(sizeTable)
		table := d.CreateTable(0, 1)
		if t.kind == '{' {
			d.object(table)
		} else {
			d.array(table)
		}
		d.depth--
		return table
	}
	d.unexpected("value", t)
	return nil
}

func (d *jsonDecoder) object(into *lua.LTable) {
	t := d.next()
	if t.kind == '}' {
		return
	}
	for {
		if t.kind != jsonText {
			d.unexpected("object key string", t)
		}
		key := t.value
		if t = d.next(); t.kind != ':' {
			d.unexpected("colon", t)
		}
		d.set(into, key, d.value(d.next()))
		if t = d.next(); t.kind == '}' {
			return
		}
		if t.kind != ',' {
			d.unexpected("comma or object end", t)
		}
		t = d.next()
	}
}

func (d *jsonDecoder) array(into *lua.LTable) {
	t := d.next()
	if t.kind == ']' {
		return
	}
	for i := 1; ; i++ {
		d.set(into, lua.LNumber(i), d.value(t))
		if t = d.next(); t.kind == ']' {
			return
		}
		if t.kind != ',' {
			d.unexpected("comma or array end", t)
		}
		t = d.next()
	}
}
