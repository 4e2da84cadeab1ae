package script

import (
	"math"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
)

// Machine is an interpreter. It runs one script at a time. Nothing of a run remains for the next, except what functions
// store in the variables of their library.
type Machine struct {
	Host    Host
	version Version // that the sandbox shows

	state   *lua.State
	stdlib  *stdlib.Libraries
	sandbox sandbox
	handler lua.Value // records the position of an error that nothing catches

	libraries map[*Library]*loadedLibrary
	retained  int64 // the sum of their sizes

	run          *Run          // nil between runs
	registration *registration // nil unless the code of a library is running
	protocol     int           // the RESP version that the script has chosen with redis.setresp
	failedAt     position
	ended        error // why the last aborted run was aborted

	spare    []byte // reused for converting replies
	program  programMemory
	commands commandMemory
}

const (
	maxRetained = 16 << 20 // bytes of libraries, with their variables
	maxSpare    = 32 << 10
)

// NewMachine makes an interpreter, which takes about 0.1 ms and 50 KB.
func NewMachine() *Machine {
	m := &Machine{Host: defaultHost{}, state: lua.NewState(), libraries: map[*Library]*loadedLibrary{}}
	m.stdlib = stdlib.Open(m.state)
	m.state.Globals().SetString("os", m.osTable().Value())
	m.sandbox = newSandbox(m.state, m.redisTable, m.redisTableForLoading)
	m.handler = lua.NewFunction(m.recordPosition).Value()
	m.cleanUp()
	return m
}

// keepSpare saves a buffer for the next conversion, unless it is large.
func (m *Machine) keepSpare(b []byte) {
	if cap(b) <= maxSpare {
		m.spare = b[:0]
	}
}

// cleanUp drops the interpreter's references to the values of a run.
func (m *Machine) cleanUp() {
	m.run, m.registration, m.failedAt = nil, nil, position{}
	m.sandbox.setArguments(lua.Nil, lua.Nil)
	m.program.clear()
	m.state.Reset(lua.Limits{Steps: math.MaxInt64, Bytes: math.MaxInt64})
}
