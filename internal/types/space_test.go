package types

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// together runs f on a Space, repeats it with the missing rows, and stores its writes.
func (s *store) together(f func(*Space)) *Space {
	s.t.Helper()
	space := &Space{Rules: s.call.Rules}
	var keys [][]byte
	for range 10 {
		space.Begin(ring.SlotOf([]byte("{k}")), Snapshot{
			Now: s.now, HLC: s.hlc, Last: causal.Dot{Actor: s.r.ActorID, Seq: s.r.Seq}, Clock: &s.r.Clock,
			Ticket: s.absences.Ticket, Adoptions: s.adoptions, Sealed: s.r.Clock.Horizon(), Horizon: s.settled,
		})
		for _, key := range keys {
			space.AddRow(key, s.rows[string(key)])
		}
		f(space)
		if len(space.Missing()) == 0 {
			s.store(space)
			return space
		}
		keys = append(keys, space.Missing()...)
	}
	s.t.Fatalf("it always lacks something: %q", space.Missing())
	return nil
}

func (s *store) store(space *Space) {
	for _, change := range space.Changes() {
		for _, d := range change.Dots {
			if next := s.r.Next(); next != d {
				s.t.Fatalf("%q was written as %v instead of %v", change.Key, d, next)
			}
		}
		s.r.Mark(change.Dots)
		s.absences.Written(change.Key)
		row := change.After
		row.Vector = row.Vector.Sealed(s.settled)
		if s.large {
			row = row.Settled().ToLarge(1)
		}
		s.rows[string(change.Key)] = row
	}
	s.hlc = space.Stamp()
}

// run runs a command of one key as a client would write it.
func run(s *Space, line string) string {
	words := strings.Fields(line)
	var args [][]byte
	for _, w := range words[2:] {
		args = append(args, []byte(w))
	}
	return show(s.Do(Named(words[0]), []byte(words[1]), args))
}

func TestCommandsOnKeysOfOneSlot(t *testing.T) {
	s := newStore(t)
	s.do("set", "{k}a", "1")
	var got []string
	space := s.together(func(space *Space) {
		got = nil
		for _, line := range []string{
			"get {k}a", "set {k}b 2", "set {k}a 3", "incr {k}a", "append {k}b x", "get {k}b", "del {k}c", "del {k}a",
			"set {k}a 5", "get {k}a",
		} {
			got = append(got, run(space, line))
		}
	})
	if want := `"1" OK OK 4 2 "2x" 0 1 OK "5"`; strings.Join(got, " ") != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if !space.ReadsState || space.Conditional || s.r.Seq != 3 || len(space.Changes()) != 2 {
		t.Errorf("looked %v, claims %v, %d dots, changes %v", space.ReadsState, space.Conditional, s.r.Seq,
			space.Changes())
	}
	for key, want := range map[string]string{"{k}a": `"5"`, "{k}b": `"2x"`, "{k}c": "(nil)"} {
		if got := s.do("get", key); got != want {
			t.Errorf("%s is %s", key, got)
		}
	}
}

// Dots have no gap, whatever was written and replaced meanwhile, and no row claims to have seen one that was not
// issued.
func TestRemainingVersionsGetConsecutiveDots(t *testing.T) {
	s := newStore(t)
	s.vset("", "1") // of key k
	s.vset("", "2")
	s.together(func(space *Space) {
		run(space, "set {k}x 1")
		run(space, "expire k 10")
		run(space, "incr {k}x")
		run(space, "expire k 20")
		run(space, "set {k}y 1")
	})
	if s.r.Seq != 2+2+2+1 {
		t.Errorf("%d dots", s.r.Seq)
	}
	for key, row := range s.rows {
		if !s.r.Clock.CoversVector(row.Vector) {
			t.Errorf("%s has seen %v", key, row.Vector)
		}
		for _, v := range row.Versions {
			if !row.Vector.Covers(v.Dot) {
				t.Errorf("%s: %v is not in %v", key, v.Dot, row.Vector)
			}
		}
	}
	if got := s.do("ttl", "k") + s.do("get", "{k}x") + s.do("siblings", "k"); got != `20"2"2` {
		t.Error(got)
	}
}

// A run may compute one key from another. It is repeated until it has all keys, and changes nothing before that.
func TestKeysThatAreComputed(t *testing.T) {
	s := newStore(t)
	s.do("set", "{k}1", "{k}2")
	s.do("set", "{k}2", "{k}3")
	runs := 0
	s.together(func(space *Space) {
		runs++
		key := []byte("{k}1")
		for {
			r := space.Do(Named("getset"), key, [][]byte{[]byte("seen")})
			if r.Form != Bulk {
				break
			}
			key = r.Value
		}
	})
	if got := s.do("get", "{k}1") + s.do("get", "{k}3"); got != `"seen""seen"` || runs != 4 {
		t.Errorf("%s after %d runs", got, runs)
	}
}

