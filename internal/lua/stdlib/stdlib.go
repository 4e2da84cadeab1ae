package stdlib

import (
	"maps"
	"slices"

	"shoal/internal/lua"
)

// Libraries is the state that the library functions of one interpreter share.
type Libraries struct {
	random    random
	json      jsonOptions
	collector collectorOptions

	// Memory that is reused between calls.
	spareBytes   []byte
	spareEntries []entry
	patterns     patternCache
}

// Open adds the libraries to the interpreter's globals, and gives strings their methods.
func Open(s *lua.State) *Libraries {
	l := &Libraries{}
	l.Reset(0)
	globals := s.Globals()
	l.openBase(globals)
	stringTable := l.stringLibrary()
	globals.SetString("string", stringTable.Value())
	globals.SetString("table", l.tableLibrary().Value())
	globals.SetString("math", l.mathLibrary().Value())
	globals.SetString("coroutine", NewTable(coroutineFunctions).Value())
	globals.SetString("bit", NewTable(bitFunctions).Value())
	globals.SetString("struct", l.structLibrary().Value())
	globals.SetString("cjson", l.jsonLibrary(&l.json).Value())
	globals.SetString("cmsgpack", l.msgpackLibrary().Value())

	meta := lua.NewTable(0, 1)
	meta.SetString("__index", stringTable.Value())
	s.SetStringMetatable(meta)
	return l
}

// Reset undoes every setting that a script can make, and seeds math.random.
func (l *Libraries) Reset(seed int32) {
	l.random.seed(seed)
	l.json, l.collector = defaultJSONOptions, defaultCollectorOptions
}

// Functions are the functions of a library, by name.
type Functions map[string]lua.GoFunction

// NewTable returns a table with the functions.
func NewTable(functions Functions) *lua.Table {
	t := lua.NewTable(0, len(functions))
	functions.addTo(t)
	return t
}

func (functions Functions) addTo(t *lua.Table) {
	for _, name := range slices.Sorted(maps.Keys(functions)) {
		t.SetString(name, lua.NewFunction(functions[name]).Value())
	}
}
