package causal

import (
	"fmt"
	"slices"
	"testing"
)

func TestASummaryResolvesOnceItsVectorIsCovered(t *testing.T) {
	member := func(c Row, actor Actor, seq uint64) Row {
		payload := ElementPayload(fmt.Append(nil, actor, ":", seq), nil)
		return c.Flat().Add(Version{Dot: Dot{actor, seq}, Kind: KindSet, Payload: payload}).ToLarge(1)
	}
	older := member(member(Row{}, 1, 1), 1, 2)
	row := member(older, 1, 3)
	flushed := row.Flat()
	flushed.Versions = slices.Clone(flushed.Versions[1:])
	reference, err := DecodeRow(row.Summary().Append(nil))
	if err != nil || !reference.IsSummary() || len(reference.Versions) > 0 || reference.Digest() != row.Digest() {
		t.Fatalf("%+v, %v", reference, err)
	}
	for _, x := range []struct {
		name     string
		own      Row
		resolves bool
	}{
		{"the same", row, true}, {"the same as a list", row.Flat(), true}, {"a newer row", member(row, 2, 1), true},
		{"an older row", older, false}, {"a concurrent row", member(older, 2, 1), false}, {"none", Row{}, false},
		{"the same without what a flush dropped", flushed, false},
	} {
		if x.own.Resolves(reference) != x.resolves {
			t.Errorf("%s: not %v", x.name, x.resolves)
		}
	}
}
