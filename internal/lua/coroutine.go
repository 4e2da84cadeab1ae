package lua

// Status is the state of a coroutine.
type Status uint8

// The states of a coroutine. A normal one has resumed another and waits for it.
const (
	Suspended Status = iota
	Running
	Normal
	Dead
)

// String returns the name that coroutine.status gives.
func (s Status) String() string { return [...]string{"suspended", "running", "normal", "dead"}[s] }

// Status returns the state of the coroutine.
func (t *Thread) Status() Status { return t.status }

const resumeSteps = 16

// NewThread makes a suspended coroutine that will run f, which must be a Lua function.
func (s *State) NewThread(f *Function) *Thread {
	s.Alloc(sizeThread + coroutineSlots*sizeValue + coroutineFrames*sizeFrame)
	t := newThread(s.thread.globals, coroutineSlots, coroutineFrames)
	t.stack[0], t.top = f.Value(), 1
	return t
}

// Coroutine returns the running coroutine, or nil in the main thread.
func (s *State) Coroutine() *Thread {
	if s.thread == s.main {
		return nil
	}
	return s.thread
}

// Resume pops args values and passes them to a coroutine. It pushes the values that the coroutine yields or returns,
// and returns their number. If the coroutine fails or cannot be resumed, it pushes nothing and returns the error.
func (s *State) Resume(co *Thread, args int) (int, *Error) {
	caller, depth, held := s.thread, s.depth, s.held
	s.Spend(resumeSteps + args/slotsPerStep)
	if co.status != Suspended || depth >= maxGoDepth {
		caller.top -= args
		if co.status == Suspended {
			return 0, &Error{String("C stack overflow")}
		}
		return 0, &Error{String("cannot resume " + co.status.String() + " coroutine")}
	}
	co.reserve(s, co.top+args)
	caller.top -= args
	co.top += copy(co.stack[co.top:], caller.stack[caller.top:caller.top+args])

	caller.status, co.status, co.depth = Normal, Running, depth+1
	s.thread, s.depth = co, depth+1
	err := try(s, func() { continueThread(s, args) })
	s.thread, s.depth, s.held = caller, depth, held
	caller.status, co.status = Running, Suspended

	first := co.frame().base // of the host's frame after a return, or of the frame that yielded
	results := co.stack[first:max(first, co.top)]
	if !co.yielding {
		co.finish()
	}
	if s.aborted != nil {
		s.Abort(s.aborted)
	}
	if err != nil {
		return 0, err.(*Error)
	}
	caller.reserve(s, caller.top+len(results))
	caller.top += copy(caller.stack[caller.top:], results)
	co.top = co.frame().base
	return len(results), nil
}

// continueThread starts the running coroutine, or returns from the call that yielded.
func continueThread(s *State, args int) {
	t := s.thread
	if t.yielding {
		t.yielding = false
		t.finishCall(t.top-args, args)
	} else {
		enterLua(s, t.stack[0].Function(), 0, args, MultipleResults)
		t.frame().entry = true
	}
	execute(s)
}

// finish releases the stacks of a coroutine that has returned or failed.
func (t *Thread) finish() {
	t.closeUpvalues(0)
	t.status, t.stack, t.top, t.frames = Dead, nil, 0, []frame{{function: host}}
}

// Yield suspends the running coroutine and passes all values on the stack to Resume. A Go function must return its
// result at once. As in Lua 5.1, a coroutine cannot yield from within pcall, a metamethod or an iterator.
func (s *State) Yield() int {
	t := s.thread
	if t == s.main || s.depth != t.depth {
		s.fail("attempt to yield across metamethod/C-call boundary")
	}
	t.yielding = true
	return 0
}
