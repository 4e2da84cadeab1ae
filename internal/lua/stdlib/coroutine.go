package stdlib

import "shoal/internal/lua"

var coroutineFunctions = Functions{
	"create":  func(s *lua.State) int { return push(s, newCoroutine(s).Value()) },
	"resume":  coroutineResume,
	"running": coroutineRunning,
	"status":  func(s *lua.State) int { return push(s, lua.String(checkCoroutine(s).Status().String())) },
	"wrap":    coroutineWrap,
	"yield":   (*lua.State).Yield,
}

// closureBytes is the memory of a Go function that a library makes for a script.
const closureBytes = 192

func newCoroutine(s *lua.State) *lua.Thread {
	f := s.Get(1).Function()
	if f == nil || f.IsGo() {
		badArgument(s, 1, "Lua function expected")
	}
	return s.NewThread(f)
}

func checkCoroutine(s *lua.State) *lua.Thread {
	co := s.Get(1).Thread()
	if co == nil {
		badArgument(s, 1, "coroutine expected")
	}
	return co
}

func coroutineResume(s *lua.State) int {
	n, raised := s.Resume(checkCoroutine(s), s.Top()-1)
	if raised != nil {
		return pushFailure(s, lua.False, raised.Value)
	}
	s.Replace(1, lua.True)
	return 1 + n
}

func coroutineWrap(s *lua.State) int {
	co := newCoroutine(s)
	resume := func(s *lua.State) int {
		n, raised := s.Resume(co, s.Top())
		if raised != nil {
			raiseAt(s, raised.Value, 1)
		}
		return n
	}
	s.Alloc(closureBytes)
	return push(s, lua.NewFunction(resume, co.Value()).Value())
}

func coroutineRunning(s *lua.State) int {
	if co := s.Coroutine(); co != nil {
		return push(s, co.Value())
	}
	return push(s, lua.Nil)
}
