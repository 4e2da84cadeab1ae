package btree

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
)

const largeSize = 2 * pageMost

func numberKey(i int) []byte { return fmt.Appendf(nil, "%09d", i) }

// largestPage is the most bytes that the leaves of one node have.
func (n *node) largestPage(src Source) int {
	n = n.open(src)
	most := n.leafBytes()
	for _, below := range n.nodes {
		most = max(most, below.largestPage(src))
	}
	return most
}

func setInOrder(order []int, value []byte) (t Tree) {
	for _, i := range order {
		t = t.Set(numberKey(i), value)
	}
	return t
}

func TestALargeEntryHasAPageOfItsOwn(t *testing.T) {
	const n = 40
	value := make([]byte, largeSize)
	upwards, downwards, built := make([]int, n), make([]int, n), Build(0)
	for i := range n {
		upwards[i], downwards[i] = i, n-1-i
		built.Add(numberKey(i), value)
	}
	shuffled := rand.New(rand.NewPCG(1, 4)).Perm(n)
	grown := setInOrder(upwards, nil).Draft()
	for _, i := range shuffled {
		grown = grown.Set(numberKey(i), value)
	}
	decoded, _, err := Decode(grown.Append(nil), 0)
	if err != nil {
		t.Fatal(err)
	}
	for name, tree := range map[string]Tree{
		"upwards": setInOrder(upwards, value), "downwards": setInOrder(downwards, value),
		"shuffled": setInOrder(shuffled, value), "grown": grown.Final(), "built": built.Tree(), "decoded": decoded,
	} {
		d, stored, _ := new(disk).replace(t, Tree{}, tree)
		if most := stored.root.largestPage(d); most > largeSize+leafMost {
			t.Errorf("%s: a page has %d bytes", name, most)
		}
		if next, _, _ := d.replace(t, stored, stored.Set(numberKey(n/2), value)); next.added > largeSize+2*leafMost {
			t.Errorf("%s: one change writes %d bytes", name, next.added)
		}
	}
}

func TestPagesOfMixedEntriesStaySmall(t *testing.T) {
	sizes := []int{10, 10, 10, 700, 5000, pageMost / 5, pageMost / 2, largeSize}
	text := string(make([]byte, largeSize))
	for seed := range uint64(3) {
		r := rand.New(rand.NewPCG(seed, 5))
		m := &model{t: t, has: map[string]string{}}
		for step := range 3000 {
			key := numberKey(r.IntN(300))
			if r.IntN(10) < []int{1, 9}[step/750%2] {
				m.tree, _ = m.tree.Delete(key)
				delete(m.has, string(key))
			} else {
				m.has[string(key)] = text[:sizes[r.IntN(len(sizes))]]
				m.tree = m.tree.Set(key, []byte(m.has[string(key)]))
			}
			if m.tree.Len() > 0 && m.tree.root.largestPage(nil) > largeSize+pageMost+leafMost {
				t.Fatalf("seed %d, step %d: a page has %d bytes", seed, step, m.tree.root.largestPage(nil))
			}
			if step%250 == 249 {
				m.check()
				m.ranks(r)
			}
		}
	}
}

// A counter beside a large field must not make each checkpoint write that field again.
func TestASmallEntryLeavesThePageOfALargeOne(t *testing.T) {
	for small := range 3 {
		tree := setInOrder([]int{0, 1, 2}, nil).Set(numberKey((small+1)%3), make([]byte, largeSize))
		d, stored, _ := new(disk).replace(t, Tree{}, tree)
		for range 3 {
			d, stored, _ = d.replace(t, stored, stored.Set(numberKey(small), []byte("1")))
		}
		if d.added > leafMost {
			t.Errorf("a change of entry %d writes %d bytes", small, d.added)
		}
	}
}

func TestADeletionJoinsNoPageWithALargeOne(t *testing.T) {
	b := Build(0)
	for i, size := range []int{largeSize, 10, 10} {
		b.Add(numberKey(i), make([]byte, size))
	}
	tree, _ := b.Tree().Delete(numberKey(2))
	if most := tree.root.largestPage(nil); most >= tree.Size() {
		t.Errorf("one page has all %d bytes", most)
	}
}

// Release 0.3.0 has stored such pages.
func TestAPageOfManyLargeEntriesIsSplitByChanges(t *testing.T) {
	m := &model{t: t, has: map[string]string{}}
	value, size := make([]byte, largeSize), 0
	var kids []kid
	for i := range kidsMost {
		p := makeLeaf([]Entry{{nil, numberKey(i), value}}, 0)
		kids, size = append(kids, kid{leaf: p, n: 1, from: boundOf(numberKey(i))}), size+len(p)
		m.has[string(numberKey(i))] = string(value)
	}
	d, stored, _ := new(disk).replace(t, Tree{}, Tree{root: above(kids).node, n: kidsMost, size: size})
	m.tree = stored
	m.check()
	for i := range 2 * kidsMost {
		d, m.tree, _ = d.replace(t, m.tree, m.tree.Set(numberKey(i%kidsMost), value))
	}
	m.check()
	if most := m.tree.root.largestPage(d); most > largeSize+leafMost {
		t.Errorf("a page has %d bytes", most)
	}
}

func TestAQueueOfLargeEntriesTouchesOnlyItsEnds(t *testing.T) {
	value := bytes.Repeat([]byte("v"), largeSize)
	tree := setInOrder([]int{0, 1, 2, 3, 4, 5}, value)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	tree = tree.Set(numberKey(6), value)
	runtime.ReadMemStats(&after)
	if made := after.TotalAlloc - before.TotalAlloc; made > 3*largeSize {
		t.Errorf("a push allocates %d bytes", made)
	}
	d, stored, _ := new(disk).replace(t, Tree{}, tree)
	popped, _ := stored.Delete(numberKey(0))
	if d.loaded > largeSize+2*leafMost {
		t.Errorf("a pop loads %d bytes", d.loaded)
	}
	if next, _, _ := d.replace(t, stored, popped); next.added > leafMost {
		t.Errorf("a pop writes %d bytes", next.added)
	}
}
