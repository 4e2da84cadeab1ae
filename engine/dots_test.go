package engine

import (
	"math/rand/v2"
	"slices"
	"testing"

	"shoal/internal/causal"
)

// Whatever the order in which dots are logged, each is found once, in its newest entry, and counted once.
func TestTheIndexOfDotsTakesAnyOrder(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 2))
	for range 50 {
		var x dotIndex
		want, count := map[causal.Dot]uint32{}, 0
		for off := uint32(1); off < 2000; {
			for range 1 + rng.IntN(100) {
				d := causal.Dot{Actor: causal.Actor(1 + rng.IntN(3)), Seq: 1 + rng.Uint64N(1000)}
				if x.add(d, 7, off) {
					count++
				}
				want[d] = off
				off++
			}
			count -= x.settle()
			found := map[causal.Dot]uint32{}
			for _, e := range x {
				if !slices.IsSortedFunc(e.dots, func(a, b dotAt) int { return bySeq(a, b.seq) }) || len(e.late) > 0 {
					t.Fatal("not in order")
				}
				for _, at := range e.dots {
					found[causal.Dot{Actor: e.actor, Seq: at.seq}] = at.off
				}
			}
			if count != len(want) || x.size() != len(want) || len(found) != len(want) {
				t.Fatalf("%d counted, %d there, want %d", count, x.size(), len(want))
			}
			for d, off := range want {
				if found[d] != off {
					t.Fatalf("%v at %d, want %d", d, found[d], off)
				}
			}
		}
	}
}
