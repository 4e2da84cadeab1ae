package script

import (
	"errors"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"shoal/internal/types"
)

// Run calls the program and answers its reply. Over says that it was ended by its limits or by
// Stop: nothing that it did may be kept then. After other errors what was done before them stays, as in Redis.
func (m *Machine) Run(r *Run) (reply types.Reply, over bool) {
	if r.Library != nil {
		m.shed()
		f, err := m.functionOf(r.Library, r.Function)
		if err != nil {
			return refuse("ERR " + err.Error()), false
		}
		m.begin(r)
		m.real.RawSetString("KEYS", lua.LNil)
		m.real.RawSetString("ARGV", lua.LNil)
		return m.end(f, r.Function, m.list(r.Keys), m.list(r.Args))
	}
	f := m.ready(r.Program.proto, r.Program.size)
	m.begin(r)
	m.real.RawSetString("KEYS", m.list(r.Keys))
	m.real.RawSetString("ARGV", m.list(r.Args))
	return m.end(f, r.Program.SHA)
}

func (m *Machine) begin(r *Run) {
	m.run, m.resp, m.removed, m.depth, m.failed = r, 2, 0, 0, failure{}
	m.json = defaultJSON()
	m.rand.seed(r.Seed)
	m.meter.reset(r.Limits, r.Stop)
	m.state.SetContext(&m.meter)
	m.state.SetTop(0)
}

// end calls the function and makes the reply of what it answers or fails with. id names the script in errors.
func (m *Machine) end(f *lua.LFunction, id string, arguments ...lua.LValue) (reply types.Reply, over bool) {
	m.state.Push(f)
	for _, v := range arguments {
		m.state.Push(v)
	}
	err := m.state.PCall(len(arguments), 1, m.handler)
	if err == nil {
		reply = m.reply(m.state.Get(-1))
	} else {
		reply = m.failed.reply(err, id)
	}
	if m.meter.err != nil {
		reply, over = types.Reply{Form: types.Error, Err: errText(m.meter.err)}, true
	}
	if m.run.Library != nil { // whatever a function allocates may stay in a variable of its library
		m.retained += m.run.Limits.Bytes - m.meter.bytes
	}
	m.run = nil
	if over || crashed(err) {
		why := m.meter.err
		m.open() // whatever state it is in
		m.ended = why
	}
	return reply, over
}

// errText is the reply of an error that may have a prefix of its own.
func errText(err error) string {
	if first, _, _ := strings.Cut(err.Error(), " "); first != "" && first == strings.ToUpper(first) {
		return err.Error()
	}
	return "ERR " + err.Error()
}

// crashed reports whether the interpreter itself failed, and not the script.
func crashed(err error) bool {
	var api *lua.ApiError
	return errors.As(err, &api) && api.Type == lua.ApiErrorPanic
}

// failure is what a script failed with, and where.
type failure struct {
	value  lua.LValue
	source string
	line   int
}

// handle sees an error while the functions that it ends are still there.
func (m *Machine) handle(a args) int {
	m.failed = failure{value: a.Get(1)}
	if m.failed.source, m.failed.line = frame(a.LState, 1); m.failed.line <= 0 {
		m.failed.source, m.failed.line = frame(a.LState, 2)
	}
	a.Push(a.Get(1))
	return 1
}

// text is the error in words, which begin with a code.
func (f *failure) text(err error) string {
	value := f.value
	if value == nil {
		value = failedWith(err)
	}
	if t, ok := value.(*lua.LTable); ok {
		text, _ := toString(t.RawGetString("err"))
		return text
	}
	return "ERR " + show(luaWords(value))
}

func (f *failure) reply(err error, id string) types.Reply {
	text := f.text(err)
	if f.line > 0 {
		text = fmt.Sprintf("%s script: %s, on @%s:%d.", text, id, f.source, f.line)
	}
	return types.Reply{Form: types.Error, Err: oneLine(text)}
}

