package btree

// Most of a search's time is spent waiting for memory, one piece after the other. What is here reads ahead, so that the
// waits overlap. It changes nothing and may be left out.

// MaxPrefetch is how many keys Prefetch takes.
const MaxPrefetch = 32

// Prefetch brings the paths to some keys, given by their Head, towards the processor: all of one level at once.
// It loads no page.
func (t Tree) Prefetch(heads []uint64) {
	if t.root == nil || t.root.isStub() || len(heads) < 2 {
		return
	}
	var nodes [MaxPrefetch]*node
	var toward [MaxPrefetch]uint64
	var leaves [MaxPrefetch]leaf
	level, sum := nodes[:copy(toward[:], heads)], 0
	for i := range level {
		level[i] = t.root
	}
	for len(level) > 0 && level[0].nodes != nil {
		for i, n := range level {
			level[i] = n.nodes[n.toward(toward[i], nil)]
		}
		for _, n := range level {
			sum += n.len() + int(n.generation)
		}
		left := 0
		for i, n := range level {
			if !n.isStub() {
				level[left], toward[left] = n, toward[i]
				sum += n.fetch()
				left++
			}
		}
		level = level[:left]
	}
	for i, n := range level {
		leaves[i] = n.leaves[n.toward(toward[i], nil)]
	}
	for _, p := range leaves[:len(level)] {
		sum += p.fetch()
	}
	keep(sum)
}

// fetch reads something of each line of the cache that a change below the node needs.
func (n *node) fetch() (sum int) {
	sum = int(n.bounds.heads[0] + n.bounds.heads[kidsMost/2] + n.bounds.heads[kidsMost-1] + n.generation)
	if last := len(n.leaves) - 1; last >= 0 {
		for i := 0; i < kidsMost; i += 2 {
			sum += len(n.leaves[min(i, last)])
		}
	} else if n.nodes[0] == n.nodes[len(n.nodes)-1] {
		sum++
	}
	return sum
}

// fetch reads a byte of each line of the cache, of a leaf with a large entry those at its beginning. The steps are as
// many for any leaf, since a branch that is guessed wrong would end the overlapping.
func (p leaf) fetch() (sum int) {
	for i, last := 0, len(p)-1; i < leafMost; i += 64 {
		over := last - i
		sum += int(p[i+over&(over>>63)]) // min, without a branch
	}
	return sum
}

// keep makes the compiler compute its argument.
//
//go:noinline
func keep(int) {}
