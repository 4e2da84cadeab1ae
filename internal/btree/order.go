package btree

import (
	"bytes"
	"cmp"
	"slices"
)

// Keys gathers keys in any order, for who is to give them to a Builder in theirs. They lie in one piece of memory, and
// what is sorted is their heads: to sort slices would wait for memory at each comparison.
type Keys struct {
	bytes []byte
	list  []gathered
}

type gathered struct {
	head         uint64
	at           int
	size, number uint32
}

// Gather makes room for n keys of so many bytes together.
func Gather(n, bytes int) *Keys { return &Keys{make([]byte, 0, bytes), make([]gathered, 0, n)} }

// Add copies a key, which the caller knows by a number.
func (k *Keys) Add(key []byte, number int) {
	k.list = append(k.list, gathered{Head(key), len(k.bytes), uint32(len(key)), uint32(number)})
	k.bytes = append(k.bytes, key...)
}

func (k *Keys) key(x gathered) []byte { return k.bytes[x.at:][:x.size:x.size] }

// Sorted yields the keys in order, with their numbers. tie orders the numbers of equal ones.
func (k *Keys) Sorted(tie func(a, b int) int) func(yield func([]byte, int) bool) {
	slices.SortFunc(k.list, func(a, b gathered) int {
		if a.head != b.head {
			return cmp.Compare(a.head, b.head)
		}
		if c := bytes.Compare(k.key(a), k.key(b)); c != 0 {
			return c
		}
		return tie(int(a.number), int(b.number))
	})
	return func(yield func([]byte, int) bool) {
		for _, x := range k.list {
			if !yield(k.key(x), int(x.number)) {
				return
			}
		}
	}
}
