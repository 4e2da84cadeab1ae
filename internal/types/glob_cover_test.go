package types

import (
	"math/rand/v2"
	"testing"
)

func TestPatternsCoverOthers(t *testing.T) {
	for _, x := range []struct {
		outer, inner string
		want         bool
	}{
		{"*", "*", true}, {"*", "", true}, {"cart:*", "cart:*", true}, {"cart:*", "cart:eu:*:[0-9]", true},
		{"*:cart:*", "eu:cart:?", true}, {"[a-z]?", "[bc]x", true}, {`a\*`, "a[*]", true},
		{"cart:*", "*", false}, {"cart:*", "cart*", false}, {"cart:?", "cart:*", false}, {"[ab]", "?", false},
		{`a\*`, "a*", false}, {"*]", "[a]", false}, {"", "*", false},
	} {
		if got := CoversPattern([]byte(x.outer), []byte(x.inner)); got != x.want {
			t.Errorf("%q covers %q: %v", x.outer, x.inner, got)
		}
	}
}

func TestACoveredPatternMatchesNoOtherName(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	random := func(most int) (text []byte) {
		const alphabet = `aab**?[]^-\`
		for range r.IntN(most + 1) {
			text = append(text, alphabet[r.IntN(len(alphabet))])
		}
		return text
	}
	matches := 0
	for range 20_000 {
		outer, inner := random(4), random(5)
		if !CoversPattern(outer, inner) {
			continue
		}
		for range 200 {
			name := random(4)
			if !Match(inner, name) {
				continue
			}
			matches++
			if !Match(outer, name) {
				t.Fatalf("%q is said to cover %q, but does not match %q", outer, inner, name)
			}
		}
	}
	if matches < 1000 {
		t.Errorf("only %d names were compared", matches)
	}
}
