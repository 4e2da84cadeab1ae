package types

import (
	"strings"
	"testing"
)

// The tests of this file use a context at a replica that lacks a write which the context covers.

// No network partition stops the update of a string.
func TestVSETReplacesAStringThatHasNotArrived(t *testing.T) {
	a, b := sides(t)
	a.do("set", "k", "old")
	b.do("vset", "k", a.context(), "new")
	meet("k", a, b)
	if got := a.do("siblings", "k") + a.do("get", "k"); got != `1"new"` {
		t.Error(got)
	}
}

func TestVDELDoesNotIgnoreAStringThatHasNotArrived(t *testing.T) {
	a, b := sides(t)
	a.do("set", "k", "v")
	context := a.context()
	if got := b.do("vdel", "k", context); got != errContextNews {
		t.Errorf("before the value has arrived: %q", got)
	}
	meet("k", a, b)
	if got := b.do("vdel", "k", context) + b.do("vdel", "k", context); got != "10" {
		t.Error(got)
	}
}

// VDEL leaves a large value in place unless the context covers all of it, and then writes no tombstone.
func TestVDELBesideALargeValueDoesNotIgnoreAStringThatHasNotArrived(t *testing.T) {
	a, b := sides(t)
	b.large = true
	a.do("set", "k", "v")
	b.do("hset", "k", "f", "1")
	if !b.rows["k"].Large() {
		t.Fatal("the hash is not large")
	}
	context := a.context()
	if got := b.do("vdel", "k", context); got != errContextNews {
		t.Errorf("before the string has arrived: %q", got)
	}
	meet("k", a, b)
	if got := b.do("vdel", "k", context) + b.do("siblings", "k") + b.do("hget", "k", "f"); got != `11"1"` {
		t.Error(got)
	}
}

// A write cancels only the increments that its replica has. The actor's next count would bring the others back.
func TestTheContextOfACounterWaitsForItsIncrements(t *testing.T) {
	for name, read := range map[string]func(a *store) (context string){
		"increments": (*store).context,
		"increments that a SET has cancelled": func(a *store) string {
			a.do("set", "k", "0")
			return a.context()
		},
		"the reply of VSET": func(a *store) string { return a.vset(a.context(), "0") },
	} {
		for _, shared := range []bool{false, true} {
			a, b := sides(t)
			a.do("incrby", "k", "10")
			if shared {
				meet("k", a, b)
			}
			a.do("incrby", "k", "5")
			context := read(a)
			if got := b.do("vset", "k", context, "100"); got != errContextNews {
				t.Errorf("%s, shared=%v: VSET: %q", name, shared, got)
			}
			if got := b.do("vdel", "k", context); got != errContextNews {
				t.Errorf("%s, shared=%v: VDEL: %q", name, shared, got)
			}
			meet("k", a, b)
			b.do("vset", "k", context, "100")
			a.do("incr", "k")
			meet("k", a, b)
			if got := a.do("get", "k") + a.do("siblings", "k"); got != `"101"1` {
				t.Errorf("%s, shared=%v: %s", name, shared, got)
			}
		}
	}
}

// A write to a field cannot raise the row's vector over a value that is still to arrive, so it must wait for it.
func TestAFieldContextFromTheOtherSideWaitsForItsWrites(t *testing.T) {
	for _, large := range []bool{false, true} {
		for verb, want := range map[string]string{"vset": "merged", "vdel": ""} {
			a, b := sides(t)
			a.large, b.large = large, large
			a.do("hset", "k", "f", "old", "g", "0")
			meet("k", a, b)
			a.do("hset", "k", "f", "new")
			context, _ := a.ofField("f")
			args := append(append([]string{context}, strings.Fields(want)...), "field", "f")
			if got := b.do(verb, "k", args...); got != errContextNews {
				t.Errorf("large=%v: %s before the value has arrived: %q", large, verb, got)
			}
			meet("k", a, b)
			b.do(verb, "k", args...)
			meet("k", a, b)
			if _, values := a.ofField("f"); values != want {
				t.Errorf("large=%v: %s leaves %q, want %q", large, verb, values, want)
			}
		}
	}
}

// The row that showed the context's writes is gone, but the replica's clock still does.
func TestAFieldContextOutlastsItsRow(t *testing.T) {
	s := newStore(t)
	s.do("hset", "k", "f", "old")
	context, _ := s.ofField("f")
	s.do("del", "k")
	delete(s.rows, "k")
	s.do("vset", "k", context, "new", "field", "f")
	if got := s.do("hget", "k", "f"); got != `"new"` {
		t.Error(got)
	}
}

func TestKeepWaitsForTheRivalsThatItsContextHasSeen(t *testing.T) {
	for _, x := range []struct {
		write string
		large bool
	}{{"set", false}, {"hset f", false}, {"hset f", true}} {
		a, b := sides(t)
		a.large, b.large = x.large, x.large
		a.onKey(x.write + " 1")
		b.onKey(x.write + " 2")
		meet("k", a, b)
		_, early, _ := b.conflictsOf()
		third := newStore(t)
		third.r.ActorID = 0xc
		third.onKey(x.write + " 3")
		meet("k", a, third)
		context, _, _ := a.conflictsOf()
		keep := func() string { return b.keepRival(context, early[0].Rivals[0].ID, "value", "123") }
		if got := keep(); got != errContextNews {
			t.Errorf("%+v: before a rival has arrived: %q", x, got)
		}
		meet("k", a, b)
		got := keep()
		if _, _, left := b.conflictsOf(); got != "1" || left != "" {
			t.Errorf("%+v: KEEP answers %s and leaves %q", x, got, left)
		}
	}
}
