package lua

import (
	"errors"
	"fmt"
	"strconv"
)

// Error is an error that a script can catch.
type Error struct {
	Value Value
}

func (e *Error) Error() string {
	if text, ok := e.Value.ToString(); ok {
		return text
	}
	return "(error object is a " + e.Value.Type().String() + " value)"
}

// ErrInternal is wrapped by the error of a run that was aborted by a Go panic, which is a bug in the interpreter or in
// a Go function.
var ErrInternal = errors.New("internal error in the Lua interpreter")

// Raise raises a Lua error with any value. It does not return.
func (s *State) Raise(v Value) { panic(&Error{v}) }

// Errorf raises a message that starts with the position from which the running Go function was called.
func (s *State) Errorf(format string, args ...any) {
	raiseText(s, s.Where(1)+fmt.Sprintf(format, args...))
}

// fail raises an error of the language itself. It has a position only if a Lua function is running.
func (s *State) fail(message string) { raiseText(s, s.Where(0)+message) }

func raiseText(s *State, text string) {
	s.Alloc(len(text))
	s.Raise(String(text))
}

// Frame describes an active call.
type Frame struct {
	Function *Function // nil if a tail call has replaced the call
	Source   string    // the chunk name; empty unless Function is a Lua function
	Line     int       // the current line; 0 unless Function is a Lua function

	ChunkName string // as given to CompileChunk, or "@" and the name given to Compile
}

// Frame describes a call of the running thread. Level 0 is the running function, and 1 its caller. For an error
// handler, level 1 is the function that raised the error.
func (s *State) Frame(level int) (Frame, bool) {
	frames := s.thread.frames
	for i := len(frames) - 1; i > 0 && level >= 0; i-- {
		f := &frames[i]
		if level == 0 {
			if p := f.function.proto; p != nil {
				return Frame{f.function, p.chunk.shown, int(p.lines[max(f.pc-1, 0)]), p.chunk.given}, true
			}
			return Frame{Function: f.function}, true
		}
		level -= 1 + int(f.tails)
		if level < 0 {
			return Frame{}, true
		}
	}
	return Frame{}, false
}

// Where returns "source:line: " for a level of Frame, or "" if that is not a Lua function.
func (s *State) Where(level int) string {
	if f, _ := s.Frame(level); f.Line > 0 {
		return f.Source + ":" + strconv.Itoa(f.Line) + ": "
	}
	return ""
}

// CalledAs returns the name by which Lua code called the running Go function, or "?", for "bad argument" messages. If
// the call had the form object:name(), method is true, and those messages do not count the first argument.
func (s *State) CalledAs() (name string, method bool) {
	if frames := s.thread.frames; len(frames) > 1 {
		callee, caller := &frames[len(frames)-1], &frames[len(frames)-2]
		if p := caller.function.proto; p != nil {
			if p.code[caller.pc-1].op == opIterate {
				return "(for generator)", false
			}
			if n, ok := p.operandName(caller.pc-1, callee.result-caller.base); ok {
				return n.name, n.kind == nameMethod
			}
		}
	}
	return "?", false
}

// noRegister stands for an operand that is not in a register, and therefore has no name.
const noRegister = -1

// failOperand raises "attempt to <action> ...", with the name of the variable that a register was loaded from.
func failOperand(s *State, action string, v Value, register int) {
	what := "a " + v.Type().String() + " value"
	if f := s.thread.frame(); f.function.proto != nil {
		if n, ok := f.function.proto.operandName(f.pc-1, register); ok {
			what = fmt.Sprintf("%s '%s' (%s)", nameKinds[n.kind], n.name, what)
		}
	}
	s.fail("attempt to " + action + " " + what)
}
