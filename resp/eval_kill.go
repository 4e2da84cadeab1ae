package resp

import (
	"cmp"
	"slices"

	"shoal/internal/catalog"
)

// A long-running script runs on the coordinator of its keys, so SCRIPT KILL, FUNCTION KILL and FUNCTION STATS ask all
// nodes.

// ScriptControl reaches the long-running scripts of the other nodes. Its methods may block.
type ScriptControl interface {
	// KillScripts calls catalog.Scripts.Kill on each node, and returns the results.
	KillScripts(functions bool) []catalog.KillResult
	// OldestScripts calls catalog.Scripts.Oldest on each node, and returns the scripts that were found.
	OldestScripts() []catalog.ScriptStatus
}

type noScriptControl struct{}

func (noScriptControl) KillScripts(bool) []catalog.KillResult { return nil }
func (noScriptControl) OldestScripts() []catalog.ScriptStatus { return nil }

const (
	errBusyScript   = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
	errBusyFunction = "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."
	errNotBusy      = "NOTBUSY No scripts in execution right now."
)

// busyError returns the error that clients get while a script keeps the node busy.
func busyError(r *catalog.RunningScript) string {
	if r.IsFunction() {
		return errBusyFunction
	}
	return errBusyScript
}

// killHandler returns the handler of SCRIPT KILL or FUNCTION KILL, whichever the BUSY error names.
func killHandler(busy string) Handler {
	functions, otherKind := busy == errBusyFunction, errBusyFunction
	if functions {
		otherKind = errBusyScript
	}
	return func(s *Server, c *Conn, _ [][]byte, w *Writer) {
		results := []catalog.KillResult{s.opts.Scripts.Kill(functions)}
		c.outsideLoop(func() { results = append(results, s.opts.ScriptControl.KillScripts(functions)...) })
		switch slices.Max(results) {
		case catalog.Killed:
			w.OK()
		case catalog.OtherKindRuns:
			w.Error(otherKind)
		default:
			w.Error(errNotBusy)
		}
	}
}

// oldestScript describes the script that has been running longest in the cluster, if there is one.
func oldestScript(s *Server, c *Conn) (status catalog.ScriptStatus, ok bool) {
	var all []catalog.ScriptStatus
	c.outsideLoop(func() { all = s.opts.ScriptControl.OldestScripts() })
	if own, ok := s.opts.Scripts.Oldest(); ok {
		all = append(all, own)
	}
	if len(all) == 0 {
		return status, false
	}
	return slices.MaxFunc(all, func(a, b catalog.ScriptStatus) int { return cmp.Compare(a.Millis, b.Millis) }), true
}
