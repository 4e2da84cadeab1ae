package types

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// renamedSums is a history of two sides that increment one field of two keys, rename the first key to the second, and
// merge. Each increment adds a bit of its own.
type renamedSums struct {
	sides [2]*store
	// added has the bits of all increments, and replaced those that a RENAME found in its destination.
	added, replaced uint64
	steps           []string
}

var renamedKeys = [2]string{"{k}current", "{k}previous"}

func sumOf(s *store, key string) uint64 {
	sum, _ := strconv.ParseUint(strings.Trim(s.say("hget "+key+" f"), `"`), 10, 64)
	return sum
}

func (h *renamedSums) run(side int, command string) {
	h.steps = append(h.steps, fmt.Sprintf("%d: %s", side, command))
	h.sides[side].say(command)
}

func (h *renamedSums) step(r *rand.Rand) {
	side := r.IntN(2)
	for _, s := range h.sides {
		s.now++
	}
	switch n := r.IntN(10); {
	case n < 5:
		bit := h.added + 1
		h.added |= bit
		h.run(side, fmt.Sprintf("hincrby %s f %d", renamedKeys[r.IntN(2)], bit))
	case n < 8:
		if from, to := renamedKeys[0], renamedKeys[1]; sumOf(h.sides[side], from) != 0 {
			h.replaced |= sumOf(h.sides[side], to)
			h.run(side, "rename "+from+" "+to)
		}
	default:
		h.merge()
	}
}

func (h *renamedSums) merge() {
	h.steps = append(h.steps, "merge")
	for _, key := range renamedKeys {
		meet(key, h.sides[0], h.sides[1])
	}
}

func TestARenameLosesOnlyTheIncrementsThatItReplaces(t *testing.T) {
	for seed := range uint64(4000) {
		r := rand.New(rand.NewPCG(seed, 0))
		a, b := sides(t)
		a.large, b.large = seed%2 == 0, seed%2 == 0
		h := renamedSums{sides: [2]*store{a, b}}
		for range 16 {
			h.step(r)
		}
		h.merge()
		kept := sumOf(a, renamedKeys[0]) | sumOf(a, renamedKeys[1])
		if lost := h.added &^ h.replaced &^ kept; lost != 0 || kept > h.added {
			t.Fatalf("seed %d: %b is left, and %b is lost, after %s", seed, kept, lost, strings.Join(h.steps, "; "))
		}
	}
}
