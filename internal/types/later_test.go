package types

import (
	"slices"
	"testing"

	"shoal/internal/causal"
)

// A value of a type from a later version is neither a string nor a known collection. Commands that ignore the value's
// type work. All others reply WRONGTYPE and leave the value unchanged.
func TestAValueOfALaterVersion(t *testing.T) {
	careless := []string{
		"del", "delex", "exists", "expire", "expireat", "expiretime", "object|encoding", "object|idletime",
		"object|refcount", "persist",
		"pexpire", "pexpireat", "pexpiretime", "pttl", "siblings", "touch", "ttl", "type", "unlink",
	}
	overwriting := []string{"mset", "psetex", "set", "setex"}
	for _, kind := range []causal.Kind{9, 20} {
		s := newStore(t)
		s.do("set", "k", "1")
		row := s.rows["k"]
		row.Versions[0].Kind = kind
		for _, cmd := range Commands {
			if cmd.Run == nil || cmd.Flags&Dots != 0 && cmd.Name != "vget" {
				continue
			}
			s.rows["k"] = row
			var args []string
			for range max(cmd.Arity, -cmd.Arity) - 2 {
				args = append(args, "1")
			}
			c := s.try(cmd.Name, "k", args...)
			switch {
			case slices.Contains(overwriting, cmd.Name):
			case slices.Contains(careless, cmd.Name):
				if c.Reply.Form == Error {
					t.Errorf("kind %d: %s answers %s", kind, cmd.Name, show(c.Reply))
				}
			case len(c.Dots) > 0:
				t.Errorf("kind %d: %s writes, and answers %s", kind, cmd.Name, show(c.Reply))
			case c.Reply.Form != Error && c.Reply.Form != Null && show(c.Reply) != "0":
				t.Errorf("kind %d: %s answers %s", kind, cmd.Name, show(c.Reply))
			}
		}
		if got := s.do("type", "k"); got != "unknown" {
			t.Errorf("TYPE answers %s", got)
		}
	}
}
