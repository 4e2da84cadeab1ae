package stdlib

import "shoal/internal/lua"

// sorter sorts a table in place with a median-of-three quicksort. The sort is not stable, and scripts see the order of
// equal elements, so it makes the same comparisons in the same order as Redis's does.
type sorter struct {
	s       *lua.State
	t       *lua.Table
	compare lua.Value // nil for the operator <
}

func tableSort(s *lua.State) int {
	q := sorter{s: s, t: checkTable(s, 1)}
	if !s.Get(2).IsNil() {
		q.compare = checkFunction(s, 2)
	}
	q.sort(1, q.t.Len())
	return 0
}

func (q *sorter) less(x, y lua.Value) bool {
	q.s.Spend(2)
	if q.compare.IsNil() {
		return q.s.Less(x, y)
	}
	return callWithTwo(q.s, q.compare, x, y).Truthy()
}

func (q *sorter) swap(i, j int) {
	x, y := q.t.GetInt(i), q.t.GetInt(j)
	q.s.RawSet(q.t, lua.Int(i), y)
	q.s.RawSet(q.t, lua.Int(j), x)
}

// order swaps two elements if the second is less than the first, and reports whether it did.
func (q *sorter) order(i, j int) bool {
	inverted := q.less(q.t.GetInt(j), q.t.GetInt(i))
	if inverted {
		q.swap(i, j)
	}
	return inverted
}

// sort sorts the elements from first to last. It recurses only into the shorter side, which bounds its depth.
func (q *sorter) sort(first, last int) {
	for first < last {
		q.order(first, last)
		if last-first == 1 {
			return
		}
		middle := (first + last) / 2
		if !q.order(first, middle) {
			q.order(middle, last)
		}
		if last-first == 2 {
			return
		}
		if split := q.partition(first, middle, last); split-first < last-split {
			q.sort(first, split-1)
			first = split + 1
		} else {
			q.sort(split+1, last)
			last = split - 1
		}
	}
}

// partition moves the middle element to its final index, which it returns. The first and the last element must be on
// their sides already, so that only an inconsistent comparison can run past them.
func (q *sorter) partition(first, middle, last int) int {
	pivot := q.t.GetInt(middle)
	q.s.Push(pivot) // it stays live even if the comparison removes it from the table
	q.swap(middle, last-1)
	for up, down := first+1, last-2; ; up, down = up+1, down-1 {
		for ; q.less(q.t.GetInt(up), pivot); up++ {
			q.checkInRange(up <= last)
		}
		for ; q.less(pivot, q.t.GetInt(down)); down-- {
			q.checkInRange(down >= first)
		}
		if down < up {
			q.s.Pop()
			q.swap(last-1, up)
			return up
		}
		q.swap(up, down)
	}
}

func (q *sorter) checkInRange(inRange bool) {
	if !inRange {
		q.s.Errorf("invalid order function for sorting")
	}
}
