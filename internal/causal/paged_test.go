package causal

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"shoal/internal/btree"
)

// pageList stores pages under their index.
type pageList []btree.Page

func (l *pageList) Add(_ []byte, page btree.Page, _ bool) uint64 {
	*l = append(*l, page)
	return uint64(len(*l) - 1)
}

func (l *pageList) Load(r btree.Ref) (btree.Page, error) { return (*l)[r.ID], nil }

// pagedRow returns a collection with two writers, siblings and several expiries, and its head.
func pagedRow(kind Kind, pages *pageList) (row Row, head []byte) {
	const each = 300
	row.Vector = Vector{{1, each}, {2, each}}
	for i := range 2 * each {
		row.Versions = append(row.Versions, Version{
			Dot: Dot{Actor(1 + i/each), uint64(1 + i%each)}, Kind: kind, HLC: uint64(i), Expiry: int64(i % 3 * 1000),
			Payload: ElementPayload(fmt.Append(nil, "name", i%500), fmt.Appendf(nil, "%08d", i)),
		})
	}
	row = row.ToLarge(2)
	trees := row.Trees()
	for i := range trees {
		trees[i] = trees[i].Replace(btree.Tree{}).Write(pages, pages)
	}
	return row, row.WithTrees(trees).AppendHead(nil)
}

func TestAHeadAndItsPagesAreTheRow(t *testing.T) {
	for _, kind := range []Kind{KindHash, KindSortedSet, KindList} {
		var pages pageList
		row, head := pagedRow(kind, &pages)
		got, err := DecodeHead(head, &pages)
		if err != nil {
			t.Fatal(err)
		}
		a, b := row.Elements, got.Elements
		if !Same(row, got) || !bytes.Equal(row.Append(nil), got.Append(nil)) || a.Size() != b.Size() ||
			a.persistent != b.persistent || !slices.Equal(a.expiries, b.expiries) ||
			!slices.Equal(a.writers, b.writers) {
			t.Errorf("kind %d: %+v came back as %+v", kind, a, b)
		}
		if _, err := DecodeRow(head); err == nil {
			t.Error("a head is accepted as a row, which a peer could send")
		}
	}
}

func FuzzDecodeHead(f *testing.F) {
	_, head := pagedRow(KindSortedSet, new(pageList))
	f.Add(head)
	f.Fuzz(func(t *testing.T, b []byte) {
		row, err := DecodeHead(b, new(pageList))
		if err != nil {
			return
		}
		row.GarbageAt()
		if again, err := DecodeHead(row.AppendHead(nil), new(pageList)); err != nil || !Same(row, again) {
			t.Fatalf("encoded again, the head is another: %v", err)
		}
	})
}
