package btree

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
)

// Drafts, and single changes, are made of any tree that there was, also two of one. None of those trees ever changes.
func TestADraftChangesNoOtherTree(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	all := []*model{{t, Tree{Share: 3}, map[string]string{}}}
	for round := range 200 {
		from := all[max(0, len(all)-1-r.IntN(3))]
		m := &model{t, from.tree, maps.Clone(from.has)}
		if round%4 > 0 {
			m.tree = m.tree.Draft()
		}
		var heads []uint64
		for range 60 {
			key := fmt.Sprint(r.IntN(1500))
			heads = append(heads, Head([]byte(key)))
			if r.IntN(200) < round { // it grows, then it shrinks
				m.tree, _ = m.tree.Delete([]byte(key))
				delete(m.has, key)
			} else {
				m.has[key] = strings.Repeat("v", r.IntN(500))
				m.tree = m.tree.Set([]byte(key), []byte(m.has[key]))
			}
		}
		m.tree = m.tree.Final()
		m.tree.Prefetch(heads[:MaxPrefetch])
		all = append(all, m)
	}
	for _, m := range all {
		m.check()
	}
}

func TestADraftCopiesANodeOnce(t *testing.T) {
	var tree Tree
	for i := range 10_000 {
		tree = tree.Set(fmt.Append(nil, i), make([]byte, 50))
	}
	tree = tree.Draft()
	key, value := []byte("7"), make([]byte, 50)
	if n := testing.AllocsPerRun(10, func() { tree = tree.Set(key, value) }); n != 1 {
		t.Errorf("%v allocations, and only the leaf is to be copied", n)
	}
}
