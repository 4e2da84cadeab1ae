package lua

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestGoFunctionSeesItsCall(t *testing.T) {
	s := newTestState()
	var seen []string
	s.Globals().SetString("probe", NewFunction(func(s *State) int {
		name, method := s.CalledAs()
		seen = append(seen, fmt.Sprint(name, " ", method, " ", s.ResultsDiscarded(), " ", s.Coroutine() != nil))
		return 0
	}).Value())
	expect(t, s, `
		probe()
		local t = {f = probe}
		local result = t:f()
		pcall(probe)
		coroutine.resume(coroutine.create(function() t.f() end))`, testLimits, "")
	const want = "probe false true false; f true false false; ? false false false; f false true true"
	if got := strings.Join(seen, "; "); got != want {
		t.Errorf("got %s", got)
	}
}

func TestHandlerSeesTheFailedCalls(t *testing.T) {
	s := newTestState()
	p, err := CompileChunk("local function f()\nerror({})\nend\nf()", "=chunk")
	if err != nil {
		t.Fatal(err)
	}
	handler := NewFunction(func(s *State) int {
		raiser, _ := s.Frame(1)
		caller, _ := s.Frame(2)
		_, beyond := s.Frame(4)
		return push(s, String(fmt.Sprint(raiser.Function.IsGo(), caller.ChunkName, s.Where(2), s.Where(3), beyond)))
	})
	s.Push(True)
	s.Push(NewClosure(p, s.Globals()).Value())
	if err := s.PCall(0, 1, handler.Value()); fmt.Sprint(err) != "true=chunkchunk:2: chunk:4: false" || s.Top() != 1 {
		t.Errorf("got %v, with %d values on the stack", err, s.Top())
	}
}

func TestEnvironments(t *testing.T) {
	s := newTestState()
	p, err := Compile("x = 1 return function() return x, y end", "chunk")
	if err != nil {
		t.Fatal(err)
	}
	env := NewTable(0, 0)
	s.Globals().SetString("env", env.Value())
	s.Globals().SetString("f", NewClosure(p, env).Value())
	expect(t, s, `
		setmetatable(env, {__index = function(_, name) return name end})
		return env.x, x, f()()`, testLimits, "x, nil, 1, y")
}

func TestProtectReturnsErrorsAndAborts(t *testing.T) {
	s := newTestState()
	s.Reset(oneMegabyte)
	err := s.Protect(func() { s.SetIndex(s.Globals().Value(), String("x"), True) })
	if fmt.Sprint(err) != "Attempt to modify a readonly table" {
		t.Errorf("got %v", err)
	}
	if err := s.Protect(func() { s.NewTable(1<<20, 0) }); !errors.Is(err, ErrMemory) {
		t.Errorf("got %v", err)
	}
}

func TestReachableCountsSharedValuesOnce(t *testing.T) {
	text, table := String(strings.Repeat("x", 10_000)), NewTable(0, 0)
	table.SetInt(1, text)
	table.Set(text, table.Value())
	if n := NewState().Reachable(table.Value(), text); n < 10_000 || n > 10_500 {
		t.Errorf("%d bytes", n)
	}
}

func TestChunkNames(t *testing.T) {
	long := strings.Repeat("n", 90) + "end"
	for name, want := range map[string]string{
		"=plain":     "plain",
		"@file":      "file",
		"=" + long:   long[:79],
		"@" + long:   "..." + long[21:],
		"two\nlines": `[string "two..."]`,
		long:         `[string "` + long[:63] + `..."]`,
	} {
		if _, err := CompileChunk("?", name); fmt.Sprint(err) != want+":1: unexpected symbol near '?'" {
			t.Errorf("%q: %v", name, err)
		}
	}
}
