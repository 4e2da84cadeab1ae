package lua

import (
	"fmt"

	"shoal/internal/invariant"
)

// PCall is Call in protected mode. After an error, the function and its arguments are off the stack, nothing is
// pushed, and the result is an *Error. A handler other than nil is called with the error value while the failed calls
// are still active, and its result replaces that value.
//
// An abort passes through all protected calls except the outermost, which returns its reason instead of an *Error.
func (s *State) PCall(args, results int, handler Value) error {
	return protect(s, s.thread.top-args-1, handler, func() { s.Call(args, results) })
}

// Protect runs Go code that may raise an error or exceed a limit, with the same results as PCall.
func (s *State) Protect(f func()) error { return protect(s, s.thread.top, Value{}, f) }

// protect runs f. If that fails, it unwinds the calls that f started, and cuts the stack at top.
func protect(s *State, top int, handler Value, f func()) error {
	t, frames, depth, held := s.thread, len(s.thread.frames), s.depth, s.held
	err := try(s, f)
	if err == nil {
		return nil
	}
	if raised, ok := err.(*Error); ok && !handler.IsNil() {
		s.depth = depth
		err = handle(s, handler, raised)
	}
	t.closeUpvalues(top)
	t.frames, t.top, t.status = t.frames[:frames], top, Running
	s.thread, s.depth, s.held = t, depth, held
	if s.aborted != nil && s.protected > 0 {
		s.Abort(s.aborted)
	}
	return err
}

// try runs f and returns the *Error or the reason of the abort that ended it. It leaves the Lua stack as it is.
func try(s *State, f func()) (err error) {
	s.protected++
	defer func() {
		s.protected--
		switch r := recover().(type) {
		case nil:
		case *Error:
			err = r
		case abort:
			err = r.reason
		case invariant.Violation: // of a command that the script called
			panic(r)
		case error:
			err = fmt.Errorf("%w: %w", ErrInternal, r)
			s.aborted = err
		default:
			err = fmt.Errorf("%w: %v", ErrInternal, r)
			s.aborted = err
		}
	}()
	f()
	return nil
}

// handle calls an error handler on top of the failed calls. If the handler fails, it receives its own error in turn.
func handle(s *State, handler Value, raised *Error) error {
	depth, handling := s.depth, s.handling
	defer func() { s.handling = handling }()
	s.handling = true
	for attempt := depth; attempt < maxGoDepth+handlerDepth && handler.Function() != nil; attempt++ {
		s.depth = attempt
		err := try(s, func() { raised = &Error{callWith(s, handler, raised.Value)} })
		if err == nil {
			return raised
		}
		var ok bool
		if raised, ok = err.(*Error); !ok {
			return err
		}
	}
	return &Error{String("error in error handling")}
}
