package resp

import (
	"fmt"
	"slices"
	"strings"

	"shoal/internal/acl"
	"shoal/internal/conflict/policy"
	"shoal/internal/script"
)

// A merge policy reads and writes keys for no user in particular. So whoever decides what it does must have read and
// write access to its keys:
//   - A user may set or delete a policy, or change a library that defines its function, only with access to all keys of
//     its pattern.
//   - A library records the key rights of the user who loaded it, and merges no other key. That covers a library which
//     was loaded before the policy was set, or on a node that had not heard of the policy.

// author is a user who changes function libraries. The zero value may change any.
type author struct {
	rights   *acl.KeyRights
	policies []policy.Policy
}

// policyDenial is the error for a change that would affect keys of a merge policy to which the user has no access.
type policyDenial struct {
	pattern string // for ACL LOG only, because it may reveal the name of a key
	text    string
}

func (d policyDenial) Error() string { return d.text }

// keyRightsOf returns the keys to which a connection's user has access with a command.
func keyRightsOf(s *Server, c *Conn, args [][]byte) *acl.KeyRights {
	u := s.access.restrictedUser(c)
	if u == nil {
		return nil
	}
	call := s.access.users.callOf(s.access.users.commands.called(args), args)
	return u.KeyRights(&call)
}

func authorOf(s *Server, c *Conn, args [][]byte) author {
	return author{keyRightsOf(s, c, args), s.opts.Policies.Current().All()}
}

// mayChange returns a policyDenial if the author may not add or remove a library. lib may be nil.
func (a author) mayChange(lib *script.Library) error {
	if lib == nil {
		return nil
	}
	for _, p := range a.policies {
		used := func(f script.Function) bool { return strings.EqualFold(f.Name, p.Function) }
		if slices.ContainsFunc(lib.Functions, used) && !a.rights.AllowsAll([]byte(p.Pattern)) {
			return policyDenial{p.Pattern, fmt.Sprintf("a merge policy uses the function '%s' of library '%s': "+
				"changing that library needs read and write access to all keys of the policy", p.Function, lib.Name)}
		}
	}
	return nil
}

// writeDenial answers a command with a policyDenial, and records it for ACL LOG.
func writeDenial(s *Server, c *Conn, d policyDenial, w *Writer) {
	s.access.logDenial(c, nil, c.userName(), reasons[acl.NoKey], c.tx.aclContext(), d.pattern)
	w.Error("NOPERM " + d.text)
}

// permitsPolicy reports whether the user may set or delete the policy of a pattern. If not, it writes the error.
func permitsPolicy(s *Server, c *Conn, args [][]byte, pattern []byte, w *Writer) bool {
	if keyRightsOf(s, c, args).AllowsAll(pattern) {
		return true
	}
	const text = "a merge policy needs read and write access to all keys that match its pattern"
	writeDenial(s, c, policyDenial{string(pattern), text}, w)
	return false
}

// errForeignLibrary says that a library may not merge some keys.
func errForeignLibrary(lib *script.Library, keys string) error {
	return fmt.Errorf("library '%s' was loaded by a user without read and write access to %s: review it, and load "+
		"it again as a user who has that access", lib.Name, keys)
}
