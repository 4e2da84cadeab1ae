package resp

import (
	"fmt"

	"shoal/internal/acl"
	"shoal/internal/catalog"
	"shoal/internal/script"
)

// The permission checks for changes of merge policies and function libraries. catalog.Author gives the rules and their
// reason.

// keyRightsOf returns the keys to which a connection's user has access with a command.
func keyRightsOf(s *Server, c *Conn, args [][]byte) *acl.KeyRights {
	u := s.access.restrictedUser(c)
	if u == nil {
		return nil
	}
	call := s.access.callOf(s.access.commands.called(args), args)
	return u.KeyRights(&call)
}

func authorOf(s *Server, c *Conn, args [][]byte) catalog.Author {
	return catalog.Author{Rights: keyRightsOf(s, c, args), Policies: s.opts.Policies.Current().All()}
}

// writeDenial answers a command with a catalog.PolicyDenial, and records it for ACL LOG.
func writeDenial(s *Server, c *Conn, d catalog.PolicyDenial, w *Writer) {
	s.access.logDenial(c, nil, c.userName(), reasons[acl.NoKey], c.tx.aclContext(), d.Pattern)
	w.Error("NOPERM " + d.Text)
}

// permitsPolicy reports whether the user may set or delete the policy of a pattern. If not, it writes the error.
func permitsPolicy(s *Server, c *Conn, args [][]byte, pattern []byte, w *Writer) bool {
	if keyRightsOf(s, c, args).AllowsAll(pattern) {
		return true
	}
	const text = "a merge policy needs read and write access to all keys that match its pattern"
	writeDenial(s, c, catalog.PolicyDenial{Pattern: string(pattern), Text: text}, w)
	return false
}

// errForeignLibrary says that a library may not merge some keys.
func errForeignLibrary(lib *script.Library, keys string) error {
	return fmt.Errorf("library '%s' was loaded by a user without read and write access to %s: review it, and load "+
		"it again as a user who has that access", lib.Name, keys)
}
