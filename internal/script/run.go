package script

import (
	"errors"
	"fmt"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
	"shoal/internal/types"
)

// Space is the data that a script's commands read and change.
type Space interface {
	// Call runs a command, given as its name and arguments. It returns an error for one that scripts may not call.
	Call(command [][]byte) types.Reply
}

// Run is one call of a program, or of a function of a library.
type Run struct {
	Program  *Program
	Library  *Library // if nil, Program is called
	Function string
	Keys     [][]byte
	Args     [][]byte
	Space    Space
	Seed     int32 // of math.random
	Limits   Limits

	// Stop is called regularly while Lua code runs, and after every command. An error aborts the run. It may be nil.
	Stop func() error

	Log func(level int, text string) // receives the messages of redis.log; may be nil
}

// Limits bound one run.
type Limits struct {
	Steps int64 // instructions; a library function counts in proportion to its work
	Bytes int64 // memory that the script can reach; garbage does not count
}

var (
	errSteps = errors.New("the script exceeded its instruction limit, and its writes were discarded")
	errBytes = errors.New("the script exceeded its memory limit, and its writes were discarded")
)

// Run calls a program or a function, and returns its reply. If the run was aborted by its limits or by Stop, none of
// its writes may be kept. After any other error, the earlier writes stay, as in Redis.
func (m *Machine) Run(r *Run) (reply types.Reply, aborted bool) {
	m.updateVersion()
	var function *lua.Function
	id := r.Function
	if r.Library == nil {
		function, id = m.program.closure.New(r.Program.proto, m.sandbox.globals), r.Program.SHA
	} else if function, reply = m.callback(r.Library, r.Function); function == nil {
		return reply, false
	}

	s := m.state
	s.SetLimits(lua.Limits{Steps: r.Limits.Steps, Bytes: r.Limits.Bytes, Poll: r.Stop}) // cleanUp has reset it
	m.stdlib.Reset(r.Seed)
	m.run, m.protocol = r, 2
	defer m.cleanUp()
	err := s.Protect(func() { reply = m.call(function, id) })
	if r.Library != nil {
		m.finishCall(r.Library, err != nil)
	}
	if err != nil {
		m.ended = abortCause(err)
		return refuse(errText(m.ended)), true
	}
	return reply, false
}

// call calls a function with the keys and arguments of the run, and converts its result or its error. The id names the
// script in errors.
func (m *Machine) call(function *lua.Function, id string) types.Reply {
	s := m.state
	s.Push(function.Value())
	if m.run.Library == nil {
		m.sandbox.setArguments(m.program.lists(s, m.run))
	} else {
		keys, args := newStringList(s, m.run.Keys), newStringList(s, m.run.Args)
		s.Push(keys)
		s.Push(args)
	}
	err := s.PCall(s.Top()-1, 1, m.handler)
	if err == nil {
		return m.toReply(s.Get(-1))
	}
	text := errorMessage(err)
	if at := m.failedAt; at.line > 0 {
		text = fmt.Sprintf("%s script: %s, on %s:%d.", text, id, at.chunk, at.line)
	}
	return refuse(errorLine(text))
}

func abortCause(err error) error {
	if fault, ok := errors.AsType[causal.PageFault](err); ok {
		return fmt.Errorf("this node cannot read its copy of a key, and the script wrote nothing: %w", fault.Err)
	}
	switch {
	case errors.Is(err, lua.ErrSteps):
		return errSteps
	case errors.Is(err, lua.ErrMemory):
		return errBytes
	}
	return err
}

// errText returns the text of an error reply. It adds the prefix ERR unless the error has one of its own.
func errText(err error) string {
	if first, _, _ := strings.Cut(err.Error(), " "); first != "" && first == strings.ToUpper(first) {
		return err.Error()
	}
	return "ERR " + err.Error()
}

// position is a line of a script.
type position struct {
	chunk string
	line  int
}

// recordPosition is the error handler of a run. It finds the Lua function that raised the error, or that called the
// library function that did.
func (m *Machine) recordPosition(s *lua.State) int {
	frame, _ := s.Frame(1)
	if frame.Line == 0 {
		frame, _ = s.Frame(2)
	}
	m.failedAt = position{frame.ChunkName, frame.Line}
	return 1
}

// errorMessage returns the text, with a prefix, of an error that a script did not catch.
func errorMessage(err error) string {
	raised, ok := errors.AsType[*lua.Error](err)
	if !ok {
		return errText(err)
	}
	t := raised.Value.Table()
	if t == nil {
		return "ERR " + stdlib.BeforeZero(stdlib.Describe(raised.Value))
	}
	if text, ok := t.GetString("err").ToString(); ok {
		return stdlib.BeforeZero(text)
	}
	return "ERR unknown error"
}

var lineBreaks = strings.NewReplacer("\r", " ", "\n", " ")

// oneLine makes a text fit into a line of the protocol.
func oneLine(text string) string {
	return lineBreaks.Replace(stdlib.BeforeZero(text))
}

// errorLine is oneLine for an error, which loses its trailing line breaks.
func errorLine(text string) string { return oneLine(strings.TrimRight(text, "\r\n")) }
