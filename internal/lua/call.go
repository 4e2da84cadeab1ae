package lua

// MultipleResults asks a call for all of its results.
const MultipleResults = -1

const (
	handlerDepth = 25 // additional nested calls from Go for an error handler
	goCallSteps  = 8
)

// Call calls the value that lies below the top args values, and replaces it and them with its results.
func (s *State) Call(args, results int) {
	s.depth++
	if s.depth >= maxGoDepth && (!s.handling || s.depth >= maxGoDepth+handlerDepth) {
		s.fail("C stack overflow")
	}
	t := s.thread
	if s.depth == 1 {
		s.held = 0 // what the host has prepared is now reachable, or garbage
	}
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
	f, args := callee(s, slot, args, register)
	if f.proto == nil {
		callGo(s, f, slot, args, want)
		return false
	}
	enterLua(s, f, slot, args, want)
	return true
}

// callee returns the function in a slot and the number of its arguments. Any other value becomes the first argument of
// its __call metamethod.
func callee(s *State, slot, args, register int) (*Function, int) {
	t := s.thread
	if f := t.stack[slot].Function(); f != nil {
		return f, args
	}
	t.top = slot + 1 + args
	f := metamethod(s, t.stack[slot], eventCall).Function()
	if f == nil {
		failOperand(s, "call", t.stack[slot], register)
	}
	t.reserve(s, t.top+1)
	copy(t.stack[slot+1:], t.stack[slot:t.top])
	t.stack[slot] = f.Value()
	return f, args + 1
}

// callGo runs a Go function. If that yields, its frame stays until the coroutine is resumed.
func callGo(s *State, f *Function, slot, args, want int) {
	t, held := s.thread, s.held
	t.top = slot + 1 + args
	s.Spend(goCallSteps)
	t.pushFrame(s, f, slot, slot+1, want)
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
	t.pushFrame(s, f, slot, base, want)
	given := min(args, p.params)
	for i := p.params - 1; i >= given; i-- {
		t.stack[base+i] = Value{}
	}
	if !p.vararg {
		return
	}
	// The extra arguments stay where they are, and the frame starts above them.
	t.frame().varargs = int32(extra)
	copy(t.stack[base:base+given], t.stack[slot+1:])
	t.stack[base+p.params] = Value{}
	if p.needsArg {
		arg := s.NewTable(extra, 1)
		copy(arg.array, t.stack[base-extra:base])
		arg.appendNode(keyN, Int(extra))
		t.stack[base+p.params] = arg.Value()
	}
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

// tailCall is beginCall for "return f(...)". A Lua function takes over the frame of the running one.
func tailCall(s *State, slot, args, register int) {
	t := s.thread
	f, args := callee(s, slot, args, register)
	if f.proto == nil {
		callGo(s, f, slot, args, MultipleResults)
		return
	}
	old := *t.frame()
	t.closeUpvalues(old.base)
	copy(t.stack[old.result:], t.stack[slot:slot+1+args])
	t.frames = t.frames[:len(t.frames)-1]
	enterLua(s, f, old.result, args, int(old.want))
	replaced := t.frame()
	replaced.entry, replaced.tails = old.entry, min(old.tails+1, 1<<30)
}
