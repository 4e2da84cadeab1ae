package lua

import "math"

// Pow is Lua's ^ operator. C's pow rounds correctly in almost all cases, whereas math.Pow can be wrong in the last
// digits, so finite results are computed with twice the precision of a float64.
func Pow(x, y float64) float64 {
	switch {
	case y == 2:
		return x * x
	case x == 1 || y == 0:
		return 1
	case math.IsNaN(x):
		if math.Abs(math.Mod(y, 2)) == 1 {
			return math.Abs(x) // C treats the sign of NaN as that of a negative base
		}
		return x
	case math.IsNaN(y):
		return y
	case x == 0 || math.IsInf(x, 0) || math.IsInf(y, 0):
		return math.Pow(x, y)
	case x < 0 && y != math.Floor(y):
		return math.Float64frombits(0xfff8 << 48) // prints as -nan
	case y == 0.5:
		return math.Sqrt(x)
	case y > 0 && y <= 64 && y == math.Floor(y) && math.Abs(x) < 1e4 && math.Abs(x) > 1e-4:
		return integerPower(x, int(y))
	case x < 0 && math.Mod(y, 2) != 0:
		return -positivePower(-x, y)
	}
	return positivePower(math.Abs(x), y)
}

func integerPower(x float64, n int) float64 {
	result, square := wide{1, 0}, wide{x, 0}
	for ; n > 1; n >>= 1 {
		if n&1 == 1 {
			result = result.times(square)
		}
		square = square.times(square)
	}
	return result.times(square).high
}

// positivePower returns exp(y * log(x)) for a finite x > 0.
func positivePower(x, y float64) float64 {
	fraction, exponent := math.Frexp(x)
	if fraction < math.Sqrt2/2 {
		fraction, exponent = 2*fraction, exponent-1
	}
	// One step of Newton's method doubles the precision of the logarithm.
	guess := math.Log(fraction)
	logarithm := expMinusOne(wide{-guess, 0}).times(wide{fraction, 0}).plus(wide{fraction - 1, 0})
	logarithm = logarithm.plus(wide{guess, 0}).plus(ln2.times(wide{float64(exponent), 0}))
	if rough := logarithm.high * y; rough > 720 {
		return math.Inf(1)
	} else if rough < -760 {
		return 0
	}
	z := logarithm.times(wide{y, 0})
	twos := math.Round(z.high / math.Ln2)
	return math.Ldexp(expMinusOne(z.plus(ln2.times(wide{-twos, 0}))).plus(wide{1, 0}).high, int(twos))
}

// expMinusOne returns exp(z) - 1 for |z| < 0.4. It sums the Taylor series for z/256, and then doubles the argument
// eight times.
func expMinusOne(z wide) wide {
	z = wide{z.high / 256, z.low / 256}
	const factorial = 40320 // 8!, which makes all coefficients integers
	sum := wide{1, 0}
	for _, coefficient := range [...]float64{8, 56, 336, 1680, 6720, 20160, factorial} {
		sum = sum.times(z).plus(wide{coefficient, 0})
	}
	sum = sum.times(z)
	quotient := sum.high / factorial
	sum = normalize(quotient, (math.FMA(-quotient, factorial, sum.high)+sum.low)/factorial)
	for range 8 {
		sum = sum.times(sum.plus(wide{2, 0}))
	}
	return sum
}

// wide is the number high + low, where low is smaller than the last digit of high.
type wide struct{ high, low float64 }

var ln2 = wide{math.Ln2, math.Ln2 - 0x1.62e42fefa39efp-1}

func normalize(high, low float64) wide {
	sum := high + low
	return wide{sum, low - (sum - high)}
}

func (a wide) plus(b wide) wide {
	sum := a.high + b.high
	part := sum - a.high
	return normalize(sum, (a.high-(sum-part))+(b.high-part)+a.low+b.low)
}

func (a wide) times(b wide) wide {
	product := float64(a.high * b.high)
	return normalize(product, math.FMA(a.high, b.high, -product)+float64(a.high*b.low)+float64(a.low*b.high))
}
