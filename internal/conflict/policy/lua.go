package policy

import (
	"errors"

	"shoal/internal/script"
	"shoal/internal/types"
)

// Merger calls a merge function. keys holds the key, and the field if there is one.
type Merger interface {
	Merge(function string, keys, values [][]byte) ([]byte, error)
}

// abortError is the failure of a function that exceeded a limit.
type abortError struct{ error }

var (
	errNoFunction = errors.New("no library defines the function: load it with FUNCTION LOAD")
	errNotString  = errors.New("the function did not return a string")
)

// Lua is the Merger that runs the functions of libraries. They cannot call commands, and see neither a clock nor a
// varying random seed, so every node gets the same result.
type Lua struct {
	// Find returns the library that defines a function and the name that it has there, or nil. It fails if that library
	// may not merge the key.
	Find   func(function string, key []byte) (*script.Library, string, error)
	Limits script.Limits
	Stop   func() func() error // returns the script.Run.Stop of a call that begins; may be nil

	machine *script.Machine
}

// Merge implements Merger.
func (l *Lua) Merge(function string, keys, values [][]byte) ([]byte, error) {
	lib, name, err := l.Find(function, keys[0])
	if err != nil {
		return nil, err
	}
	if lib == nil {
		return nil, errNoFunction
	}
	run := script.Run{Library: lib, Function: name, Keys: keys, Args: values, Space: noData{}, Limits: l.Limits}
	if l.Stop != nil {
		run.Stop = l.Stop()
	}
	if l.machine == nil {
		l.machine = script.NewMachine()
	}
	switch reply, aborted := l.machine.Run(&run); {
	case aborted:
		return nil, abortError{errors.New(reply.Err)}
	case reply.Form == types.Error:
		return nil, errors.New(reply.Err)
	case reply.Form != types.Bulk:
		return nil, errNotString
	default:
		return append([]byte{}, reply.Value...), nil
	}
}

// noData is the script.Space of a merge function.
type noData struct{}

func (noData) Call([][]byte) types.Reply {
	return types.Reply{Form: types.Error, Err: "ERR a merge function cannot call commands"}
}
