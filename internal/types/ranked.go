package types

import (
	"bytes"
	"cmp"
	"slices"
)

// ranked is a member of a sorted set with its score.
type ranked struct {
	member []byte
	score  float64
}

// compare is the order of sorted sets: by score, and members of equal scores by their bytes.
func (a ranked) compare(b ranked) int {
	if a.score != b.score {
		return cmp.Compare(a.score, b.score)
	}
	return bytes.Compare(a.member, b.member)
}

// descending orders members from the greatest to the least.
func descending(a, b ranked) int { return b.compare(a) }

// byRank returns the members with ranks in [from, to), the greatest first if down is set.
func (e *elements) byRank(from, to int, down bool) []ranked {
	if from, to = max(from, 0), min(to, e.len()); from >= to {
		return nil
	}
	if !e.large {
		if down {
			from, to = e.len()-to, e.len()-from
		}
		return window(e.ranked(nil), from, to, down)
	}
	start, left := from, to-from
	if down {
		start = to
	}
	list := make([]ranked, 0, left)
	for member, score := range e.big.ByScore(start, down) {
		left--
		if left < 0 {
			break
		}
		list = append(list, ranked{member, score})
	}
	return list
}

// rankOf returns the number of members that sort before x, which must be a member.
func (e *elements) rankOf(x ranked) (rank int) {
	if e.large {
		return e.big.Rank(func(member []byte, score float64) bool { return ranked{member, score}.compare(x) >= 0 })
	}
	for member, value := range e.all {
		if (ranked{member, scoreOf(value)}).compare(x) < 0 {
			rank++
		}
	}
	return rank
}

// ranked returns the members that pass the filter, unordered. A nil filter passes all.
func (e *elements) ranked(fits func(member []byte, score float64) bool) []ranked {
	list := make([]ranked, 0, e.len())
	for member, value := range e.all {
		if score := scoreOf(value); fits == nil || fits(member, score) {
			list = append(list, ranked{member, score})
		}
	}
	return list
}

// window returns the range [from, to) of the list in sorted order, descending if down is set. It sorts only as much as
// necessary, and modifies the list.
func window(list []ranked, from, to int, down bool) []ranked {
	from, to = max(from, 0), min(to, len(list))
	if from >= to {
		return nil
	}
	near, far := ranked.compare, descending
	if down {
		near, far = far, near
	}
	if len(list)-from < to {
		last := first(list, len(list)-from, far)
		slices.Reverse(last)
		return last[:to-from]
	}
	return first(list, to, near)[from:]
}

// first returns the n smallest items of a list, sorted. It collects them in a max-heap, which takes O(len + n log n)
// steps typically and O(len log n) at worst.
func first(list []ranked, n int, order func(a, b ranked) int) []ranked {
	if n < len(list) {
		heap := list[:n]
		for i := n/2 - 1; i >= 0; i-- {
			sink(heap, i, order)
		}
		for i := n; i < len(list); i++ {
			if order(list[i], heap[0]) < 0 {
				heap[0], list[i] = list[i], heap[0]
				sink(heap, 0, order)
			}
		}
	}
	slices.SortFunc(list[:n], order)
	return list[:n]
}

// sink moves a heap entry down until none of its children is greater.
func sink(heap []ranked, i int, order func(a, b ranked) int) {
	for {
		child := 2*i + 1
		if child >= len(heap) {
			return
		}
		if child+1 < len(heap) && order(heap[child], heap[child+1]) < 0 {
			child++
		}
		if order(heap[i], heap[child]) >= 0 {
			return
		}
		heap[i], heap[child] = heap[child], heap[i]
		i = child
	}
}
