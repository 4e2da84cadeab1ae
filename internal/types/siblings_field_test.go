package types

import (
	"strings"
	"testing"
)

// ofField returns VGET's reply for a field: the context, and the values, newest first.
func (s *store) ofField(name string) (context, values string) {
	s.t.Helper()
	ctx, list, err := DecodeSiblings(s.try("vget", "k", "field", name).Reply.Value)
	if err != nil {
		s.t.Fatal(err)
	}
	var words []string
	for _, x := range list {
		words = append(words, string(x.Value))
	}
	return string(ctx), strings.Join(words, " ")
}

// Values written on both sides of a network partition are both kept. The newest is visible, and a client may replace
// both with one value.
func TestAFieldWithTwoValues(t *testing.T) {
	t.Run("small", func(t *testing.T) { fieldWithTwoValues(t, false) })
	t.Run("large", func(t *testing.T) { fieldWithTwoValues(t, true) })
}

func fieldWithTwoValues(t *testing.T, large bool) {
	a, b := sides(t)
	a.large, b.large = large, large
	a.do("hset", "k", "f", "0", "g", "0")
	meet("k", a, b)
	b.now++
	a.do("hset", "k", "f", "1")
	b.do("hset", "k", "f", "2")
	meet("k", a, b)
	context, values := a.ofField("f")
	if got := a.do("hget", "k", "f") + a.do("siblings", "k", "field", "f") +
		a.do("siblings", "k", "field", "g"); values != "2 1" || got != `"2"21` {
		t.Fatalf("%s, and %s", values, got)
	}
	b.do("hset", "k", "f", "3") // replaces both, before the others have it
	a.do("vset", "k", context, "1+2", "field", "f")
	meet("k", a, b)
	if _, values := a.ofField("f"); values != "3 1+2" && values != "1+2 3" {
		t.Errorf("%s: one was not seen by the other", values)
	}
	context, _ = b.ofField("f")
	if got := b.do("vdel", "k", context, "field", "f") + b.do("hgetall", "k") +
		b.do("vdel", "k", context, "field", "f"); got != "2[g:0]0" {
		t.Error(got)
	}
	context, _ = b.ofField("g")
	if got := b.do("vdel", "k", context, "field", "g") + b.do("exists", "k"); got != "10" {
		t.Error(got)
	}
}

// Concurrent increments of a field are one value, as those of a string are.
func TestTheIncrementsOfAFieldAreOneSibling(t *testing.T) {
	for _, large := range []bool{false, true} {
		a, b := sides(t)
		a.large, b.large = large, large
		a.do("hset", "k", "f", "5")
		meet("k", a, b)
		a.do("hincrby", "k", "f", "1")
		b.do("hincrby", "k", "f", "2")
		early, _ := a.ofField("f")
		meet("k", a, b)
		context, values := a.ofField("f")
		if n := a.do("siblings", "k", "field", "f"); values != "8" || n != "1" {
			t.Errorf("large=%v: %s siblings: %s", large, n, values)
		}
		if got := a.do("vdel", "k", early, "field", "f") + a.do("hget", "k", "f"); got != `0"8"` {
			t.Errorf("large=%v: VDEL that has seen one increment: %s", large, got)
		}
		if got := a.do("vdel", "k", context, "field", "f") + a.do("exists", "k"); got != "10" {
			t.Errorf("large=%v: VDEL that has seen both: %s", large, got)
		}
	}
}

// VDEL removes a collection if its context covers the elements that are left, whatever else has been written.
func TestVDELOfACollection(t *testing.T) {
	for _, large := range []bool{false, true} {
		s := newStore(t)
		s.large = large
		s.do("hset", "k", "f", "1")
		context := string(s.call.Rules.Signer.seal([]byte("k"), s.rows["k"].Context()))
		s.do("hset", "k", "g", "2")
		got := s.do("vdel", "k", context) + s.do("hdel", "k", "g") + s.do("vdel", "k", context) + s.do("exists", "k")
		if got != "0110" {
			t.Errorf("large=%v: %s", large, got)
		}
	}
}

func TestContextsAreGoodForTheirField(t *testing.T) {
	s := newStore(t)
	s.do("hset", "k", "f", "1", "g", "2")
	context, _ := s.ofField("f")
	for _, x := range [][]string{
		{"vset", context, "v", "field", "g", errContext}, {"vset", context, "v", errContext},
		{"vdel", context, "field", "g", errContext},
		{"vdel", context, "fields", "g", errSyntax}, {"vget", "field", errSyntax}, {"vget", errWrongType},
		{"siblings", "f", errSyntax},
		{"vget", "field", "none", "*0"},
	} {
		n := len(x) - 1
		if got := s.do(x[0], "k", x[1:n]...); !strings.HasSuffix(strings.TrimSpace(got), x[n]) {
			t.Errorf("%s %q: %q, want %s", x[0], x[2:n], got, x[n])
		}
	}
	s.do("set", "k", "v")
	if got := s.do("vget", "k", "field", "f"); got != errWrongType {
		t.Error(got)
	}
	s.do("del", "k")
	s.do("vset", "k", "", "new", "field", "f")
	if s.do("hget", "k", "f") != `"new"` {
		t.Error("a hash of its own")
	}
}
