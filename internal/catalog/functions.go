package catalog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"shoal/internal/acl"
	"shoal/internal/script"
)

// functionIndex is what commands need of the libraries. It never changes, so they read it without the lock of
// Libraries, which is held while a library is compiled and saved.
type functionIndex struct {
	functions map[string]indexedFunction // by lower-case name
	libraries []*script.Library          // sorted by name
}

type indexedFunction struct {
	library  *script.Library
	function script.Function
	rights   *acl.KeyRights // see libraryEntry
}

// indexFunctions returns the index of the loaded libraries. If two define one function, which only concurrent changes
// can cause, the later library has it. Of a library's names that differ only in case, the first counts, as it does in
// script.Evaluator.
func indexFunctions(loaded map[string]*script.Library, entries map[string]libraryEntry) *functionIndex {
	index := functionIndex{functions: map[string]indexedFunction{}}
	libs := slices.SortedFunc(maps.Values(loaded), func(a, b *script.Library) int {
		return cmp.Or(cmp.Compare(entries[a.Name].At, entries[b.Name].At), cmp.Compare(a.Name, b.Name))
	})
	for _, lib := range libs {
		for _, f := range slices.Backward(lib.Functions) {
			index.functions[strings.ToLower(f.Name)] = indexedFunction{lib, f, entries[lib.Name].Rights}
		}
	}
	slices.SortFunc(libs, func(a, b *script.Library) int { return cmp.Compare(a.Name, b.Name) })
	index.libraries = libs
	return &index
}

// List returns all libraries, sorted by name. The caller must not change the list.
func (l *Libraries) List() []*script.Library { return l.functions.Load().libraries }

// Function finds a function by its case-insensitive name.
func (l *Libraries) Function(name []byte) (lib *script.Library, f script.Function, ok bool) {
	lib, f, _ = l.MergeFunction(name)
	return lib, f, lib != nil
}

// MergeFunction finds a function for a merge policy, with the rights of the user who loaded it. lib is nil if there is
// no such function.
func (l *Libraries) MergeFunction(name []byte) (lib *script.Library, f script.Function, rights *acl.KeyRights) {
	found := l.functions.Load().functions[strings.ToLower(string(name))]
	return found.library, found.function, found.rights
}
