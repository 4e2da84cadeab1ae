package types

import (
	"testing"

	"shoal/internal/causal"
)

// A coordinator may run a command, discard the outcome, and run it again on newer state.
func TestRunningACommandChangesNothing(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "v")
	before, seq := s.rows["k"], s.r.Seq
	first := *s.try("getset", "k", "w")
	dot := first.Dots[0]
	if s.r.Seq != seq || !causal.Same(before, s.rows["k"]) || string(s.rows["k"].Versions[0].Payload) != "v" {
		t.Fatal("the snapshot changed")
	}
	again := s.try("getset", "k", "w")
	if again.Dots[0] != dot || !causal.Same(first.After, again.After) || show(again.Reply) != `"v"` {
		t.Fatalf("%v, and the second time %v", first, again)
	}
}

// As in a script, each command runs on the outcome of the previous one, and all are stored as one write.
func TestCommandsRunOnTheOutcomeOfOthers(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "old")
	var dots []causal.Dot
	c := s.try("set", "k", "new")
	for range 3 {
		dots = append(dots, c.Dots...)
		snapshot := Snapshot{Row: c.After, Now: s.now, HLC: c.Stamp, Last: dots[len(dots)-1], Clock: &s.r.Clock}
		c.Code, c.Args, c.Snapshot = Named("getset"), [][]byte{[]byte("newer")}, snapshot
		c.Run()
	}
	c.Dots = append(dots, c.Dots...)
	s.keep(c)
	if got := s.do("get", "k"); got != `"newer"` || len(s.rows["k"].Versions) != 1 || s.r.Seq != 5 {
		t.Fatalf("%s after %d dots", got, s.r.Seq)
	}
}

// A read-modify-write cannot rely on one owner's row. No command declares this: it follows from what the command did.
func TestReadModifyWriteAsksForAQuorumRead(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "v")
	for _, x := range []struct {
		call             []string
		looked, replaces bool
	}{
		{[]string{"set", "v"}, false, true},
		{[]string{"set", "v", "ex", "10"}, false, true},
		{[]string{"psetex", "10", "v"}, false, true},
		{[]string{"set", "v", "keepttl"}, true, true},
		{[]string{"set", "v", "xx"}, true, true},
		{[]string{"getset", "v"}, true, true},
		{[]string{"del"}, true, true},
		{[]string{"expire", "10"}, true, false},
		{[]string{"persist"}, true, false},
		{[]string{"vset", "", "v"}, false, false},
		{[]string{"vdel", ""}, true, false},
	} {
		if c := s.try(x.call[0], "k", x.call[1:]...); c.ReadsState != x.looked || c.Replaces != x.replaces {
			t.Errorf("%v: looked %v, replaces %v", x.call, c.ReadsState, c.Replaces)
		}
	}
}

func TestAnUnknownCommandIsAnswered(t *testing.T) {
	s := newStore(t)
	s.call.Code = 9999 | Writes
	s.call.Run()
	if s.call.Reply.Form != Error || len(s.call.Dots) != 0 || !s.call.Code.Write() || !s.call.Code.Keyed() {
		t.Fatalf("%+v", s.call)
	}
}
