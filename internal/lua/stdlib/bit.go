package stdlib

import (
	"math"
	"math/bits"

	"shoal/internal/lua"
)

var bitFunctions = Functions{
	"arshift": bitShift(func(x uint32, n int) uint32 { return uint32(int32(x) >> n) }),
	"band":    bitFold(func(x, y uint32) uint32 { return x & y }),
	"bnot":    func(s *lua.State) int { return pushBits(s, ^checkBits(s, 1)) },
	"bor":     bitFold(func(x, y uint32) uint32 { return x | y }),
	"bswap":   func(s *lua.State) int { return pushBits(s, bits.ReverseBytes32(checkBits(s, 1))) },
	"bxor":    bitFold(func(x, y uint32) uint32 { return x ^ y }),
	"lshift":  bitShift(func(x uint32, n int) uint32 { return x << n }),
	"rol":     bitShift(bits.RotateLeft32),
	"ror":     bitShift(func(x uint32, n int) uint32 { return bits.RotateLeft32(x, -n) }),
	"rshift":  bitShift(func(x uint32, n int) uint32 { return x >> n }),
	"tobit":   func(s *lua.State) int { return pushBits(s, checkBits(s, 1)) },
	"tohex":   bitToHex,
}

// checkBits returns the low 32 bits of an argument that is rounded to the nearest integer. The addition moves them to
// the end of the mantissa.
func checkBits(s *lua.State, i int) uint32 {
	return uint32(math.Float64bits(checkNumber(s, i) + (1<<52 + 1<<51)))
}

func pushBits(s *lua.State, x uint32) int { return push(s, lua.Int(int(int32(x)))) }

func bitFold(combine func(x, y uint32) uint32) lua.GoFunction {
	return func(s *lua.State) int {
		x := checkBits(s, 1)
		for i := s.Top(); i > 1; i-- {
			x = combine(x, checkBits(s, i))
		}
		return pushBits(s, x)
	}
}

func bitShift(shift func(x uint32, n int) uint32) lua.GoFunction {
	return func(s *lua.State) int { return pushBits(s, shift(checkBits(s, 1), int(checkBits(s, 2)&31))) }
}

const lowerHexDigits, upperHexDigits = "0123456789abcdef", "0123456789ABCDEF"

func bitToHex(s *lua.State) int {
	x, width, digits := checkBits(s, 1), 8, lowerHexDigits
	if s.Top() > 1 {
		width = int(int32(checkBits(s, 2)))
	}
	if width < 0 {
		width, digits = -width, upperHexDigits
	}
	var text [8]byte
	for i := range text {
		text[7-i] = digits[x>>(4*i)&15]
	}
	return pushText(s, string(text[8-min(width, 8):]))
}
