package catalog

import (
	"testing"

	"shoal/internal/acl"
	"shoal/internal/script"
	"shoal/internal/types"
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

func TestALibraryThatCannotBeCompiledReplacesItsPredecessorAndIsKept(t *testing.T) {
	l := NewLibraries()
	if _, _, err := l.load(Author{}, []byte(library), false, 1); err != nil {
		t.Fatal(err)
	}
	later := encoded([]libraryEntry{{Name: "lib", Code: []byte("#!lua name=lib\nfuture.register()"), At: 2}})
	if err := l.Merge(later); err != nil {
		t.Fatal(err)
	}
	if _, _, found := l.Function([]byte("get")); found || string(l.All()) != string(later) {
		t.Errorf("the old function is found: %v; the entries are %s", found, l.All())
	}
	if _, err := l.restore(Author{}, nil, true, false, 3); err != nil || l.entries["lib"].Code != nil {
		t.Errorf("FUNCTION FLUSH keeps the library: %v", err)
	}
}

// The coordinator finds the function that it runs by itself, so the flags that were checked must be those of that one.
func TestNamesThatDifferInCaseMeanOneFunction(t *testing.T) {
	const code = "#!lua name=l\nredis.register_function('f', function() return 'f' end)\n" +
		"redis.register_function('F', function() return 'F' end)"
	l := NewLibraries()
	if _, _, err := l.load(Author{}, []byte(code), false, 1); err != nil {
		t.Fatal(err)
	}
	e := &script.Evaluator{Limits: script.Limits{Steps: 1 << 10, Bytes: 1 << 20}}
	ran := e.Call(&types.Space{Rules: new(types.Rules)}, [][]byte{[]byte(code), []byte("f"), []byte("0")}, false)
	if _, f, _ := l.Function([]byte("f")); f.Name != string(ran.Value) {
		t.Errorf("%s is found, but the call returns %+v", f.Name, ran)
	}
}
