package types

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
)

func largeHash(t *testing.T, fields int) *store {
	s := newStore(t)
	s.large = true
	var args []string
	for i := range fields {
		args = append(args, fmt.Sprint("f", i), "0")
	}
	s.do("hset", "k", args[:2]...)
	s.do("hset", "k", args...)
	return s
}

// Consecutive HSETs of a chain share one draft of the tree, but behave as separate commands and leave the old row as it
// was.
func TestChainedHSetsEqualSeparateOnes(t *testing.T) {
	commands := []string{
		"hset F V", "hset F V", "hset F V", "hset F V F V", "hmset F V", "hmset F V", "hset F V F", "hdel F", "hget F",
		"hincrby F V", "expire 100",
	}
	r := rand.New(rand.NewSource(1))
	chained, separate := largeHash(t, 600), largeHash(t, 600)
	chained.call.Rules.Events, separate.call.Rules.Events = HashEvents, HashEvents
	for range 20 {
		var lines, want []string
		var events []Event
		for fields, kinds := 1+r.Intn(900), 1+r.Intn(len(commands)); len(lines) < 80; {
			words := strings.Fields(commands[r.Intn(kinds)])
			for i, w := range words {
				if w == "F" {
					words[i] = fmt.Sprint("f", r.Intn(fields))
				} else if w == "V" {
					words[i] = fmt.Sprint(r.Intn(1000))
				}
			}
			lines = append(lines, strings.Join(words, " "))
			want = append(want, separate.do(words[0], "k", words[1:]...))
			events = append(events, separate.call.Events...)
		}
		old := chained.rows["k"]
		before := old.Flat()
		if c, got := chained.chain(lines...); got != strings.Join(want, " ") || !slices.Equal(c.Events, events) {
			t.Fatalf("%q\ngot  %s %v\nwant %s %v", lines, got, c.Events, want, events)
		}
		if got, want := chained.say("hgetall k"), separate.say("hgetall k"); got != want {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
		if !causal.Same(old.Flat(), before) {
			t.Fatal("the chain has changed the row that it began with")
		}
	}
}

// A chain copies the leaf of each field, but the nodes above only once.
func TestAChainOfHSetsCopiesEachNodeOnce(t *testing.T) {
	const calls = 64
	for _, fields := range []int{3_000, 30_000} {
		s := largeHash(t, fields)
		var chain Chain
		for i := range calls {
			chain.Add(Named("hset"), [][]byte{fmt.Append(nil, "f", i), []byte("1")})
		}
		c := &s.call
		c.Code, c.Args, c.Row, c.Last = chain.Code, chain.Args, s.rows["k"].Settled(), s.rows["k"].Vector[0]
		if n := testing.AllocsPerRun(5, c.Run) / calls; n > 2.5 || len(c.Dots) != calls {
			t.Errorf("%d fields: %.1f allocations per HSET, %d dots", fields, n, len(c.Dots))
		}
	}
}
