package btree

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// model is a tree beside a map that has what the tree must have.
type model struct {
	t    *testing.T
	tree Tree
	has  map[string]string
}

func (m *model) check() {
	m.t.Helper()
	keys := slices.Sorted(maps.Keys(m.has))
	if m.tree.Len() != len(keys) {
		m.t.Fatalf("%d entries, must have %d", m.tree.Len(), len(keys))
	}
	i, size := 0, 0
	for x := range m.tree.From(0) {
		if key := string(x.Key()); key != keys[i] || string(x.Value) != m.has[key] {
			m.t.Fatalf("entry %d is %q=%q, must be %q=%q", i, key, x.Value, keys[i], m.has[keys[i]])
		}
		i++
	}
	if i != len(keys) {
		m.t.Fatalf("%d entries were shown of %d", i, len(keys))
	}
	for x := range m.tree.Down(len(keys)) {
		i--
		if string(x.Key()) != keys[i] {
			m.t.Fatalf("downwards entry %d is %q, must be %q", i, x.Key(), keys[i])
		}
	}
	m.tree.walk(func(p leaf) { size += len(p) })
	if size != m.tree.Size() {
		m.t.Fatalf("leaves have %d bytes, Size says %d", size, m.tree.Size())
	}
}

func (t Tree) walk(fn func(leaf)) {
	var visit func(*node)
	visit = func(n *node) {
		n = n.open(t.source)
		for _, p := range n.leaves {
			fn(p)
		}
		for _, below := range n.nodes {
			visit(below)
		}
	}
	if t.root != nil {
		visit(t.root)
	}
}

// TestTreeIsASortedMap: whatever is set and deleted, in random order and at the ends, with keys that have much in
// common and little, the tree holds what a map holds, in order, and old trees stay what they were.
func TestTreeIsASortedMap(t *testing.T) {
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 1))
		m := &model{t: t, tree: Tree{Share: uint8([]int{0, 3, 7, 255}[seed%4])}, has: map[string]string{}}
		var old Tree
		var then map[string]string
		space := 20 + r.IntN(3000)
		for step := range 4000 {
			key := fmt.Sprintf("%s%05d", []string{"", "user:", "a long beginning that many keys have:"}[r.IntN(3)],
				r.IntN(space))
			switch shrink := step/1000%2 == 1; {
			case r.IntN(10) < 3 || shrink && r.IntN(10) < 7:
				var found bool
				m.tree, found = m.tree.Delete([]byte(key))
				if _, has := m.has[key]; has != found {
					t.Fatalf("seed %d: Delete(%q) answers %v", seed, key, found)
				}
				delete(m.has, key)
			default:
				value := string(bytes.Repeat([]byte{byte(step)}, r.IntN(40)))
				if r.IntN(300) == 0 {
					value = string(make([]byte, 3000))
				}
				m.tree = m.tree.Set([]byte(key), []byte(value))
				m.has[key] = value
			}
			if step == 2500 {
				old, then = m.tree, maps.Clone(m.has)
			}
			if step%500 == 0 {
				m.check()
			}
			if value, ok := m.tree.Get([]byte(key)); ok != (m.has[key] != "" || hasKey(m.has, key)) ||
				string(value) != m.has[key] {
				t.Fatalf("seed %d: Get(%q) = %q, %v", seed, key, value, ok)
			}
		}
		m.check()
		m.tree, m.has = old, then
		m.check()
		m.ranks(r)
		b := m.tree.Append(nil)
		if len(b) > m.tree.AppendSize() {
			t.Fatalf("%d bytes, AppendSize said %d", len(b), m.tree.AppendSize())
		}
		again, rest, err := Decode(append(b, "rest"...), m.tree.Share)
		if err != nil || string(rest) != "rest" {
			t.Fatalf("seed %d: Decode: %v, rest %q", seed, err, rest)
		}
		m.tree = again
		m.check()
	}
}

func hasKey(m map[string]string, key string) bool { _, ok := m[key]; return ok }

