package catalog

import (
	"testing"

	"shoal/internal/acl"
	"shoal/test/golden"
)

const library = "#!lua name=lib\nlocal function get(keys) return redis.call('get', keys[1]) end\n" +
	"redis.register_function('set', function(keys, args) return redis.call('set', keys[1], args[1]) end)\n" +
	"redis.register_function{function_name='get', callback=get, description='reads', flags={'no-writes'}}"

func TestALibraryKeepsTheRightsOfItsAuthor(t *testing.T) {
	rights := &acl.KeyRights{Read: [][]byte{[]byte("*")}, Write: [][]byte{[]byte("\xffcart:*")}}
	l := NewLibraries()
	if _, _, err := l.load(Author{Rights: rights}, []byte(library), false, 7); err != nil {
		t.Fatal(err)
	}
	for _, form := range golden.Open(t, "testdata/library_rights.golden").Forms("library", l.All()) {
		read := NewLibraries()
		if err := read.Merge(form); err != nil {
			t.Fatal(err)
		}
		_, _, got := read.MergeFunction([]byte("get"))
		if !got.Allows([]byte("\xffcart:1")) || got.Allows([]byte("price:1")) {
			t.Errorf("%s is read with the rights %q", form, got)
		}
	}
}

func TestLibrariesMergeInAnyOrder(t *testing.T) {
	a, b := NewLibraries(), NewLibraries()
	_, first, err := a.load(Author{}, []byte(library), false, 5)
	if err != nil {
		t.Fatal(err)
	}
	second, err := a.remove(Author{}, "lib", 5)
	if err != nil {
		t.Fatal(err)
	}
	for _, entries := range [][]byte{second, first, second} {
		if err := b.Merge(entries); err != nil {
			t.Fatal(err)
		}
		if len(b.List()) != 0 {
			t.Fatal("a deleted library was restored")
		}
	}
	if _, _, err := b.load(Author{}, []byte(library), false, 1); err != nil {
		t.Fatal(err)
	}
	if err := a.Merge(b.All()); err != nil || len(a.List()) != 1 {
		t.Fatalf("a library that was loaded after its removal by a node whose clock is behind is not there: %v", err)
	}
}
