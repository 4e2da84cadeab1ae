package stdlib

import "shoal/internal/lua"

// jsonDecoder builds Lua values from the tokens of a JSON text.
type jsonDecoder struct {
	jsonLexer
	maxDepth int
}

// decode is cjson.decode.
func (o *jsonOptions) decode(s *lua.State) int {
	if s.Top() != 1 {
		badArgument(s, 1, "expected 1 argument")
	}
	text := checkString(s, 1)
	if len(text) >= 2 && (text[0] == 0 || text[1] == 0) {
		s.Errorf("JSON parser does not support UTF-16 or UTF-32")
	}
	s.Spend(len(text) / scannedPerStep)
	d := jsonDecoder{jsonLexer{s: s, text: text, lenient: o.decodeInvalid}, o.decodeDepth}
	d.advance()
	v := d.value(0)
	if d.advance() != tokenEnd {
		d.unexpected("the end")
	}
	return push(s, v)
}

// unexpected raises an error about the current token.
func (d *jsonDecoder) unexpected(expected string) {
	found := jsonTokenNames[d.token]
	if d.token == tokenInvalid {
		found = d.problem
	}
	d.s.Errorf("Expected %s but found %s at character %d", expected, found, d.tokenStart+1)
}

// value decodes the value that begins with the current token.
func (d *jsonDecoder) value(depth int) lua.Value {
	switch d.token {
	case tokenString, tokenNumber, tokenBoolean, tokenNull:
		return d.literal
	case tokenObjectBegin, tokenArrayBegin:
	default:
		d.unexpected("value")
	}
	depth++
	if depth > d.maxDepth {
		d.s.Errorf("Found too many nested data structures (%d) at character %d", depth, d.offset)
	}
	if d.token == tokenObjectBegin {
		return d.object(depth).Value()
	}
	return d.array(depth).Value()
}

func (d *jsonDecoder) object(depth int) *lua.Table {
	if d.advance() == tokenObjectEnd {
		return d.s.NewTable(0, 0)
	}
	const usualFields = 4
	for t := d.s.NewTable(0, usualFields); ; d.advance() {
		if d.token != tokenString {
			d.unexpected("object key string")
		}
		key := d.literal
		if d.advance() != tokenColon {
			d.unexpected("colon")
		}
		d.advance()
		d.s.RawSet(t, key, d.value(depth))
		if d.advance() == tokenObjectEnd {
			return t
		}
		if d.token != tokenComma {
			d.unexpected("comma or object end")
		}
	}
}

func (d *jsonDecoder) array(depth int) *lua.Table {
	t := d.s.NewTable(0, 0)
	if d.advance() == tokenArrayEnd {
		return t
	}
	for i := 1; ; i++ {
		d.s.RawSet(t, lua.Int(i), d.value(depth))
		if d.advance() == tokenArrayEnd {
			return t
		}
		if d.token != tokenComma {
			d.unexpected("comma or array end")
		}
		d.advance()
	}
}
