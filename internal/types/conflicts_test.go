package types

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/conflict"
)

// conflictsOf returns the reply of CONFLICTS GET k, and a text of it such as "field a: 4 3".
func (s *store) conflictsOf() (context string, list []conflict.Conflict, text string) {
	s.t.Helper()
	c := &s.call
	s.try("exists", "k")
	c.Code = Named("conflicts|get")
	c.Run()
	sealed, list, err := DecodeConflicts(c.Reply.Value)
	if err != nil {
		s.t.Fatal(err)
	}
	var lines []string
	for _, x := range list {
		line := x.Kind.String()
		if x.Kind == conflict.Field || x.Kind == conflict.Score {
			line += " " + string(x.Element)
		}
		line += ":"
		for _, r := range x.Rivals {
			line += " " + string(r.Value)
			if r.Deleted {
				line += "(deleted)"
			}
		}
		lines = append(lines, line)
	}
	row := s.rows["k"]
	if len(list) > 0 && !row.MayHaveConflict() {
		s.t.Errorf("the row is not counted, although it has %q", lines)
	}
	return string(sealed), list, strings.Join(lines, "; ")
}

func (s *store) keepRival(args ...string) string {
	s.t.Helper()
	c := &s.call
	s.try("exists", "k")
	c.Code, c.Args = Named("conflicts|keep"), nil
	for _, arg := range args {
		c.Args = append(c.Args, []byte(arg))
	}
	c.Run()
	s.keep(c)
	return show(c.Reply)
}

func TestWritesThatMergeAreNoConflicts(t *testing.T) {
	for _, x := range []savedCase{
		{left: "set a", right: "set a ex 100"},
		{before: "set 5", left: "incr", right: "incrby 10"},
		{before: "incr", left: "set 5", right: "incr"},
		{before: "incr", left: "del; incr"},
		{before: "incr; expire 100", left: "del; set a"},
		{left: "pfadd a", right: "pfadd b"},
		{before: "sadd a b", left: "sadd c; srem a", right: "sadd c d"},
		{before: "hset a 1", left: "hset a 2 b 1", right: "hset a 2 c 1"},
		{before: "hset a 1 b 1", left: "hincrby a 1; hincrby c 1", right: "hincrby a 2; hincrby c 5; hdel b"},
		{before: "hset a 1", left: "hexpire 100 fields 1 a", right: "hexpire 200 fields 1 a"},
		{before: "hset a 1", left: "hexpire 100 fields 1 a", right: "hset a 2"},
		{before: "zadd 1 a", left: "zincrby 1 a", right: "zincrby 2 a"},
		{before: "rpush a", left: "lpop", right: "rpush b"},
		{before: "xadd 1-1 f v; xgroup|create g 0", left: "xadd 2-1 f v", right: "xadd 2-1 f w"},
		{before: "set a", left: "del", right: "del"},
		{before: "set a", left: "del", right: "expire 100"},
		{before: "hset a 1", left: "del; sadd b"},
	} {
		for _, large := range []bool{false, true} {
			s, _ := x.saved(t, large)
			row := s.rows["k"]
			if _, _, text := s.conflictsOf(); text != "" || row.MayHaveConflict() {
				t.Errorf("%+v, large %v: got %q, or the row is counted", x, large, text)
			}
		}
	}
}

// Each rival of a key's only conflict is kept in turn.
func TestEveryKindOfConflictIsListedAndResolved(t *testing.T) {
	for _, x := range []struct {
		before, left, right, listed string
		kept                        []string // reads after each rival is kept
	}{
		{"", "set a ex 100", "set b", "value: b a", []string{`get => "b"; ttl => -1`, `get => "a"; ttl => 100`}},
		{"", "set 5; incr", "set 7", "value: 8 6", []string{`get => "8"`, `get => "6"; incr => 7`}},
		{"", "incrby 3", "set b", "value: b 3", []string{`get => "b"; siblings => 1`, `get => "3"; incr => 4`}},
		{"hset a 1 b 1; expire 500", "hset a 2", "hsetex ex 100 fields 1 a 3", "field a: 3 2", []string{
			`hget a => "3"; httl fields 1 a => [100]; ttl => 500`, `hget a => "2"; hlen => 2; ttl => 500`}},
		{"hset a 1", "hincrby a 1", "hset a 7", "field a: 7 2", []string{`hget a => "7"`, `hincrby a 1 => 3`}},
		{"zadd 1 a 2 b", "zadd 1.5 a", "zadd 3 a", "score a: 3 1.5", []string{
			"zrange 0 -1 withscores => [b:2 a:3]", "zrange 0 -1 withscores => [a:1.5 b:2]"}},
		{"rpush a b c", "lset 1 x", "lset 1 y", "item: y x", []string{
			"lrange 0 -1 => [a y c]", "lrange 0 -1 => [a x c]"}},
		{"", "set v", "sadd a b", "type: 2 members v", []string{
			"scard => 2; siblings => 1", `get => "v"; siblings => 1`}},
		{"", "rpush a", "hset a 1", "type: 1 field 1 item", []string{"hlen => 1", "lrange 0 -1 => [a]"}},
		{"", "incr", "xadd 1-1 f v", "type: 1 entry 1", []string{"xlen => 1", `get => "1"`}},
		{"", "set HYLLa", "set HYLLb", "value: HYLLb HYLLa", []string{`get => "HYLLb"`, `get => "HYLLa"`}},
		{"set a", "del", "set b", "delete: b (deleted)", []string{`get => "b"`, "exists => 0"}},
		{"set a ex 100", "set b", "getdel", "delete: b (deleted)", []string{`get => "b"`, "exists => 0"}},
		{"hset a 1", "hset b 1 c 1", "del", "delete: 2 fields (deleted)", []string{"hlen => 2", "exists => 0"}},
	} {
		for i, reads := range x.kept {
			for _, large := range []bool{false, true} {
				t.Run(fmt.Sprint(x.listed, i, large), func(t *testing.T) {
					s, _ := savedCase{before: x.before, left: x.left, right: x.right}.saved(t, large)
					context, list, text := s.conflictsOf()
					if text != x.listed {
						t.Fatalf("got %q", text)
					}
					for _, want := range []string{"1", "0"} {
						if got := s.keepRival(context, list[0].Rivals[i].ID); got != want {
							t.Errorf("KEEP answers %s, want %s", got, want)
						}
					}
					s.onKey(reads)
					row := s.rows["k"]
					if _, _, text := s.conflictsOf(); text != "" || row.MayHaveConflict() {
						t.Errorf("%q remains, or the row is still counted", text)
					}
				})
			}
		}
	}
}

