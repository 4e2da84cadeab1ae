package types

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"strings"
)

// A member's score is the value of its element: a float64, 8 bytes, big-endian.

func scoreOf(value []byte) float64 {
	if len(value) != 8 {
		return 0 // unreachable for a well-formed element
	}
	return math.Float64frombits(binary.BigEndian.Uint64(value))
}

// encodeScore encodes a score. It turns negative zero into zero, as Redis does in small sorted sets.
func encodeScore(x float64) []byte {
	if x == 0 {
		x = 0
	}
	return binary.BigEndian.AppendUint64(make([]byte, 0, 8), math.Float64bits(x))
}

// parseDouble parses a float64 argument as Redis does: it accepts what strtod does, except leading spaces, NaN,
// overflow and underflow.
func parseDouble(b []byte) (x float64, ok bool) {
	if n, ok := ParseInt(b); ok {
		return float64(n), true
	}
	if x, ok = strtod(string(b)); !ok || math.IsInf(x, 0) && !bytes.ContainsAny(b, "nN") {
		return 0, false
	}
	return x, x != 0 || !bytes.ContainsAny(mantissaOf(b), "123456789abcdefABCDEF")
}

// mantissaOf returns the digits of a number without its exponent.
func mantissaOf(b []byte) []byte {
	exponent := "eE"
	if hexadecimal(string(b)) {
		exponent = "pP"
	}
	if i := bytes.IndexAny(b, exponent); i >= 0 {
		return b[:i]
	}
	return b
}

// strtod parses a whole string as C's strtod does. ok is false for invalid input and for "nan". Overflow yields
// infinity.
func strtod(s string) (x float64, ok bool) {
	if strings.Contains(s, "_") {
		return 0, false
	}
	if hexadecimal(s) && !strings.ContainsAny(s, "pP") {
		s += "p0"
	}
	x, err := strconv.ParseFloat(s, 64)
	if err != nil && !math.IsInf(x, 0) {
		return 0, false
	}
	return x, !math.IsNaN(x)
}

func hexadecimal(s string) bool {
	digits := strings.TrimLeft(s, "+-")
	return len(digits) > 2 && digits[0] == '0' && digits[1]|0x20 == 'x'
}

// scoreRange is a range of scores.
type scoreRange struct{ min, max bound }

// bound is an end of a range of scores.
type bound struct {
	score float64
	open  bool // exclusive: the score itself is outside the range
}

func (s *scoreRange) has(x float64) bool { return s.min.before(x) && s.max.behind(x) }

// before reports whether a score satisfies b as a lower bound; behind does the same for an upper bound.

func (b *bound) before(x float64) bool { return x > b.score || x == b.score && !b.open }

func (b *bound) behind(x float64) bool { return x < b.score || x == b.score && !b.open }

func parseScoreRange(from, to []byte) (s scoreRange, ok bool) {
	if s.min, ok = parseBound(from); ok {
		s.max, ok = parseBound(to)
	}
	return s, ok
}

// parseBound is less strict than parseDouble, as in Redis: an empty string is zero, leading spaces are allowed, and
// overflow yields infinity.
func parseBound(b []byte) (x bound, ok bool) {
	if len(b) > 0 && b[0] == '(' {
		x.open, b = true, b[1:]
	}
	if len(b) > 0 {
		x.score, ok = strtod(strings.TrimLeft(string(b), " \t\n\v\f\r"))
		return x, ok
	}
	return x, true
}

// lexRange is a range of members in the order of their bytes.
type lexRange struct{ min, max lexBound }

// lexBound is an end of a range of members.
type lexBound struct {
	name []byte
	open bool // exclusive: the name itself is outside the range
	end  int8 // -1: before all names; 1: after all names
}

func (n *lexRange) has(member []byte) bool { return n.min.before(member) && n.max.behind(member) }

func (b *lexBound) before(member []byte) bool {
	at := b.compare(member)
	return at > 0 || at == 0 && !b.open
}

func (b *lexBound) behind(member []byte) bool {
	at := b.compare(member)
	return at < 0 || at == 0 && !b.open
}

// compare returns a member's position relative to the bound.
func (b *lexBound) compare(member []byte) int {
	if b.end != 0 {
		return -int(b.end)
	}
	return bytes.Compare(member, b.name)
}

func parseLexRange(from, to []byte) (n lexRange, ok bool) {
	if n.min, ok = parseLexBound(from); ok {
		n.max, ok = parseLexBound(to)
	}
	return n, ok
}

func parseLexBound(b []byte) (x lexBound, ok bool) {
	switch {
	case len(b) == 0:
		return x, false
	case b[0] == '(' || b[0] == '[':
		return lexBound{name: b[1:], open: b[0] == '('}, true
	case string(b) == "-":
		return lexBound{end: -1}, true
	case string(b) == "+":
		return lexBound{end: 1}, true
	}
	return x, false
}
