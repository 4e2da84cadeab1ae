package script

import "shoal/internal/lua"

// sandbox is the global variables of scripts. Every table that a script can reach from there is read-only, except for
// KEYS and ARGV, so no run can leave anything for another.
type sandbox struct {
	globals *lua.Table

	// The code of a library sees only loadingGlobals, but the functions that it defines see globals when they are
	// called. Their environment is therefore an empty table, whose metatable refers to one or the other.
	libraryGlobals *lua.Table
	loadingGlobals *lua.Table
}

// newSandbox adds the tables redis and server to the interpreter's globals, and protects them.
func newSandbox(s *lua.State, redis, redisForLoading func(api) *lua.Table) sandbox {
	b := sandbox{globals: s.Globals(), libraryGlobals: lua.NewTable(0, 0), loadingGlobals: lua.NewTable(0, 1)}
	strict := lua.NewTable(0, 1)
	strict.SetString("__index", lua.NewFunction(undefinedGlobal).Value())
	for _, a := range apis {
		forLoading := redisForLoading(a)
		forLoading.SetMetatable(strict)
		b.globals.SetString(string(a), redis(a).Value())
		b.loadingGlobals.SetString(string(a), forLoading.Value())
	}
	b.globals.SetMetatable(strict)
	b.loadingGlobals.SetMetatable(strict)
	b.libraryGlobals.SetMetatable(lua.NewTable(0, 1))
	b.setLoading(false)

	for _, t := range []*lua.Table{b.globals, b.loadingGlobals, b.libraryGlobals, s.Metatable(lua.String(""))} {
		freeze(t)
	}
	return b
}

// freeze makes a table read-only, and all tables that can be reached from it.
func freeze(t *lua.Table) {
	if t == nil || t.ReadOnly() {
		return
	}
	t.SetReadOnly(true)
	freeze(t.Metatable())
	for key, value, next := t.Entry(0); !key.IsNil(); key, value, next = t.Entry(next) {
		freeze(value.Table())
	}
}

func undefinedGlobal(s *lua.State) int {
	name, ok := s.Get(2).ToString()
	if !ok {
		s.Errorf("Second argument to luaProtectedTableError must be a string or number")
	}
	s.Errorf("Script attempted to access nonexistent global variable '%s'", name)
	return 0
}

// setLoading chooses the globals that libraries see.
func (b *sandbox) setLoading(loading bool) {
	visible := b.globals
	if loading {
		visible = b.loadingGlobals
	}
	b.libraryGlobals.Metatable().SetString("__index", visible.Value())
}

func (b *sandbox) setArguments(keys, args lua.Value) {
	b.globals.SetString("KEYS", keys)
	b.globals.SetString("ARGV", args)
}
