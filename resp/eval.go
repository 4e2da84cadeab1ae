package resp

import (
	"cmp"
	"slices"

	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// A script runs as one operation on the coordinator of its keys (see types.Scripts), which gets its SHA1 or its
// source (see eval_sha.go).

// evaluation is a call of a script or function.
type evaluation struct {
	run      script.Run // which program or function, with its keys and arguments
	text     [][]byte   // the operation's arguments before the number of keys
	readOnly bool
}

// resolveScript finds the script or function of a call of EVAL, FCALL or their variants, and validates the call.
func resolveScript(s *Server, c *Conn, cmd *types.Command, args [][]byte) (e evaluation, errText string) {
	var flags script.Flags
	text := c.scripts.memory().takeArgs(len(args)) // with room for the rest of the operation's arguments
	isNew := false                                 // so the coordinator probably lacks it too
	if cmd.Name == "fcall" || cmd.Name == "fcall_ro" {
		lib, f, ok := findFunction(s, c, args[1])
		if !ok {
			return e, "ERR Function not found"
		}
		e.run, e.text, flags = script.Run{Library: lib, Function: f.Name}, append(text, lib.Code, args[1]), f.Flags
	} else {
		p, compiled, err := findProgram(s, c, cmd, args[1])
		isNew = compiled
		switch {
		case err == errNoScript:
			return e, types.ErrNoScript
		case err != nil:
			return e, "ERR " + err.Error()
		}
		e.run, e.text, flags = script.Run{Program: p}, append(text, p.Text), p.Flags
	}
	if e.run.Keys, e.run.Args, errText = script.Counted(args[2:]); errText != "" {
		if e.run.Library != nil && errText == errNotInteger {
			errText = "ERR Bad number of keys provided"
		}
		return e, errText
	}
	switch {
	case flags&(script.Compat|script.NoWrites) == 0 && !cmd.Code.Write():
		return e, "ERR Can not execute a script with write flag using *_ro command."
	case flags&script.NoCluster != 0 && !s.hidesCluster():
		return e, "ERR Can not run script on cluster, 'no-cluster' flag is set."
	}
	source := script.Source{Code: e.text[0], Settings: c.session().Settings}
	if s.access.restrictedUser(c) != nil {
		source.User = cmp.Or(c.userName(), emptyNameInScripts)
	}
	source.Tracked = c.tracker.Load() != nil && c.backend.Ring().Level() >= ring.Level4 &&
		s.tracking.beforeScript(c)
	reference := source.AppendReference(make([]byte, 0, 64), &e.run) // on the stack
	if e.text[0] = c.scripts.sourceOf(reference); e.text[0] == nil {
		e.text[0] = source.Encode()
		if !isNew {
			c.scripts.add(&s.sourceFallback, e.text[0], reference)
		}
	}
	e.readOnly = !cmd.Code.Write() || flags&script.NoWrites != 0
	return e, ""
}

// findFunction looks up a function. If this node does not have it, it first fetches the libraries of the other nodes.
func findFunction(s *Server, c *Conn, name []byte) (lib *script.Library, f script.Function, ok bool) {
	known := s.opts.Libraries
	if lib, f, ok = known.Function(name); ok {
		return lib, f, ok
	}
	c.outsideLoop(func() {
		for _, raw := range s.opts.ScriptPeers.Libraries() {
			if err := known.Merge(raw); err != nil {
				s.opts.Log.Warn("cannot store the function libraries received from another node", "cause", err)
			}
		}
	})
	return known.Function(name)
}

// evalCodes are the codes of the writing and the read-only operation, for scripts (false) and functions (true).
var evalCodes = map[bool][2]types.Code{
	false: {types.Named("eval"), types.Named("eval_ro")},
	true:  {types.Named("fcall"), types.Named("fcall_ro")},
}

// scriptOp returns the operation for a script or function call.
func scriptOp(s *Server, c *Conn, cmd *types.Command, args [][]byte) (op wire.Op, errText string) {
	e, errText := resolveScript(s, c, cmd, args)
	if errText != "" {
		return op, errText
	}
	return e.operation(s, c, args)
}

// operation returns the operation for the call. A call that declares no keys is routed by the first key that it uses.
func (e *evaluation) operation(s *Server, c *Conn, args [][]byte) (op wire.Op, errText string) {
	codes := evalCodes[e.run.Library != nil]
	op = wire.Op{Code: codes[0], Key: c.storedKey(args[0]), Args: append(e.text, args[2:]...)}
	if e.readOnly {
		op.Code, op.ReadOne = codes[1], c.ReadOnly()
	}
	if len(e.run.Keys) > 0 {
		op.Key = c.storedKey(e.run.Keys[0])
	}
	if e.needsDryRun(c.session()) {
		key, errText := routeScript(s, c, new(*e), args) // a copy, so that e stays on the stack
		if errText != "" {
			return op, errText
		}
		if key != nil {
			op.Key = key
		}
	}
	return op, ""
}

// onlyStores reports whether the call is known to run no command with the effect plan.Announces.
func (e *evaluation) onlyStores() bool {
	if e.run.Program == nil {
		return false
	}
	codes, ok := e.run.Program.Calls()
	return ok && !slices.ContainsFunc(codes, func(c types.Code) bool { return plan.EffectOf(c)&plan.Announces != 0 })
}

// name returns the function's name or the script's SHA1.
func (e *evaluation) name() string {
	if e.run.Library != nil {
		return e.run.Function
	}
	return e.run.Program.SHA
}

func runEval(s *Server, c *Conn, args [][]byte, w *Writer) {
	cmd := s.Commands().Lookup(args[0]).Data
	op, errText := scriptOp(s, c, cmd, args)
	switch {
	case errText == errListsCluster:
		runOnCluster(s, c, cmd, args, w)
		return
	case errText != "":
		w.Error(errText)
		return
	case !c.session().OneOperation(cmd, args):
		s.noteScriptError(c, cmd, args, errCrossSlot)
		w.Error(errCrossSlot)
		return
	}
	res := make([]wire.Result, 1)
	c.exec([]wire.Op{op}, res)
	s.noteScriptError(c, cmd, args, res[0].Err)
	writeResult(w, s.tracking.scriptResult(c, &res[0]))
}
