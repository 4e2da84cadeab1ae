package btree

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// disk holds the pages of one stored tree. Each write makes a new disk, so the old one stays readable.
type disk struct {
	pages         map[uint64][]byte
	last          uint64
	loaded, added int // bytes
}

var errNoPage = errors.New("no such page")

func (d *disk) Load(r Ref) (Page, error) {
	b, ok := d.pages[r.ID]
	if !ok {
		return Page{}, errNoPage
	}
	d.loaded += len(b)
	return DecodePage(b, r)
}

func (d *disk) Add(encoded []byte, _ Page, _ bool) uint64 {
	d.last++
	d.pages[d.last], d.added = bytes.Clone(encoded), d.added+len(encoded)
	return d.last
}

// replace stores tree in the place of old, and returns it as a restart would find it.
func (d *disk) replace(t testing.TB, old, tree Tree) (*disk, Tree, *Plan) {
	t.Helper()
	next := &disk{pages: map[uint64][]byte{}, last: d.last}
	maps.Copy(next.pages, d.pages)
	plan := tree.Replace(old)
	for _, id := range plan.Unused() {
		delete(next.pages, id)
	}
	stored, rest, err := DecodeRoot(plan.Write(next, next).AppendRoot(nil), next)
	if err != nil || len(rest) > 0 {
		t.Fatalf("DecodeRoot: %v, rest %q", err, rest)
	}
	return next, stored, plan
}

// census counts the stubs in and below a node, and the bytes of the leaves that are below none.
func (n *node) census(src Source) (pages, resident int) {
	if n == nil {
		return 0, 0
	}
	open := n.open(src)
	resident = open.leafBytes()
	for _, below := range open.nodes {
		p, r := below.census(src)
		pages, resident = pages+p, resident+r
	}
	if n.isStub() {
		return pages + 1, 0
	}
	return pages, resident
}

func TestAStoredTreeKeepsItsEntriesAndLeaksNoPage(t *testing.T) {
	for seed := range uint64(4) {
		r := rand.New(rand.NewPCG(seed, 2))
		m := &model{t: t, tree: Tree{Share: uint8(seed * 85)}, has: map[string]string{}}
		change := func(n, deletes int) {
			m.tree = m.tree.Draft()
			for at := r.IntN(3000); n > 0; n-- {
				at = (at + 1 + r.IntN(1+int(seed)*r.IntN(9))) % 3000
				if key := fmt.Sprintf("key\x00%0*d", 4+seed, at); r.IntN(100) < deletes {
					m.tree, _ = m.tree.Delete([]byte(key))
					delete(m.has, key)
				} else {
					m.has[key] = string(bytes.Repeat([]byte{byte(n)}, r.IntN(400)))
					m.tree = m.tree.Set([]byte(key), []byte(m.has[key]))
				}
			}
			m.tree = m.tree.Final()
		}
		d, stored, plan := new(disk), Tree{}, (*Plan)(nil)
		for round := range 24 {
			deletes := []int{5, 99}[round/6%2]
			change([]int{3, 1500}[r.IntN(2)], deletes)
			before := *m
			before.has = maps.Clone(m.has)
			d, stored, plan = d.replace(t, stored, m.tree)
			if pages, _ := stored.root.census(d); pages != len(d.pages) {
				t.Fatalf("seed %d: the tree has %d pages, and the disk %d", seed, pages, len(d.pages))
			}
			change(r.IntN(20), deletes) // while the pages were being written
			if round%5 != 4 {           // otherwise the next round copies the pages
				var ok bool
				if m.tree, ok = plan.Adopt(m.tree); !ok {
					t.Fatalf("seed %d: a tree made of the written one cannot adopt its pages", seed)
				}
			}
			if _, resident := m.tree.root.census(m.tree.source); resident != m.tree.Resident() {
				t.Fatalf("seed %d: %d bytes are resident, Resident says %d", seed, resident, m.tree.Resident())
			}
			m.check()
			before.check()
			before.tree = stored
			if stored.Len() > 0 && round%6 == 5 {
				before.ranks(r)
			}
			before.check()
		}
	}
}

func numbered(n int) Tree {
	b := Build(0)
	for i := range n {
		b.Add(fmt.Appendf(nil, "%09d", i), []byte("a value of moderate length"))
	}
	return b.Tree()
}

func TestAStoredTreeReadsAndWritesOnePath(t *testing.T) {
	const onePath = kidsMost*leafMost + 2000
	for _, n := range []int{5_000, 200_000} {
		d, stored, _ := new(disk).replace(t, Tree{}, numbered(n))
		key := fmt.Appendf(nil, "%09d", n/3)
		for name, read := range map[string]func(){
			"Get":    func() { stored.Get(key) },
			"At":     func() { stored.At(n / 2) },
			"Search": func() { stored.Search(func(x *Entry) bool { return bytes.Compare(x.Key(), key) >= 0 }) },
		} {
			d.loaded = 0
			read()
			if d.loaded > onePath {
				t.Errorf("%s in %d entries loads %d bytes", name, n, d.loaded)
			}
		}
		if next, _, _ := d.replace(t, stored, stored.Set(key, nil)); next.added > onePath {
			t.Errorf("one change in %d entries writes %d bytes", n, next.added)
		}
	}
}

func TestAdoptRefusesATreeThatNeedsADeletedPage(t *testing.T) {
	d, stored, _ := new(disk).replace(t, Tree{}, numbered(5000))
	_, _, plan := d.replace(t, stored, stored.Set([]byte("0"), nil))
	if _, ok := plan.Adopt(stored.Set([]byte("9"), nil)); ok {
		t.Fatal("a tree that still has the replaced first page was moved to the new source")
	}
}

func TestAMissingPageIsAFault(t *testing.T) {
	d, stored, _ := new(disk).replace(t, Tree{}, numbered(5000))
	delete(d.pages, 1)
	if err := Try(func() { stored.Set([]byte("0"), nil) }); !errors.Is(err, errNoPage) {
		t.Fatalf("Set answers %v", err)
	}
	if err := Try(func() { stored.At(4999) }); err != nil {
		t.Fatalf("another page answers %v", err)
	}
}

func FuzzDecodePage(f *testing.F) {
	for _, n := range []int{1, 60, 700} {
		d, stored, _ := new(disk).replace(f, Tree{}, numbered(n))
		f.Add(d.pages[d.last], stored.Len())
	}
	f.Fuzz(func(t *testing.T, b []byte, entries int) {
		if len(b) == 0 {
			return
		}
		r := Ref{Height: int(b[0]), Entries: entries}
		p, err := DecodePage(b, r)
		if err != nil {
			return
		}
		if _, err := DecodePage(p.node.appendPage(nil, r.Height), r); err != nil {
			t.Fatalf("encoded again, the page is refused: %v", err)
		}
		if tree := (Tree{root: p.node, n: entries}); r.Height == 0 {
			last := tree.At(entries - 1)
			tree.Set(last.Key(), nil).Delete(last.Key())
		}
	})
}
