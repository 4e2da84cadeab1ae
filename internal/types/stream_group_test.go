package types

import (
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

const readNew = "xreadgroup group g x streams k >"

// Each case lists what both sides of a network partition do to one stream and its group, and the resulting state on
// each. Times are omitted, because everything happens at the same instant.
func TestConsumerGroupsMergeAfterNetworkPartition(t *testing.T) {
	const before = "xadd k 1-1 f a; xadd k 2-1 f b; xgroup|create k g 0"
	for _, x := range []struct{ what, before, left, right, look, want string }{
		{"an entry that comes late, with an id below what the group was given, is given",
			before, "xadd k 9-1 f c; " + readNew, "xadd k 3-1 f d", readNew, "[k:[[3-1 [f d]]]]"},
		{"also to a group that begins at the end",
			"xadd k 1-1 f a", "xadd k 9-1 f c; xgroup|create k g $", "xadd k 3-1 f d", readNew, "[k:[[3-1 [f d]]]]"},
		{"also if the other side had added entries before the group began",
			"xadd k 1-1 f a", "xadd k 3-1 f d", "xadd k 9-1 f c; xgroup|create k g $", readNew, "[k:[[3-1 [f d]]]]"},
		{"also after XGROUP SETID to the end",
			before, "xadd k 3-1 f d", "xadd k 9-1 f c; xgroup|setid k g $", readNew, "[k:[[3-1 [f d]]]]"},
		{"a position in the future holds for a coordinator that had not written yet",
			"xadd k 1-1 f a; xgroup|create k g 5-0", "xlen k", "xadd k 3-1 f b; xadd k 6-1 f c", readNew,
			"[k:[[6-1 [f c]]]]"},
		{"so ACKED does not wait for the entries below it",
			"xadd k 1-1 f a; xgroup|create k g 5-0", "xlen k", "xadd k 3-1 f b",
			"xtrim k maxlen 0 acked; xlen k", "0"},
		{"what each side was given of its own is not given again",
			before + "; " + readNew, "xadd k 9-1 f c; " + readNew, "xadd k 3-1 f d; " + readNew, readNew, "(nil)"},
		{"an entry that both sides were given is pending once, with whom it was given last",
			before, readNew, strings.Replace(readNew, " x ", " y ", 1), "xpending k g", "[2 1-1 2-1 [[y 2]]]"},
		{"XCLAIM that XACK had not seen: it stays pending",
			before + "; " + readNew, "xack k g 1-1", "xclaim k g y 0 1-1", "xpending k g - + 9 y", "[[1-1 y 0 2]]"},
		{"XACK of both sides",
			before + "; " + readNew, "xack k g 1-1", "xack k g 2-1", "xpending k g", "[0 (nil) (nil) (nil)]"},
		{"XREADGROUP that XGROUP DESTROY had not seen: the group stays, with what was given there",
			before, "xgroup|destroy k g", "xreadgroup group g x count 1 streams k >", "xpending k g",
			"[1 1-1 1-1 [[x 1]]]"},
		{"XGROUP DESTROY alone",
			before + "; " + readNew, "xgroup|destroy k g", "xadd k 3-1 f d", "xinfo|groups k", "[]"},
		{"XGROUP SETID counts, and not what was read meanwhile",
			before + "; " + readNew, "xgroup|setid k g 0", "xadd k 3-1 f d; " + readNew, readNew,
			"[k:[[1-1 [f a]] [2-1 [f b]] [3-1 [f d]]]]"},
		{"XDEL and XREADGROUP: the entry is pending and gone",
			before, "xdel k 1-1", readNew, "xreadgroup group g x streams k 0", "[k:[[1-1 (nil)] [2-1 [f b]]]]"},
		{"XTRIM and XADD",
			before, "xtrim k maxlen 0", "xadd k 3-1 f d", readNew, "[k:[[3-1 [f d]]]]"},
		{"DEL and XREADGROUP: the group stays, without the entries",
			before, "del k", readNew, "xinfo|groups k",
			"[[name:g consumers:1 pending:2 last-delivered-id:2-1 entries-read:2 lag:0]]"},
		{"a group that has read everything on both sides has no lag",
			before, "xadd k 9-1 f c; " + readNew, "xadd k 3-1 f d; " + readNew, "xinfo|groups k",
			"entries-read:(nil) lag:0"},
		{"its next entry makes the count known again",
			before, "xadd k 9-1 f c; " + readNew, "xadd k 3-1 f d; " + readNew,
			"xadd k * f e; " + readNew + "; xinfo|groups k", "entries-read:5 lag:0"},
		{"its lag is unknown, and not 0, while entries below the last delivered ID are left",
			before, "xadd k 9-1 f c; " + readNew, "xadd k 3-1 f d; " + readNew + "; xadd k 4-1 f e", "xinfo|groups k",
			"entries-read:(nil) lag:(nil)"},
		{"the counts stay known if one side has read all that the other has",
			before, "xadd k 9-1 f c; " + readNew, readNew + "; xadd k 3-1 f d", "xinfo|groups k",
			"entries-read:3 lag:1"},
		{"entries are counted on both sides",
			before, "xadd k 9-1 f c", "xadd k 3-1 f d; xadd k 3-2 f e", "xinfo|stream k", "entries-added:5"},
	} {
		t.Run(x.what, func(t *testing.T) {
			a, b := sides(t)
			a.say(x.before)
			meet("k", a, b)
			b.now++
			a.say(x.left)
			b.now++
			b.say(x.right)
			meet("k", a, b)
			a.now = b.now
			if !causal.Same(a.rows["k"], b.rows["k"]) {
				t.Error("the sides differ")
			}
			if left, right := a.say(x.look), b.say(x.look); !strings.Contains(left, x.want) ||
				!strings.Contains(right, x.want) {
				t.Errorf("%s and %s instead of %s", left, right, x.want)
			}
		})
	}
}

// say runs commands as clients write them and returns the last reply.
func (s *store) say(commands string) (got string) {
	for command := range strings.SplitSeq(commands, "; ") {
		var args [][]byte
		for _, w := range strings.Fields(command) {
			args = append(args, []byte(w))
		}
		code := Named(string(args[0])).Command().For(args).Code
		s.together(func(space *Space) {
			r := Reply{}
			if code.Command().Across != nil {
				r = space.Do(code, nil, args[1:])
			} else {
				r = space.Do(code, args[1], args[2:])
			}
			got = show(r)
		})
	}
	return got
}

// However often two coordinators are partitioned and take new actor IDs, every entry is delivered to the group, and at
// most once by each coordinator.
func TestNoEntryIsMissedAcrossNetworkPartitions(t *testing.T) {
	for seed := range int64(100) {
		r := rand.New(rand.NewSource(seed))
		a, b := sides(t)
		a.large, b.large = seed%2 == 0, seed%2 == 0
		a.say("xgroup|create k g $ mkstream")
		meet("k", a, b)
		given, added := map[string]int{}, 0
		read := func(s *store, count string) {
			reply := s.say("xreadgroup group g x count " + count + " streams k >")
			for _, part := range strings.Split(reply, "[n ")[1:] {
				n, _, _ := strings.Cut(part, "]")
				given[n]++
			}
		}
		for range 60 {
			s := []*store{a, b}[r.Intn(2)]
			switch r.Intn(6) {
			case 0, 1:
				added++
				s.now += int64(r.Intn(3))
				s.say(fmt.Sprint("xadd k * n ", added))
			case 2, 3:
				read(s, "2")
			case 4:
				meet("k", a, b)
			case 5:
				s.r.ActorID += 0x10 // a restart
				s.r.Seq = 0
			}
		}
		meet("k", a, b)
		read(a, "1000")
		for n := range added {
			if times := given[fmt.Sprint(n+1)]; times < 1 || times > 2 {
				t.Fatalf("seed %d: %d was given %d times", seed, n+1, times)
			}
		}
	}
}

// XSETID on one coordinator must not hide the late entries of another that goes on writing.
func TestLateEntriesAreDeliveredAfterARecount(t *testing.T) {
	for _, added := range []string{"5", "50"} {
		a, b := sides(t)
		a.say("xgroup|create k g 0 mkstream; xadd k 1 f a; xadd k 2 f a; xadd k 3 f a; xadd k 4 f a; xdel k 4")
		meet("k", a, b)
		a.say("xadd k 9 f a; " + readNew)
		b.say("xadd k 5 f late")
		meet("k", a, b)
		a.say("xsetid k 9 entriesadded " + added)
		meet("k", a, b)
		b.say("xadd k 10 f b")
		if got := b.say(readNew); got != "[k:[[5-0 [f late]] [10-0 [f b]]]]" {
			t.Errorf("ENTRIESADDED %s: %s", added, got)
		}
		if got := a.say("xinfo|stream k"); !strings.Contains(got, "entries-added:"+added+" ") {
			t.Errorf("ENTRIESADDED %s: %s", added, got)
		}
	}
}

// Each case prepares a stream of n entries, and leaves one entry or more for the group.
func TestAGroupDoesNotVisitDeliveredEntries(t *testing.T) {
	const readOne = "xreadgroup group g x count 1 noack streams k >"
	const readAll = "xreadgroup group g x noack streams k >"
	add := func(s *store, n int) {
		for range n {
			s.do("xadd", "k", "*", "f", "v")
		}
	}
	restart := func(s *store) { s.r.ActorID, s.r.Seq = s.r.ActorID+0x10, 0 }
	for name, prepare := range map[string]func(s *store, n int){
		"after a restart": func(s *store, n int) {
			add(s, n)
			s.say(readAll)
			restart(s)
			add(s, 1)
		},
		"with a backlog from before a restart": func(s *store, n int) {
			add(s, n)
			restart(s)
			add(s, n)
			s.say(fmt.Sprint("xreadgroup group g x noack count ", n/2, " streams k >"))
		},
		"after the last entry before a restart was deleted": func(s *store, n int) {
			add(s, 1)
			s.say(readAll)
			s.say("xdel k " + strings.Trim(s.say("xadd k * f v"), `"`))
			restart(s)
			add(s, n)
			s.say(readAll)
			add(s, 1)
		},
	} {
		// The name of each element that a command visits is allocated.
		allocations := func(n int) float64 {
			s := newStore(t)
			s.large = true
			s.say("xgroup|create k g $ mkstream")
			prepare(s, n)
			row := s.rows["k"]
			return testing.AllocsPerRun(2, func() {
				if s.say(readOne) == "(nil)" {
					t.Errorf("%s: no entry", name)
				}
				s.rows["k"] = row
			})
		}
		if few, many := allocations(300), allocations(3000); many > 1.5*few {
			t.Errorf("%s: %v allocations, but %v with ten times the entries", name, few, many)
		}
	}
}

// Errors name a key as its client does, in databases other than 0, too.
func TestErrorsOfGroupsNameTheKey(t *testing.T) {
	s := newStore(t)
	key := string(ring.InDatabase(3, []byte("jobs")))
	for _, said := range []string{s.do("xautoclaim", key, "g", "c", "0", "1-1"), s.do("xpending", key, "g")} {
		if said != "NOGROUP No such key 'jobs' or consumer group 'g'" {
			t.Errorf("%q", said)
		}
	}
}

// An empty argument arrives over the wire as nil, and is a valid group name.
func TestAGroupMayHaveNoName(t *testing.T) {
	args := [][]byte{[]byte("group"), nil, []byte("c"), []byte("streams"), []byte("k"), []byte(">")}
	if r, errText := parseXreadOptions(args, true); errText != "" || len(r.keys) != 1 {
		t.Errorf("%q", errText)
	}
	if _, errText := parseXreadOptions(args[3:], true); errText != "ERR Missing GROUP option for XREADGROUP" {
		t.Errorf("%q", errText)
	}
}
