package types

import (
	"bytes"
	"iter"
	"slices"
)

// Streams need their elements ordered by name, which a small collection does not provide. This file holds all the code
// that depends on that order.

// ordered yields the elements whose names are in [from, to), in ascending or descending order. The stream must not be
// modified during the iteration.
func (s *stream) ordered(from, to []byte, backwards bool) iter.Seq2[[]byte, []byte] {
	if s.large {
		return s.walk(from, to, backwards)
	}
	return func(yield func(name, value []byte) bool) {
		type pair struct{ name, value []byte }
		var list []pair
		for name, value := range s.all {
			if bytes.Compare(name, from) >= 0 && bytes.Compare(name, to) < 0 {
				list = append(list, pair{name, value})
			}
		}
		order := func(a, b pair) int { return bytes.Compare(a.name, b.name) }
		if !slices.IsSortedFunc(list, order) {
			slices.SortFunc(list, order)
		}
		if backwards {
			slices.Reverse(list)
		}
		for _, x := range list {
			if !yield(x.name, x.value) {
				return
			}
		}
	}
}

// count returns the number of elements that ordered yields.
func (s *stream) count(from, to []byte) (n int) {
	if s.large {
		return s.big.Before(to) - s.big.Before(from)
	}
	for name := range s.all {
		if bytes.Compare(name, from) >= 0 && bytes.Compare(name, to) < 0 {
			n++
		}
	}
	return n
}

// firstOrdered is like ordered, but only for the first element.
func (s *stream) firstOrdered(from, to []byte, backwards bool) (name, value []byte, ok bool) {
	if s.large {
		for name, value = range s.walk(from, to, backwards) {
			return name, value, true
		}
		return nil, nil, false
	}
	for n, v := range s.all {
		if bytes.Compare(n, from) >= 0 && bytes.Compare(n, to) < 0 && (!ok || bytes.Compare(n, name) < 0 != backwards) {
			name, value, ok = n, v, true
		}
	}
	return name, value, ok
}

// walk implements ordered for a large stream, which is stored in name order.
func (s *stream) walk(from, to []byte, backwards bool) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		walk := s.big.From(s.big.Before(from))
		if backwards {
			walk = s.big.Down(s.big.Before(to))
		}
		for name, value := range walk {
			if bytes.Compare(name, from) < 0 || bytes.Compare(name, to) >= 0 || !yield(name, value) {
				return
			}
		}
	}
}
