package catalog

import (
	"errors"
	"slices"
	"strconv"
	"testing"

	"shoal/internal/conflict/policy"
	"shoal/test/golden"
)

func TestPoliciesKeepTheirStoredForm(t *testing.T) {
	want := []policy.Policy{
		{Pattern: "cart:*", Action: policy.Function, Function: "merge"},
		{Pattern: "\xff*", Action: policy.Keep}, {Pattern: "*", Action: policy.Newest},
	}
	var p Policies
	for _, x := range append(want, policy.Policy{Pattern: "old", Action: policy.Keep}, policy.Policy{Pattern: "old"}) {
		if _, err := p.set(x, 7); err != nil {
			t.Fatal(err)
		}
	}
	for _, form := range golden.Open(t, "testdata/policies.golden").Forms("policies", p.All()) {
		var read Policies
		if err := read.Merge(form); err != nil || !slices.Equal(read.Current().All(), want) {
			t.Errorf("%s is read as %v, %v", form, read.Current().All(), err)
		}
	}
}

func TestConcurrentChangesOfPoliciesConverge(t *testing.T) {
	var a, b Policies
	first, _ := a.set(policy.Policy{Pattern: "k", Action: policy.Keep}, 1)
	_, _ = b.set(policy.Policy{Pattern: "k", Action: policy.Newest}, 1)
	err := errors.Join(a.Merge(b.All()), b.Merge(first))
	if err != nil || a.Digest() != b.Digest() {
		t.Fatalf("%s differs from %s: %v", a.All(), b.All(), err)
	}
	_, _ = a.set(policy.Policy{Pattern: "k"}, 0) // with a clock that is behind
	if err := errors.Join(a.Merge(b.All()), b.Merge(a.All())); err != nil || len(b.Current().All()) > 0 {
		t.Errorf("a deleted policy remains: %s, %v", b.All(), err)
	}
	if missing, err := a.MissingFrom(nil); missing != nil || err != nil {
		t.Errorf("an older release is sent %s, %v", missing, err)
	}
}

func TestPoliciesAreBounded(t *testing.T) {
	var p Policies
	for i := range maxPolicies + 1 {
		_, err := p.set(policy.Policy{Pattern: strconv.Itoa(i), Action: policy.Keep}, 1)
		if (err != nil) != (i == maxPolicies) {
			t.Fatalf("policy %d: %v", i, err)
		}
	}
	if _, err := p.set(policy.Policy{Pattern: "0", Action: policy.Newest}, 1); err != nil {
		t.Errorf("a policy cannot be replaced at the limit: %v", err)
	}
}

func FuzzPoliciesMerge(f *testing.F) {
	f.Add([]byte(`[{"Pattern":"Kg==","Action":"later","At":1},{"Pattern":null,"At":-1}]`))
	f.Fuzz(func(t *testing.T, entries []byte) {
		var p, again Policies
		if p.Merge(entries) == nil && (again.Merge(p.All()) != nil || again.Digest() != p.Digest()) {
			t.Errorf("%s changes when it is stored and read", p.All())
		}
	})
}
