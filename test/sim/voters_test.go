package sim

import (
	"fmt"
	"testing"

	"shoal/internal/wire"
)

// withOneVoter runs a history in which one owner is down, and another has lost power and cannot get in sync without it.
func withOneVoter(t *testing.T, history func(s *split, at int)) {
	for voter := range 2 {
		for at := range 2 {
			t.Run(fmt.Sprintf("owner %d votes, through owner %d", voter, at), func(t *testing.T) {
				s := &split{history: newHistory(t, func(c *Config) {
					c.strict, c.contexts, c.every = false, false, 100
				})}
				s.run(s.owner(0), "set", "old")
				s.wait(500)
				s.crash(s.owner(2), false)
				s.crash(s.owner(1-voter), true)
				s.heap.drop(evBoot)
				s.bootAgain(s.nodes[s.owner(1-voter)])
				s.wait(3000)
				history(s, s.owner(at))
			})
		}
	}
}

func TestAWriteThatNeedsAVoteIsRefusedWithoutVoters(t *testing.T) {
	withOneVoter(t, func(s *split, at int) {
		s.run(at, "del")
		op := s.newCommand("setnx", s.keys[0], "new")
		s.start(at, op)
		s.wait(1000)
		if op.status != wire.NoReplicas {
			s.t.Errorf("SETNX has the status %d", op.status)
		}
		if s.run(at, "exists") != 0 {
			s.t.Error("the key is set")
		}
		s.bootAgain(s.nodes[s.owner(2)])
		s.wait(3000)
		if s.run(at, "setnx", "new") != 1 {
			s.t.Error("SETNX loses although all owners are back")
		}
	})
}

func TestGetDelReturnsItsValueWithoutVoters(t *testing.T) {
	withOneVoter(t, func(s *split, at int) {
		if op := s.finish(at, s.newCommand("getdel", s.keys[0])); string(op.result.Value) != "old" {
			s.t.Errorf("GETDEL returns %q", op.result.Value)
		}
	})
}
