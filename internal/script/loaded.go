package script

import (
	"cmp"
	"maps"
	"slices"
)

// loadedLibrary is a library whose code has run in one machine.
type loadedLibrary struct {
	callbacks callbacks
	initial   int64 // bytes of the library and its variables, before the first call
	grown     int64 // bytes that its calls have allocated, any of which may be in a variable
}

// load runs the code of a library, unless the machine has its functions already.
func (m *Machine) load(lib *Library) (*loadedLibrary, error) {
	if loaded := m.libraries[lib]; loaded != nil {
		return loaded, nil
	}
	registered, err := m.runLibraryCode(lib)
	if err != nil {
		return nil, err
	}
	return m.keep(lib, registered), nil
}

// keep adds a library whose code has just run.
func (m *Machine) keep(lib *Library, registered *registration) *loadedLibrary {
	loaded := &loadedLibrary{callbacks: registered.callbacks, initial: int64(lib.size) + registered.bytes}
	m.libraries[lib] = loaded
	m.retained += loaded.initial
	m.limitRetained(loaded)
	return loaded
}

// finishCall accounts for a call of one of the library's functions.
func (m *Machine) finishCall(lib *Library, aborted bool) {
	if aborted { // the variables may be half updated
		m.unload(lib)
		return
	}
	loaded, allocated := m.libraries[lib], m.state.Allocated()
	loaded.grown += allocated
	m.retained += allocated
	m.limitRetained(loaded)
}

// unload forgets a library and its variables. Its next call loads it again.
func (m *Machine) unload(lib *Library) {
	m.retained -= m.libraries[lib].initial + m.libraries[lib].grown
	delete(m.libraries, lib)
}

// limitRetained unloads the largest libraries if all together exceed maxRetained. It frees half of that, so that it
// seldom sorts them. The initial size of the library in use does not count, or a large one would be loaded for every
// call; loadLimits bound it.
func (m *Machine) limitRetained(inUse *loadedLibrary) {
	counted := m.retained - inUse.initial
	if counted <= maxRetained {
		return
	}
	size := func(lib *Library) int64 {
		loaded := m.libraries[lib]
		if loaded == inUse {
			return loaded.grown
		}
		return loaded.initial + loaded.grown
	}
	largestFirst := slices.SortedFunc(maps.Keys(m.libraries), func(a, b *Library) int {
		return cmp.Or(cmp.Compare(size(b), size(a)), cmp.Compare(a.sha, b.sha))
	})
	for _, lib := range largestFirst {
		if counted <= maxRetained/2 {
			return
		}
		counted -= size(lib)
		m.unload(lib)
	}
}
