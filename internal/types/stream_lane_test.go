package types

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// addInLane runs XADD on the key k as a coordinator with that lane, and returns the ID.
func (s *store) addInLane(lane Lane, id, value string) string {
	c := s.try("xlen", "k")
	c.Code, c.Args, c.Lane = Named("xadd"), [][]byte{[]byte(id), []byte("f"), []byte(value)}, lane
	c.Run()
	s.keep(c)
	return strings.Trim(show(c.Reply), `"`)
}

func TestStreamIDsOfEachLane(t *testing.T) {
	s := newStore(t)
	for _, x := range []struct {
		lane     Lane
		id, want string
	}{
		{0, "5-*", "5-0"},
		{0, "5-*", "5-1"},
		{2, "5-*", "5-10000000000002"},
		{2, "5-*", "5-10000000010002"},
		{1, "5-*", "5-10000000020001"},
		{0, "5-*", "5-10000000030000"},
		{0, "6-*", "6-0"},
		{2, "6-1", "6-1"},
		{2, "*", "1700000000000-10000000000002"},
		{0, "1700000000000-18446744073709551614", "1700000000000-18446744073709551614"},
		{2, "*", "1700000000000-18446744073709551615"},
		{2, "*", "1700000000001-10000000000002"},
	} {
		if got := s.addInLane(x.lane, x.id, "v"); got != x.want {
			t.Fatalf("XADD %s in lane %d: %s instead of %s", x.id, x.lane, got, x.want)
		}
	}
}

// Three coordinators add entries in one millisecond, after an entry of any of them. In every merge order, a consumer
// that deletes what it has read gets each entry once.
func TestConcurrentEntriesInEveryMergeOrder(t *testing.T) {
	for lastLane := range Lane(3) {
		var merged causal.Row
		for i, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
			reader := newStore(t)
			reader.addInLane(lastLane, "*", "old")
			reader.say("xgroup|create k g $")
			var writers [3]*store
			for lane := range writers {
				w := newStore(t)
				w.r.ActorID, writers[lane] = causal.Actor(0xb+lane), w
				meet("k", reader, w)
				for n := range 3 {
					w.addInLane(Lane(lane), "*", fmt.Sprint(lane, "/", n))
				}
			}
			for _, lane := range order {
				meet("k", reader, writers[lane])
			}
			if i > 0 && !causal.Same(merged, reader.rows["k"]) {
				t.Errorf("order %v gives another stream", order)
			}
			merged = reader.rows["k"]
			got := map[string]bool{}
			for range 9 {
				reply := reader.say("xreadgroup group g x count 1 streams k >")
				id, value, _ := strings.Cut(strings.TrimPrefix(reply, "[k:[["), " ")
				got[value] = true
				if reader.say("xdel k "+id) != "1" {
					t.Fatalf("order %v: the consumer read %s", order, reply)
				}
			}
			if len(got) != 9 {
				t.Errorf("order %v: the consumer got %v", order, got)
			}
		}
	}
}
