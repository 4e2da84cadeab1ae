package script

import (
	"math"
	"math/bits"
	"strings"
)

var bitFunctions = map[string]function{
	"tobit":   func(a args) int { return a.pushBits(a.bits(1)) },
	"bnot":    func(a args) int { return a.pushBits(^a.bits(1)) },
	"band":    fold(func(x, y uint32) uint32 { return x & y }),
	"bor":     fold(func(x, y uint32) uint32 { return x | y }),
	"bxor":    fold(func(x, y uint32) uint32 { return x ^ y }),
	"lshift":  shift(func(x uint32, n int) uint32 { return x << n }),
	"rshift":  shift(func(x uint32, n int) uint32 { return x >> n }),
	"arshift": shift(func(x uint32, n int) uint32 { return uint32(int32(x) >> n) }),
	"rol":     shift(bits.RotateLeft32),
	"ror":     shift(func(x uint32, n int) uint32 { return bits.RotateLeft32(x, -n) }),
	"bswap":   func(a args) int { return a.pushBits(bits.ReverseBytes32(a.bits(1))) },
	"tohex":   bitToHex,
}

// bits is a number's lowest 32 bits. The original adds 2^52 + 2^51 and takes the mantissa's end, which rounds to even.
func (a args) bits(i int) uint32 {
	return uint32(math.Float64bits(a.num(i) + (1<<52 + 1<<51)))
}

func (a args) pushBits(b uint32) int { return a.push(float64(int32(b))) }

func fold(f func(x, y uint32) uint32) function {
	return func(a args) int {
		b := a.bits(1)
		for i := a.GetTop(); i > 1; i-- {
			b = f(b, a.bits(i))
		}
		return a.pushBits(b)
	}
}

func shift(f func(x uint32, n int) uint32) function {
	return func(a args) int { return a.pushBits(f(a.bits(1), int(a.bits(2)&31))) }
}

func bitToHex(a args) int {
	b, n, digits := a.bits(1), int32(8), "0123456789abcdef"
	if a.GetTop() > 1 {
		n = int32(a.bits(2))
	}
	if n < 0 {
		n, digits = -n, strings.ToUpper(digits)
	}
	if n < 0 || n > 8 {
		n = 8
	}
	text := make([]byte, n)
	for i := int(n) - 1; i >= 0; i-- {
		text[i] = digits[b&15]
		b >>= 4
	}
	return a.pushString(string(text))
}
