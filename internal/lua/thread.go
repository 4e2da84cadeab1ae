package lua

const (
	// window is the number of registers that an instruction can address. The stack always has that many slots above the
	// base of a Lua frame, so the interpreter needs no bounds checks for registers.
	window = 256

	// The initial sizes of the stacks.
	mainSlots, mainFrames           = 2 * window, 32
	coroutineSlots, coroutineFrames = window + window/8, 8

	maxFrames     = 20000
	handlerFrames = 200 // additional frames for an error handler, which must be able to run after a stack overflow
	maxGoDepth    = 200 // nested calls from Go to Lua
)

// Thread is a coroutine, or the main thread of a State: a stack of values and a stack of calls.
type Thread struct {
	stack   []Value
	frames  []frame    // never empty: the first one belongs to the host
	open    []*upvalue // ordered by index
	globals *Table

	// top is the first free slot while a Go function runs. In a Lua function, it is valid only directly after an
	// instruction that produces a variable number of values.
	top int

	status   Status
	yielding bool
	depth    int    // State.depth when the coroutine was resumed
	mark     uint32 // see census
}

// frame is an active call.
type frame struct {
	function *Function
	base     int   // the slot of register 0, or of a Go function's first argument
	result   int   // the slot of the called value, which is also where the results go
	pc       int   // the next instruction; saved before anything that can call or fail
	want     int32 // the number of results that the caller expects, or MultipleResults
	varargs  int32 // the number of extra arguments, which lie directly below base
	tails    int32 // the number of frames that tail calls have replaced with this one
	entry    bool  // whether Go code called this Lua function, so that returning from it leaves the interpreter
}

// host stands for the Go code that is outside all calls. It is never changed or counted.
var host = &Function{}

func newThread(globals *Table, slots, frames int) *Thread {
	t := &Thread{stack: make([]Value, slots), frames: make([]frame, 1, frames), globals: globals}
	t.frames[0].function = host
	return t
}

// reset empties the main thread and drops its references to the values of the last run.
func (t *Thread) reset() {
	t.closeUpvalues(0)
	if len(t.stack) > mainSlots {
		t.stack = make([]Value, mainSlots)
	} else {
		clear(t.stack)
	}
	if cap(t.frames) > mainFrames {
		t.frames = make([]frame, 1, mainFrames)
	} else {
		clear(t.frames[:cap(t.frames)])
	}
	t.frames = append(t.frames[:0], frame{function: host})
	t.top, t.status = 0, Running
}

// frame returns the innermost call. The pointer is valid until the next call.
func (t *Thread) frame() *frame { return &t.frames[len(t.frames)-1] }

// extent returns the end of the part of the stack that may be in use.
func (t *Thread) extent() int {
	if f := t.frame(); f.function.proto != nil {
		return max(t.top, f.base+f.function.proto.registers)
	}
	return t.top
}

// reserve makes the stack at least size slots long. That may move it.
func (t *Thread) reserve(s *State, size int) {
	if size > len(t.stack) {
		t.growStack(s, size)
	}
}

func (t *Thread) growStack(s *State, size int) {
	size = max(size+window/8, len(t.stack)+len(t.stack)/2)
	s.Alloc((size - len(t.stack)) * sizeValue)
	stack := make([]Value, size)
	copy(stack, t.stack)
	t.stack = stack
	for _, u := range t.open {
		u.value = &stack[u.index]
	}
}

// pushFrame adds a call.
func (t *Thread) pushFrame(s *State, f *Function, result, base, want int) {
	if len(t.frames) == cap(t.frames) || len(t.frames) >= maxFrames {
		t.growFrames(s)
	}
	t.frames = t.frames[:len(t.frames)+1]
	t.frame().start(f, result, base, want)
}

// start initializes a frame field by field, which is faster than copying a literal.
func (f *frame) start(function *Function, result, base, want int) {
	f.function, f.base, f.result, f.pc = function, base, result, 0
	f.want, f.varargs, f.tails, f.entry = int32(want), 0, 0, false
}

func (t *Thread) growFrames(s *State) {
	n := len(t.frames)
	if n >= maxFrames+handlerFrames || n >= maxFrames && !s.handling {
		s.fail("stack overflow")
	}
	if n == cap(t.frames) {
		size := min(2*n, maxFrames+handlerFrames)
		s.Alloc((size - n) * sizeFrame)
		t.frames = append(make([]frame, 0, size), t.frames...)
	}
}

// capture returns the open upvalue of a stack slot.
func (t *Thread) capture(index int) *upvalue {
	i := len(t.open)
	for ; i > 0 && int(t.open[i-1].index) >= index; i-- {
		if int(t.open[i-1].index) == index {
			return t.open[i-1]
		}
	}
	u := &upvalue{value: &t.stack[index], closed: t.Value(), index: int32(index)}
	t.open = append(t.open, u)
	if i < len(t.open)-1 {
		copy(t.open[i+1:], t.open[i:])
		t.open[i] = u
	}
	return u
}

// hasOpenUpvalues reports whether a variable at or above a slot is captured.
func (t *Thread) hasOpenUpvalues(from int) bool {
	return len(t.open) > 0 && int(t.open[len(t.open)-1].index) >= from
}

// closeUpvalues moves the captured variables at and above a slot off the stack.
func (t *Thread) closeUpvalues(from int) {
	n := len(t.open)
	for ; n > 0 && int(t.open[n-1].index) >= from; n-- {
		u := t.open[n-1]
		u.closed, u.value = *u.value, &u.closed
		t.open[n-1] = nil
	}
	t.open = t.open[:n]
}
