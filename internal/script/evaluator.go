package script

import (
	"maps"
	"strings"

	"shoal/internal/types"
	"shoal/ring"
)

// Evaluator runs the scripts of a coordinator, one at a time: it is the types.Scripts of a node.
type Evaluator struct {
	Compile func(text []byte) (*Program, error) // it caches programs
	// Named returns the program with a SHA1 if Compile has cached it, and otherwise nil. It may be nil itself.
	Named  func(sha []byte) *Program
	Limits Limits
	// Hurried means that other clients wait for the script. If it exceeds Limits, it ends with ErrTooLong.
	Hurried bool
	// Stop is called when a run begins, and returns the run's Run.Stop. It may be nil. If Hurried is set, the
	// scripts of one operation share the result of the first call.
	Stop     func(r *Run) func() error
	Log      func(level int, text string)
	Shortage func(slot ring.Slot) Shortage // nil: there is always room for more data

	// RulesOf returns the Commands.Forbids of one run by a user. It may be nil.
	RulesOf func(user string) func(command [][]byte, dryRun bool) string

	BuiltinName func(name []byte) []byte // see Commands
	Server      Server                   // see Commands
	Host        Host                     // of the Machine; may be nil

	Machine *Machine // nil: the first run makes one
	// Ended means that Stop or a limit ended the last run, so that its writes were discarded.
	Ended bool

	libraries    map[string]*Library // by their SHA1
	libraryBytes int                 // memory of those libraries
	runs         int64               // so that each run gets different random numbers
	commands     Commands
	guard        guard
	stop         func() error // the last result of Stop
	current      Run

	checkCommands, checkGuard func() error // methods of commands and guard, bound once
}

// ErrTooLong ends a script that runs longer than a coordinator allows.
const ErrTooLong Refusal = types.ErrLongScript

// Counted splits the arguments of EVAL after the script's text, which are the number of keys, the keys, and the
// arguments.
func Counted(args [][]byte) (keys, rest [][]byte, errText string) {
	n, ok := types.ParseInt(args[0])
	switch {
	case !ok:
		return nil, nil, "ERR value is not an integer or out of range"
	case n > int64(len(args)-1):
		return nil, nil, "ERR Number of keys can't be greater than number of args"
	case n < 0:
		return nil, nil, "ERR Number of keys can't be negative"
	}
	return args[1 : 1+n], args[1+n:], ""
}

// Eval implements types.Scripts.
func (e *Evaluator) Eval(s *types.Space, args [][]byte, readOnly bool) types.Reply {
	source := DecodeSource(args[0])
	p, err := e.program(source)
	if err != nil {
		return refuseSource(err)
	}
	return e.run(s, Run{Program: p}, args[1:], p.Flags, readOnly, source)
}

// Call implements types.Scripts.
func (e *Evaluator) Call(s *types.Space, args [][]byte, readOnly bool) types.Reply {
	source := DecodeSource(args[0])
	lib, err := e.library(source)
	if err != nil {
		return refuseSource(err)
	}
	for _, f := range lib.Functions {
		if strings.EqualFold(f.Name, string(args[1])) {
			return e.run(s, Run{Library: lib, Function: f.Name}, args[2:], f.Flags, readOnly, source)
		}
	}
	return refuse("ERR Function not found")
}

const errNotSent Refusal = types.ErrScriptNotSent

func refuseSource(err error) types.Reply {
	if err == errNotSent {
		return refuse(err.Error())
	}
	return refuse("ERR " + err.Error())
}

// program returns the program of a source.
func (e *Evaluator) program(source Source) (*Program, error) {
	if source.SHA == nil {
		return e.Compile(source.Code)
	}
	if e.Named != nil {
		if p := e.Named(source.SHA); p != nil {
			return p, nil
		}
	}
	return nil, errNotSent
}