func TestKeepingAHyperLogLogKeepsAllItsSiblings(t *testing.T) {
	a, _ := savedCase{left: "pfadd a", right: "pfadd b c"}.saved(t, false)
	third := newStore(t)
	third.r.ActorID = 0xc
	third.onKey("set text")
	meet("k", a, third)
	context, list, _ := a.conflictsOf()
	listed := list[0].Rivals[0]
	a.keepRival(context, listed.ID)
	a.onKey("siblings => 1; pfcount => 3")
	if got := a.try("get", "k").Reply.Value; string(got) != string(listed.Value) {
		t.Errorf("%q was listed, but %q is kept", listed.Value, got)
	}
}

func TestAReplyWithoutAVisibleRivalIsMalformed(t *testing.T) {
	for _, rivals := range [][]conflict.Rival{nil, {{ID: "1", Deleted: true}}} {
		reply := AppendConflict([]byte("*2\r\n$0\r\n\r\n*1\r\n*3\r\n"), conflict.Conflict{Rivals: rivals})
		if _, _, err := DecodeConflicts(reply); err == nil {
			t.Errorf("%q is accepted", reply)
		}
	}
}

func TestAReplyWithAnEmptyLineOrANegativeLengthIsMalformed(t *testing.T) {
	for _, reply := range []string{"\r\n", "*2\r\n$-1\r\n*0\r\n"} {
		if _, _, err := DecodeConflicts([]byte(reply)); err == nil {
			t.Errorf("%q is accepted", reply)
		}
	}
}

func TestKeepIsRefusedWhenMemoryIsFull(t *testing.T) {
	if Named("conflicts|keep").Command().Flags&Grows == 0 {
		t.Error("VALUE can write any string, but the command lacks Grows")
	}
}

func TestAWriteAfterTheContextSurvivesKeep(t *testing.T) {
	for _, x := range []struct{ write, want string }{{"set", "value: merged 3"}, {"hset f", "field f: merged 3"}} {
		for _, large := range []bool{false, true} {
			a, _ := savedCase{left: x.write + " 1", right: x.write + " 2"}.saved(t, large)
			context, list, _ := a.conflictsOf()
			third := newStore(t)
			third.r.ActorID, third.large = 0xc, large
			third.onKey(x.write + " 3")
			meet("k", a, third)
			a.keepRival(context, list[0].Rivals[1].ID, "value", "merged")
			if _, _, text := a.conflictsOf(); text != x.want {
				t.Errorf("large %v: got %q, want %q", large, text, x.want)
			}
			context, list, _ = a.conflictsOf()
			a.onKey(x.write + " 4")
			if got := a.keepRival(context, list[0].Rivals[0].ID); got != "0" {
				t.Errorf("KEEP of an overwritten rival answers %s", got)
			}
		}
	}
}

// keepOnBothSides has two owners write a key concurrently, the second one later. They merge, and each keeps a rival.
func keepOnBothSides(t *testing.T, writes [2]string, rivals [2]int) *store {
	a, b := sides(t)
	a.onKey(writes[0])
	a.now++
	b.now++
	b.onKey(writes[1])
	meet("k", a, b)
	for i, s := range []*store{a, b} {
		context, list, _ := s.conflictsOf()
		if got := s.keepRival(context, list[0].Rivals[rivals[i]].ID); got != "1" {
			t.Fatalf("KEEP answers %s", got)
		}
	}
	meet("k", a, b)
	return a
}

