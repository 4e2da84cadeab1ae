package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"shoal/internal/acl"
	"shoal/internal/script"
)

// Libraries holds the function libraries. Every node stores all of them, and the later of two changes to a library wins
// (see replicated.go).
type Libraries struct {
	// These fields are set before the server starts.
	Save    func(all []byte) error // stores a result of All; nil: nothing is stored
	Publish Publisher              // nil: there are no other nodes
	Host    script.Host            // of the interpreter that compiles libraries; nil: the default

	functions atomic.Pointer[functionIndex]

	mu      sync.Mutex
	entries map[string]libraryEntry
	loaded  map[string]*script.Library // by name; lacks those that this release cannot compile
	machine *script.Machine
	digest  string // of entries; "" if it must be computed again
	unsaved bool   // the disk lacks a change
}

// libraryEntry is one library, on disk and between nodes.
type libraryEntry struct {
	Name string `json:"Name"`
	Code []byte `json:"Code"` // nil: the library was removed
	At   int64  `json:"At"`   // unix ms, or one more than the entry it replaces
	// Rights are those of the user who loaded the library, at that time. Earlier releases ignore them.
	Rights *acl.KeyRights `json:"Rights,omitempty"`
}

func (e libraryEntry) revision() revision { return revision{e.Name, e.At, e.Code} }

// Limits for all libraries together. As many tombstones as libraries are kept.
const (
	maxLibraries     = 10_000
	maxLibraryBytes  = 16 << 20
	maxLibraryMemory = 128 << 20
)

var errManyLibraries = errors.New("the function libraries would exceed 10000 libraries, 16 MiB of code or 128 MiB " +
	"of memory: remove some with FUNCTION DELETE")

// NewLibraries returns an empty set.
func NewLibraries() *Libraries {
	l := &Libraries{entries: map[string]libraryEntry{}, loaded: map[string]*script.Library{}}
	l.functions.Store(&functionIndex{})
	return l
}

// All encodes all entries, for Merge on another node.
func (l *Libraries) All() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return encoded(l.sorted())
}

// Digest is equal on two nodes that hold the same libraries. It is "" if there are no entries.
func (l *Libraries) Digest() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.digest == "" && len(l.entries) > 0 {
		l.digest = digestOf(l.sorted())
	}
	return l.digest
}

// MissingFrom encodes the entries that another node lacks, given its result of All. It returns nil if there are none.
func (l *Libraries) MissingFrom(peer []byte) ([]byte, error) {
	l.mu.Lock()
	ours := l.sorted()
	l.mu.Unlock()
	return missingFrom(ours, peer)
}

// sorted returns all entries by name.
func (l *Libraries) sorted() []libraryEntry { return l.named(slices.Sorted(maps.Keys(l.entries))) }

func (l *Libraries) named(names []string) []libraryEntry {
	list := make([]libraryEntry, 0, len(names))
	for _, name := range names {
		list = append(list, l.entries[name])
	}
	return list
}

// Merge takes the newer ones of some encoded entries.
func (l *Libraries) Merge(raw []byte) error {
	var list []libraryEntry
	if err := json.Unmarshal(raw, &list); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var names []string
	for _, e := range list {
		if old, ok := l.entries[e.Name]; ok && !e.revision().supersedes(old.revision()) {
			continue
		}
		var lib *script.Library
		if e.Code != nil {
			lib, _ = l.compile(e.Code) // if that fails, the entry is kept for a later release
		}
		l.put(e, lib)
		names = append(names, e.Name)
	}
	return l.changed(names)
}

func (l *Libraries) compile(code []byte) (*script.Library, error) {
	if l.machine == nil {
		l.machine = script.NewMachine()
	}
	if l.Host != nil {
		l.machine.Host = l.Host
	}
	return l.machine.Library(code)
}

func (l *Libraries) put(e libraryEntry, lib *script.Library) {
	l.digest = ""
	l.entries[e.Name] = e
	if lib == nil {
		delete(l.loaded, e.Name)
	} else {
		l.loaded[e.Name] = lib
	}
}

// changed indexes the functions again and saves the entries.
func (l *Libraries) changed(names []string) error {
	if len(names) == 0 {
		return l.save()
	}
	l.functions.Store(indexFunctions(l.loaded, l.entries))
	if len(l.entries)-len(l.loaded) > maxLibraries {
		gone := slices.DeleteFunc(l.sorted(), func(e libraryEntry) bool { return e.Code != nil })
		slices.SortStableFunc(gone, func(a, b libraryEntry) int { return cmp.Compare(a.At, b.At) })
		for _, e := range gone[:max(0, len(gone)-maxLibraries)] {
			delete(l.entries, e.Name)
		}
	}
	l.unsaved = l.Save != nil
	return l.save()
}

// save writes unsaved changes to disk.
func (l *Libraries) save() error {
	if !l.unsaved {
		return nil
	}
	if err := l.Save(encoded(l.sorted())); err != nil {
		return fmt.Errorf("the function libraries cannot be saved: %w", err)
	}
	l.unsaved = false
	return nil
}

