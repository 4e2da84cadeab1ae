package lua

import (
	"errors"
	"runtime"
	"strings"
	"testing"
)

// expectAbort checks that a chunk is aborted, and that the State works afterwards.
func expectAbort(t *testing.T, s *State, source string, limits Limits, want error) {
	t.Helper()
	if got, err := run(s, source, limits); !errors.Is(err, want) || !errors.Is(s.Aborted(), want) {
		t.Errorf("%s\n got: %q, %v\nwant: %v", source, got, err, want)
	}
	expect(t, s, "return select(2, coroutine.resume(coroutine.create(function() return pcall(type, 1) end)))", limits,
		"true, number")
}

func TestNoScriptEscapesTheStepLimit(t *testing.T) {
	s := newTestState()
	const spin = "function() while true do end end"
	for _, source := range []string{
		"while true do end",
		"repeat until false",
		"for i = 1, 1/0 do end",
		"for _ in type, 1 do end",
		"local function f() return f() end f()",
		"local function f(n) if n > 0 then f(n - 1) f(n - 1) end end f(100)",
		"pcall(" + spin + ") return 1",
		"xpcall(" + spin + ", type) return 1",
		"xpcall(error, " + spin + ") return 1",
		"coroutine.resume(coroutine.create(" + spin + ")) return 1",
		"return setmetatable({}, {__index = " + spin + "}).x",
		// Few instructions, each of which takes long.
		"local a, b = ('x'):rep(1e6), ('x'):rep(1e6) for i = 1, 100 do local same = a == b end",
		"local a = ('x'):rep(1e6) for i = 1, 100 do local less = a < a end",
		"local a, t = ('x'):rep(1e6), {x = 1} for i = 1, 100 do local v = t[a] end",
		"local a = ('1'):rep(1e5) for i = 1, 100 do local n = a + 1 end",
		"local t = {} for i = 1, 9000 do t[i] = i end for i = 1, 9000 do t[i] = nil end for i = 1, 500 do next(t) end",
	} {
		expectAbort(t, s, source, Limits{Steps: 200_000, Bytes: 64 << 20}, ErrSteps)
	}
}

func TestPollCanExtendAndAbort(t *testing.T) {
	s := newTestState()
	polls := 0
	extend := func() error {
		polls++
		s.limits.Steps += PollSteps
		return nil
	}
	const count = "local n = 0 for i = 1, 1e6 do n = n + 1 end return n"
	expect(t, s, count, Limits{Steps: 10, Bytes: 1 << 20, Poll: extend}, "1000000")
	if want := int(s.Steps() / PollSteps); s.Steps() < 2e6 || polls < want || polls > want+2 {
		t.Errorf("%d polls in %d steps", polls, s.Steps())
	}

	killed := errors.New("killed")
	kill := func() error { return killed }
	expectAbort(t, s, "pcall(function() "+count+" end)", Limits{Steps: 1e9, Bytes: 1 << 20, Poll: kill}, killed)
}

var oneMegabyte = Limits{Steps: 100_000_000, Bytes: 1 << 20}

func TestLiveMemoryIsLimited(t *testing.T) {
	s := newTestState()
	for _, source := range []string{
		"local s = 'x' while true do s = s .. s end",
		"local s = '' while true do s = s .. 'more' end",
		"local t = {} for i = 1, 1e9 do t[i] = i end",
		"local t = {} for i = 1, 1e9 do t[-i] = i end",
		"local t = {} for i = 1, 1000 do t[('x'):rep(2000) .. i] = true end",
		"local t while true do t = {t} end",
		"local t while true do t = setmetatable({}, t) end",
		"local f while true do local g = f f = function() return g end end",
		"local f while true do local g g = f f = function() return g end end",
		"local function f(...) return f(1, ...) end f(unpack({1}))",
		"local function f() local s = ('x'):rep(1000) f() end f()",
		"local t = {} for i = 1, 1000 do t[i] = coroutine.create(function() end) end",
		"local t = {} for i = 1, 5000 do t[i] = loadstring('return 1, 2, 3') end",
		"pcall(string.rep, 'x', 2e6) return 1",
		"return ('x'):rep(1e15)",
		// Only an upvalue keeps the stack of each coroutine alive.
		`local t = {} for i = 1, 100 do coroutine.resume(coroutine.create(function()
			local big, small = ('x'):rep(1e5) t[i] = function() small = 1 end coroutine.yield() end)) end`,
	} {
		limits := oneMegabyte
		if strings.Contains(source, "...") {
			limits.Bytes = 64 << 10 // each call copies all arguments
		}
		expectAbort(t, s, source, limits, ErrMemory)
	}
}

