package resp

import (
	"errors"
	"fmt"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/conflict/policy"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/ring"
)

func conflictPolicyCommand() *Command {
	return &Command{
		Name: "policy", Arity: -3, Flags: FlagAdmin | FlagNoscript | FlagNoMulti, Run: runConflictPolicy,
		Help: types.Help{
			Summary: "Sets, deletes or lists the policies that resolve conflicts by key pattern, on all nodes",
			Since:   "0.3.0", Group: groupServer, Complexity: "O(N) where N is the number of policies",
			Args: []types.Argument{{Name: "operation", Kind: "oneof", Args: []types.Argument{
				{Name: "set", Kind: "block", Token: "SET", Args: []types.Argument{
					{Name: "pattern", Kind: "pattern"},
					{Name: "action", Kind: "oneof", Args: []types.Argument{
						{Name: "keep", Kind: "pure-token", Token: "KEEP"},
						{Name: "newest", Kind: "pure-token", Token: "NEWEST"},
						{Name: "function", Kind: "string", Token: "FUNCTION"},
					}},
				}},
				{Name: "pattern", Kind: "pattern", Token: "DEL"},
				{Name: "list", Kind: "pure-token", Token: "LIST"},
			}}},
		},
	}
}

const (
	errPolicySyntax = "ERR syntax error: use CONFLICTS POLICY SET pattern KEEP|NEWEST|FUNCTION name, " +
		"CONFLICTS POLICY DEL pattern or CONFLICTS POLICY LIST"
	errPolicyLevel = "ERR merge policies need feature level 3: finish the upgrade of all nodes first"
)

func runConflictPolicy(s *Server, c *Conn, args [][]byte, w *Writer) {
	switch verb, rest := args[2], args[3:]; {
	case types.Is(verb, "set") && len(rest) >= 2:
		if len(rest[0]) > catalog.MaxPolicyPattern {
			w.Error(fmt.Sprintf("ERR the pattern of a merge policy can have at most %d bytes",
				catalog.MaxPolicyPattern))
		} else if permitsPolicy(s, c, args, rest[0], w) {
			setMergePolicy(s, c, rest[0], rest[1:], w)
		}
	case types.Is(verb, "del") && len(rest) == 1:
		if len(rest[0]) > catalog.MaxPolicyPattern {
			w.Int(0)
		} else if permitsPolicy(s, c, args, rest[0], w) {
			deleteMergePolicy(s, c, rest[0], w)
		}
	case types.Is(verb, "list") && len(rest) == 0:
		listMergePolicies(s.opts.Policies.Current().All(), w)
	default:
		w.Error(errPolicySyntax)
	}
}

func deleteMergePolicy(s *Server, c *Conn, pattern []byte, w *Writer) {
	switch changed, err := changeMergePolicy(s, c, policy.Policy{Pattern: string(pattern)}); {
	case err != nil:
		w.Error(changeErrorText(err))
	case changed:
		w.Int(1)
	default:
		w.Int(0)
	}
}

func setMergePolicy(s *Server, c *Conn, pattern []byte, action [][]byte, w *Writer) {
	to := policy.Policy{Pattern: string(pattern)}
	switch {
	case len(action) == 1 && types.Is(action[0], "keep"):
		to.Action = policy.Keep
	case len(action) == 1 && types.Is(action[0], "newest"):
		to.Action = policy.Newest
	case len(action) == 2 && types.Is(action[0], "function"):
		lib, f, rights := s.opts.Libraries.MergeFunction(action[1])
		if lib == nil {
			w.Error("ERR Function not found: load its library with FUNCTION LOAD first")
			return
		}
		if !rights.AllowsAll(pattern) {
			w.Error("ERR " + errForeignLibrary(lib, "all keys of the pattern").Error())
			return
		}
		to.Action, to.Function = policy.Function, f.Name
	default:
		w.Error(errPolicySyntax)
		return
	}
	if m := c.backend.Ring(); m == nil || m.Level() < ring.Level3 {
		w.Error(errPolicyLevel)
	} else if _, err := changeMergePolicy(s, c, to); err != nil {
		w.Error(changeErrorText(err))
	} else {
		w.OK()
	}
}

// changeMergePolicy sets or deletes a policy, and waits until the reachable nodes have the change.
func changeMergePolicy(s *Server, c *Conn, to policy.Policy) (changed bool, err error) {
	c.outsideLoop(func() { changed, err = s.opts.Policies.Set(to, s.Now().UnixMilli()) })
	return changed, err
}

// runConflictsPolicies is CONFLICTS POLICY LIST for users who are not administrators. A pattern can reveal the name of
// a key, so it is shown only to users who may read a key of that name.
func runConflictsPolicies(s *Server, c *Conn, args [][]byte, w *Writer) {
	var shown []policy.Policy
	readable := readableBy(s, c, args)
	for _, p := range s.opts.Policies.Current().All() {
		if readable([]byte(p.Pattern)) {
			shown = append(shown, p)
		}
	}
	listMergePolicies(shown, w)
}

// listMergePolicies writes the arguments of SET for each policy.
func listMergePolicies(all []policy.Policy, w *Writer) {
	w.Array(len(all))
	for _, p := range all {
		words := []string{p.Pattern, string(p.Action)}
		if p.Function != "" {
			words = append(words, p.Function)
		}
		w.Array(len(words))
		for _, word := range words {
			w.BulkString(word)
		}
	}
}

var errMergeTime = errors.New("the function exceeded script-time-limit")

// NewMerger returns an interpreter for merge functions, for use by one goroutine. They have the limits of
// long-running scripts, but never make clients get BUSY. A function also ends when cancel returns an error.
func NewMerger(s *Server, cancel func() error) policy.Merger {
	return &policy.Lua{
		Limits: longLimits,
		Find: func(name string, key []byte) (*script.Library, string, error) {
			lib, f, rights := s.opts.Libraries.MergeFunction([]byte(name))
			if !rights.Allows(key) {
				return nil, "", errForeignLibrary(lib, "the key")
			}
			return lib, f.Name, nil
		},
		Stop: func() func() error {
			began, limit := time.Now(), time.Duration(s.Settings().ScriptTime.Load())*time.Millisecond
			return func() error {
				if time.Since(began) > limit {
					return errMergeTime
				}
				return cancel()
			}
		},
	}
}
