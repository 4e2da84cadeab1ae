package script

import (
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// Library is functions that were loaded together. It never changes.
type Library struct {
	Name      string
	Code      []byte     // with its first line, "#!lua name=..."
	Functions []Function // by name

	proto *lua.FunctionProto
	sha   string // of Code
	size  int    // see Size
}

// Function is one of a library.
type Function struct {
	Name, Description string
	Described         bool
	Flags             Flags
}

// registration gathers what a library's text registers while it runs.
type registration struct {
	list  []Function
	calls map[string]*lua.LFunction
}

// loadLimits are those of a library's text, which should do nothing but register functions.
var loadLimits = Limits{Steps: 5_000_000, Bytes: 64 << 20}

const errName = "names can only contain letters, numbers, or underscores(_) and must be at least one character long"

// Library compiles a library and runs its text once, which says what functions it has. Errors are in Redis's words.
func (m *Machine) Library(code []byte) (*Library, error) {
	name, body, err := libraryName(string(code))
	if err != nil {
		return nil, err
	}
	lib := &Library{Name: strings.Clone(name), Code: code, sha: SHA(code)}
	if lib.proto, err = compile(body, "user_function"); err != nil {
		return nil, Refuse("Error compiling function: %v", err)
	}
	lib.size = sizeHeader + cap(code) + allocated(len(name)) + shrink(lib.proto)
	got, err := m.register(lib)
	if err != nil {
		return nil, err
	}
	if len(got.list) == 0 {
		return nil, Refusal("No functions registered")
	}
	slices.SortFunc(got.list, func(a, b Function) int { return strings.Compare(a.Name, b.Name) })
	lib.Functions = got.list
	lib.size += sizeListed * cap(got.list)
	for i := range lib.Functions {
		f := &lib.Functions[i] // a Lua string may be a slice of a much longer one
		f.Name, f.Description = strings.Clone(f.Name), strings.Clone(f.Description)
		lib.size += allocated(len(f.Name)) + allocated(len(f.Description))
	}
	return lib, nil
}

// libraryName reads the first line of a library. It stays in the body as an empty line.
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
		return "", "", Refusal("Library " + errName)
	case !strings.EqualFold(words[0], "#!lua"):
		return "", "", Refuse("Engine '%s' not found", words[0][2:])
	}
	return name, code[len(line):], nil
}

func isName(s string) bool {
	for i := range len(s) {
		if !inClass(s[i], 'w') && s[i] != '_' {
			return false
		}
	}
	return s != ""
}

// register runs a library's text. While it does, scripts see nothing but what registers functions.
func (m *Machine) register(lib *Library) (*registration, error) {
	f := m.ready(lib.proto, lib.size)
	m.meter.reset(loadLimits, nil)
	m.state.SetTop(0)
	got := &registration{calls: map[string]*lua.LFunction{}}
	meta := m.globals.Metatable.(*lua.LTable)
	meta.RawSetString("__index", m.loading)
	m.registers = got
	m.state.Push(f)
	err := m.state.PCall(0, 0, m.handler)
	m.registers = nil
	meta.RawSetString("__index", m.real)
	over := m.meter.err
	if over != nil || crashed(err) {
		m.open()
	}
	if over != nil {
		return nil, Refusal("Error registering functions: FUNCTION LOAD timeout")
	}
	if err != nil {
		return nil, Refuse("Error registering functions: %s", m.failed.text(err))
	}
	return got, nil
}

// functionOf is a function of a library, which is loaded once.
func (m *Machine) functionOf(lib *Library, name string) (*lua.LFunction, error) {
	calls := m.libraries[lib]
	if calls == nil {
		got, err := m.register(lib)
		if err != nil {
			return nil, err
		}
		m.retained += loadLimits.Bytes - m.meter.bytes
		calls = got.calls
		m.libraries[lib] = calls
	}
	f := calls[name]
	if f == nil {
		return nil, Refusal("Function not found")
	}
	return f, nil
}

// loadingTable is what a library's text sees.
func (m *Machine) loadingTable() *lua.LTable {
	redis := m.library(map[string]function{"log": redisLog, "register_function": redisRegisterFunction})
	described(redis)
	t := m.state.CreateTable(0, 1)
	t.RawSetString("redis", m.guard(redis, true))
	m.strict(t)
	return t
}

func redisRegisterFunction(a args) int {
	r := a.m.registers
	if r == nil {
		a.raise("ERR redis.register_function can only be called on FUNCTION LOAD command")
	}
	var f Function
	var call *lua.LFunction
	switch a.GetTop() {
	case 1:
		f, call = a.namedFunction()
	case 2:
		name, ok := toString(a.Get(1))
		if !ok {
			a.raise("ERR first argument to redis.register_function must be a string")
		}
		if call, ok = a.Get(2).(*lua.LFunction); !ok {
			a.raise("ERR second argument to redis.register_function must be a function")
		}
		f.Name = name
	default:
		a.raise("ERR wrong number of arguments to redis.register_function")
	}
	if !isName(f.Name) {
		a.raise("ERR Library " + errName)
	}
	if r.calls[f.Name] != nil {
		a.raise("ERR Function already exists in the library")
	}
	r.list, r.calls[f.Name] = append(r.list, f), call
	return 0
}

// namedFunction reads redis.register_function{function_name=..., callback=..., description=..., flags={...}}.
func (a args) namedFunction() (f Function, call *lua.LFunction) {
	t, ok := a.Get(1).(*lua.LTable)
	if !ok {
		a.raise("ERR calling redis.register_function with a single argument is only applicable to Lua table " +
			"(representing named arguments).")
	}
	named := false
	for k, v := t.Next(lua.LNil); k != lua.LNil; k, v = t.Next(k) {
		key, ok := toString(k)
		if !ok {
			a.raise("ERR named argument key given to redis.register_function is not a string")
		}
		switch strings.ToLower(key) {
		case "function_name":
			if f.Name, named = toString(v); !named {
				a.raise("ERR function_name argument given to redis.register_function must be a string")
			}
		case "description":
			if f.Description, f.Described = toString(v); !f.Described {
				a.raise("ERR description argument given to redis.register_function must be a string")
			}
		case "callback":
			if call, ok = v.(*lua.LFunction); !ok {
				a.raise("ERR callback argument given to redis.register_function must be a function")
			}
		case "flags":
			f.Flags = a.flags(v)
		default:
			a.raise("ERR unknown argument given to redis.register_function")
		}
	}
	if !named {
		a.raise("ERR redis.register_function must get a function name argument")
	}
	if call == nil {
		a.raise("ERR redis.register_function must get a callback argument")
	}
	return f, call
}

func (a args) flags(v lua.LValue) (f Flags) {
	t, ok := v.(*lua.LTable)
	if !ok {
		a.raise("ERR flags argument to redis.register_function must be a table representing function flags")
	}
	for i := 1; t.RawGet(lua.LNumber(i)) != lua.LNil; i++ {
		name, _ := toString(t.RawGet(lua.LNumber(i)))
		flag, ok := flagNamed(strings.ToLower(name))
		if !ok {
			a.raise("ERR unknown flag given")
		}
		f |= flag
	}
	return f
}
