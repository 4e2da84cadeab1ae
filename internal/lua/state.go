package lua

import "math"

// State is an interpreter. Only one goroutine may use it at a time.
//
// A stack index is relative to the running Go function: 1 is its first argument, and -1 is the top value.
type State struct {
	meter
	thread       *Thread // the running one
	main         *Thread
	stringMeta   *Table
	depth        int    // nested calls from Go to Lua
	protected    int    // nested protected calls
	handling     bool   // whether an error handler is running
	censuses     uint32 // the mark of the last census
	concatBuffer []byte // the last long result of a concatenation, with room to append to it
}

// NewState makes an interpreter with an empty table of globals. It has no limits until Reset sets them.
func NewState() *State {
	s := &State{main: newThread(NewTable(0, 0), mainSlots, mainFrames)}
	s.Reset(Limits{Steps: math.MaxInt64, Bytes: math.MaxInt64})
	return s
}

// Globals returns the table of global variables.
func (s *State) Globals() *Table { return s.thread.globals }

// SetStringMetatable sets the metatable that all strings share.
func (s *State) SetStringMetatable(meta *Table) { s.stringMeta = meta }

// Top returns the number of values on the stack.
func (s *State) Top() int { return s.thread.top - s.thread.frame().base }

// ResultsDiscarded reports whether the caller of the running Go function ignores its results, as a call statement does.
func (s *State) ResultsDiscarded() bool { return s.thread.frame().want == 0 }

// SetTop drops values or adds nils until the stack has n values.
func (s *State) SetTop(n int) {
	t := s.thread
	top := t.frame().base + n
	if top > t.top {
		t.reserve(s, top)
		clear(t.stack[t.top:top])
	}
	t.top = top
}

// Get returns the value at an index, or nil if the index is above the top.
func (s *State) Get(index int) Value {
	t := s.thread
	if index < 0 {
		return t.stack[t.top+index]
	}
	if slot := t.frame().base + index - 1; slot < t.top {
		return t.stack[slot]
	}
	return Value{}
}

// Replace overwrites the value at an index.
func (s *State) Replace(index int, v Value) { s.thread.stack[s.slot(index)] = v }

// Insert puts a value at an index, and shifts the values from there on up.
func (s *State) Insert(index int, v Value) {
	t, slot := s.thread, s.slot(index)
	s.Push(v)
	copy(t.stack[slot+1:t.top], t.stack[slot:])
	t.stack[slot] = v
}

func (s *State) slot(index int) int {
	if index < 0 {
		return s.thread.top + index
	}
	return s.thread.frame().base + index - 1
}

// Push puts a value on the stack, which grows as needed.
func (s *State) Push(v Value) {
	t := s.thread
	if t.top == len(t.stack) {
		t.growStack(s, t.top+1)
	}
	t.stack[t.top] = v
	t.top++
}

// Pop removes and returns the top value.
func (s *State) Pop() Value {
	t := s.thread
	t.top--
	return t.stack[t.top]
}

// NewTable is the function NewTable with metering.
func (s *State) NewTable(array, hash int) *Table {
	s.Alloc(sizeTable + array*sizeValue + powerOfTwo(hash)*sizeNode)
	return NewTable(array, hash)
}

// RawSet stores a value without metamethods, and meters the growth of the table. It raises an error if the table is
// read-only, or if the key is nil or NaN.
func (s *State) RawSet(t *Table, key, value Value) {
	checkWrite(s, t, key)
	t.set(s, key, value)
}

// checkWrite raises an error unless a script may assign to a key of a table. It counts the steps for hashing the key.
func checkWrite(s *State, t *Table, key Value) {
	switch {
	case t.readonly:
		s.fail("Attempt to modify a readonly table")
	case key.isString():
		s.Spend(len(key.text()) / bytesPerStep)
	case key.IsNil():
		s.fail("table index is nil")
	case key.isNumber() && math.IsNaN(key.number()):
		s.fail("table index is NaN")
	}
}
