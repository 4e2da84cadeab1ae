package carve

import (
	"bytes"
	"testing"
)

func pattern(n int) []byte { return bytes.Repeat([]byte{byte(n)}, n) }

func TestPiecesNeverOverlap(t *testing.T) {
	var (
		b      Bytes
		l      Lists
		s      Strings
		slices [][]byte
		lists  [][][]byte
		texts  []string
	)
	for n := range chunkBytes {
		piece, list := b.Take(n), l.Take(n%chunkLists)
		if piece == nil || len(piece) != 0 || cap(piece) != n || len(list) != 0 || cap(list) != n%chunkLists {
			t.Fatalf("for %d: %d of %d bytes, and a list of %d of %d", n, len(piece), cap(piece), len(list), cap(list))
		}
		piece = append(piece, pattern(n)...)
		for range cap(list) {
			list = append(list, piece)
		}
		source := pattern(n)
		slices, lists, texts = append(slices, piece), append(lists, list), append(texts, s.Of(source))
		clear(source)
	}
	for n := range chunkBytes {
		for _, got := range append(lists[n], slices[n], []byte(texts[n])) {
			if !bytes.Equal(got, pattern(n)) {
				t.Fatalf("the piece of %d bytes has changed", n)
			}
		}
	}
}

func TestSmallPiecesShareAllocations(t *testing.T) {
	var (
		b Bytes
		l Lists
		s Strings
	)
	key := pattern(chunkBytes / 32)
	n := testing.AllocsPerRun(10, func() {
		for range 32 {
			b.Take(len(key))
			l.Take(chunkLists / 32)
			s.Of(key)
		}
	})
	if n != 3 {
		t.Errorf("%v allocations, want one of each type", n)
	}
}

func TestNilBytesAllocates(t *testing.T) {
	if b := (*Bytes)(nil).Take(5); len(b) != 0 || cap(b) != 5 {
		t.Errorf("%d of %d bytes", len(b), cap(b))
	}
}
