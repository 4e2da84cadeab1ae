package stdlib

import (
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"shoal/internal/lua"
)

type jsonToken uint8

const (
	tokenInvalid jsonToken = iota
	tokenObjectBegin
	tokenObjectEnd
	tokenArrayBegin
	tokenArrayEnd
	tokenColon
	tokenComma
	tokenString
	tokenNumber
	tokenBoolean
	tokenNull
	tokenEnd
)

// jsonTokenNames are the names that cjson's errors use.
var jsonTokenNames = [...]string{
	tokenObjectBegin: "T_OBJ_BEGIN", tokenObjectEnd: "T_OBJ_END", tokenArrayBegin: "T_ARR_BEGIN",
	tokenArrayEnd: "T_ARR_END", tokenColon: "T_COLON", tokenComma: "T_COMMA", tokenString: "T_STRING",
	tokenNumber: "T_NUMBER", tokenBoolean: "T_BOOLEAN", tokenNull: "T_NULL", tokenEnd: "T_END",
}

var jsonPunctuation = [256]jsonToken{
	'{': tokenObjectBegin, '}': tokenObjectEnd, '[': tokenArrayBegin, ']': tokenArrayEnd, ':': tokenColon,
	',': tokenComma,
}

// jsonLexer splits a JSON text into tokens. As in Redis, a zero byte ends the text.
type jsonLexer struct {
	s       *lua.State
	text    string
	offset  int
	lenient bool // whether to accept numbers that C has and JSON has not

	token      jsonToken
	tokenStart int
	literal    lua.Value // of a string, number, boolean or null
	problem    string    // of an invalid token
}

// peek returns the byte that is n bytes ahead, or 0 at the end.
func (x *jsonLexer) peek(n int) byte {
	if x.offset+n < len(x.text) {
		return x.text[x.offset+n]
	}
	return 0
}

// advance reads the next token.
func (x *jsonLexer) advance() jsonToken {
	x.s.Spend(2)
	c := x.peek(0)
	for ; c == ' ' || c == '\t' || c == '\n' || c == '\r'; c = x.peek(0) {
		x.offset++
	}
	x.tokenStart = x.offset
	switch {
	case jsonPunctuation[c] != tokenInvalid:
		x.offset++
		x.token = jsonPunctuation[c]
	case c == '"':
		x.token = x.string()
	case c == '-' || isDigit(c):
		x.token = x.number()
	case c == 0:
		x.token = tokenEnd
	case x.skip("true"), x.skip("false"):
		x.token, x.literal = tokenBoolean, lua.Bool(c == 't')
	case x.skip("null"):
		x.token, x.literal = tokenNull, jsonNull.Value()
	case x.lenient && isNonstandardNumber(x.text[x.offset:]):
		x.token = x.number()
	default:
		x.token = x.invalid("invalid token")
	}
	return x.token
}

func (x *jsonLexer) invalid(problem string) jsonToken {
	x.tokenStart, x.problem = x.offset, problem
	return tokenInvalid
}

func (x *jsonLexer) skip(word string) bool {
	found := strings.HasPrefix(x.text[x.offset:], word)
	if found {
		x.offset += len(word)
	}
	return found
}

func (x *jsonLexer) number() jsonToken {
	rest := x.text[x.offset:]
	length := numberLength(rest)
	f, ok := lua.ParseNumber(rest[:length])
	if !ok || !x.lenient && isNonstandardNumber(rest) {
		return x.invalid("invalid number")
	}
	x.offset += length
	x.literal = lua.Number(f)
	return tokenNumber
}

func hasPrefixFold(text, prefix string) bool {
	return len(text) >= len(prefix) && strings.EqualFold(text[:len(prefix)], prefix)
}