// rivalsOfEveryType are writes, and the reads that show that they are whole.
var rivalsOfEveryType = [][2]string{
	{"set a", `get => "a"`},
	{"incrby 7; expire 100", `get => "7"; ttl => 100; incr => 8`},
	{"hset a 1; hincrby n 5; hexpire 50 fields 1 a", `hget n => "5"; httl fields 1 a => [50]; hincrby n 1 => 6`},
	{"sadd a b; expire 100", "scard => 2; ttl => 100"},
	{"zadd 1 a; zincrby 2 a", "zrange 0 -1 withscores => [a:3]"},
	{"rpush a b; lpush c", "lrange 0 -1 => [c a b]"},
	{"xadd 1-1 f v; xadd 2-1 f v; xgroup|create g 0", "xlen => 2; xgroup|destroy g => 1"},
}

func TestTwoClientsThatKeepDifferentRivalsLoseNeither(t *testing.T) {
	for i, x := range rivalsOfEveryType {
		for _, y := range append(slices.Clone(rivalsOfEveryType[i+1:]), [2]string{"set b"}) {
			t.Run(x[0]+" and "+y[0], func(t *testing.T) {
				s := keepOnBothSides(t, [2]string{x[0], y[0]}, [2]int{0, 1})
				if _, list, text := s.conflictsOf(); len(list) != 1 || len(list[0].Rivals) != 2 {
					t.Errorf("the conflicts are %q", text)
				}
			})
		}
	}
}

func TestTwoClientsThatKeepTheSameRivalLeaveItOnce(t *testing.T) {
	for i, x := range rivalsOfEveryType {
		other := rivalsOfEveryType[(i+2)%len(rivalsOfEveryType)]
		t.Run(x[0], func(t *testing.T) {
			s := keepOnBothSides(t, [2]string{x[0], other[0]}, [2]int{1, 1})
			if _, _, text := s.conflictsOf(); text != "" {
				t.Errorf("%q remains", text)
			}
			s.onKey(x[1])
		})
	}
}

func TestKeepingACounterOrAStringSendsSet(t *testing.T) {
	for i := range 2 {
		s, _ := savedCase{left: "incrby 3", right: "set b"}.saved(t, false)
		s.call.Rules.Events = AllEvents
		context, list, _ := s.conflictsOf()
		s.keepRival(context, list[0].Rivals[i].ID)
		if want := []Event{{StringEvents, "set"}}; !slices.Equal(s.call.Events, want) {
			t.Errorf("keeping %s sends %v", list[0].Rivals[i].Value, s.call.Events)
		}
	}
}

func TestKeepRefusals(t *testing.T) {
	s, _ := savedCase{left: "set 1", right: "sadd a"}.saved(t, false)
	context, _, _ := s.conflictsOf()
	for want, args := range map[string][]string{
		errConflictContext: {"forged", "set"},
		errRivalValue:      {context, "set", "value", "v"},
		errSyntax:          {context, "set", "value"},
		"0":                {context, "hash"},
	} {
		if got := s.keepRival(args...); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	s, _ = savedCase{left: "set 1", right: "set 2"}.saved(t, false)
	context, list, _ := s.conflictsOf()
	s.onKey("incr => 3")
	if got := s.keepRival(context, list[0].Rivals[0].ID, "value", "9"); got != errRivalCounted {
		t.Errorf("after an increment: got %s", got)
	}
}

// Two owners write at random and merge now and then. A large row's count must follow every change, and a conflict is
// new exactly once.
func TestLargeAndSmallRowsAgreeOnTheirConflicts(t *testing.T) {
	writes := [][]string{
		{"hset %d 1", "hset %d 2", "hincrby %d 1", "hdel %d", "hexpire 100 fields 1 %d", "hsetex ex 50 fields 1 %d 3"},
		{"zadd 1 %d", "zadd 2 %d", "zincrby 1 %d", "zrem %d"},
	}
	for seed := range uint64(60) {
		r, commands := rand.New(rand.NewPCG(seed, 0)), writes[seed%2]
		a, b := sides(t)
		a.large, b.large = true, true
		for range 40 {
			s := []*store{a, b}[r.IntN(2)]
			before := a.rows["k"]
			s.onKey(fmt.Sprintf(commands[r.IntN(len(commands))], r.IntN(3)))
			if r.IntN(4) == 0 {
				meet("k", a, b)
			} else if s == a && len(NewConflicts(before, a.rows["k"], a.now, 9)) > 0 {
				t.Fatalf("seed %d: a local write makes a conflict", seed)
			}
			row := a.rows["k"]
			flat := row.Flat()
			decoded, _ := causal.DecodeRow(row.Append(nil))
			want := len(NewConflicts(causal.Row{}, flat, a.now, 9))
			for _, form := range []causal.Row{row.Settled(), flat, decoded} {
				if got := len(NewConflicts(causal.Row{}, form, a.now, 9)); got != want ||
					form.MayHaveConflict() != (want > 0) {
					t.Fatalf("seed %d: %d conflicts instead of %d, or the row is miscounted", seed, got, want)
				}
			}
		}
	}
}
