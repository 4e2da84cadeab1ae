package tally

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/binread"
)

// Amount is an exact decimal number with up to 17 decimals, as many as Redis prints: whole, or where that is not enough
// parts, in units of 10^-17. Amounts add up to the same in any order, which floating point numbers do not.
type Amount struct {
	whole int64
	parts *big.Int // nil: whole is all. Never changed
}

const decimals = 17

var partsOfOne = new(big.Int).Exp(big.NewInt(10), big.NewInt(decimals), nil)

// Whole is the amount that an integer is.
func Whole(n int64) Amount { return Amount{whole: n} }

func (a Amount) inParts() *big.Int {
	if a.parts != nil {
		return a.parts
	}
	return new(big.Int).Mul(big.NewInt(a.whole), partsOfOne)
}

// ofParts makes an amount. One number has one form.
func ofParts(p *big.Int) Amount {
	if q, r := new(big.Int).QuoRem(p, partsOfOne, new(big.Int)); r.Sign() == 0 && q.IsInt64() {
		return Amount{whole: q.Int64()}
	}
	return Amount{parts: p}
}

// Plus and Minus are exact.

func (a Amount) Plus(b Amount) Amount {
	if sum, ok := AddInt(a.whole, b.whole); ok && a.parts == nil && b.parts == nil {
		return Amount{whole: sum}
	}
	return ofParts(new(big.Int).Add(a.inParts(), b.inParts()))
}

func (a Amount) Minus(b Amount) Amount {
	if b.parts == nil && b.whole != math.MinInt64 {
		return a.Plus(Amount{whole: -b.whole})
	}
	return ofParts(new(big.Int).Sub(a.inParts(), b.inParts()))
}

// AddInt reports whether the sum fits.
func AddInt(a, b int64) (int64, bool) {
	sum := a + b
	return sum, (sum > a) == (b > 0)
}

// Append writes the number with as many decimals as it has.
func (a Amount) Append(b []byte) []byte {
	if a.parts == nil {
		return strconv.AppendInt(b, a.whole, 10)
	}
	digits := new(big.Int).Abs(a.parts).String()
	if short := decimals + 1 - len(digits); short > 0 {
		digits = strings.Repeat("0", short) + digits
	}
	if a.parts.Sign() < 0 {
		b = append(b, '-')
	}
	at := len(digits) - decimals
	b = append(b, digits[:at]...)
	if rest := strings.TrimRight(digits[at:], "0"); rest != "" {
		b = append(append(b, '.'), rest...)
	}
	return b
}

// The encoding of an amount: how many bytes its parts have, 0 for none, twice that and one more if it is negative; then
// those bytes, or whole.

func (a Amount) encode(b []byte) []byte {
	if a.parts == nil {
		return binary.AppendVarint(append(b, 0), a.whole)
	}
	p := a.parts.Bytes()
	size := uint64(len(p)) * 2
	if a.parts.Sign() < 0 {
		size++
	}
	return append(binary.AppendUvarint(b, size), p...)
}

func readAmount(r *binread.Reader) Amount {
	size := r.Uvarint()
	if size == 0 {
		return Amount{whole: r.Varint()}
	}
	if size/2 > uint64(r.Len()) {
		r.Fail()
		return Amount{}
	}
	parts := new(big.Int).SetBytes(r.Take(int(size / 2)))
	if size&1 != 0 {
		parts.Neg(parts)
	}
	return Amount{parts: parts}
}

// Redis adds with an x86 long double.
const (
	Mantissa    = 64
	maxBits     = 16384 // exponents of two
	minBits     = -16445
	maxExponent = 20_000   // of ten, in a text: larger ones need not be worked out to be refused
	MaxTextLen  = 5 * 1024 // a number is shorter, as in Redis
)

// ParseFloat reads what strtold does, but for spaces in front.
func ParseFloat(b []byte) (*big.Float, bool) {
	if len(b) == 0 || len(b) >= MaxTextLen {
		return nil, false
	}
	s := string(b)
	digits := s
	if s[0] == '+' || s[0] == '-' {
		digits = s[1:]
	}
	base, exponentMarks := 10, "eE"
	switch {
	case strings.EqualFold(digits, "inf") || strings.EqualFold(digits, "infinity"):
		return new(big.Float).SetInf(s[0] == '-'), true
	case strings.HasPrefix(digits, "0x") || strings.HasPrefix(digits, "0X"):
		base, exponentMarks = 0, "pP"
	case strings.ContainsAny(digits, "pP"): // package big also allows a binary exponent after decimal digits
		return nil, false
	}
	// An exponent of a billion would be worked out, unless the mantissa is zero.
	if i := strings.IndexAny(digits, exponentMarks); i > 0 && strings.Trim(digits[:i], "0.xX") != "" {
		if e, err := strconv.Atoi(digits[i+1:]); err == nil && (e > maxExponent || e < -maxExponent) {
			return nil, false
		}
	}
	f, _, err := big.ParseFloat(s, base, Mantissa, big.ToNearestEven)
	if err != nil || strings.Contains(s, "_") ||
		!f.IsInf() && (f.MantExp(nil) > maxBits || f.Sign() != 0 && f.MantExp(nil) < minBits) {
		return nil, false
	}
	return f, true
}

// SumOfFloats adds as a long double does. ok is false if an operand or the sum is infinite.
func SumOfFloats(a, b *big.Float) (sum Amount, ok bool) {
	if a.IsInf() || b.IsInf() {
		return sum, false
	}
	f := new(big.Float).SetPrec(Mantissa).Add(a, b)
	if f.MantExp(nil) > maxBits {
		return sum, false
	}
	return OfFloat(f), true
}

// OfFloat is the float as Redis prints it.
func OfFloat(f *big.Float) Amount {
	digits := strings.Replace(f.Text('f', decimals), ".", "", 1)
	p, _ := new(big.Int).SetString(digits, 10)
	return ofParts(p)
}

// OfText is the number that a text is; false when it is none.
func OfText(text []byte) (Amount, bool) {
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		return Amount{whole: n}, true
	}
	f, ok := ParseFloat(text)
	if !ok || f.IsInf() {
		return Amount{}, false
	}
	return OfFloat(f), true
}

// IsNumber reports whether OfText accepts a text. It rejects most other texts without allocating.
func IsNumber(text []byte) bool {
	foreign := func(b byte) bool { return strings.IndexByte("0123456789+-.abcdefABCDEFxXpP", b) < 0 }
	if len(text) >= MaxTextLen || slices.ContainsFunc(text, foreign) {
		return false
	}
	_, ok := OfText(text)
	return ok
}

// IsZero reports whether the amount is nothing.
func (a Amount) IsZero() bool { return a.parts == nil && a.whole == 0 }
