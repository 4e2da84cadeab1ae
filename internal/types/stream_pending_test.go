package types

import (
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// backlog returns a store whose stream has n pending entries of the consumer "slow", and then one of "fast".
func backlog(t *testing.T, n int) *store {
	s := newStore(t)
	s.large = true
	s.say("xgroup|create {k} g $ mkstream")
	for range n + 1 {
		s.do("xadd", "{k}", "*", "f", "v")
	}
	s.say(fmt.Sprint("xreadgroup group g slow count ", n, " streams {k} >; xreadgroup group g fast streams {k} >"))
	return s
}

func TestGroupCommandsDoNotVisitOtherPendingEntries(t *testing.T) {
	small, large := backlog(t, 1000), backlog(t, 10_000)
	for _, command := range []string{
		"xpending {k} g", "xpending {k} g - + 10", "xpending {k} g - + 10 fast", "xpending {k} g - + 10 nobody",
		"xinfo|stream {k}", "xinfo|stream {k} full", "xinfo|groups {k}", "xinfo|consumers {k} g",
		"xreadgroup group g fast streams {k} 0", "xreadgroup group g slow count 10 streams {k} 0",
		"xautoclaim {k} g fast 1000 0 count 10", "xgroup|delconsumer {k} g fast",
	} {
		// The name of each element that a command visits is allocated.
		allocations := func(s *store) float64 {
			row := s.rows["{k}"]
			return testing.AllocsPerRun(2, func() {
				s.say(command)
				s.rows["{k}"] = row
			})
		}
		if few, many := allocations(small), allocations(large); many > 1.5*few {
			t.Errorf("%s: %v allocations, but %v with ten times the pending entries", command, few, many)
		}
	}
}

// A large stream answers from its index, and a flat one from its elements. They must agree after concurrent claims and
// acknowledgements, whether the row was written here, merged from a delta or from a full row, or decoded.
func TestThePendingIndexMatchesTheElements(t *testing.T) {
	for seed := range int64(12) {
		r := rand.New(rand.NewSource(seed))
		a, b := sides(t)
		a.large, b.large = true, true
		a.say("xgroup|create {k} g $ mkstream; xgroup|create {k} gp $")
		for i := range 12 {
			a.say(fmt.Sprint("xadd {k} ", i+1, " f v"))
		}
		meet("{k}", a, b)
		for range 60 {
			s, other := a, b
			if r.Intn(2) == 0 {
				s, other = b, a
			}
			s.now += int64(r.Intn(2))
			group, consumer, id := []string{"g", "gp"}[r.Intn(2)], []string{"x", "xx", "y"}[r.Intn(3)], 1+r.Intn(12)
			s.large = false // keeps the changes, for the delta
			s.say([]string{
				fmt.Sprint("xreadgroup group ", group, " ", consumer, " count 2 streams {k} >"),
				fmt.Sprint("xreadgroup group ", group, " ", consumer, " streams {k} 0"),
				fmt.Sprint("xclaim {k} ", group, " ", consumer, " 0 ", id, " force"),
				fmt.Sprint("xautoclaim {k} ", group, " ", consumer, " 0 ", id, " count 2"),
				fmt.Sprint("xack {k} ", group, " ", id),
				fmt.Sprint("xgroup|delconsumer {k} ", group, " ", consumer),
			}[r.Intn(6)])
			delta, changed := s.rows["{k}"].ToDelta()
			s.large, s.rows["{k}"] = true, s.rows["{k}"].Settled()
			if changed {
				got := other.r.Admit(other.rows["{k}"], delta)
				if got.Changed {
					other.rows["{k}"] = got.Row.Settled().ToLarge(1)
					other.r.Mark(got.Fresh)
				}
			}
			checkPendingIndex(t, s.rows["{k}"])
			checkPendingIndex(t, other.rows["{k}"])
			if r.Intn(4) == 0 {
				s.say(fmt.Sprint("xclaim {k} ", group, " y 0 ", id, " force")) // a write that the other side misses
			} else if r.Intn(3) == 0 {
				meet("{k}", a, b)
			}
		}
	}
}

func checkPendingIndex(t *testing.T, row causal.Row) {
	t.Helper()
	decoded, err := causal.DecodeRow(row.Append(nil))
	if err != nil || !decoded.Large() {
		t.Fatalf("the row is not large, or cannot be decoded: %v", err)
	}
	describe := func(row causal.Row) string {
		s := newStore(t)
		s.rows["{k}"] = row
		return strings.Join([]string{
			s.do("xinfo|stream", "{k}", "full"), s.do("xpending", "{k}", "g"), s.do("xpending", "{k}", "gp"),
			s.do("xpending", "{k}", "g", "3", "9", "4", "x"),
		}, "\n")
	}
	want := describe(row.Flat())
	for _, got := range []string{describe(row), describe(decoded)} {
		if got != want {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	}
}

// An empty argument arrives over the wire as nil.
func TestAConsumerWithoutANameHasOnlyItsOwnEntries(t *testing.T) {
	s := backlog(t, 2)
	s.together(func(space *Space) {
		key, args := []byte("{k}"), [][]byte{[]byte("g"), nil}
		space.Do(Named("xgroup|createconsumer"), key, args)
		if n := space.Do(Named("xgroup|delconsumer"), key, args).Int; n != 0 {
			t.Errorf("%d entries of other consumers were released", n)
		}
	})
}
