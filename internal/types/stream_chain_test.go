package types

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"
)

// Consecutive XADDs of a chain share one open stream, but behave as separate commands.
func TestChainedXAddsEqualSeparateOnes(t *testing.T) {
	commands := []string{
		"xadd * f v", "xadd * f v", "xadd maxlen ~ 50 * f v", "xadd maxlen 300 * f v", "xadd nomkstream * f v",
		"xadd maxlen ~ 0 limit 150 * f v", fmt.Sprint("xadd minid ~ ", testNow+2, " * f v"),
		fmt.Sprint("xadd ", testNow+3, "-* f v"), "xadd 1-1 f v", "xadd * f v odd", "xadd maxlen x * f v", "xlen",
	}
	for seed := range int64(10) {
		r := rand.New(rand.NewSource(seed))
		chained, separate := newStore(t), newStore(t)
		chained.large = seed%2 == 0
		chained.call.Rules.Events, separate.call.Rules.Events = StreamEvents, StreamEvents
		for range 8 {
			var lines, want []string
			var events []Event
			reads := false
			for range 1 + r.Intn(80) {
				lines = append(lines, commands[r.Intn(len(commands))])
				words := strings.Fields(lines[len(lines)-1])
				want = append(want, separate.do(words[0], "k", words[1:]...))
				events, reads = append(events, separate.call.Events...), reads || separate.call.ReadsState
			}
			c, got := chained.chain(lines...)
			if got != strings.Join(want, " ") || !slices.Equal(c.Events, events) || c.ReadsState != reads {
				t.Fatalf("seed %d: %q\ngot  %s %v %v\nwant %s %v %v", seed, lines, got, c.Events, c.ReadsState, want,
					events, reads)
			}
			const describe = "xinfo|stream k full count 0"
			if got, want := chained.say(describe), separate.say(describe); got != want {
				t.Fatalf("seed %d:\ngot  %s\nwant %s", seed, got, want)
			}
			chained.now++
			separate.now++
		}
	}
}

// An exact MAXLEN must not miss an acknowledged entry, wherever it is in a chain.
func TestAChainOfXAddsReadsAQuorumIfOneOfThemMust(t *testing.T) {
	s := newStore(t)
	s.large = true
	s.do("xadd", "k", "*", "f", "v")
	const blind, exact = "xadd maxlen ~ 5 * f v", "xadd maxlen 5 * f v"
	for _, lines := range [][]string{{blind, blind}, {exact, blind}, {blind, exact, blind}} {
		if c, _ := s.chain(lines...); c.ReadsState != slices.Contains(lines, exact) {
			t.Errorf("%q: ReadsState is %v", lines, c.ReadsState)
		}
	}
}

// MAXLEN ~ leaves an incomplete run, and must not visit its entries.
func TestAnApproximateTrimVisitsOnlyWhatItRemoves(t *testing.T) {
	s := newStore(t)
	s.large = true
	for range 199 {
		s.do("xadd", "k", "*", "f", "v")
	}
	allocations := func(keep string) float64 {
		return testing.AllocsPerRun(2, func() { s.try("xtrim", "k", "maxlen", "~", keep) })
	}
	if few, many := allocations("190"), allocations("100"); many > few {
		t.Errorf("%v allocations with 9 entries too many, but %v with 99", few, many)
	}
}
