package lua

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// ToNumber converts a value as Lua does where it needs a number.
func (v Value) ToNumber() (float64, bool) {
	if v.isNumber() {
		return v.number(), true
	}
	if v.isString() {
		return ParseNumber(v.text())
	}
	return 0, false
}

// ToString converts a value as Lua does where it needs a string.
func (v Value) ToString() (string, bool) {
	if v.isNumber() {
		var b [32]byte
		return string(AppendNumber(b[:0], v.number(), 14)), true
	}
	return v.AsString()
}

// ParseNumber reads a number as Lua does with C's strtod: decimal, hexadecimal, "inf" or "nan", with optional white
// space around it. As in C, the text ends at a zero byte.
func ParseNumber(s string) (float64, bool) {
	if len(s) == 0 || len(s) > 15 {
		return parseFloat(s)
	}
	n := int64(0)
	for i := range len(s) {
		digit := s[i] - '0'
		if digit > 9 {
			return parseFloat(s)
		}
		n = n*10 + int64(digit)
	}
	return float64(n), true
}

func parseFloat(s string) (float64, bool) {
	s, _, _ = strings.Cut(s, "\x00")
	s = strings.Trim(s, " \t\n\v\f\r")
	sign := 1.0
	if s != "" && (s[0] == '-' || s[0] == '+') {
		if s[0] == '-' {
			sign = -1
		}
		s = s[1:]
	}
	switch {
	case isNaNText(s):
		return math.Copysign(math.Float64frombits(0x7ff8<<48), sign), true
	case strings.EqualFold(s, "inf") || strings.EqualFold(s, "infinity"):
		return math.Inf(int(sign)), true
	case s == "" || !isDigit(s[0]) && s[0] != '.' || strings.Contains(s, "_"):
		return 0, false
	case len(s) > 2 && s[0] == '0' && s[1]|0x20 == 'x' && !strings.ContainsAny(s, "pP"):
		s += "p0" // Go requires the exponent
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return 0, false
	}
	return math.Copysign(f, sign), true
}

// isNaNText reports whether s is "nan" or "nan(letters and digits)".
func isNaNText(s string) bool {
	if len(s) < 3 || !strings.EqualFold(s[:3], "nan") {
		return false
	}
	for i := 4; i < len(s)-1; i++ {
		if !isLetter(s[i]) && !isDigit(s[i]) {
			return false
		}
	}
	return len(s) == 3 || s[3] == '(' && s[len(s)-1] == ')'
}

func isDigit(c byte) bool  { return c-'0' <= 9 }
func isLetter(c byte) bool { return (c|0x20)-'a' < 26 || c == '_' }

// AppendNumber formats a number as C's "%.{digits}g", for at least 14 digits. Lua itself uses 14.
func AppendNumber(b []byte, f float64, digits int) []byte {
	if n := int64(f); float64(n) == f && -1e14 < f && f < 1e14 && (n != 0 || !math.Signbit(f)) {
		return strconv.AppendInt(b, n, 10)
	}
	if !math.IsInf(f, 0) && !math.IsNaN(f) {
		return strconv.AppendFloat(b, f, 'g', digits, 64)
	}
	if math.Signbit(f) {
		b = append(b, '-')
	}
	if math.IsNaN(f) {
		return append(b, "nan"...)
	}
	return append(b, "inf"...)
}

// modulo is Lua's % operator. The conversion keeps the compiler from fusing the multiplication and the subtraction,
// which would round differently on some processors.
func modulo(a, b float64) float64 { return a - float64(math.Floor(a/b)*b) }
