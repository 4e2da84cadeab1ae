package script

import (
	"fmt"
	"strconv"

	lua "github.com/yuin/gopher-lua"
)

// args is a library function at work: the thread that called it, with its arguments from 1 on, and its name for errors.
// What a function refuses, it refuses in Lua's words, and by a panic that the interpreter catches.
type args struct {
	*lua.LState
	m    *Machine
	name string
}

// function makes a function that scripts can call. It answers how many values it has pushed.
type function func(args) int

func (m *Machine) function(name string, f function) *lua.LFunction {
	return m.state.NewFunction(func(l *lua.LState) int { return f(args{l, m, name}) })
}

func (m *Machine) library(functions map[string]function) *lua.LTable {
	t := m.state.CreateTable(0, len(functions))
	for _, name := range sortedKeys(functions) {
		t.RawSetString(name, m.function(name, functions[name]))
	}
	return t
}

// fail raises an error with the place where the function was called.
func (a args) fail(format string, values ...any) {
	a.Error(lua.LString(where(a.LState, 1)+fmt.Sprintf(format, values...)), 0)
}

// where is "name:line: " of a function on the call stack, whose level 0 is the one at work, and "" when that is not
// Lua.
func where(l *lua.LState, level int) string {
	source, line := frame(l, level)
	if line <= 0 {
		return ""
	}
	return source + ":" + strconv.Itoa(line) + ": "
}

func frame(l *lua.LState, level int) (source string, line int) {
	dbg, ok := l.GetStack(level)
	if !ok {
		return "", 0
	}
	if _, err := l.GetInfo("Sl", dbg, nil); err != nil || dbg.Source == trampolineName {
		return "", 0
	}
	return dbg.Source, dbg.CurrentLine
}

func (a args) bad(i int, why string) { a.fail("bad argument #%d to '%s' (%s)", i, a.name, why) }

func (a args) wants(i int, what string) {
	got := "no value"
	if i <= a.GetTop() {
		got = a.Get(i).Type().String()
	}
	a.bad(i, what+" expected, got "+got)
}

func (a args) any(i int) lua.LValue {
	if i > a.GetTop() {
		a.bad(i, "value expected")
	}
	return a.Get(i)
}

func (a args) str(i int) string {
	s, ok := toString(a.Get(i))
	if !ok {
		a.wants(i, "string")
	}
	return s
}

func (a args) num(i int) float64 {
	f, ok := toNumber(a.Get(i))
	if !ok {
		a.wants(i, "number")
	}
	return f
}

func (a args) int(i int) int { return int(a.num(i)) }

func (a args) table(i int) *lua.LTable {
	t, ok := a.Get(i).(*lua.LTable)
	if !ok {
		a.wants(i, "table")
	}
	return t
}

// target is a table that is about to be written to.
func (a args) target(i int) *lua.LTable {
	t := a.table(i)
	if a.m.guards(t) != nil {
		a.Error(lua.LString(errReadonly), 0)
	}
	return t
}

func (a args) fn(i int) *lua.LFunction {
	f, ok := a.Get(i).(*lua.LFunction)
	if !ok {
		a.wants(i, "function")
	}
	return f
}

func (a args) absent(i int) bool { return a.Get(i) == lua.LNil }

func (a args) optInt(i, otherwise int) int {
	if a.absent(i) {
		return otherwise
	}
	return a.int(i)
}

func (a args) optStr(i int, otherwise string) string {
	if a.absent(i) {
		return otherwise
	}
	return a.str(i)
}

func (a args) push(f float64) int {
	a.Push(lua.LNumber(f))
	return 1
}

// pushString pushes a string that was made for the script, whose bytes have been counted.
func (a args) pushString(s string) int {
	a.Push(lua.LString(s))
	return 1
}

func (a args) pushBool(b bool) int {
	a.Push(lua.LBool(b))
	return 1
}

// spend counts steps of a long function, and take bytes that it is about to allocate. They end the function when the
// run is over.
func (a args) spend(steps int) {
	if !a.m.meter.spend(steps) {
		a.fail("%s", a.m.meter.err)
	}
}

func (a args) take(bytes int) {
	if !a.m.meter.take(bytes) {
		a.fail("%s", a.m.meter.err)
	}
}

// toString is what Lua makes of a value where it wants a string.
func toString(v lua.LValue) (string, bool) {
	switch v := v.(type) {
	case lua.LString:
		return string(v), true
	case lua.LNumber:
		return formatNumber(float64(v), 14), true
	}
	return "", false
}

// toNumber is what Lua makes of a value where it wants a number.
func toNumber(v lua.LValue) (float64, bool) {
	switch v := v.(type) {
	case lua.LNumber:
		return float64(v), true
	case lua.LString:
		return parseNumber(string(v))
	}
	return 0, false
}