func (m *model) ranks(r *rand.Rand) {
	keys := slices.Sorted(maps.Keys(m.has))
	for range 200 {
		key := keys[r.IntN(len(keys))]
		if r.IntN(2) == 0 {
			key += "x"
		}
		want, _ := slices.BinarySearch(keys, key)
		if got := m.tree.Rank([]byte(key)); got != want {
			m.t.Fatalf("Rank(%q) = %d, must be %d", key, got, want)
		}
		if got := m.tree.Search(func(x *Entry) bool { return string(x.Key()) >= key }); got != want {
			m.t.Fatalf("Search(%q) = %d, must be %d", key, got, want)
		}
		i := r.IntN(len(keys))
		if x := m.tree.At(i); string(x.Key()) != keys[i] || string(x.Tail(2)) != keys[i][2:] {
			m.t.Fatalf("At(%d) = %q, must be %q", i, x.Key(), keys[i])
		}
	}
}

// TestQueuesFillTheirLeaves: what is pushed at one end and taken from the other, or pushed in order, leaves no
// half-empty leaves.
func TestQueuesFillTheirLeaves(t *testing.T) {
	for name, key := range map[string]func(i int) string{
		"upwards":   func(i int) string { return fmt.Sprintf("%010d", i) },
		"downwards": func(i int) string { return fmt.Sprintf("%010d", 1_000_000-i) },
	} {
		tree := Tree{Share: 255}
		for i := range 20_000 {
			tree = tree.Set([]byte(key(i)), []byte("value"))
			if i >= 10_000 {
				tree, _ = tree.Delete([]byte(key(i - 10_000)))
			}
		}
		leaves := 0
		tree.walk(func(leaf) { leaves++ })
		if full := tree.Size() / leaves; full < leafMost*8/10 {
			t.Errorf("%s: leaves have %d bytes on average", name, full)
		}
	}
}

func FuzzDecode(f *testing.F) {
	tree := Tree{Share: 4}
	for i := range 200 {
		tree = tree.Set(fmt.Appendf(nil, "key %d", i), []byte("v"))
	}
	f.Add(tree.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		tree, _, err := Decode(b, 4)
		if err != nil {
			return
		}
		n := 0
		var last []byte
		for x := range tree.From(0) {
			if n > 0 && bytes.Compare(last, x.Key()) >= 0 {
				t.Fatal("keys out of order")
			}
			last = x.Key()
			n++
		}
		if n != tree.Len() {
			t.Fatalf("%d entries of %d", n, tree.Len())
		}
	})
}

func BenchmarkSet(b *testing.B) {
	for _, n := range []int{100, 1000, 100_000, 1_000_000} {
		tree := Tree{Share: 7}
		r := rand.New(rand.NewPCG(1, 1))
		key := func() []byte { return fmt.Appendf(nil, "%07x:%07d", r.IntN(1<<28), r.IntN(n)) }
		keys := make([][]byte, n)
		for i := range keys {
			keys[i] = key()
			tree = tree.Set(keys[i], []byte("a value of 20 bytes "))
		}
		b.Run(fmt.Sprint("set/", n), func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				tree = tree.Set(keys[i*7919%n], []byte("another of 20 bytes "))
			}
			b.ReportMetric(float64(tree.Size())/float64(tree.Len()), "bytes/entry")
		})
		b.Run(fmt.Sprint("get/", n), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				tree.Get(keys[i*7919%n])
			}
		})
	}
}

func TestGatheredKeysComeInOrder(t *testing.T) {
	keys := []string{"b", "a\x00", "", "long enough to tie 2", "a", "long enough to tie 1", "b"}
	k := Gather(0, 0)
	for i, key := range keys {
		k.Add([]byte(key), i)
	}
	var order []int
	for key, i := range k.Sorted(func(a, b int) int { return b - a }) {
		order = append(order, i)
		if string(key) != keys[i] {
			t.Errorf("%q has the number of %q", key, keys[i])
		}
	}
	if !slices.Equal(order, []int{2, 4, 1, 6, 0, 5, 3}) {
		t.Error(order)
	}
}
