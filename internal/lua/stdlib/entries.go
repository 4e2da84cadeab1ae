package stdlib

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"shoal/internal/lua"
)

// entry is a key of a table with its value.
type entry struct{ key, value lua.Value }

const (
	entryBytes   = 32
	spareEntries = 256 // the capacity that is kept between calls
)

// entryStack holds the sorted entries of the tables that an encoder is inside.
//
// Encoders sort keys so that equal tables have equal encodings, which scripts compare, hash and use as set members. In
// Redis that mostly holds because the order follows from the hashes of the keys; here, traversals use insertion order.
type entryStack []entry

// borrowEntries takes the spare memory. After an error nobody returns it, so the values in it cannot outlive the run.
func (l *Libraries) borrowEntries() entryStack {
	stack := l.spareEntries
	l.spareEntries = nil
	return stack
}

func (l *Libraries) returnEntries(stack entryStack) {
	if cap(stack) <= spareEntries {
		l.spareEntries = stack
	}
}

// push adds the entries of a table in the order of their keys, and returns the index of the first.
func (stack *entryStack) push(s *lua.State, t *lua.Table, stringOrder direction) (first int) {
	first = len(*stack)
	keyBytes := 0
	eachEntry(s, t, func(key, value lua.Value) bool {
		if len(*stack) == cap(*stack) {
			more := max(len(*stack), 16)
			s.Alloc(more * entryBytes)
			grown := append(make(entryStack, 0, len(*stack)+more), *stack...)
			*stack = grown
		}
		text, _ := key.AsString()
		keyBytes += len(text)
		*stack = append(*stack, entry{key, value})
		return true
	})
	added := (*stack)[first:]
	s.Spend((2*len(added) + keyBytes/copiedPerStep) * bits.Len(uint(len(added))))
	slices.SortFunc(added, stringOrder.compareKeys)
	return first
}

// pop removes the entries from an index on.
func (stack *entryStack) pop(first int) {
	clear((*stack)[first:])
	*stack = (*stack)[:first]
}

// direction is the order of string keys.
type direction int

const ascending, descending direction = 1, -1

// compareKeys puts numbers first, in ascending order.
func (d direction) compareKeys(a, b entry) int {
	if order := cmp.Compare(a.key.Type(), b.key.Type()); order != 0 {
		return order
	}
	if x, ok := a.key.AsString(); ok {
		y, _ := b.key.AsString()
		return int(d) * strings.Compare(x, y)
	}
	x, _ := a.key.AsNumber()
	y, _ := b.key.AsNumber()
	return cmp.Compare(x, y)
}
