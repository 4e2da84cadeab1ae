package types

import (
	"fmt"
	"testing"
)

// mark returns Watch's reply for key k.
func (s *store) mark() []byte {
	c := s.try("get", "k")
	c.Code, c.Args = Watch, nil
	if c.Run(); !c.ReadsState || len(c.Dots) > 0 {
		s.t.Errorf("looked %v, %d dots", c.ReadsState, len(c.Dots))
	}
	return c.Reply.Value
}

// unless runs GET and SET new atomically if k is unchanged since the mark, and reports whether it was.
func (s *store) unless(mark []byte) bool {
	space, _ := s.group(map[string][]byte{"k": mark}, "get k", "set k new")
	if !space.ReadsState || (space.Reply.Form == Raw) != (len(space.Changes()) == 1) {
		s.t.Errorf("looked %v, changes %v, %+v", space.ReadsState, space.Changes(), space.Reply)
	}
	return space.Reply.Form == Raw
}

func TestAWatchedKey(t *testing.T) {
	nothing := func(*store) {}
	do := func(name string, args ...string) func(*store) {
		return func(s *store) { s.do(name, "k", args...) }
	}
	for _, x := range []struct {
		name                  string
		before, between, more func(*store)
		unchanged             bool
	}{
		{"missing", nothing, nothing, nothing, true},
		{"there", do("set", "v"), do("get"), do("ttl"), true},
		{"deleted long ago", do("del"), nothing, nothing, true},
		{"created", nothing, do("set", "v"), nothing, false},
		{"created and deleted", nothing, do("set", "v"), do("del"), false},
		{"deleted", do("set", "v"), do("del"), nothing, false},
		{"the same value again", do("set", "v"), do("set", "v"), nothing, false},
		{"another expiry", do("set", "v"), do("expire", "10"), nothing, false},
		{"a sibling", do("set", "v"), func(s *store) { s.vset("", "w") }, nothing, false},
		{"expired", do("set", "v", "px", "100"), func(s *store) { s.now += 200 }, nothing, false},
		{"expired before", do("set", "v", "px", "100"), nothing, nothing, true},
		{"dropped by a flush", do("set", "v"), func(s *store) { clear(s.rows) }, nothing, false},
	} {
		s := newStore(t)
		x.before(s)
		mark := s.mark()
		x.between(s)
		x.more(s)
		if got := s.unless(mark); got != x.unchanged {
			t.Errorf("%s: unchanged is %v", x.name, got)
		}
	}
}

// The mark of a large collection is short.
func TestAWatchedCollection(t *testing.T) {
	s := newStore(t)
	for i := range 2 * markVersions {
		s.do("hset", "k", fmt.Sprint("f", i), "v")
	}
	mark := s.mark()
	if len(mark) >= markSize || !s.unless(mark) {
		t.Errorf("%d bytes", len(mark))
	}
	s = newStore(t)
	for i := range 2 * markVersions {
		s.do("hset", "k", fmt.Sprint("f", i), "v")
	}
	mark = s.mark()
	s.do("hset", "k", "f7", "w")
	if s.unless(mark) {
		t.Error("a field was written")
	}
}
