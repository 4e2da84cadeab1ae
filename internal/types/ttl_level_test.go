package types

import (
	"math/rand"
	"testing"

	"shoal/ring"
)

// newOwnersAtLevelChange returns owners of a collection, of which a has not learned of feature level 3 yet.
func newOwnersAtLevelChange(newOwners func() *owners) *owners {
	o := newOwners()
	o.stores[0].call.Rules.Level = ring.Level2
	o.play("a write; meet")
	return o
}

func forEachCollection(t *testing.T, run func(o func() *owners)) {
	forEachType(t, func(newOwners func() *owners) {
		if newOwners().write != "incr k" {
			run(newOwners)
		}
	})
}

func TestTTLsOfTwoFeatureLevelsMergeInEveryOrder(t *testing.T) {
	const in100, in500 = "pexpireat k 1700000000100", "pexpireat k 1700000000500"
	for steps, want := range map[string]int64{
		"b " + in100 + "; a " + in500 + "; c write":                 100,
		"a " + in500 + "; b " + in100 + "; c write":                 100,
		"b " + in100 + "; a persist k; c write":                     100,
		"b " + in100 + "; meet; a " + in500 + "; c write":           500,
		"b " + in100 + "; meet; a persist k; c write":               neverExpires,
		"b " + in100 + "; a " + in500 + "; meet; a " + in500:        500,
		"a " + in500 + "; meet; b persist k; a " + in100 + "; meet": neverExpires,
	} {
		t.Run(steps, func(t *testing.T) {
			forEachCollection(t, func(newOwners func() *owners) {
				o := newOwnersAtLevelChange(newOwners)
				o.play(steps)
				o.mergeInEveryOrder()
				o.meet()
				if got := o.deadline(); got != want {
					o.t.Fatalf("the deadline is %d instead of %d", got, want)
				}
			})
		})
	}
}

func TestTTLsOfTwoFeatureLevelsConverge(t *testing.T) {
	steps := []string{"write", "write", "write", "pexpire k 2000", "pexpire k 9000", "persist k", "del k"}
	forEachCollection(t, func(newOwners func() *owners) {
		for seed := range int64(60) {
			o, r := newOwnersAtLevelChange(newOwners), rand.New(rand.NewSource(seed))
			for range 12 {
				i := r.Intn(3)
				if x := r.Intn(len(steps) + 2); x < len(steps) {
					o.play(string(rune('a'+i)) + " " + steps[x])
				} else {
					o.stores[(i+1+r.Intn(2))%3].receive(o.stores[i].rows["k"].Flat())
				}
			}
			o.mergeInEveryOrder()
		}
	})
}
