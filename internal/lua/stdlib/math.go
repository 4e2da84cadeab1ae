package stdlib

import (
	"math"

	"shoal/internal/lua"
	"shoal/internal/lua/libm"
)

func (l *Libraries) mathLibrary() *lua.Table {
	t := NewTable(Functions{
		"abs":        unary(math.Abs),
		"acos":       unary(math.Acos),
		"asin":       unary(math.Asin),
		"atan":       unary(math.Atan),
		"atan2":      binary(math.Atan2),
		"ceil":       unary(math.Ceil),
		"cos":        unary(signedNaN(math.Cos)),
		"cosh":       unary(signedNaN(math.Cosh)),
		"deg":        unary(func(x float64) float64 { return x / (math.Pi / 180) }),
		"exp":        unary(libm.Exp),
		"floor":      func(s *lua.State) int { return push(s, lua.Number(math.Floor(checkNumber(s, 1)))) },
		"fmod":       binary(remainder),
		"frexp":      mathFrexp,
		"ldexp":      mathLdexp,
		"log":        unary(libm.Log),
		"log10":      unary(libm.Log10),
		"max":        mathMax,
		"min":        mathMin,
		"mod":        binary(remainder),
		"modf":       mathModf,
		"pow":        binary(libm.Pow),
		"rad":        unary(func(x float64) float64 { return x * (math.Pi / 180) }),
		"random":     l.random.draw,
		"randomseed": func(s *lua.State) int { l.random.seed(int32(checkInt(s, 1))); return 0 },
		"sin":        unary(signedNaN(math.Sin)),
		"sinh":       unary(math.Sinh),
		"sqrt":       unary(signedNaN(math.Sqrt)),
		"tan":        unary(signedNaN(math.Tan)),
		"tanh":       unary(math.Tanh),
	})
	t.SetString("huge", lua.Number(math.Inf(1)))
	t.SetString("pi", lua.Number(math.Pi))
	return t
}

func unary(f func(x float64) float64) lua.GoFunction {
	return func(s *lua.State) int { return push(s, lua.Number(f(checkNumber(s, 1)))) }
}

// binary checks the second argument first, as Redis does.
func binary(f func(x, y float64) float64) lua.GoFunction {
	return func(s *lua.State) int {
		y := checkNumber(s, 2)
		return push(s, lua.Number(f(checkNumber(s, 1), y)))
	}
}

// signedNaN makes f pass a NaN through, and return C's NaN for an argument outside its domain.
func signedNaN(f func(x float64) float64) func(x float64) float64 {
	return func(x float64) float64 {
		if math.IsNaN(x) {
			return x
		}
		if y := f(x); !math.IsNaN(y) {
			return y
		}
		return libm.Invalid()
	}
}

// remainder is C's fmod, whose result has the sign of x.
func remainder(x, y float64) float64 {
	switch a, b := ToInt64(x), ToInt64(y); {
	case math.IsNaN(x) || math.IsNaN(y):
		return x + y
	case y == 0 || math.IsInf(x, 0):
		return libm.Invalid()
	case float64(a) == x && float64(b) == y: // far faster than math.Mod
		return math.Copysign(float64(a%b), x)
	}
	return math.Mod(x, y)
}

func mathFrexp(s *lua.State) int {
	fraction, exponent := math.Frexp(checkNumber(s, 1))
	s.Push(lua.Number(fraction))
	s.Push(lua.Int(exponent))
	return 2
}

func mathLdexp(s *lua.State) int {
	exponent := checkInt(s, 2)
	return push(s, lua.Number(math.Ldexp(checkNumber(s, 1), exponent)))
}

func mathModf(s *lua.State) int {
	x := checkNumber(s, 1)
	whole, fraction := math.Trunc(x), 0.0
	if !math.IsInf(x, 0) {
		fraction = x - whole
	}
	s.Push(lua.Number(whole))
	s.Push(lua.Number(math.Copysign(fraction, x)))
	return 2
}

func mathMax(s *lua.State) int {
	largest := checkNumber(s, 1)
	for i := 2; i <= s.Top(); i++ {
		if x := checkNumber(s, i); x > largest {
			largest = x
		}
	}
	return push(s, lua.Number(largest))
}

func mathMin(s *lua.State) int {
	smallest := checkNumber(s, 1)
	for i := 2; i <= s.Top(); i++ {
		if x := checkNumber(s, i); x < smallest {
			smallest = x
		}
	}
	return push(s, lua.Number(smallest))
}

// random is the generator of math.random. It is POSIX's lrand48, so a seed gives the same numbers as in Redis.
type random uint64

func (r *random) seed(n int32) { *r = random(uint32(n))<<16 | 0x330e }

// next returns a number in [0, 1).
func (r *random) next() float64 {
	const largest = 1<<31 - 1
	*r = (*r*0x5deece66d + 0xb) & (1<<48 - 1)
	return float64(*r>>17%largest) / largest
}

// draw is math.random.
func (r *random) draw(s *lua.State) int {
	x, low, high := r.next(), 1, 0
	switch s.Top() {
	case 0:
		return push(s, lua.Number(x))
	case 1:
		high = checkInt(s, 1)
	case 2:
		low, high = checkInt(s, 1), checkInt(s, 2)
	default:
		s.Errorf("wrong number of arguments")
	}
	if low > high {
		badArgument(s, s.Top(), "interval is empty")
	}
	return push(s, lua.Number(math.Floor(x*float64(high-low+1))+float64(low)))
}
