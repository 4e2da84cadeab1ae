package backup

import (
	"fmt"
	"testing"

	"github.com/tidwall/redcon"
)

// servePolicies answers CONFLICTS POLICY LIST and SET. The function named gone does not exist.
func (f *fakeCluster) servePolicies(c redcon.Conn, args [][]byte) {
	switch {
	case string(args[0]) == "LIST":
		c.WriteArray(len(f.policies))
		for pattern, action := range f.policies {
			c.WriteAny(append([]string{pattern}, action...))
		}
	case string(args[len(args)-1]) == "gone":
		c.WriteError("ERR Function not found")
	default:
		var action []string
		for _, word := range args[2:] {
			action = append(action, string(word))
		}
		f.policies[string(args[1])] = action
		c.WriteString("OK")
	}
}

// swapPolicies replaces the policies, and returns the earlier ones.
func (f *fakeCluster) swapPolicies(policies map[string][]string) map[string][]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	policies, f.policies = f.policies, policies
	return policies
}

func TestPoliciesAreRestoredWithTheFunctions(t *testing.T) {
	f := newFakeCluster(t)
	f.swapPolicies(map[string][]string{"a *": {"function", "merge"}, "b": {"newest"}, "c": {"function", "gone"}})
	b := f.newBackup()
	for _, x := range []struct {
		options RestoreOptions
		want    string
	}{
		{RestoreOptions{}, "map[b:[keep]], 0 restored, 0 kept, 0 left out"},
		{RestoreOptions{Functions: true}, "map[a *:[function merge] b:[keep]], 1 restored, 1 kept, 1 left out"},
		{RestoreOptions{Functions: true, Replace: true},
			"map[a *:[function merge] b:[newest]], 2 restored, 0 kept, 1 left out"},
	} {
		f.swapPolicies(map[string][]string{"b": {"keep"}})
		report, err := f.restore(b, x.options)
		must(t, err)
		if got := fmt.Sprintf("%v, %d restored, %d kept, %d left out", f.swapPolicies(nil), report.Policies.Restored,
			report.Policies.Kept, len(report.Skipped)); got != x.want {
			t.Errorf("%+v: %s, want %s", x.options, got, x.want)
		}
	}
}
