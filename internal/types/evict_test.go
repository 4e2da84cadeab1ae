package types

import (
	"fmt"
	"testing"

	"shoal/ring"
)

func (s *store) evictMark() []byte { return s.try("exists", "k").EvictMark() }

// A key is evicted only if it has not changed since it was chosen.
func TestEvict(t *testing.T) {
	evictUnlessPersisted(t, ring.Level3, "set v ex 10")
	evictUnlessPersisted(t, ring.Level4, "set v ex 10")
	large := "sadd"
	for i := range 2 * maxListedVersions {
		large += fmt.Sprint(" ", i)
	}
	evictUnlessPersisted(t, ring.Level4, large+"; expire 10")
}

func evictUnlessPersisted(t *testing.T, level ring.Level, create string) {
	s := newStore(t)
	s.call.Rules.Events, s.call.Rules.Level = AllEvents, level
	evict := func(mark []byte) int64 {
		c := s.try("get", "k")
		c.Code, c.Args = Evict, [][]byte{mark}
		c.Run()
		if len(c.Dots) != int(c.Reply.Int) || len(c.Events) != int(c.Reply.Int) {
			t.Errorf("%+v, %d dots, %v", c.Reply, len(c.Dots), c.Events)
		}
		s.keep(c)
		return c.Reply.Int
	}
	s.happen(create)
	mark := s.evictMark()
	s.do("persist", "k")
	if evict(mark) != 0 || s.do("exists", "k") != "1" {
		t.Error("evicted, and it had become lasting")
	}
	if evict(s.evictMark()) != 1 || s.do("exists", "k") != "0" {
		t.Error("not evicted")
	}
	if evict(s.evictMark()) != 0 {
		t.Error("evicted twice")
	}
}

// Only a string without a TTL is evicted without a quorum read, and that deletion is not retried over unseen values.
func TestEvictionThatNeedsNoQuorumRead(t *testing.T) {
	for _, x := range []struct {
		write []string
		reads bool
	}{
		{[]string{"set", "k", "v"}, false},
		{[]string{"set", "k", "v", "ex", "10"}, true},
		{[]string{"hset", "k", "f", "v"}, true},
	} {
		s := newStore(t)
		s.do(x.write[0], x.write[1], x.write[2:]...)
		mark := s.evictMark()
		c := s.try("exists", "k")
		c.Code, c.Args = Evict, [][]byte{mark}
		c.Run()
		if c.Reply.Int != 1 || c.ReadsState != x.reads || !x.reads && c.Replaces {
			t.Errorf("after %v: reply %d, ReadsState %v, Replaces %v", x.write, c.Reply.Int, c.ReadsState, c.Replaces)
		}
	}
}

// Only a value that a concurrent write could change in part begins a generation, and only where rows merge.
func TestWhichEvictionsBeginAGeneration(t *testing.T) {
	for _, x := range []struct {
		create         string
		level          ring.Level
		strong, begins bool
	}{
		{"hset f v", ring.Level4, false, true},
		{"incr", ring.Level4, false, true},
		{"set 1.5", ring.Level4, false, true},
		{"incr; set 7", ring.Level4, false, true},
		{"set cafe", ring.Level4, false, false},
		{"hset f v", ring.Level3, false, false},
		{"hset f v", ring.Level4, true, false},
	} {
		s := newStore(t)
		s.call.Rules.Level, s.call.Rules.Strong = x.level, x.strong
		s.happen(x.create)
		mark := s.evictMark()
		c := s.try("exists", "k")
		c.Code, c.Args = Evict, [][]byte{mark}
		c.Run()
		if c.Reply.Int != 1 || c.After.HasEviction() != x.begins {
			t.Errorf("%+v: reply %d, row %+v", x, c.Reply.Int, c.After)
		}
	}
}
