package lua

import "math/bits"

const (
	maxArrayBits = 26 // larger keys always live in the hash part
	minArray     = 4  // capacity of a growing array part, which spares short lists two allocations
	smallPart    = 32 // up to this size, resizing a part is too cheap to be worth avoiding
)

// powerOfTwo rounds n up to a power of two, except that 0 stays 0.
func powerOfTwo(n int) int {
	if n == 0 {
		return 0
	}
	return 1 << bits.Len(uint(n-1))
}

// liveNodes counts the entries of the hash part that are not deleted.
func (t *Table) liveNodes(s *State) (live int) {
	if s != nil {
		s.Spend(int(t.used) / slotsPerStep)
	}
	for i := range t.nodes[:t.used] {
		if !t.nodes[i].value.IsNil() {
			live++
		}
	}
	return live
}

// makeRoom resizes a table whose hash part is full, so that it can take a new key. The array part becomes the largest
// power of two of which more than half is in use.
func (t *Table) makeRoom(s *State, key Value) {
	if len(t.array) == 0 && len(t.nodes) == 0 { // the most frequent case needs no counting
		array := flag(arrayIndex(key) == 0)
		t.resize(s, array, 1-array)
		return
	}
	live := t.liveNodes(s)
	deleted := len(t.nodes) - live
	if live == 0 && deleted > 0 {
		clear(t.nodes)
		t.used = 0
		return
	}
	array, hash := len(t.array), live+1
	// A few keys that come and go must not cause a scan of a long array part each time.
	if deleted == 0 || array <= smallPart*(len(t.nodes)+1) {
		array, hash = t.idealSizes(s, key, live)
	}
	if deleted > 0 && hash > smallPart {
		hash += hash / 4 // or else replacing one key at a time could rebuild the table each time
	}
	t.resize(s, array, powerOfTwo(hash))
}

// idealSizes returns the size of the array part and the number of other entries, including the new key.
func (t *Table) idealSizes(s *State, key Value, liveNodes int) (array, hash int) {
	if s != nil {
		s.Spend(len(t.array) / slotsPerStep)
	}
	var counts [maxArrayBits + 1]int32 // counts[b] is the number of keys in (2^(b-1), 2^b]
	total, integers := liveNodes+1, 0
	count := func(index int) {
		if uint(index) < 1<<maxArrayBits {
			counts[bits.Len(uint(index))]++
			integers++
		}
	}
	count(arrayIndex(key))
	for i, v := range t.array {
		if !v.IsNil() {
			count(i)
			total++
		}
	}
	for i := range t.nodes {
		if n := &t.nodes[i]; !n.value.IsNil() {
			count(arrayIndex(n.key))
		}
	}
	hash = total
	for b, below := 0, 0; b <= maxArrayBits && integers > 1<<b/2; b++ {
		below += int(counts[b])
		if below > 1<<b/2 {
			array, hash = 1<<b, total-below
		}
	}
	return array, hash
}

// resize moves the entries into parts of the given sizes, which must hold them. It meters the memory before it changes
// anything, so the table stays intact if the limit is exceeded.
func (t *Table) resize(s *State, array, hash int) {
	oldArray, oldNodes := t.array, t.nodes[:t.used]
	reuse := array >= len(oldArray) && array <= cap(oldArray)
	if s != nil {
		s.Alloc(max(0, (hash-len(t.nodes))*sizeNode+(array-len(oldArray))*sizeValue))
	}
	switch {
	case reuse:
		t.array = oldArray[:array]
	case array == 0:
		t.array = nil
	default:
		t.array = make([]Value, array, max(array, minArray))
		copy(t.array, oldArray)
	}
	t.nodes, t.used = nil, 0
	if hash > 0 {
		t.nodes = make([]node, hash)
	}
	for i := array; i < len(oldArray); i++ {
		if !oldArray[i].IsNil() {
			t.appendNode(Int(i+1), oldArray[i])
		}
	}
	for i := range oldNodes {
		n := &oldNodes[i]
		if n.value.IsNil() {
			continue
		}
		if index := arrayIndex(n.key); uint(index) < uint(array) {
			t.array[index] = n.value
		} else {
			t.appendNode(n.key, n.value)
		}
	}
	// An embedded part lives as long as its table, and must not keep values alive.
	if !reuse && len(oldArray) <= embedded {
		clear(oldArray)
	}
	if len(oldNodes) <= embedded {
		clear(oldNodes)
	}
}
