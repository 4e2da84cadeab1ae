package catalog

import (
	"fmt"
	"slices"
	"strings"

	"shoal/internal/acl"
	"shoal/internal/conflict/policy"
	"shoal/internal/script"
)

// Author is a user who changes function libraries. The zero value may change any.
//
// A merge policy reads and writes keys for no user in particular. So a user who controls its behavior must have read
// and write access to its keys:
//   - A user may set or delete a policy, or change a library that defines its function, only with access to all keys of
//     its pattern.
//   - A library records the key rights of the user who loaded it, and merges no other key. That covers a library which
//     was loaded before the policy was set, or on a node that had not heard of the policy.
type Author struct {
	Rights   *acl.KeyRights
	Policies []policy.Policy
}

// PolicyDenial is the error for a change that would affect keys of a merge policy to which the user has no access.
type PolicyDenial struct {
	Pattern string // for ACL LOG only, because it may reveal the name of a key
	Text    string
}

func (d PolicyDenial) Error() string { return d.Text }

// mayChange returns a PolicyDenial if the author may not add or remove a library. lib may be nil.
func (a Author) mayChange(lib *script.Library) error {
	if lib == nil {
		return nil
	}
	for _, p := range a.Policies {
		used := func(f script.Function) bool { return strings.EqualFold(f.Name, p.Function) }
		if slices.ContainsFunc(lib.Functions, used) && !a.Rights.AllowsAll([]byte(p.Pattern)) {
			return PolicyDenial{p.Pattern, fmt.Sprintf("a merge policy uses the function '%s' of library '%s': "+
				"changing that library needs read and write access to all keys of the policy", p.Function, lib.Name)}
		}
	}
	return nil
}
