package lua

import (
	"strconv"
	"strings"
)

// token is a word or a symbol of the source.
type token struct {
	kind   string  // the keyword or symbol itself, or one of the constants below
	text   string  // the name, or the contents of the string
	number float64 // the value of the number
	start  int     // offsets in the source
	end    int
	line   int // of the token's end
}

// The kinds of tokens that are not keywords or symbols, as error messages show them.
const (
	tokenName   = "<name>"
	tokenString = "<string>"
	tokenNumber = "<number>"
	tokenEOF    = "<eof>"
)

// lexer splits source text into tokens.
type lexer struct {
	source string
	name   string // of the chunk, for errors
	offset int
	line   int
}

// syntaxError is the panic that ends a compilation.
type syntaxError string

func (e syntaxError) Error() string { return string(e) }

func (l *lexer) fail(message string) {
	panic(syntaxError(l.name + ":" + strconv.Itoa(l.line) + ": " + message))
}

func (l *lexer) failNear(message, text string) {
	text, _, _ = strings.Cut(text, "\x00")
	l.fail(message + " near '" + text + "'")
}

// failAt reports an error at a token.
func (l *lexer) failAt(message string, t token) {
	text := l.source[t.start:t.end]
	switch {
	case t.kind == tokenEOF:
		text = tokenEOF
	case t.kind == tokenString:
		delimiter := 1
		if text[0] == '[' {
			delimiter = strings.IndexByte(text[1:], '[') + 2
		}
		text = text[:delimiter] + t.text + text[len(text)-delimiter:]
	case text[0] == 0:
		l.fail(message)
	case text[0] < ' ' || text[0] == 0x7f:
		text = "char(" + strconv.Itoa(int(text[0])) + ")"
	}
	l.failNear(message, text)
}

// peek returns the byte at a distance from the offset, or 0 beyond the end.
func (l *lexer) peek(distance int) byte {
	if l.offset+distance < len(l.source) {
		return l.source[l.offset+distance]
	}
	return 0
}

func (l *lexer) atEnd() bool { return l.offset >= len(l.source) }

func isNewline(c byte) bool { return c == '\n' || c == '\r' }

// skipNewline passes a line break, which is \n, \r, or both in either order.
func (l *lexer) skipNewline() {
	if isNewline(l.peek(1)) && l.peek(1) != l.peek(0) {
		l.offset++
	}
	l.offset++
	l.line++
}

// skipSpace passes white space and comments.
func (l *lexer) skipSpace() {
	for {
		switch c := l.peek(0); {
		case isNewline(c):
			l.skipNewline()
		case c == ' ' || c == '\t' || c == '\v' || c == '\f':
			l.offset++
		case c == '-' && l.peek(1) == '-':
			l.offset += 2
			if level, ok := l.longBracket('['); ok {
				l.longString(level, "comment")
				continue
			}
			for !l.atEnd() && !isNewline(l.peek(0)) {
				l.offset++
			}
		default:
			return
		}
	}
}

// scan returns the next token.
func (l *lexer) scan() token {
	l.skipSpace()
	t := token{start: l.offset}
	switch c := l.peek(0); {
	case l.atEnd():
		t.kind = tokenEOF
	case isLetter(c):
		l.skipWord()
		if t.kind, t.text = tokenName, l.source[t.start:l.offset]; isKeyword(t.text) {
			t.kind = t.text
		}
	case isDigit(c) || c == '.' && isDigit(l.peek(1)):
		t.kind, t.number = tokenNumber, l.numeral()
	case c == '"' || c == '\'':
		t.kind, t.text = tokenString, l.quotedString()
	case c == '[' && (l.peek(1) == '[' || l.peek(1) == '='):
		level, ok := l.longBracket('[')
		if !ok {
			l.failNear("invalid long string delimiter", l.source[l.offset:l.offset+1+level])
		}
		t.kind, t.text = tokenString, l.longString(level, "string")
	default:
		l.offset += l.symbolLength()
		t.kind = l.source[t.start:l.offset]
	}
	t.end, t.line = l.offset, l.line
	return t
}

func isKeyword(word string) bool {
	switch word {
	case "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not",
		"or", "repeat", "return", "then", "true", "until", "while":
		return true
	}
	return false
}

func (l *lexer) skipWord() {
	for isLetter(l.peek(0)) || isDigit(l.peek(0)) {
		l.offset++
	}
}

func (l *lexer) symbolLength() int {
	switch c := l.peek(0); {
	case c == '.' && l.peek(1) == '.' && l.peek(2) == '.':
		return 3
	case c == '.' && l.peek(1) == '.', (c == '=' || c == '<' || c == '>' || c == '~') && l.peek(1) == '=':
		return 2
	}
	return 1
}

// numeral reads a number. Adjoining letters and dots belong to it, so "3x" is an error and not two tokens.
func (l *lexer) numeral() float64 {
	start := l.offset
	for isDigit(l.peek(0)) || l.peek(0) == '.' {
		l.offset++
	}
	if l.peek(0)|0x20 == 'e' && (l.peek(1) == '+' || l.peek(1) == '-') {
		l.offset += 2
	}
	l.skipWord()
	n, ok := ParseNumber(l.source[start:l.offset])
	if !ok {
		l.failNear("malformed number", l.source[start:l.offset])
	}
	return n
}

func (l *lexer) quotedString() string {
	quote := l.peek(0)
	text := []byte{quote} // errors show the opening quote
	for l.offset++; ; {
		switch c := l.peek(0); {
		case l.atEnd():
			l.failNear("unfinished string", tokenEOF)
		case isNewline(c):
			l.failNear("unfinished string", string(text))
		case c == quote:
			l.offset++
			return string(text[1:])
		case c == '\\':
			l.offset++
			text = l.appendEscape(text)
		default:
			l.offset++
			text = append(text, c)
		}
	}
}

// appendEscape reads what follows a backslash. An unknown escape stands for the character itself.
func (l *lexer) appendEscape(text []byte) []byte {
	c := l.peek(0)
	switch {
	case l.atEnd():
		return text
	case isNewline(c):
		l.skipNewline()
		return append(text, '\n')
	case isDigit(c):
		code := 0
		for digits := 0; digits < 3 && isDigit(l.peek(0)); digits++ {
			code = 10*code + int(l.peek(0)-'0')
			l.offset++
		}
		if code > 255 {
			l.failNear("escape sequence too large", string(text))
		}
		return append(text, byte(code))
	}
	l.offset++
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		c = "\a\b\f\n\r\t\v"[i]
	}
	return append(text, c)
}

// longBracket looks for a bracket, any number of equals signs, and the same bracket, and returns the number of signs.
func (l *lexer) longBracket(bracket byte) (level int, ok bool) {
	if l.peek(0) != bracket {
		return 0, false
	}
	for l.peek(1+level) == '=' {
		level++
	}
	return level, l.peek(1+level) == bracket
}

// longString reads a string or a comment that starts with an opening long bracket.
func (l *lexer) longString(level int, what string) string {
	l.offset += level + 2
	if isNewline(l.peek(0)) {
		l.skipNewline()
	}
	var text []byte
	for !l.atEnd() {
		c := l.peek(0)
		if closing, ok := l.longBracket(']'); ok && closing == level {
			l.offset += level + 2
			return string(text)
		}
		if isNewline(c) {
			l.skipNewline()
			c = '\n'
		} else {
			l.offset++
		}
		text = append(text, c)
	}
	l.failNear("unfinished long "+what, tokenEOF)
	return ""
}
