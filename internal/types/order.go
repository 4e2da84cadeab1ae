package types

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
)

// Redis promises no order for the elements of a set or for a scan. But its compact encodings have one, and programs and
// their tests come to rely on it. Commands that list a small collection therefore use the same order. It is computed
// from the contents, with Redis's default limits, so it is the same on every node.

// listed is like all, in the order in which Redis lists a collection of this size.
func (e *elements) listed(yield func(name, value []byte) bool) {
	switch n := int64(e.len()); {
	case e.kind == causal.KindSet && n <= DefaultSettings[IntsetEntries]:
		listSmallSet(e, yield)
	case e.kind == causal.KindSortedSet && n <= DefaultSettings[SortedSetEntries]:
		for _, x := range e.byRank(0, e.len(), false) {
			if !yield(x.member, encodeScore(x.score)) {
				return
			}
		}
	default:
		e.all(yield)
	}
}

// listSmallSet yields the integers that were added before any other member in numeric order, and then the remaining
// members as they were added. Redis keeps a set sorted until it gets a member that is not an integer.
func listSmallSet(e *elements, yield func(name, value []byte) bool) {
	type integerMember struct {
		value int64
		name  []byte
	}
	var leading []integerMember
	yieldLeading := func() bool {
		slices.SortFunc(leading, func(a, b integerMember) int { return cmp.Compare(a.value, b.value) })
		return !slices.ContainsFunc(leading, func(x integerMember) bool { return !yield(x.name, nil) })
	}
	onlyIntegers := true
	visit := func(name, _ []byte) bool {
		if !onlyIntegers {
			return yield(name, nil)
		}
		if value, ok := ParseInt(name); ok {
			leading = append(slices.Grow(leading, e.len()-len(leading)), integerMember{value, name})
			return true
		}
		onlyIntegers = false
		return yieldLeading() && yield(name, nil)
	}
	if e.large && int64(e.len()) <= DefaultSettings[SetEntries] {
		e.big.AsWritten(visit)
	} else {
		e.all(visit)
	}
	if onlyIntegers {
		yieldLeading()
	}
}