// isNonstandardNumber reports whether a text begins with a plus sign, hexadecimal digits, a leading zero, inf or nan.
func isNonstandardNumber(text string) bool {
	if strings.HasPrefix(text, "+") {
		return true
	}
	text = strings.TrimPrefix(text, "-")
	if len(text) > 1 && text[0] == '0' {
		return text[1]|0x20 == 'x' || isDigit(text[1])
	}
	return hasPrefixFold(text, "inf") || hasPrefixFold(text, "nan")
}

// numberLength returns how many bytes of a text C's strtod would read.
func numberLength(text string) int {
	skipSign := func(i int) int {
		if i < len(text) && (text[i] == '-' || text[i] == '+') {
			i++
		}
		return i
	}
	skipAll := func(i int, c class) int {
		for i < len(text) && classes[text[i]]&c != 0 {
			i++
		}
		return i
	}
	start := skipSign(0)
	if start < len(text) && !isDigit(text[start]) {
		for _, word := range [...]string{"infinity", "inf", "nan"} {
			if hasPrefixFold(text[start:], word) {
				return start + len(word)
			}
		}
	}
	mantissa, exponentMark := digits, byte('e')
	if len(text) > start+2 && text[start] == '0' && text[start+1]|0x20 == 'x' && isHexDigit(text[start+2]) {
		start, mantissa, exponentMark = start+2, hexDigits, 'p'
	}
	end := skipAll(start, mantissa)
	if end < len(text) && text[end] == '.' {
		end = skipAll(end+1, mantissa)
	}
	if end < len(text) && text[end]|0x20 == exponentMark {
		if first := skipSign(end + 1); first < len(text) && isDigit(text[first]) {
			end = skipAll(first, digits)
		}
	}
	return end
}

func (x *jsonLexer) string() jsonToken {
	x.offset++
	text, end, escaped := x.text, x.offset, false
	for ; end < len(text) && text[end] != '"' && text[end] != 0; end++ {
		if text[end] == '\\' {
			end, escaped = end+1, true
		}
	}
	if escaped || end >= len(text) || text[end] == 0 {
		return x.unescape(end - x.offset)
	}
	x.literal = substring(x.s, text[x.offset:end])
	x.offset = end + 1
	return tokenString
}

// unescape reads a string that has escape sequences or no end. The result has at most maxLength bytes.
func (x *jsonLexer) unescape(maxLength int) jsonToken {
	b := newBytes(x.s, maxLength)[:0]
	for {
		switch c := x.peek(0); {
		case c == 0:
			return x.invalid("unexpected end of string")
		case c == '"':
			x.offset++
			x.literal = lua.OwnedString(b)
			return tokenString
		case c != '\\':
			b = append(b, c)
			x.offset++
		case x.peek(1) == 'u':
			r, length := x.unicodeEscape()
			if length == 0 {
				return x.invalid("invalid unicode escape code")
			}
			b = utf8.AppendRune(b, r)
			x.offset += length
		default:
			i := strings.IndexByte(jsonEscapeLetters, x.peek(1))
			if i < 0 {
				return x.invalid("invalid escape code")
			}
			b = append(b, jsonEscapedBytes[i])
			x.offset += 2
		}
	}
}

// unicodeEscape decodes \uXXXX or a surrogate pair of them. The length is 0 if the escape is invalid.
func (x *jsonLexer) unicodeEscape() (r rune, length int) {
	if r = x.codeUnit(0); r >= 0 && !utf16.IsSurrogate(r) {
		return r, 6
	}
	if r = utf16.DecodeRune(r, x.codeUnit(6)); r != utf8.RuneError {
		return r, 12
	}
	return 0, 0
}

// codeUnit returns the value of a \uXXXX that is n bytes ahead, or -1.
func (x *jsonLexer) codeUnit(n int) (r rune) {
	if x.peek(n) != '\\' || x.peek(n+1) != 'u' {
		return -1
	}
	for i := range 4 {
		c := x.peek(n + 2 + i)
		if !isHexDigit(c) {
			return -1
		}
		r = r<<4 | rune(digitValue(c))
	}
	return r
}