// Load adds a library and returns its name. Like Restore, Delete and Flush, it waits until the reachable nodes have the
// change.
func (l *Libraries) Load(by Author, code []byte, replace bool, now int64) (name string, err error) {
	name, entries, err := l.load(by, code, replace, now)
	return name, l.Publish.publish(entries, err)
}

// Restore adds all of the libraries or none. With flush it first removes the existing ones.
func (l *Libraries) Restore(by Author, codes [][]byte, flush, replace bool, now int64) error {
	return l.Publish.publish(l.restore(by, codes, flush, replace, now))
}

var errNoLibrary = script.Refusal("Library not found")

// Delete removes a library.
func (l *Libraries) Delete(by Author, name string, now int64) error {
	return l.Publish.publish(l.remove(by, name, now))
}

// Flush removes all libraries.
func (l *Libraries) Flush(by Author, now int64) error { return l.Restore(by, nil, true, false, now) }

// load is the local part of Load. It returns the library's name, and the results of write.
func (l *Libraries) load(by Author, code []byte, replace bool, now int64) (name string, entries []byte, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lib, err := l.compile(bytes.Clone(code))
	if err != nil {
		return "", nil, err
	}
	if l.loaded[lib.Name] != nil && !replace {
		return "", nil, script.Refuse("Library '%s' already exists", lib.Name)
	}
	entries, err = l.write(by, now, nil, []*script.Library{lib})
	return lib.Name, entries, err
}

// restore is the local part of Restore.
func (l *Libraries) restore(by Author, codes [][]byte, flush, replace bool, now int64) (entries []byte, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var libs []*script.Library
	for _, code := range codes {
		lib, err := l.compile(bytes.Clone(code))
		if err != nil {
			return nil, err
		}
		if l.loaded[lib.Name] != nil && !replace && !flush {
			return nil, script.Refuse("Library %s already exists", lib.Name)
		}
		libs = append(libs, lib)
	}
	var gone []string
	for _, e := range l.sorted() {
		if flush && e.Code != nil {
			gone = append(gone, e.Name)
		}
	}
	return l.write(by, now, gone, libs)
}

// remove is the local part of Delete.
func (l *Libraries) remove(by Author, name string, now int64) (entries []byte, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.entries[name].Code == nil {
		return nil, errNoLibrary
	}
	return l.write(by, now, []string{name}, nil)
}

// write removes libraries and adds others, unless two would define the same function, and returns the changed entries.
// If it returns entries with an error, they are in force but not on disk.
func (l *Libraries) write(by Author, now int64, gone []string, libs []*script.Library) (entries []byte, err error) {
	if err := l.permits(by, gone, libs); err != nil {
		return nil, err
	}
	touched := map[string]bool{}
	for _, name := range gone {
		touched[name] = true
	}
	for _, lib := range libs {
		touched[lib.Name] = true
	}
	if err := l.checkAdded(libs, touched); err != nil {
		return nil, err
	}
	for _, name := range gone {
		l.put(libraryEntry{Name: name, At: max(now, l.entries[name].At+1)}, nil)
	}
	for _, lib := range libs {
		at := max(now, l.entries[lib.Name].At+1)
		l.put(libraryEntry{Name: lib.Name, Code: lib.Code, At: at, Rights: by.Rights}, lib)
	}
	names := slices.Sorted(maps.Keys(touched))
	entries = encoded(l.named(names))
	return entries, l.changed(names)
}

// checkAdded returns an error if new libraries clash with those that a write does not touch, or exceed the limits.
func (l *Libraries) checkAdded(libs []*script.Library, touched map[string]bool) error {
	if len(libs) == 0 {
		return nil
	}
	count, size, memory := len(libs), 0, 0
	added := map[string]string{} // the names of their functions, by lower-case name
	for _, lib := range libs {
		size, memory = size+len(lib.Code), memory+lib.Size()
		for _, f := range lib.Functions {
			added[strings.ToLower(f.Name)] = f.Name
		}
	}
	for _, lib := range l.List() {
		if touched[lib.Name] {
			continue
		}
		count, size, memory = count+1, size+len(lib.Code), memory+lib.Size()
		for _, f := range lib.Functions {
			if name, ok := added[strings.ToLower(f.Name)]; ok {
				return script.Refuse("Function %s already exists", name)
			}
		}
	}
	if count > maxLibraries || size > maxLibraryBytes || memory > maxLibraryMemory {
		return errManyLibraries
	}
	return nil
}

// permits returns an error if an author may not change one of the libraries that a write removes, replaces or adds.
func (l *Libraries) permits(by Author, gone []string, libs []*script.Library) error {
	var touched []*script.Library
	for _, name := range gone {
		touched = append(touched, l.loaded[name])
	}
	for _, lib := range libs {
		touched = append(touched, l.loaded[lib.Name], lib)
	}
	for _, lib := range touched {
		if err := by.mayChange(lib); err != nil {
			return err
		}
	}
	return nil
}
