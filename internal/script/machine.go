package script

import (
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"shoal/internal/types"
)

// Space is what a script's commands see and change.
type Space interface {
	// Call runs a command: its name and arguments. They must not be kept. A command that a script may not call answers
	// an error.
	Call(command [][]byte) types.Reply
}

// Run is one call of a program, or of a function of a library.
type Run struct {
	Program  *Program
	Library  *Library // nil: Program is called
	Function string
	Keys     [][]byte
	Args     [][]byte
	Space    Space
	Seed     int32 // of math.random
	Limits   Limits
	Stop     func() error // asked now and then; an error ends the run. nil: nobody asks

	Log func(level int, text string) // redis.log, nil: nobody reads it
}

// Machine is an interpreter. It runs one script at a time, and nothing of a run is left for the next but what functions
// keep in variables of their library.
type Machine struct {
	state *lua.LState
	meter meter
	ended error // the last run that was over before its end
	run   *Run  // nil: none
	resp  int   // of the replies that the script sees: redis.setresp
	rand  random
	json  jsonOptions
	depth int // of coroutines that resume each other

	globals    *lua.LTable // what scripts see, but cannot change
	real       *lua.LTable // behind it
	guarded    map[*lua.LTable]*lua.LTable
	stringMeta *lua.LTable
	sealed     *lua.LTable // stands for the metatables of what scripts cannot change
	next       *lua.LFunction
	handler    *lua.LFunction
	failed     failure
	ipairsStep *lua.LFunction
	helpers    []lua.LValue
	programs   map[*lua.FunctionProto]*lua.LFunction
	libraries  map[*Library]map[string]*lua.LFunction
	retained   int64         // upper bound of the bytes that programs and libraries keep alive
	loading    *lua.LTable   // what a library's text sees
	registers  *registration // nil: no library is being loaded
	removed    int           // keys that were taken out of tables
	trampoline *lua.LFunction
	protected  map[*lua.LState]bool // threads that are protected calls
}

// What an interpreter is made with.
const (
	callDepth    = 4000 // functions that call each other
	stackSlots   = 1 << 10
	maxSlots     = 1 << 17
	maxPrograms  = 1 << 10  // functions that are kept ready
	maxRetained  = 16 << 20 // bytes of those, with the variables of libraries
	errReadonly  = "Attempt to modify a readonly table"
	errUndefined = "Script attempted to access nonexistent global variable '%s'"
)

// null is cjson.null.
var null = &lua.LUserData{Metatable: lua.LNil}

// NewMachine makes an interpreter, which takes about 0.2 ms and 0.5 MB.
func NewMachine() *Machine {
	m := &Machine{}
	m.open()
	return m
}

// open makes what scripts find.
func (m *Machine) open() {
	*m = Machine{guarded: map[*lua.LTable]*lua.LTable{}, programs: map[*lua.FunctionProto]*lua.LFunction{},
		libraries: map[*Library]map[string]*lua.LFunction{}, protected: map[*lua.LState]bool{}}
	m.state = lua.NewState(lua.Options{
		SkipOpenLibs: true, CallStackSize: callDepth, RegistrySize: stackSlots, RegistryMaxSize: maxSlots,
		RegistryGrowStep: stackSlots,
	})
	m.ipairsStep, m.next, m.handler = m.function("ipairs", ipairsStep), m.function("next", baseNext),
		m.function("handler", m.handle)
	for i, f := range checked {
		m.helpers = append(m.helpers, m.function(helpers[i][1:], f))
	}
	g := m.library(baseFunctions)
	g.RawSetString("next", m.next)
	g.RawSetString("_VERSION", lua.LString("Lua 5.1"))
	strs := m.library(stringFunctions)
	m.valueMetatables(strs)
	libraries := map[string]*lua.LTable{
		"string": strs, "table": m.library(tableFunctions), "math": m.math(), "bit": m.library(bitFunctions),
		"struct": m.library(structFunctions),
		"cjson":  m.cjson(), "cmsgpack": m.cmsgpack(), "coroutine": m.coroutines(), "redis": m.redis(),
	}
	for _, name := range sortedKeys(libraries) {
		g.RawSetString(name, m.guard(libraries[name], false))
	}
	m.real, m.globals = g, m.guard(g, true)
	g.RawSetString("_G", m.globals)
	m.loading = m.loadingTable()
	m.sealed = m.guard(m.state.CreateTable(0, 0), false)
	m.state.Env = m.globals
	proto, err := compile(trampoline, trampolineName)
	if err != nil {
		panic(err)
	}
	m.prepare()
	m.state.Push(m.closure(m.state, proto))
	m.state.Call(0, 1)
	m.trampoline = m.state.Get(-1).(*lua.LFunction)
}

