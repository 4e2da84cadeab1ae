package engine

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"shoal/engine/format"
	"shoal/internal/btree"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2"
)

// auditPages checks that the sorted store has exactly the pages and index entries of its heads, and returns the names
// of the pages in order.
func auditPages(t testing.TB, s *Store) []string {
	t.Helper()
	stored := map[byte]map[string][]byte{format.SpaceData: {}, format.SpacePaged: {}, format.SpacePage: {}}
	it, err := s.sorted.DB.NewIter(&pebble.IterOptions{LowerBound: []byte{format.SpaceData}})
	must(t, err)
	for ok := it.First(); ok; ok = it.Next() {
		if space := stored[it.Key()[0]]; space != nil && len(it.Value()) > format.SealSize {
			space[string(it.Key())] = bytes.Clone(it.Value()[format.SealSize:])
		}
	}
	must(t, it.Close())
	index, pages := stored[format.SpacePaged], stored[format.SpacePage]
	names := slices.Sorted(maps.Keys(pages))
	for name, payload := range stored[format.SpaceData] {
		if !causal.IsHead(payload) {
			continue
		}
		head, set, err := format.CutPageSet(payload)
		must(t, err)
		indexed := string(format.AppendPaged(nil, []byte(name)))
		if !bytes.Equal(index[indexed], set.Append(nil)) {
			t.Fatalf("%q has the set %v, and the index says %x", name, set, index[indexed])
		}
		delete(index, indexed)
		row, err := causal.DecodeHead(head, &takingSource{set, pages})
		must(t, err)
		for _, tree := range row.Trees() {
			must(t, causal.Try(func() { tree.Loaded() }))
		}
	}
	if len(index) > 0 || len(pages) > 0 {
		t.Fatalf("%d index entries and %d of %d pages belong to no row", len(index), len(pages), len(names))
	}
	return names
}

// takingSource removes each page that it loads.
type takingSource struct {
	set   format.PageSet
	pages map[string][]byte
}

func (x *takingSource) Load(r btree.Ref) (btree.Page, error) {
	name := string(x.set.AppendPage(nil, r.ID))
	defer delete(x.pages, name)
	return btree.DecodePage(x.pages[name], r)
}
