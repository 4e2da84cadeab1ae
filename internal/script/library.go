package script

import (
	"slices"
	"strings"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
	"shoal/internal/types"
)

// Library is a set of functions that were loaded together. It never changes.
type Library struct {
	Name      string
	Code      []byte     // including the first line, "#!lua name=..."
	Functions []Function // sorted by name

	proto *lua.Proto
	sha   string // of Code
	size  int    // see Size

	compares bool // see comparesStrings
}

// Function describes a function of a library.
type Function struct {
	Name, Description string
	Described         bool
	Flags             Flags
}

// loadLimits apply to the code of a library, which should do little more than register functions.
var loadLimits = lua.Limits{Steps: 5_000_000, Bytes: 64 << 20}

const errName = "Library names can only contain letters, numbers, or underscores(_) and must be at least one " +
	"character long"

// Library compiles a library, and runs its code to find its functions. Errors have Redis's text, without a prefix.
func (m *Machine) Library(code []byte) (*Library, error) {
	lib, _, err := m.compileLibrary(code)
	return lib, err
}

// compileLibrary is Library for a caller that will call the functions in this machine; see keep.
func (m *Machine) compileLibrary(code []byte) (*Library, *registration, error) {
	name, body, err := libraryName(string(code))
	if err != nil {
		return nil, nil, err
	}
	lib := &Library{Name: strings.Clone(name), Code: code, sha: SHA(code), compares: comparesStrings(body)}
	if lib.proto, err = compile(body, "user_function"); err != nil {
		return nil, nil, Refuse("Error compiling function: %v", err)
	}
	registered, err := m.runLibraryCode(lib)
	if err != nil {
		return nil, nil, err
	}
	if len(registered.functions) == 0 {
		return nil, nil, Refusal("No functions registered")
	}
	lib.Functions = registered.functions
	slices.SortFunc(lib.Functions, func(a, b Function) int { return strings.Compare(a.Name, b.Name) })
	lib.size = sizeHeader + cap(code) + allocated(len(name)) + lib.proto.Size() + sizeFunction*cap(lib.Functions)
	for i := range lib.Functions {
		f := &lib.Functions[i] // a Lua string may point into a much longer one
		f.Name, f.Description = strings.Clone(f.Name), strings.Clone(f.Description)
		lib.size += allocated(len(f.Name)) + allocated(len(f.Description))
	}
	return lib, registered, nil
}

// LibraryName returns the name that the code of a library declares.
func LibraryName(code string) (string, error) {
	name, _, err := libraryName(code)
	return name, err
}

// libraryName parses the first line of a library. The body keeps the line break, so that line numbers stay right.
func libraryName(code string) (name, body string, err error) {
	if !strings.HasPrefix(code, "#!") {
		return "", "", Refusal("Missing library metadata")
	}
	line, _, ok := strings.Cut(code, "\n")
	words := strings.Fields(line)
	if !ok || len(words) == 0 {
		return "", "", Refusal("Invalid library metadata")
	}
	named := false
	for _, word := range words[1:] {
		word = strings.Trim(strings.Replace(word, `="`, "=", 1), `"'`)
		if len(word) < 5 || !strings.EqualFold(word[:5], "name=") {
			return "", "", Refuse("Invalid metadata value given: %s", word)
		}
		if named {
			return "", "", Refusal("Invalid metadata value, name argument was given multiple times")
		}
		name, named = word[5:], true
	}
	switch {
	case !named:
		return "", "", Refusal("Library name was not given")
	case !isName(name):
		return "", "", Refusal(errName)
	case !strings.EqualFold(words[0], "#!lua"):
		return "", "", Refuse("Engine '%s' not found", words[0][2:])
	}
	return name, code[len(line):], nil
}

func isName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
	return name != "" && strings.Trim(name, allowed) == ""
}

// runLibraryCode runs the code of a library, and returns what it has registered.
func (m *Machine) runLibraryCode(lib *Library) (*registration, error) {
	s, registered := m.state, &registration{callbacks: callbacks{}, roots: lua.NewTable(0, 0)}
	m.updateVersion()
	s.Reset(loadLimits)
	m.registration = registered
	m.sandbox.setLoading(true)
	defer m.cleanUp()
	defer m.sandbox.setLoading(false)

	s.Push(registered.roots.Value())
	s.Push(lua.NewClosure(lib.proto, m.sandbox.libraryGlobals).Value())
	err := s.PCall(0, 0, lua.Nil)
	switch {
	case s.Aborted() != nil:
		return nil, Refusal("Error registering functions: FUNCTION LOAD timeout")
	case err != nil:
		return nil, Refuse("Error registering functions: %s", errorMessage(err))
	}
	registered.bytes = s.Allocated()
	if registered.bytes > stdlib.SharingAllowance { // most of it may be garbage
		registered.bytes = min(registered.bytes, s.Reachable(registered.roots.Value())+stdlib.SharingAllowance)
	}
	return registered, nil
}

// callback returns a function of a library, or nil and an error reply. It loads the library if necessary.
func (m *Machine) callback(lib *Library, name string) (*lua.Function, types.Reply) {
	loaded, err := m.load(lib)
	if err != nil {
		return nil, refuse("ERR " + err.Error())
	}
	if f := loaded.callbacks[name]; f != nil {
		return f, types.Reply{}
	}
	return nil, refuse("ERR Function not found")
}
