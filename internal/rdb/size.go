package rdb

import "math/bits"

// EmptyListpack is the size in bytes of a listpack without entries.
const EmptyListpack = 7

// ListpackString returns the bytes that a string of length n takes in a listpack.
func ListpackString(n int) int {
	switch {
	case n < 1<<6:
		n++
	case n < 1<<12:
		n += 2
	default:
		n += 5
	}
	return n + int(sizeOfLength(n))
}

// ListpackInteger returns the bytes that an integer takes in a listpack.
func ListpackInteger(n int64) int {
	switch width := bits.Len64(uint64(max(n, ^n))) + 1; { // including the sign bit
	case n >= 0 && n < 1<<7:
		return 2
	case width <= 13:
		return 3
	case width <= 32:
		return 2 + (width+7)/8
	}
	return 10
}