// guard puts a table in front of another one, which is read through it and cannot be written to.
func (m *Machine) guard(behind *lua.LTable, strict bool) *lua.LTable {
	front, meta := m.state.CreateTable(0, 0), m.state.CreateTable(0, 3)
	meta.RawSetString("__index", behind)
	meta.RawSetString("__newindex", m.function("newindex", func(a args) int { a.fail("%s", errReadonly); return 0 }))
	meta.RawSetString("__metatable", lua.LFalse)
	front.Metatable = meta
	if strict {
		m.strict(behind)
	}
	m.guarded[front] = behind
	return front
}

// strict makes reading what a table does not have an error.
func (m *Machine) strict(t *lua.LTable) {
	meta := m.state.CreateTable(0, 1)
	meta.RawSetString("__index", m.function("index", func(a args) int {
		a.fail(errUndefined, show(a.Get(2)))
		return 0
	}))
	t.Metatable = meta
}

// guards is what stands behind a guarded table, nil when it is none.
func (m *Machine) guards(t *lua.LTable) *lua.LTable {
	if t.Metatable == lua.LNil {
		return nil
	}
	return m.guarded[t]
}

// read is the table to read from where metatables are passed over.
func (m *Machine) read(t *lua.LTable) *lua.LTable {
	if behind := m.guards(t); behind != nil {
		return behind
	}
	return t
}

func (a args) read(t *lua.LTable) *lua.LTable { return a.m.read(t) }

// closure makes the function of a program.
func (m *Machine) closure(l *lua.LState, proto *lua.FunctionProto) *lua.LFunction {
	f := l.NewFunctionFromProto(proto)
	f.Env = m.globals
	l.Push(f)
	for _, h := range m.helpers {
		l.Push(h)
	}
	l.Call(len(m.helpers), 1)
	made := l.Get(-1).(*lua.LFunction)
	l.Pop(1)
	return made
}

// ready is the function of a program, which is made once. No run may be under way.
func (m *Machine) ready(proto *lua.FunctionProto, size int) *lua.LFunction {
	f := m.programs[proto]
	if f == nil {
		m.shed()
		m.retained += int64(size)
		m.prepare()
		f = m.closure(m.state, proto)
		m.programs[proto] = f
	}
	return f
}

// shed drops all programs and libraries once the machine retains too much. The next run loads what it needs again.
func (m *Machine) shed() {
	if len(m.programs) >= maxPrograms || m.retained > maxRetained {
		clear(m.programs)
		clear(m.libraries)
		m.retained = 0
	}
}

// prepare lets what is no run go on.
func (m *Machine) prepare() {
	m.meter.reset(Limits{Steps: 1 << 20, Bytes: 1 << 20}, nil)
	m.state.SetContext(&m.meter)
	m.state.SetTop(0)
}

func (m *Machine) list(values [][]byte) *lua.LTable {
	t := m.state.CreateTable(len(values), 0)
	for i, v := range values {
		m.meter.take(len(v) + sizeSlot)
		if i+1 < arraySlots {
			t.RawSetInt(i+1, lua.LString(v))
		} else {
			t.RawSet(lua.LNumber(i+1), lua.LString(v))
		}
	}
	return t
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