func TestSpaceRefusals(t *testing.T) {
	s := newStore(t)
	s.together(func(space *Space) {
		for _, x := range [][2]string{{"get elsewhere", ErrCrossSlot}, {"vget {k}a", errAlone}, {"get {k}a", "(nil)"}} {
			if got := run(space, x[0]); got != x[1] && got != errNotGiven {
				t.Errorf("%s: %s", x[0], got)
			}
		}
	})
}

func TestManyKeysAreFound(t *testing.T) {
	s := newStore(t)
	all := func(space *Space) {
		for i := range 3 * minIndexedKeys {
			if got := run(space, fmt.Sprintf("incr {k}%d", i)); got != "1" && got != errNotGiven {
				t.Fatalf("%d: %s", i, got)
			}
		}
	}
	if space := s.together(all); len(space.Changes()) != 3*minIndexedKeys {
		t.Errorf("%d changes", len(space.Changes()))
	}
}

// group runs commands of one key each as a Group, and shows their replies.
func (s *store) group(unless map[string][]byte, lines ...string) (space *Space, replies string) {
	var g Group
	for key, mark := range unless {
		g.Unless([]byte(key), mark)
	}
	for _, line := range lines {
		words := strings.Fields(line)
		var args [][]byte
		for _, w := range words[2:] {
			args = append(args, []byte(w))
		}
		g.Add(Named(words[0]), []byte(words[1]), args)
	}
	if !g.Code.Spans() {
		s.t.Errorf("%v spans nothing", g.Code)
	}
	space = s.together(func(space *Space) { space.Run(g.Code, g.Args[1], g.Args) })
	if space.Reply.Form != Raw {
		return space, show(space.Reply)
	}
	var list []string
	for rest := space.Reply.Value; len(rest) > 0; {
		r, more, ok := DecodeReply(rest)
		if !ok {
			s.t.Fatalf("%q", rest)
		}
		list, rest = append(list, show(r)), more
	}
	return space, strings.Join(list, " ")
}

func TestAGroupOfCommands(t *testing.T) {
	s := newStore(t)
	space, got := s.group(nil, "set {k}a 1", "set {k}b 2", "incr {k}a", "get {k}b", "expire {k}b x")
	if got != `OK OK 2 "2" `+errNotInteger || space.ReadsState || !space.Creates() || space.Removes() {
		t.Errorf("%s, looked %v, creates %v, removes %v", got, space.ReadsState, space.Creates(), space.Removes())
	}
	if space, got = s.group(nil, "get {k}a", "get {k}c"); got != `"2" (nil)` || !space.ReadsState ||
		len(space.Changes()) > 0 {
		t.Errorf("%s", got)
	}
	if space, _ = s.group(nil, "get {k}a", "del {k}a", "del {k}b"); space.Creates() || !space.Removes() {
		t.Errorf("creates %v, removes %v", space.Creates(), space.Removes())
	}
	if space, _ = s.group(nil, "set {k}a 1", "setnx {k}c 2"); !space.Conditional {
		t.Error("SETNX is a claim among others, too")
	}
}

// A group that compares runs only if none of the keys has changed.
func TestAGroupThatComparesKeys(t *testing.T) {
	s := newStore(t)
	s.do("set", "{k}a", "1")
	mark := func(key string) []byte {
		c := s.try("get", key)
		c.Code = Watch
		c.Run()
		return slices.Clone(c.Reply.Value)
	}
	marks := map[string][]byte{"{k}a": mark("{k}a"), "{k}b": mark("{k}b")}
	space, got := s.group(marks, "incr {k}c")
	if got != "1" || !space.Compares || !space.ReadsState {
		t.Errorf("%s, compares %v, looked %v", got, space.Compares, space.ReadsState)
	}
	s.do("set", "{k}b", "new")
	if space, got = s.group(marks, "incr {k}c"); got != "(nil)" || len(space.Changes()) > 0 {
		t.Errorf("%s, and %v", got, space.Changes())
	}
}

// A replica that has one of the rows of an atomic write can tell that there are more.
func TestRowsNameTheOtherRowsOfTheirWrite(t *testing.T) {
	s := newStore(t)
	s.together(func(x *Space) { run(x, "set {k}a 1"); run(x, "hset {k}b f 1 g 2"); run(x, "sadd {k}c m") })
	for _, key := range []string{"{k}a", "{k}b", "{k}c"} {
		if got := s.rows[key].Vector.Of(s.r.ActorID); got != 4 {
			t.Errorf("%s names %d dots of 4", key, got)
		}
	}
}
