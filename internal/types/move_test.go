package types

import (
	"strings"
	"testing"

	"shoal/internal/causal"
)

// moveStep runs an internal operation of a move, stores its write, and returns its reply and the names of its events.
func (s *store) moveStep(code Code, key string, args ...[]byte) (r Reply, events string) {
	c := &s.call
	c.Code, c.Key, c.Args, c.Rules.Events = code, []byte(key), args, AllEvents
	c.Snapshot = Snapshot{
		Row: s.rows[key], Now: s.now, HLC: s.hlc, Last: causal.Dot{Actor: s.r.ActorID, Seq: s.r.Seq}, Clock: &s.r.Clock,
	}
	c.Run()
	s.keep(c)
	var names []string
	for _, e := range c.Events {
		names = append(names, e.Name)
	}
	return c.Reply, strings.Join(names, " ")
}

// Between the read and the removal of a move, other commands run if its lock was lost.
func TestAMoveRemovesOnlyWhatItHasRead(t *testing.T) {
	for _, x := range []struct{ before, origin, between, events, after string }{
		{"rpush k a b a", "left", "", "lpop", "lindex k 0 => \"b\""},
		{"rpush k a", "right", "", "rpop del", "exists k => 0"},
		{"rpush k a b", "left", "lpush k a", "lpop", "llen k => 2"},
		{"rpush k a a", "left", "lpop k", "", "llen k => 1"},
		{"rpush k a b", "left", "lset k 0 c", "", "lindex k 0 => \"c\""},
		{"rpush k a", "left", "set k v", "", `get k => "v"`},
		{"sadd k a b", "set", "", "srem", "smembers k => [b]"},
		{"sadd k a", "set", "sadd k b", "srem", "smembers k => [b]"},
		{"sadd k a", "set", "move-add", "", "smembers k => [a]"},
	} {
		for _, large := range []bool{false, true} {
			s := newStore(t)
			s.large = large
			run := func(line string) {
				if words := strings.Fields(line); line == "move-add" {
					if _, events := s.moveStep(MoveAdd, "k", []byte("a")); events != "" {
						t.Errorf("adding an existing member emits %s", events)
					}
				} else if line != "" {
					s.do(words[0], words[1], words[2:]...)
				}
			}
			run(x.before)
			r, _ := s.moveStep(MoveRead, "k", []byte(x.origin), []byte("a"))
			value, mark, ok := ReadElement(r.Value)
			if !ok || string(value) != "a" {
				t.Fatalf("%+v: read %s", x, show(r))
			}
			run(x.between)
			for _, want := range []string{x.events, ""} { // the second removal does nothing
				r, events := s.moveStep(MoveRemove, "k", []byte(x.origin), mark)
				if r.Form != Int || (r.Int == 1) != (want != "") || events != want {
					t.Errorf("%+v: the removal replies %s and emits %q, want %q", x, show(r), events, want)
				}
			}
			s.script(x.after)
		}
	}
}
