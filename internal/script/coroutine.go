package script

import lua "github.com/yuin/gopher-lua"

const (
	maxNested     = 190 // coroutines and protected calls in each other, which is recursion for the interpreter
	coroutineSize = 200 // functions that call each other in one
	sizeCoroutine = 60 << 10
)

// coroutines are the interpreter's own, which need its inside. Around them their memory and depth are counted.
func (m *Machine) coroutines() *lua.LTable {
	l := m.state
	l.Push(l.NewFunction(lua.OpenCoroutine))
	l.Call(0, 1)
	own := l.Get(-1).(*lua.LTable)
	l.Pop(1)
	original := func(name string) lua.LGFunction { return own.RawGetString(name).(*lua.LFunction).GFunction }
	create, wrap, resume := original("create"), original("wrap"), original("resume")

	// thread makes a coroutine by f; where finds it on the stack.
	thread := func(a args, f lua.LGFunction) lua.LValue {
		if fn := a.fn(1); fn.IsG {
			a.fail("Lua function expected")
		}
		a.take(sizeCoroutine)
		options := a.Options
		a.Options.CallStackSize = coroutineSize
		f(a.LState)
		a.Options = options
		return a.Get(-1)
	}
	nested := func(a args, f lua.LGFunction) int {
		if a.m.depth++; a.m.depth > maxNested {
			a.m.depth--
			a.fail("C stack overflow")
		}
		defer func() { a.m.depth-- }()
		return f(a.LState)
	}
	t := m.library(map[string]function{
		"create": func(a args) int {
			thread(a, create).(*lua.LState).SetContext(&a.m.meter)
			return 1
		},
		"wrap": func(a args) int {
			f := thread(a, wrap).(*lua.LFunction)
			f.Upvalues[0].Value().(*lua.LState).SetContext(&a.m.meter)
			again := f.GFunction
			f.GFunction = func(l *lua.LState) int { return nested(args{l, m, "wrap"}, again) }
			return 1
		},
		"resume": func(a args) int {
			th, ok := a.Get(1).(*lua.LState)
			if !ok {
				a.bad(1, "coroutine expected")
			}
			if th.Dead {
				a.pushBool(false)
				return 1 + a.pushString("cannot resume dead coroutine")
			}
			return nested(a, resume)
		},
	})
	t.RawSetString("running", m.function("running", func(a args) int {
		th := a.LState
		for a.m.protected[th] {
			th = th.Parent
		}
		if th == a.m.state {
			a.Push(lua.LNil)
		} else {
			a.Push(th)
		}
		return 1
	}))
	for _, name := range []string{"status", "yield"} {
		t.RawSetString(name, own.RawGetString(name))
	}
	return t
}
