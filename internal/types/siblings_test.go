package types

import (
	"testing"

	"shoal/internal/causal"
)

func (s *store) vset(context, value string) string {
	c := s.try("vset", "k", context, value)
	s.keep(c)
	return string(c.Reply.Value)
}

func (s *store) context() string {
	context, _, err := DecodeSiblings(s.try("vget", "k").Reply.Value)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(context)
}

func TestVGetReturnsSiblings(t *testing.T) {
	s := newStore(t)
	s.vset("", "older")
	s.now++
	s.vset("", "newer")
	_, list, err := DecodeSiblings(s.try("vget", "k").Reply.Value)
	if err != nil || len(list) != 2 || string(list[0].Value) != "newer" || list[0].UnixMs != s.now ||
		list[1].Dot != (causal.Dot{Actor: 0xa, Seq: 1}) {
		t.Fatalf("%+v, %v", list, err)
	}
	if got := string(s.try("vget", "missing").Reply.Value[:4]); got != "*2\r\n" {
		t.Fatalf("%q", got)
	}
	whole := s.try("vget", "k").Reply.Value
	for i := range whole {
		if _, _, err := DecodeSiblings(whole[:i]); err == nil {
			t.Errorf("%d of %d bytes are taken for an answer", i, len(whole))
		}
	}
}

func TestAContextReplacesTheVersionsThatItCovers(t *testing.T) {
	s := newStore(t)
	s.vset("", "1")
	s.vset("", "2")
	seen := s.context()
	s.vset("", "3")
	if got := s.do("vset", "k", "", "4"); got != errSiblings {
		t.Fatal(got)
	}
	after := s.vset(seen, "5") // replaces 1 and 2, not 3
	if got := s.do("siblings", "k"); got != "2" {
		t.Fatalf("%s siblings, want 3 and 5", got)
	}
	s.vset(after, "6") // had seen 1, 2 and 5
	if got := s.do("siblings", "k"); got != "2" {
		t.Fatalf("%s siblings, want 3 and 6", got)
	}
	if got := s.do("vdel", "k", after); got != "0" {
		t.Fatalf("removed %s that it had not seen", got)
	}
	if got := s.do("vdel", "k", s.context()); got != "2" || s.do("siblings", "k") != "0" {
		t.Fatalf("removed %s", got)
	}
}

func TestAPlainWriteReplacesAllSiblings(t *testing.T) {
	s := newStore(t)
	s.vset("", "1")
	s.vset("", "2")
	if got := s.do("getset", "k", "3"); got != `"2"` || s.do("siblings", "k") != "1" {
		t.Fatal(got)
	}
}

func TestAnExpiryIsForEachSibling(t *testing.T) {
	s := newStore(t)
	s.vset("", "1")
	s.vset("", "2")
	if s.do("expire", "k", "10") != "1" || s.do("siblings", "k") != "2" || s.do("get", "k") != `"2"` {
		t.Fatal("a sibling is gone")
	}
	s.now += 10_000
	if got := s.do("siblings", "k"); got != "0" {
		t.Fatalf("%s live on", got)
	}
}

// PERSIST replies according to the value that GET and TTL show, regardless of its siblings.
func TestPersistRepliesForTheVisibleValue(t *testing.T) {
	s := newStore(t)
	s.vset("", "1")
	s.do("expire", "k", "10")
	s.now++
	s.vset("", "2")
	if got := s.do("ttl", "k") + " " + s.do("persist", "k"); got != "-1 0" {
		t.Fatalf("TTL and PERSIST answer %s", got)
	}
	s.do("expire", "k", "10")
	if got := s.do("persist", "k") + " " + s.do("ttl", "k"); got != "1 -1" {
		t.Fatalf("PERSIST and TTL answer %s", got)
	}
}

func TestAContextBelongsToItsKeyAndCannotBeMadeUp(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "v")
	ctx := s.context()
	forged := []byte(ctx)
	forged[3]++
	for name, got := range map[string]string{
		"of another key": s.do("vset", "other", ctx, "w"),
		"forged":         s.do("vset", "k", string(forged), "w"),
		"cut":            s.do("vdel", "k", ctx[:4]),
	} {
		if got != errContext {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// A context that names dots which this replica has not processed comes from a client that has seen newer state.
func TestAContextAheadOfTheReplicaAsksForAQuorumRead(t *testing.T) {
	ahead := newStore(t)
	ahead.do("set", "k", "v")
	behind := newStore(t)
	if c := behind.try("vset", "k", ahead.context(), "w"); !c.ReadsState {
		t.Fatal("sure of what it cannot know")
	}
}
