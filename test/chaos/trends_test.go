package main

import (
	"math/rand/v2"
	"testing"
)

// A leak is told from noise, from warming up, and from what grows by nothing that matters.
func TestLeakDetection(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for name, c := range map[string]struct {
		at   func(i int) float64
		want bool
	}{
		"noise":             {func(int) float64 { return 1000 + 300*r.Float64() }, false},
		"a leak in noise":   {func(i int) float64 { return 1000 + 300*r.Float64() + 25*float64(i) }, true},
		"warming up":        {func(i int) float64 { return 1000 + 100*float64(min(i, 9)) + 50*r.Float64() }, false},
		"hardly":            {func(i int) float64 { return 1000 + float64(i) }, false},
		"falling":           {func(i int) float64 { return 5000 - 50*float64(i) }, false},
		"nothing, for ever": {func(int) float64 { return 0 }, false},
	} {
		var all []float64
		for i := range 40 {
			all = append(all, c.at(i))
		}
		if got := rising(all, 50); got != c.want {
			t.Errorf("%s: rising %v", name, got)
		}
	}
}
