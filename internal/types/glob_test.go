package types

import (
	"strings"
	"testing"
)

func TestGlob(t *testing.T) {
	for _, x := range []struct {
		pattern, name string
		want          bool
	}{
		{"*", "", true}, {"*", "anything", true}, {"", "", true}, {"", "a", false},
		{"max*", "maxmemory", true}, {"*mem*", "maxmemory", true}, {"*x", "maxmemory", false},
		{"MAX*", "maxmemory", true},
		{"a?c", "abc", true}, {"a?c", "ac", false}, {"a[bc]d", "acd", true}, {"a[^bc]d", "acd", false},
		{"a[^bc]d", "aed", true}, {"a[a-c]", "ab", true}, {"a[c-a]", "ab", true}, {"a[a-c]", "ad", false},
		{`a\*`, "a*", true}, {`a\*`, "ab", false}, {"a[", "a", false}, {"a[b", "ab", true}, {`a\`, `a\`, true},
		{"a[x-]]", "a]]", false}, {"a[x-]", "az", false}, {"a[]-x", "a]", false}, {"a*b*c", "aXbYbZc", true},
		{"a*b*c", "aXbYbZ", false}, {"[]", "a", false},
	} {
		if got := MatchFold([]byte(x.pattern), x.name); got != x.want {
			t.Errorf("%q against %q: %v", x.pattern, x.name, got)
		}
	}
	if Match([]byte("A*"), []byte("abc")) || !Match([]byte("[A-Z]bc"), []byte("Abc")) {
		t.Error("the case of keys and channels counts")
	}
	if MatchFold([]byte(strings.Repeat("a*", 500)+"b"), strings.Repeat("a", 2000)) {
		t.Error("a pattern of many stars matches")
	}
}
