package causal

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// AltersUnseen must report every merge that changes an unseen element. It must also leave one direction open, or
// replicas that refuse such merges would never converge.
func TestAltersUnseen(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		states := rapid.SampledFrom(cacheStates(t))
		a, b := maybeWithTTL(t, states.Draw(t, "a"), 8), maybeWithTTL(t, states.Draw(t, "b"), 9)
		merged := Merge(a, b)
		altered := slices.ContainsFunc(b.Versions, func(v Version) bool {
			kept := merged.Find(v.Dot)
			return v.Kind.Element() && !a.Vector.Covers(v.Dot) && (kept == nil || kept.Expiry != v.Expiry)
		})
		if altered && !a.AltersUnseen(b) {
			t.Fatalf("the merge of %+v alters %+v", a, b)
		}
		if a.AltersUnseen(b) && b.AltersUnseen(a) {
			t.Fatalf("neither of %+v and %+v may merge the other", a, b)
		}
	})
}

// maybeWithTTL returns the row, perhaps with a TTL version of a new actor that covers all elements.
func maybeWithTTL(t *rapid.T, row Row, actor Actor) Row {
	if !rapid.Bool().Draw(t, "TTL") {
		return row
	}
	v := Version{Dot: Dot{actor, 1}, HLC: rapid.Uint64Range(1, 40).Draw(t, "timestamp")}
	v.AsTTL(1000*int64(actor), ReachOpen)
	row = row.Add(v)
	row.ApplyNewestTTL()
	return row
}
