package resp

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"shoal/script"
)

// Libraries are the libraries of functions that a node knows. All nodes keep all of them, on their disks, too: who is
// told of one that is newer than his takes it, and nodes that meet again tell each other what they have. So FUNCTION
// LOAD works on any node, and of two on both sides of a cut the later one stays.
type Libraries struct {
	Save func(all []byte) error // writes down what Merge takes; nil: nothing is kept

	mu         sync.Mutex
	entries    map[string]libraryEntry
	loaded     map[string]*script.Library // by name
	byFunction map[string]*script.Library
	machine    *script.Machine
}

// libraryEntry is what nodes tell each other.
type libraryEntry struct {
	Name string
	Code []byte // nil: the library was removed
	At   int64  // unix ms, or one more than what it replaces
}

const (
	maxLibraries    = 10_000
	maxLibraryBytes = 16 << 20 // together
)

// NewLibraries knows none.
func NewLibraries() *Libraries {
	return &Libraries{
		entries: map[string]libraryEntry{}, loaded: map[string]*script.Library{},
		byFunction: map[string]*script.Library{},
	}
}

// All is everything, for Merge.
func (l *Libraries) All() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.encode(slices.Sorted(maps.Keys(l.entries)))
}

func (l *Libraries) encode(names []string) []byte {
	list := make([]libraryEntry, 0, len(names))
	for _, name := range names {
		list = append(list, l.entries[name])
	}
	raw, err := json.Marshal(list)
	if err != nil {
		panic(err) // there is nothing that cannot be written
	}
	return raw
}

// Merge takes what is newer.
func (l *Libraries) Merge(raw []byte) error {
	var list []libraryEntry
	if err := json.Unmarshal(raw, &list); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var names []string
	for _, e := range list {
		if old, ok := l.entries[e.Name]; ok && cmp.Or(cmp.Compare(old.At, e.At), bytes.Compare(old.Code, e.Code)) >= 0 {
			continue
		}
		var lib *script.Library
		if e.Code != nil {
			var err error
			if lib, err = l.compile(e.Code); err != nil {
				continue // of a later version of this program
			}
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
	return l.machine.Library(code)
}

func (l *Libraries) put(e libraryEntry, lib *script.Library) {
	if l.entries[e.Name] = e; lib == nil {
		delete(l.loaded, e.Name)
	} else {
		l.loaded[e.Name] = lib
	}
}

// changed finds the functions again. Of two libraries with the same function, which only a cut can leave, the later one
// has it.
func (l *Libraries) changed(names []string) error {
	if len(names) == 0 {
		return nil
	}
	clear(l.byFunction)
	libs := slices.SortedFunc(maps.Values(l.loaded), func(a, b *script.Library) int {
		return cmp.Or(cmp.Compare(l.entries[a.Name].At, l.entries[b.Name].At), cmp.Compare(a.Name, b.Name))
	})
	for _, lib := range libs {
		for _, f := range lib.Functions {
			l.byFunction[strings.ToLower(f.Name)] = lib
		}
	}
	if l.Save == nil {
		return nil
	}
	return l.Save(l.encode(slices.Sorted(maps.Keys(l.entries))))
}

// load adds a library and answers its name, and what the other nodes are to be told.
func (l *Libraries) load(code []byte, replace bool, now int64) (name string, news []byte, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lib, err := l.compile(bytes.Clone(code))
	if err != nil {
		return "", nil, err
	}
	if l.loaded[lib.Name] != nil && !replace {
		return "", nil, script.Refuse("Library '%s' already exists", lib.Name)
	}
	news, err = l.write(now, nil, []*script.Library{lib})
	return lib.Name, news, err
}

// restore adds libraries, all or none, after it has removed all others if it is to flush.
func (l *Libraries) restore(codes [][]byte, flush, replace bool, now int64) (news []byte, err error) {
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
	if flush {
		gone = slices.Sorted(maps.Keys(l.loaded))
	}
	return l.write(now, gone, libs)
}

// remove removes a library, or all when there is no name. It answers nil where there is none.
func (l *Libraries) remove(name string, now int64) (news []byte, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	gone := []string{name}
	if name == "" {
		gone = slices.Sorted(maps.Keys(l.loaded))
	} else if l.loaded[name] == nil {
		return nil, nil
	}
	return l.write(now, gone, nil)
}

// write removes libraries and adds others, if no two would have the same function, and answers what the other nodes are
// to be told.
func (l *Libraries) write(now int64, gone []string, libs []*script.Library) (news []byte, err error) {
	var names []string
	size := 0
	for name, e := range l.entries {
		if slices.Contains(gone, name) ||
			slices.ContainsFunc(libs, func(lib *script.Library) bool { return lib.Name == name }) {
			continue
		}
		size += len(e.Code)
		if has := l.loaded[name]; has != nil {
			for _, lib := range libs {
				for _, f := range lib.Functions {
					if slices.ContainsFunc(has.Functions, func(x script.Function) bool {
						return strings.EqualFold(x.Name, f.Name)
					}) {
						return nil, script.Refuse("Function %s already exists", f.Name)
					}
				}
			}
		}
	}
	for _, lib := range libs {
		size += len(lib.Code)
	}
	if size > maxLibraryBytes || len(l.entries)+len(libs) > maxLibraries {
		return nil, errors.New("there is no room for more libraries")
	}
	for _, name := range gone {
		l.put(libraryEntry{Name: name, At: max(now, l.entries[name].At+1)}, nil)
		names = append(names, name)
	}
	for _, lib := range libs {
		l.put(libraryEntry{Name: lib.Name, Code: lib.Code, At: max(now, l.entries[lib.Name].At+1)}, lib)
		if !slices.Contains(names, lib.Name) {
			names = append(names, lib.Name)
		}
	}
	return l.encode(names), l.changed(names)
}

// list is all libraries by name.
func (l *Libraries) list() []*script.Library {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.SortedFunc(maps.Values(l.loaded), func(a, b *script.Library) int {
		return cmp.Compare(a.Name, b.Name)
	})
}

// function finds a function.
func (l *Libraries) function(name []byte) (lib *script.Library, f script.Function, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lib = l.byFunction[strings.ToLower(string(name))]
	if lib == nil {
		return nil, f, false
	}
	i := slices.IndexFunc(lib.Functions, func(f script.Function) bool {
		return strings.EqualFold(f.Name, string(name))
	})
	return lib, lib.Functions[i], true
}
