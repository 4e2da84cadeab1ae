package lua

// MultipleResults asks a call for all of its results.
const MultipleResults = -1

const (
	handlerDepth = 25 // additional nested calls from Go for an error handler
	goCallSteps  = 8
)

// Call calls the value that lies below the top args values, and replaces it and them with its results.
func (s *State) Call(args, results int) {
	if s.depth++; s.depth >= maxGoDepth && (!s.handling || s.depth >= maxGoDepth+handlerDepth) {
		s.fail("C stack overflow")
	}
	t := s.thread
	slot := t.top - args - 1
	t.reserve(s, slot+results)
	if beginCall(s, slot, args, results, noRegister) {
		t.frame().entry = true
		execute(s)
	}
	if results != MultipleResults {
		t.top = slot + results
	}
	s.depth--
}

// callWith calls a function above everything that is in use on the stack, and returns its first result.
func callWith(s *State, function Value, args ...Value) Value {
	t := s.thread
	top, slot := t.top, t.extent()
	t.reserve(s, slot+1+len(args))
	t.stack[slot] = function
	copy(t.stack[slot+1:], args)
	t.top = slot + 1 + len(args)
	s.Call(len(args), 1)
	t.top = top
	return t.stack[slot]
}

// beginCall calls the value in a stack slot with the arguments above it. For a Lua function, it only pushes the frame,
// and returns true. The register is used to name the value in an error.
func beginCall(s *State, slot, args, want, register int) bool {
	t := s.thread
	t.top = slot + 1 + args
	f := t.stack[slot].Function()
	if f == nil {
		f = insertCallHandler(s, slot, register)
		args++
	}
	if f.proto == nil {
		callGo(s, f, slot, args, want)
		return false
	}
	enterLua(s, f, slot, args, want)
	return true
}

// insertCallHandler makes the value in a slot the first argument of its __call metamethod, and returns that.
func insertCallHandler(s *State, slot, register int) *Function {
	t := s.thread
	f := metamethod(s, t.stack[slot], eventCall).Function()
	if f == nil {
		failOperand(s, "call", t.stack[slot], register)
	}
	t.reserve(s, t.top+1)
	copy(t.stack[slot+1:], t.stack[slot:t.top])
	t.stack[slot] = f.Value()
	t.top++
	return f
}

// callGo runs a Go function. If that yields, its frame stays until the coroutine is resumed.
func callGo(s *State, f *Function, slot, args, want int) {
	t, held := s.thread, s.held
	t.top = slot + 1 + args
	s.Spend(goCallSteps)
	t.pushFrame(s, frame{function: f, base: slot + 1, result: slot, want: int32(want)})
	n := f.native(s)
	s.held = held
	if !t.yielding {
		t.finishCall(t.top-n, n)
	}
}

// enterLua pushes the frame of a Lua function and arranges its arguments.
func enterLua(s *State, f *Function, slot, args, want int) {
	t, p := s.thread, f.proto
	t.top = slot + 1 + args
	s.Spend(p.steps + args/slotsPerStep)
	base, extra := slot+1, 0
	if p.vararg {
		base, extra = t.top, max(args-p.params, 0)
	}
	t.reserve(s, base+window)
	var arg *Table
	if p.needsArg {
		arg = s.NewTable(extra, 1)
		copy(arg.array, t.stack[base-extra:base])
		arg.appendNode(keyN, Int(extra))
	}
	t.pushFrame(s, frame{function: f, base: base, result: slot, want: int32(want), varargs: int32(extra)})
	given := min(args, p.params)
	if p.vararg {
		copy(t.stack[base:base+given], t.stack[slot+1:])
		t.stack[base+p.params] = Value{}
		if arg != nil {
			t.stack[base+p.params] = arg.Value()
		}
	}
	clear(t.stack[base+given : base+p.params])
}

var keyN = String("n").withHash()

// finishCall pops the innermost frame, and moves its n results to where the caller expects them.
func (t *Thread) finishCall(first, n int) {
	f := t.frame()
	to, want := f.result, int(f.want)
	t.frames = t.frames[:len(t.frames)-1]
	if want == MultipleResults {
		want = n
	}
	for i := range want {
		if i < n {
			t.stack[to+i] = t.stack[first+i]
		} else {
			t.stack[to+i] = Value{}
		}
	}
	t.top = to + want
}

// tailCall replaces the running Lua function with the one in a stack slot.
func tailCall(s *State, f *Function, slot, args int) {
	t := s.thread
	old := *t.frame()
	t.closeUpvalues(old.base)
	copy(t.stack[old.result:], t.stack[slot:slot+1+args])
	t.frames = t.frames[:len(t.frames)-1]
	enterLua(s, f, old.result, args, int(old.want))
	replaced := t.frame()
	replaced.entry, replaced.tails = old.entry, min(old.tails+1, 1<<30)
}
