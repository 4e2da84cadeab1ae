package conflict

import (
	"bytes"
	"testing"
)

func entryOf(at int64, node string, written int64, value []byte) Entry {
	rivals := []Rival{{ID: "a:1", Value: value, Written: written}, {ID: "b:1", Deleted: true}}
	return Entry{At: at, Node: node, Key: []byte("k"), Conflict: Conflict{Kind: Delete, Rivals: rivals}}
}

func TestTheLogKeepsShortCopiesOfItsNewestEntries(t *testing.T) {
	var l Log
	value := bytes.Repeat([]byte("v"), 2*maxValueBytes)
	for i := range int64(2 * MaxEntries) {
		l.Add(entryOf(i, "n1", i, value))
	}
	clear(value)
	entries := l.Last(2 * MaxEntries)
	if got := entries[0].Rivals[0].Value; len(entries) != MaxEntries || entries[0].At != MaxEntries ||
		!bytes.Equal(got, bytes.Repeat([]byte("v"), maxValueBytes)) {
		t.Errorf("%d entries from %d on, with a value of %d bytes", len(entries), entries[0].At, len(got))
	}
	for range MaxEntries {
		l.Add(Entry{Key: make([]byte, 64<<10)})
	}
	if n := len(l.Last(MaxEntries)); n != maxLogBytes/(64<<10) {
		t.Errorf("the log keeps %d entries with long keys", n)
	}
	l.Add(Entry{Key: make([]byte, maxLogBytes+1)})
	if n := len(l.Last(MaxEntries)); n != maxLogBytes/(64<<10) {
		t.Errorf("a key that is too long leaves %d entries", n)
	}
}

func TestMergeListsEachConflictAsItWasFirstDetected(t *testing.T) {
	got := Merge([]Entry{entryOf(5, "n1", 1, nil), entryOf(9, "n1", 2, nil), entryOf(3, "n2", 1, nil)})
	if len(got) != 2 || got[0].At != 9 || got[1].Node != "n2" {
		t.Errorf("got %+v", got)
	}
}
