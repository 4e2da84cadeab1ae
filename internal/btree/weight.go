package btree

// pageMost is the size at which a node above leaves is split, however few they are. A page is read and written whole,
// so large entries must not share one. Leaves of up to 8 KiB never add up to more.
const pageMost = 128 << 10

// leafBytes is the size of the leaves directly below the node.
func (n *node) leafBytes() (sum int) {
	for _, p := range n.leaves {
		sum += len(p)
	}
	return sum
}

// overweight reports whether a node should be split because of the size of its leaves.
func (n *node) overweight() bool { return len(n.leaves) > 1 && n.leafBytes() > pageMost }

// halve splits an overweight node where the larger half is smallest. One that is still overweight is split again by its
// next change.
func (e *edit) halve(n *node) []kid {
	total := n.leafBytes()
	split, left := 1, len(n.leaves[0])
	for split < len(n.leaves)-1 && left+len(n.leaves[split]) < total-left {
		left += len(n.leaves[split])
		split++
	}
	var room [kidsMost]kid
	kids := n.appendKids(room[:0], 0, n.len())
	e.pair = [2]kid{above(kids[:split]), above(kids[split:])}
	return e.pair[:2]
}

// firstGroup is how many of some kids the first node above them gets, in a tree that is built at once. That leaves room
// for changes.
func firstGroup(kids []kid) int {
	most := min(len(kids), kidsFill)
	n, size := 1, len(kids[0].leaf)
	for ; n < most && size+len(kids[n].leaf) <= pageMost*3/4; n++ {
		size += len(kids[n].leaf)
	}
	return n
}
