package script

import (
	"math"
	"strconv"
	"strings"
)

const spaces = " \t\n\v\f\r"

// parseNumber reads a number as Lua 5.1 does, which is C's strtod: decimal or hexadecimal, spaces around it, "inf" and
// "nan".
func parseNumber(s string) (float64, bool) {
	s = strings.Trim(s, spaces)
	if len(s) > 0 && s[0] >= '0' && s[0] <= '9' && len(s) < 16 { // the usual one
		n := 0
		for i := 0; i < len(s); i++ {
			if s[i] < '0' || s[i] > '9' {
				return parseAny(s)
			}
			n = n*10 + int(s[i]-'0')
		}
		return float64(n), true
	}
	return parseAny(s)
}

func parseAny(s string) (float64, bool) {
	if s == "" || strings.IndexByte(s, '_') >= 0 {
		return 0, false
	}
	digits := strings.TrimLeft(s, "+-")
	if len(digits) > 2 && digits[0] == '0' && digits[1]|0x20 == 'x' && !strings.ContainsAny(digits, "pP") {
		s += "p0"
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil && err.(*strconv.NumError).Err != strconv.ErrRange {
		return 0, false
	}
	return f, true
}

// formatNumber writes a number as C's "%.{digits}g". Lua shows 14 digits, commands get 17.
func formatNumber(f float64, digits int) string {
	var b [32]byte
	return string(appendNumber(b[:0], f, digits))
}

func appendNumber(b []byte, f float64, digits int) []byte {
	if n := int64(f); float64(n) == f && -1e14 < f && f < 1e14 && (n != 0 || !math.Signbit(f)) {
		return strconv.AppendInt(b, n, 10)
	}
	switch {
	case math.IsInf(f, 1):
		return append(b, "inf"...)
	case math.IsInf(f, -1):
		return append(b, "-inf"...)
	case math.IsNaN(f) && math.Signbit(f):
		return append(b, "-nan"...)
	case math.IsNaN(f):
		return append(b, "nan"...)
	}
	return strconv.AppendFloat(b, f, 'g', digits, 64)
}
