package libm

import "math"

const (
	logSteps = 128 // table entries per unit of the mantissa
	expSteps = 64  // table entries per power of two
)

var (
	ln2    = logSeries(2)
	log10e = wide{hi: 1}.div(ln2.scale(3).add(logSeries(1.25)))

	// logTable[i] has a factor that brings a mantissa near i/logSteps close to 1, and minus the factor's logarithm.
	logTable = func() (table [logSteps*3/2 + 1]logEntry) {
		for i := logSteps * 3 / 4; i < len(table); i++ {
			factor := logSteps / float64(i)
			table[i] = logEntry{factor, logSeries(factor).scale(-1)}
		}
		return table
	}()

	// expTable[i] is 2 to the power of i/expSteps.
	expTable = func() (table [expSteps]wide) {
		for i := range table {
			table[i] = expSeries(ln2.scale(float64(i) / expSteps))
		}
		return table
	}()
)

type logEntry struct {
	factor float64
	log    wide
}

// log returns the natural logarithm of a positive, finite x.
func log(x float64) wide {
	mantissa, exponent := math.Frexp(x)
	if mantissa < 0.75 {
		mantissa, exponent = 2*mantissa, exponent-1
	}
	entry := &logTable[int(mantissa*logSteps+0.5)]
	p := product(mantissa, entry.factor)
	r := p.hi - 1
	square := product(r, r)
	tail := r * square.hi * (1./3 - r*(1./4-r*(1./5-r*(1./6-r*(1./7-r*(1./8-r*(1./9-r/10)))))))
	near := sum(r, -square.hi/2)
	near.lo += tail - square.lo/2 + p.lo*(1-r+square.hi)
	return ln2.scale(float64(exponent)).add(entry.log).add(near)
}

// exp returns e to the power of x.
func exp(x wide) float64 {
	switch {
	case x.hi > 710:
		return math.Inf(1)
	case x.hi < -746:
		return 0
	}
	n := math.RoundToEven(x.hi * (expSteps / math.Ln2))
	rest := x.add(ln2.scale(-n / expSteps))
	r := rest.hi
	near := sum(1, r)
	near.lo += rest.lo + r*r*(1./2+r*(1./6+r*(1./24+r*(1./120+r*(1./720+r/5040)))))
	near = sum(near.hi, near.lo)
	return math.Ldexp(expTable[int(n)&(expSteps-1)].mul(near).hi, int(math.Floor(n/expSteps)))
}

// Invalid is the result of an invalid operation on x86-64: a NaN with the sign bit set.
func Invalid() float64 { return math.Copysign(math.NaN(), -1) }

func positiveFinite(x float64) bool { return x > 0 && x <= math.MaxFloat64 }

// Log returns the natural logarithm of x.
func Log(x float64) float64 {
	switch {
	case positiveFinite(x):
		return log(x).hi
	case x < 0:
		return Invalid()
	case x == 0:
		return math.Inf(-1)
	}
	return x
}

// Log10 returns the decimal logarithm of x.
func Log10(x float64) float64 {
	switch {
	case positiveFinite(x):
		return log(x).mul(log10e).hi
	case x < 0:
		return math.NaN() // unlike that of Log, it is positive in C
	}
	return Log(x)
}

// Exp returns e to the power of x.
func Exp(x float64) float64 {
	if math.IsNaN(x) {
		return x
	}
	return exp(wide{hi: x})
}

// Pow returns x to the power of y.
func Pow(x, y float64) float64 {
	switch {
	case y == 2:
		return x * x
	case y == 0 || x == 1:
		return 1
	case math.IsNaN(x):
		return x
	case math.IsNaN(y):
		return y
	case !positiveFinite(math.Abs(x)) || math.Abs(y) > 1e300:
		return math.Pow(x, y)
	case x > 0:
		return exp(log(x).scale(y))
	case y != math.Trunc(y):
		return Invalid()
	case y/2 != math.Trunc(y/2):
		return -exp(log(-x).scale(y))
	}
	return exp(log(-x).scale(y))
}
