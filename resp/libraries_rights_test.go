package resp

import (
	"testing"

	"shoal/internal/acl"
	"shoal/test/golden"
)

func TestALibraryKeepsTheRightsOfItsAuthor(t *testing.T) {
	rights := &acl.KeyRights{Read: [][]byte{[]byte("*")}, Write: [][]byte{[]byte("\xffcart:*")}}
	l := NewLibraries()
	if _, _, err := l.load(author{rights: rights}, []byte(library), false, 7); err != nil {
		t.Fatal(err)
	}
	for _, form := range golden.Open(t, "testdata/library_rights.golden").Forms("library", l.All()) {
		read := NewLibraries()
		if err := read.Merge(form); err != nil {
			t.Fatal(err)
		}
		_, _, got := read.mergeFunction([]byte("get"))
		if !got.Allows([]byte("\xffcart:1")) || got.Allows([]byte("price:1")) {
			t.Errorf("%s is read with the rights %q", form, got)
		}
	}
}
