package script

import (
	"math"

	lua "github.com/yuin/gopher-lua"
)

func (m *Machine) math() *lua.LTable {
	functions := map[string]function{
		"atan2": oftwo(math.Atan2), "fmod": oftwo(math.Mod), "mod": oftwo(math.Mod), "pow": oftwo(power),
		"frexp": mathFrexp, "ldexp": mathLdexp, "max": mathMax, "min": mathMin, "modf": mathModf, "random": mathRandom,
		"randomseed": mathRandomSeed,
	}
	for name, f := range map[string]func(float64) float64{ // order-free: each goes to its own name
		"abs": math.Abs, "acos": math.Acos, "asin": math.Asin, "atan": math.Atan, "ceil": math.Ceil, "cos": math.Cos,
		"cosh": math.Cosh,
		"deg":  func(x float64) float64 { return x / (math.Pi / 180) }, "exp": math.Exp, "floor": math.Floor,
		"log": math.Log, "log10": math.Log10,
		"rad": func(x float64) float64 { return x * (math.Pi / 180) }, "sin": math.Sin, "sinh": math.Sinh,
		"sqrt": math.Sqrt, "tan": math.Tan,
		"tanh": math.Tanh,
	} {
		functions[name] = func(a args) int { return a.push(f(a.num(1))) }
	}
	t := m.library(functions)
	t.RawSetString("pi", lua.LNumber(math.Pi))
	t.RawSetString("huge", lua.LNumber(math.Inf(1)))
	return t
}

func oftwo(f func(x, y float64) float64) function {
	return func(a args) int { return a.push(f(a.num(1), a.num(2))) }
}

func power(x, y float64) float64 { return math.Pow(x, y) }

// modulo is Lua's %, whose sign is that of y.
func modulo(x, y float64) float64 { return x - math.Floor(x/y)*y }

func mathFrexp(a args) int {
	fraction, exponent := math.Frexp(a.num(1))
	a.push(fraction)
	return 1 + a.push(float64(exponent))
}

func mathLdexp(a args) int { return a.push(math.Ldexp(a.num(1), a.int(2))) }

func mathModf(a args) int {
	x := a.num(1)
	whole := math.Trunc(x)
	a.push(whole)
	if math.IsInf(x, 0) {
		return 1 + a.push(0)
	}
	return 1 + a.push(x-whole)
}

func mathMax(a args) int {
	most := a.num(1)
	for i := 2; i <= a.GetTop(); i++ {
		if x := a.num(i); x > most {
			most = x
		}
	}
	return a.push(most)
}

func mathMin(a args) int {
	least := a.num(1)
	for i := 2; i <= a.GetTop(); i++ {
		if x := a.num(i); x < least {
			least = x
		}
	}
	return a.push(least)
}

// random is the generator of math.random: that of C's lrand48, which Redis brings along so that it is the same
// everywhere.
type random uint64

func (r *random) seed(n int32) { *r = random(uint32(n))<<16 | 0x330e }

// next is 31 random bits.
func (r *random) next() int64 {
	*r = (*r*0x5deece66d + 0xb) & (1<<48 - 1)
	return int64(*r >> 17)
}

func mathRandom(a args) int {
	if a.m.run == nil {
		a.fail("math.random can only be called inside a script invocation")
	}
	const most = 1<<31 - 1
	r := float64(a.m.rand.next()%most) / most
	switch a.GetTop() {
	case 0:
		return a.push(r)
	case 1:
		high := a.int(1)
		if high < 1 {
			a.bad(1, "interval is empty")
		}
		return a.push(math.Floor(r*float64(high)) + 1)
	case 2:
		low, high := a.int(1), a.int(2)
		if low > high {
			a.bad(2, "interval is empty")
		}
		return a.push(math.Floor(r*float64(high-low+1)) + float64(low))
	}
	a.fail("wrong number of arguments")
	return 0
}

func mathRandomSeed(a args) int {
	if a.m.run == nil {
		a.fail("math.randomseed can only be called inside a script invocation")
	}
	a.m.rand.seed(int32(a.int(1)))
	return 0
}
