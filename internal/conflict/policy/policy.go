package policy

import (
	"cmp"
	"slices"

	"shoal/internal/types"
	"shoal/ring"
)

// Action is what a policy does with a conflict. The values are stored and sent to other nodes.
type Action string

// The actions. One of a later release acts like Keep.
const (
	Keep     Action = "keep"     // leaves the rivals
	Newest   Action = "newest"   // keeps the rival that was written last
	Function Action = "function" // writes the result of a Lua function
)

// Policy applies an action to the keys that match a glob pattern, in all databases.
type Policy struct {
	Pattern  string
	Action   Action
	Function string // its name, if Action is Function
}

func (p Policy) resolves() bool { return p.Action == Newest || p.Action == Function }

// Set is an immutable list of policies in order of precedence. A nil Set has none.
type Set struct{ policies []Policy }

// NewSet orders policies: longer patterns come first, and those of one length are in byte order. The order does not
// depend on when a policy was set, so a restored cluster behaves like the original.
func NewSet(policies []Policy) *Set {
	return &Set{slices.SortedFunc(slices.Values(policies), func(a, b Policy) int {
		return cmp.Or(cmp.Compare(len(b.Pattern), len(a.Pattern)), cmp.Compare(a.Pattern, b.Pattern))
	})}
}

// All returns the policies in order of precedence. The caller must not change them.
func (s *Set) All() []Policy {
	if s == nil {
		return nil
	}
	return s.policies
}

// Active reports whether any policy resolves conflicts.
func (s *Set) Active() bool { return slices.ContainsFunc(s.All(), Policy.resolves) }

// For returns the policy for the stored name of a key, and whether it resolves conflicts.
func (s *Set) For(stored []byte) (_ Policy, resolves bool) {
	_, key := ring.DatabaseOf(stored)
	for _, p := range s.All() {
		if types.Match([]byte(p.Pattern), key) {
			return p, p.resolves()
		}
	}
	return Policy{}, false
}
