package catalog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"shoal/internal/acl"
	"shoal/internal/script"
)

// functionIndex finds functions by their lower-case names. It never changes, so commands read it without the lock of
// Libraries, which is held while a library is compiled and saved.
type functionIndex map[string]indexedFunction

type indexedFunction struct {
	library  *script.Library
	function script.Function
	rights   *acl.KeyRights // see libraryEntry
}

// indexFunctions returns the index of the loaded libraries. If two define one function, which only concurrent changes
// can cause, the later library has it.
func indexFunctions(loaded map[string]*script.Library, entries map[string]libraryEntry) *functionIndex {
	index := functionIndex{}
	libs := slices.SortedFunc(maps.Values(loaded), func(a, b *script.Library) int {
		return cmp.Or(cmp.Compare(entries[a.Name].At, entries[b.Name].At), cmp.Compare(a.Name, b.Name))
	})
	for _, lib := range libs {
		for _, f := range lib.Functions {
			index[strings.ToLower(f.Name)] = indexedFunction{lib, f, entries[lib.Name].Rights}
		}
	}
	return &index
}

// Function finds a function by its case-insensitive name.
func (l *Libraries) Function(name []byte) (lib *script.Library, f script.Function, ok bool) {
	lib, f, _ = l.MergeFunction(name)
	return lib, f, lib != nil
}

// MergeFunction finds a function for a merge policy, with the rights of the user who loaded it. lib is nil if there is
// no such function.
func (l *Libraries) MergeFunction(name []byte) (lib *script.Library, f script.Function, rights *acl.KeyRights) {
	found := (*l.functions.Load())[strings.ToLower(string(name))]
	return found.library, found.function, found.rights
}
