package libm

import (
	"math"
	"math/big"
	"strconv"
	"testing"
)

func TestExactResultsAreExact(t *testing.T) {
	for n := -300; n <= 300; n++ {
		power, _ := strconv.ParseFloat("1e"+strconv.Itoa(n), 64)
		if got := Log10(power); got != float64(n) {
			t.Errorf("Log10(1e%d) = %v", n, got)
		}
		if got := Pow(10, float64(n)); got != power && n != 23 { // 1e23 lies exactly between two float64s
			t.Errorf("Pow(10, %d) = %v", n, got)
		}
		if got := Pow(2, float64(3*n)); got != math.Ldexp(1, 3*n) {
			t.Errorf("Pow(2, %d) = %v", 3*n, got)
		}
		if x := float64(n); Pow(x*x, 0.5) != math.Abs(x) || Pow(x, 5) != x*x*x*x*x {
			t.Errorf("a power of %d is inexact", n)
		}
	}
}

func TestPowersAreRoundedToNearest(t *testing.T) {
	for i := 1; i < 200; i++ {
		x := 0.0371 * float64(i)
		exact := big.NewFloat(1).SetPrec(4000)
		for n := 1.0; n < 40; n++ {
			if want, _ := exact.Mul(exact, big.NewFloat(x)).Float64(); Pow(x, n) != want {
				t.Errorf("Pow(%v, %v) = %v, want %v", x, n, Pow(x, n), want)
			}
		}
	}
}

func TestSpecialValues(t *testing.T) {
	inf := math.Inf(1)
	for i, c := range []struct{ got, want float64 }{
		{Exp(0), 1}, {Exp(1), math.E}, {Exp(inf), inf}, {Exp(-inf), 0}, {Exp(709.9), inf}, {Exp(-745), 5e-324},
		{Log(1), 0}, {Log(2), math.Ln2}, {Log(0), -inf}, {Log(inf), inf}, {Log(-1), Invalid()}, {Log10(0), -inf},
		{Pow(0, -1), inf}, {Pow(-8, 1./3), Invalid()}, {Pow(-1, 1e300), 1}, {Pow(2, 1024), inf}, {Pow(0.5, inf), 0},
	} {
		if math.Float64bits(c.got) != math.Float64bits(c.want) {
			t.Errorf("case %d: got %v, want %v", i, c.got, c.want)
		}
	}
}
