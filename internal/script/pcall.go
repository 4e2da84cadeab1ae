package script

import lua "github.com/yuin/gopher-lua"

// A protected call has a thread of its own. The interpreter's own way either detaches the local variables of functions
// that go on from the closures that share them, or leaves closures of functions that failed to read what others put in
// their place.
const (
	protectedCalls = 400 // functions that call each other in a protected call
	protectedSlots = 128
	stepsOfPcall   = 300
)

// trampoline is what such a thread runs: it cannot begin with a function that is not Lua.
const (
	trampoline     = "return function(f, ...) return f(...) end"
	trampolineName = "pcall"
)

// try calls f with arguments from the i-th on and answers its results, or the error that it raised.
func (a args) try(f lua.LValue, arguments ...lua.LValue) (results []lua.LValue, raised lua.LValue) {
	a.spend(stepsOfPcall)
	if a.m.depth++; a.m.depth > maxNested {
		a.m.depth--
		a.fail("C stack overflow")
	}
	th := a.thread(protectedCalls, protectedSlots)
	a.m.protected[th] = true
	defer func() {
		a.m.depth--
		delete(a.m.protected, th)
	}()
	state, err, results := a.Resume(th, a.m.trampoline, append([]lua.LValue{f}, arguments...)...)
	switch state {
	case lua.ResumeError:
		a.spend(1) // nobody catches that the run is over
		return nil, failedWith(err)
	case lua.ResumeYield:
		return nil, lua.LString("attempt to yield across metamethod/C-call boundary")
	}
	return results, nil
}

// thread makes a thread that counts by the same meter.
func (a args) thread(calls, slots int) *lua.LState {
	options := a.Options
	a.Options.CallStackSize, a.Options.RegistrySize, a.Options.MinimizeStackMemory = calls, slots, true
	a.RemoveContext() // which would be one more context, made for nothing
	th, _ := a.NewThread()
	a.SetContext(&a.m.meter)
	th.SetContext(&a.m.meter)
	a.Options = options
	th.Options = options
	return th
}

func (a args) from(i int) (list []lua.LValue) {
	for ; i <= a.GetTop(); i++ {
		list = append(list, a.Get(i))
	}
	return list
}

func (a args) answer(ok bool, values ...lua.LValue) int {
	a.pushBool(ok)
	for _, v := range values {
		a.Push(v)
	}
	return 1 + len(values)
}

// basePcall answers the text of an error where Redis raises a table with one, as Redis's own pcall does for older
// scripts.
func basePcall(a args) int {
	results, raised := a.try(a.any(1), a.from(2)...)
	if raised == nil {
		return a.answer(true, results...)
	}
	if t, ok := raised.(*lua.LTable); ok {
		if text, ok := toString(t.RawGetString("err")); ok {
			raised = lua.LString(text)
		}
	}
	return a.answer(false, raised)
}

func baseXpcall(a args) int {
	results, raised := a.try(a.any(1))
	if raised == nil {
		return a.answer(true, results...)
	}
	results, again := a.try(a.any(2), raised)
	if again != nil {
		return a.answer(false, again)
	}
	return a.answer(false, results...)
}