// library returns the library of a source, which is compiled once. It also loads it into the Machine, so that this does
// not count as time of the run: if it ended the run, the next call would have to load the library again.
func (e *Evaluator) library(source Source) (*Library, error) {
	e.ready()
	code, sha := source.Code, source.SHA
	if sha == nil {
		sha = []byte(SHA(code))
	}
	if lib := e.libraries[string(sha)]; lib != nil {
		_, err := e.Machine.load(lib)
		return lib, err
	}
	if source.SHA != nil {
		return nil, errNotSent
	}
	lib, registered, err := e.Machine.compileLibrary(append([]byte(nil), code...))
	if err != nil {
		return nil, err
	}
	e.Machine.keep(lib, registered)
	if e.libraryBytes > maxRetained || e.libraries == nil {
		e.libraries, e.libraryBytes = map[string]*Library{}, 0
	}
	e.libraryBytes += lib.size + allocated(len(lib.Code))
	e.libraries[lib.sha] = lib
	return lib, nil
}

// Fork returns an evaluator for another goroutine, with the same settings and libraries but no Machine.
func (e *Evaluator) Fork() *Evaluator {
	fork := *e
	fork.Machine, fork.Ended, fork.libraries = nil, false, maps.Clone(e.libraries)
	fork.commands, fork.guard, fork.stop = Commands{}, guard{}, nil
	fork.current, fork.checkCommands, fork.checkGuard = Run{}, nil, nil
	return &fork
}

func (e *Evaluator) ready() {
	if e.Machine == nil {
		e.Machine = NewMachine()
	}
	if e.Host != nil {
		e.Machine.Host = e.Host
	}
	if e.checkGuard == nil {
		e.checkCommands, e.checkGuard = e.commands.Check, e.guard.check
	}
}

// run runs a script on the keys and arguments that it was called with.
func (e *Evaluator) run(
	s *types.Space, run Run, args [][]byte, flags Flags, readOnly bool, source Source,
) (reply types.Reply) {
	e.current = run
	r := &e.current
	shortage := NoShortage
	if e.Shortage != nil {
		shortage = e.Shortage(s.HomeSlot())
	}
	why := shortage.scriptError(flags)
	if why != "" {
		return refuse(why)
	}
	if r.Keys, r.Args, why = Counted(args); why != "" {
		return refuse(why)
	}
	if !s.Has(r.Keys...) {
		return refuse(types.ErrCrossSlot) // or their rows are missing, in which case this result is discarded
	}
	e.ready()
	e.runs++
	e.commands = Commands{
		Keys: s, Now: s.Wall(), ReadOnly: readOnly || flags&NoWrites != 0,
		Shortage: shortage.forFlags(flags),
		Args:     r.Args, Compares: r.compares(), BuiltinName: e.BuiltinName, Settings: source.Settings,
	}
	if user := source.User; user != "" && e.RulesOf != nil {
		e.commands.Forbids = e.RulesOf(user)
	}
	e.guard = guard{space: s, maxMemory: s.Memory() + e.Limits.Bytes}
	r.Space, r.Seed, r.Limits, r.Log = &e.commands, int32(s.Wall()*31+e.runs), e.Limits, e.Log
	if source.Tracked {
		recorder := newReadRecorder(&e.commands, r.Keys)
		r.Space = recorder
		defer func() { reply = recorder.report(reply) }()
	}
	shared := e.Hurried && s.Attempts() > 0
	if e.Stop != nil && !shared {
		e.stop = e.Stop(r)
	}
	e.commands.Server, e.commands.Seed, e.commands.Stop = e.Server, uint64(r.Seed), e.stop
	e.guard.stop, r.Stop = e.checkCommands, e.checkGuard
	if shared {
		_ = e.guard.check() // a script without commands might never call the guard, which keeps the error
	}
	var cause error
	s.Attempt(func() bool {
		if reply, e.Ended = e.Machine.Run(r); e.Ended {
			cause = e.Machine.ended
		}
		if e.guard.err != nil { // even if the script has returned without calling the guard
			reply, e.Ended, cause = refuse(errText(e.guard.err)), true, e.guard.err
		}
		if e.commands.overfills && !e.Ended {
			reply, e.Ended = refuse(types.ErrDiskFull), true
		}
		return !e.Ended
	})
	switch {
	case e.Hurried && (cause == errSteps || cause == errBytes):
		reply.Err = string(ErrTooLong)
	case !e.Ended && reply.Err == string(ErrTooLong): // the script's own error must not make it run again
		reply.Err += "."
	case reply.Err == types.ErrScriptNotSent, source.SHA != nil && reply.Err == types.ErrNoScript: // nor must these
		reply.Err += "."
	}
	return reply
}
