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
