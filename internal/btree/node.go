package btree

import "encoding/binary"

// node stands above leaves or above other nodes, never both: its kids, each of which has entries. A change copies one
// node of each level, so all that most changes leave alone stands apart from it, in bounds. A node without bounds
// is a stub: see page.go.
type node struct {
	nodes  []*node
	leaves []leaf
	bounds *bounds
	counts [kidsMost]uint32 // entries of each kid

	generation uint64 // of the draft that has made it, 0: none has. See Tree.Draft
}

const kidsMost = 16 // copying the path to a leaf costs least with few

// bound parts a kid from those before it: no key in it is less, and all before it are. That of a first kid does not
// count.
type bound struct {
	head uint64 // its first bytes, which nearly always tell
	long string // all of it, "" where head says as much
}

// bounds are those of a node's kids. Versions of the node share them until a kid is split, joined or gone.
type bounds struct {
	long  *[kidsMost]string // nil: all are ""
	heads [kidsMost]uint64
}

func boundOf(key []byte) bound {
	if n := len(key); n > 8 || n > 0 && key[n-1] == 0 { // a head does not tell zeros from the end of a key
		return bound{Head(key), string(key)}
	}
	return bound{head: Head(key)}
}

// append appends the key that the bound was made of.
func (b bound) append(key []byte) []byte {
	if b.long != "" {
		return append(key, b.long...)
	}
	for head := b.head; head != 0; head <<= 8 {
		key = append(key, byte(head>>56))
	}
	return key
}

// Head is the first 8 bytes of a key as a number, which has the order of the bytes.
func Head(key []byte) uint64 {
	if len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var b [8]byte
	copy(b[:], key)
	return binary.BigEndian.Uint64(b[:])
}

// kid is a node or a leaf while it is on its way from one node to another.
type kid struct {
	node *node
	leaf leaf
	n    int // entries
	from bound
}

func (n *node) len() int { return len(n.nodes) + len(n.leaves) }

func (n *node) kid(i int) kid {
	k := kid{n: int(n.counts[i]), from: bound{head: n.bounds.heads[i]}}
	if n.bounds.long != nil {
		k.from.long = n.bounds.long[i]
	}
	if n.nodes != nil {
		k.node = n.nodes[i]
	} else {
		k.leaf = n.leaves[i]
	}
	return k
}

// appendKids appends the kids from one index up to another.
func (n *node) appendKids(list []kid, from, to int) []kid {
	for i := from; i < to; i++ {
		list = append(list, n.kid(i))
	}
	return list
}

// toward is the kid in which a key is, or belongs.
func (n *node) toward(head uint64, key []byte) int {
	b, i, end := n.bounds, 1, n.len()
	for i < end && b.heads[i] < head {
		i++
	}
	// The keys of a list all have one head, and most of what happens to it is at its ends.
	if i == end || b.behind(i, head, key) {
		return i - 1
	}
	for m := end - 1; i < end; m = (i + end) / 2 {
		if b.behind(m, head, key) {
			end = m
		} else {
			i = m + 1
		}
	}
	return i - 1
}

// behind reports whether a kid, whose head is not less than that of a key, begins behind that key.
func (b *bounds) behind(kid int, head uint64, key []byte) bool {
	return b.heads[kid] > head || b.long != nil && b.long[kid] > string(key)
}

// before is how many entries the kids in front of one have.
func (n *node) before(at int) (sum int) {
	for _, count := range n.counts[:at] {
		sum += int(count)
	}
	return sum
}

// above makes the node that has these kids.
func above(kids []kid) kid {
	var n *node
	if kids[0].node != nil {
		n = newAboveNodes(len(kids))
	} else {
		n = newAboveLeaves(len(kids))
	}
	b := new(bounds)
	for i := range kids {
		k := &kids[i]
		n.put(i, k)
		b.heads[i] = k.from.head
		if i > 0 && k.from.long != "" {
			if b.long == nil {
				b.long = new([kidsMost]string)
			}
			b.long[i] = k.from.long
		}
	}
	n.bounds = b
	return kid{node: n, n: n.before(len(kids)), from: kids[0].from}
}

// with is a copy of the node in which a kid takes the place and the bound of another; the node itself if the draft of
// this generation has made it.
func (n *node) with(at int, k *kid, draft uint64) (made *node) {
	if draft != 0 && n.generation == draft {
		n.put(at, k)
		return n
	}
	made = n.clone()
	made.generation = draft
	made.put(at, k)
	return made
}

// clone is a copy of the node that no draft has made.
func (n *node) clone() (made *node) {
	if n.nodes != nil {
		made = newAboveNodes(len(n.nodes))
		copy(made.nodes, n.nodes)
	} else {
		made = newAboveLeaves(len(n.leaves))
		copy(made.leaves, n.leaves)
	}
	made.bounds, made.counts = n.bounds, n.counts
	return made
}

// put is for nodes that no tree has yet, or only a draft.
func (n *node) put(at int, k *kid) {
	n.counts[at] = uint32(k.n)
	if k.node != nil {
		n.nodes[at] = k.node
	} else {
		n.leaves[at] = k.leaf
	}
}

// roomy is a node and the room for its kids in one piece of memory. The rooms below fill sizes that Go allocates.
type roomy[Room any] struct {
	node
	room Room
}

func newAboveNodes(kids int) *node {
	if kids <= 8 {
		x := new(roomy[[8]*node])
		x.nodes = x.room[:kids]
		return &x.node
	}
	x := new(roomy[[kidsMost]*node])
	x.nodes = x.room[:kids]
	return &x.node
}

func newAboveLeaves(kids int) *node {
	switch {
	case kids <= 5:
		x := new(roomy[[5]leaf])
		x.leaves = x.room[:kids]
		return &x.node
	case kids <= 9:
		x := new(roomy[[9]leaf])
		x.leaves = x.room[:kids]
		return &x.node
	case kids <= 12:
		x := new(roomy[[12]leaf])
		x.leaves = x.room[:kids]
		return &x.node
	}
	x := new(roomy[[kidsMost]leaf])
	x.leaves = x.room[:kids]
	return &x.node
}
