package btree

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
)

// TestChurnLeavesNoCrumbs: where keys come and go at random for long, as scores of members that change, the tree stays
// as small and as low as one that was built of what is left.
func TestChurnLeavesNoCrumbs(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	tree, keys := Tree{Share: 8}, make([][]byte, 1000)
	key := func(i int) []byte {
		return append(binary.BigEndian.AppendUint64(nil, r.Uint64()), byte(i), byte(i>>8))
	}
	for i := range keys {
		keys[i] = key(i)
		tree = tree.Set(keys[i], nil)
	}
	for step := range 200_000 {
		i := step * 7919 % len(keys)
		tree, _ = tree.Delete(keys[i])
		keys[i] = key(i)
		tree = tree.Set(keys[i], nil)
	}
	leaves, height := 0, 1
	tree.walk(func(leaf) { leaves++ })
	for n := tree.root; n.nodes != nil; n = n.nodes[0] {
		height++
	}
	if least := tree.Size() / leafMost; leaves > 4*least || height > 3 {
		t.Errorf("%d entries take %d leaves, %d bytes, under %d levels", tree.Len(), leaves, tree.Size(), height)
	}
}

// Keys of few different bytes, zeros among them, begin with each other and have equal heads. Values so large that few
// fit into a leaf make the tree high, so that nodes are split and joined on all levels while it grows and is emptied.
func TestHighTreesOfKeysThatAreHardToTellApart(t *testing.T) {
	for seed := range uint64(4) {
		r := rand.New(rand.NewPCG(seed, 3))
		m := &model{t: t, tree: Tree{Share: uint8(seed * 3)}, has: map[string]string{}}
		var keys [][]byte
		for i := range 4000 {
			key := make([]byte, 2+r.IntN(12))
			for j := range key {
				key[j] = byte(r.IntN(2))
			}
			value := strings.Repeat("v", 100+i%300)
			m.tree, m.has[string(key)], keys = m.tree.Set(key, []byte(value)), value, append(keys, key)
		}
		full := &model{t, m.tree, maps.Clone(m.has)}
		for i, key := range keys {
			if i%500 == 0 {
				m.check()
				m.ranks(r)
			}
			tree, old, found := m.tree.Cut(key)
			if want, has := m.has[string(key)]; found != has || string(old) != want {
				t.Fatalf("seed %d: Cut(%v) answers %d bytes, %v", seed, key, len(old), found)
			}
			m.tree = tree
			delete(m.has, string(key))
		}
		m.check()
		full.check()
	}
}