func oneLine(s string) string {
	return strings.TrimRight(strings.NewReplacer("\r", " ", "\n", " ").Replace(s), " ")
}

// failedWith is the value that pcall answers for an error.
func failedWith(err error) lua.LValue {
	var api *lua.ApiError
	if errors.As(err, &api) && api.Object != nil {
		return luaWords(api.Object)
	}
	return lua.LString(err.Error())
}

// valueMetatables makes values that are no tables answer as in Lua: strings have methods and are numbers where they
// look like some, and what cannot be done with a value is said in Lua's words.
func (m *Machine) valueMetatables(strs *lua.LTable) {
	refuse := func(what string) function {
		return func(a args) int { a.fail(what, a.Get(1).Type()); return 0 }
	}
	for _, v := range []lua.LValue{lua.LNil, lua.LTrue, lua.LNumber(0), lua.LString(""), m.next} {
		mt := m.state.CreateTable(0, 9)
		for _, event := range arithmetic {
			mt.RawSetString(event.name, m.function(event.name, event.call))
		}
		mt.RawSetString("__index", m.function("index", refuse("attempt to index a %s value")))
		if v.Type() != lua.LTFunction {
			mt.RawSetString("__call", m.function("call", refuseCall))
		}
		if v.Type() == lua.LTString {
			mt.RawSetString("__index", strs)
			shown := m.state.CreateTable(0, 1)
			shown.RawSetString("__index", strs)
			m.stringMeta = m.guard(shown, false)
		}
		m.state.SetMetatable(v, mt)
	}
}

// refuseCall says what was called by the name under which the caller knows it.
func refuseCall(a args) int {
	what := fmt.Sprintf("a %s value", a.Get(1).Type())
	if dbg, ok := a.GetStack(0); ok && where(a.LState, 1) != "" {
		if _, err := a.GetInfo("n", dbg, nil); err == nil && dbg.Name != "" && !strings.ContainsAny(dbg.Name, "?(<") {
			what = fmt.Sprintf("%s '%s' (%s)", a.kindOf(dbg.Name), dbg.Name, what)
		}
	}
	a.fail("attempt to call %s", what)
	return 0
}

// kindOf says what a name is to the function that called.
func (a args) kindOf(name string) string {
	caller, ok := a.GetStack(1)
	if !ok {
		return "field"
	}
	for i := 1; ; i++ {
		known, _ := a.GetLocal(caller, i)
		if known == name {
			return "local"
		}
		if known == "" || known[0] == '(' {
			break
		}
	}
	f, err := a.GetInfo("f", caller, nil)
	if fn, ok := f.(*lua.LFunction); ok && err == nil {
		for i := 1; ; i++ {
			known, _ := a.GetUpvalue(fn, i)
			if known == name {
				return "upvalue"
			}
			if known == "" {
				break
			}
		}
	}
	return "field"
}

// arithmetic is what the interpreter asks where an operand is no number.
var arithmetic = []struct {
	name string
	call function
}{
	{"__add", arith(func(x, y float64) float64 { return x + y })},
	{"__sub", arith(func(x, y float64) float64 { return x - y })},
	{"__mul", arith(func(x, y float64) float64 { return x * y })},
	{"__div", arith(func(x, y float64) float64 { return x / y })},
	{"__mod", arith(modulo)},
	{"__pow", arith(power)},
	{"__unm", arith(func(x, _ float64) float64 { return -x })},
}

func arith(f func(x, y float64) float64) function {
	return func(a args) int {
		y := a.Get(1) // __unm has one operand
		if a.GetTop() > 1 {
			y = a.Get(2)
		}
		n, ok1 := toNumber(a.Get(1))
		k, ok2 := toNumber(y)
		if !ok1 || !ok2 {
			if ok1 {
				a.fail("attempt to perform arithmetic on a %s value", y.Type())
			}
			a.fail("attempt to perform arithmetic on a %s value", a.Get(1).Type())
		}
		return a.push(f(n, k))
	}
}
