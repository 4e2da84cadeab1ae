package causal

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Dots in random order, as in a full sync, give the same clock at every moment as any other order, and only a few of
// them are buffered.
func TestDotsInRandomOrder(t *testing.T) {
	const dots = 4000
	rng := rand.New(rand.NewPCG(4, 4))
	var c Clock
	want, waited := map[Dot]bool{}, 0
	for i, n := range rng.Perm(3 * dots) {
		d := Dot{Actor(1 + n%3), uint64(1 + n/3)}
		if !c.Add(d) || c.Add(d) {
			t.Fatalf("%v is new once", d)
		}
		want[d] = true
		waited = max(waited, len(c.buffered))
		base := uint64(0)
		for want[Dot{d.Actor, base + 1}] {
			base++
		}
		if c.Base(d.Actor) != base {
			t.Fatalf("base %d of %d, want %d", c.Base(d.Actor), d.Actor, base)
		}
		if other := (Dot{Actor(1 + rng.IntN(3)), 1 + rng.Uint64N(dots)}); c.Contains(other) != want[other] {
			t.Fatalf("%v: %v", other, !want[other])
		}
		if i%2000 == 0 { // a look at the runs changes nothing
			copied := c.Clone()
			if !copied.Equal(&c) || copied.Len() != uint64(len(want)) {
				t.Fatalf("%d dots, want %d", copied.Len(), len(want))
			}
		}
	}
	if waited < 10 || waited > 100 {
		t.Errorf("%d dots waited", waited)
	}
	if !slices.EqualFunc(c.list(), []Entry{{Actor: 1, Base: dots}, {Actor: 2, Base: dots}, {Actor: 3, Base: dots}},
		func(a, b Entry) bool { return a.Actor == b.Actor && a.Base == b.Base && len(a.Above) == 0 }) {
		t.Errorf("%v", c.list())
	}
}

// Cut and Add, in random order, keep an exact set of dots.
func TestCuts(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	for range 50 {
		var c Clock
		want := map[Dot]bool{}
		for range 600 {
			d := Dot{Actor(1 + rng.IntN(2)), 1 + rng.Uint64N(1000)}
			if rng.IntN(100) > 0 {
				if c.Add(d) == want[d] {
					t.Fatalf("added %v, had it %v", d, want[d])
				}
				want[d] = true
				continue
			}
			gone := uint64(0)
			for w := range want {
				if w.Actor == d.Actor && w.Seq <= d.Seq {
					delete(want, w)
					gone++
				}
			}
			if got := c.RemoveUpTo(d.Actor, d.Seq); got != gone || c.Len() != uint64(len(want)) {
				t.Fatalf("cut %d, want %d; %d left of %d", got, gone, c.Len(), len(want))
			}
		}
		back, err := DecodeClock(c.Append(nil))
		if err != nil || !back.Equal(&c) {
			t.Fatal(err, "came back otherwise")
		}
	}
}