func TestGarbageIsNotLimited(t *testing.T) {
	s := newTestState()
	for _, source := range []string{
		"local s = '' for i = 1, 3000 do s = 'item:' .. i .. s end",
		"for i = 1, 1e5 do local t = {i, {}, function() return i end} end",
		"for i = 1, 1000 do coroutine.resume(coroutine.create(function() coroutine.yield() end)) end",
		"for i = 1, 1000 do pcall(function() error(('x'):rep(1e4)) end) end",
		"local big, t = ('x'):rep(5e5), {} for i = 1, 1000 do t[i] = big local s = ('y'):rep(1e4) end",
		"local t = {} for i = 1, 1e5 do t['job' .. i] = i t['job' .. i - 100] = nil end",
		"local t = {} for i = 1, 1e5 do t[i] = i t[i - 100] = nil end",
		"local function f(n, ...) if n > 0 then return f(n - 1, arg.n) end end f(1e5)",
	} {
		expect(t, s, "return pcall(function() "+source+" end)", oneMegabyte, "true")
		if s.Allocated() < oneMegabyte.Bytes && !strings.Contains(source, "t[i - 100]") {
			t.Errorf("%s allocated only %d bytes", source, s.Allocated())
		}
	}
}

func TestGoFunctionsCannotHideMemory(t *testing.T) {
	s := newTestState()
	s.Globals().SetString("build", NewFunction(func(s *State) int {
		for range 2000 {
			s.Alloc(1000)
		}
		return 0
	}).Value())
	expectAbort(t, s, "build()", oneMegabyte, ErrMemory)

	s.Globals().SetString("keep", NewFunction(func(s *State) int {
		return push(s, NewFunction(func(*State) int { return 0 }, s.Get(1)).Value())
	}).Value())
	expectAbort(t, s, "local t = {} for i = 1, 100 do t[i] = keep(('x'):rep(1e5)) end", oneMegabyte, ErrMemory)
}

// The costs are in steps, which include resizing tables and counting live memory.
func TestCommonPatternsTakeLinearTime(t *testing.T) {
	s := newTestState()
	for _, source := range []string{
		"local s = '' for i = 1, 20000 do s = s .. 'item:' .. i end",
		"local t = {} for i = 1, 4096 do t[-i] = i end for i = 1, 20000 do t[-i] = nil t[-i - 4096] = 1 end",
		"local t = {} for i = 1, 8192 do t[i] = i end t.a = 1 for i = 1, 20000 do t[-i] = i t[-i] = nil end",
		"local t = {} for i = 1, 10000 do t[-i] = i end for k in pairs(t) do t[k] = nil end",
		"local t = {} for i = 1, 4096 do t[-i] = i end t[-1] = nil for i = 1, 20000 do t[i + 0.5] = nil end",
		"local t = {} for i = 1, 7000 do t[i] = {} end local big = ('x'):rep(3e5) for i = 1, 20000 do local g = {} end",
	} {
		expect(t, s, source, Limits{Steps: 1_000_000, Bytes: 1 << 20}, "")
	}
}

func TestGoPanicAbortsTheRun(t *testing.T) {
	s := newTestState()
	s.Globals().SetString("bug", NewFunction(func(*State) int { panic("bug") }).Value())
	expectAbort(t, s, "pcall(bug) return 1", testLimits, ErrInternal)
	expectAbort(t, s, "coroutine.resume(coroutine.create(function() bug() end)) return 1", testLimits, ErrInternal)
}

func TestClosureOutlivesAnAbortedRun(t *testing.T) {
	s := newTestState()
	library := NewTable(0, 0)
	s.Globals().SetString("library", library.Value())
	const source = "local n = 1 function library.next() n = n + 1 return n end while true do end"
	expectAbort(t, s, source, Limits{Steps: 1000, Bytes: 1 << 20}, ErrSteps)
	expect(t, s, "local a, b = 10, 20 return library.next(), library.next()", testLimits, "2, 3")
}

func TestNumbersAndShortRunsAllocateNothing(t *testing.T) {
	s := newTestState()
	p, err := Compile("local sum = 0 for i = 1, 1000 do sum = sum + i % 7 / 3 type(sum) end return sum", "test")
	if err != nil {
		t.Fatal(err)
	}
	f := NewClosure(p, s.Globals()).Value()
	if n := testing.AllocsPerRun(10, func() {
		s.Reset(testLimits)
		s.Push(f)
		s.Call(0, 1)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestCompilerBoundsRecursionAndMemory(t *testing.T) {
	for _, link := range []string{"+a", ".a", "()", " or a", ":a()", "[1]", "<a"} {
		_, err := Compile("return a"+strings.Repeat(link, maxTreeDepth+1), "test")
		if err == nil || !strings.Contains(err.Error(), "too complex") {
			t.Errorf("a long chain of %q: %v", link, err)
		}
	}
	for _, piece := range []string{"a=a+a+a+a+a+a+a+a+a;", "a()()()()()()()();", "a={a,a,a,a,a,a,a}", "a=-#-#-#a;"} {
		source := strings.Repeat(piece, 1000)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if _, err := Compile(source, "test"); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		if perByte := int(after.TotalAlloc-before.TotalAlloc) / len(source); perByte > CompileBytes {
			t.Errorf("%q takes %d bytes per byte", piece, perByte)
		}
	}
}
