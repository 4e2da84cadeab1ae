package libm

import "math"

// wide is a number with twice the precision of a float64: the sum of hi and a much smaller lo.
type wide struct{ hi, lo float64 }

// sum returns a + b without rounding.
func sum(a, b float64) wide {
	s := a + b
	fromB := s - a
	return wide{s, (a - (s - fromB)) + (b - fromB)}
}

// product returns a * b without rounding.
func product(a, b float64) wide {
	p := float64(a * b) // the conversion keeps the compiler from fusing this with a later addition
	return wide{p, math.FMA(a, b, -p)}
}

func (x wide) add(y wide) wide {
	s := sum(x.hi, y.hi)
	return sum(s.hi, s.lo+(x.lo+y.lo))
}

func (x wide) mul(y wide) wide {
	p := product(x.hi, y.hi)
	return sum(p.hi, p.lo+(x.hi*y.lo+x.lo*y.hi))
}

func (x wide) scale(f float64) wide { return x.mul(wide{hi: f}) }

func (x wide) div(y wide) wide {
	q := x.hi / y.hi
	return sum(q, x.add(y.scale(-q)).hi/y.hi)
}

// logSeries returns the logarithm of an x between 0.5 and 2, as 2 atanh((x-1)/(x+1)). It is slow, and fills tables.
func logSeries(x float64) wide {
	z := sum(x, -1).div(sum(x, 1))
	total, power, square := z, z, z.mul(z)
	for n := 3.0; math.Abs(power.hi) > 1e-34; n += 2 {
		power = power.mul(square)
		total = total.add(power.div(wide{hi: n}))
	}
	return total.scale(2)
}

// expSeries returns e to the power of an x between 0 and 1. It is slow, and fills tables.
func expSeries(x wide) wide {
	total, term := wide{hi: 1}, wide{hi: 1}
	for n := 1.0; term.hi > 1e-34; n++ {
		term = term.mul(x).div(wide{hi: n})
		total = total.add(term)
	}
	return total
}
