package resp

import (
	"cmp"
	"strconv"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/script"
	"shoal/internal/types"
)

// A long-running script blocks only writes to its slot, and is stopped after script-time-limit.
// lua-time-limit keeps its Redis meaning: no script is stopped sooner, and while one runs longer, the node's clients
// get BUSY. The two defaults are equal, so by default no client gets BUSY.

// longLimits are the limits of a long-running script. Its time limit is set by beginScript.
var longLimits = script.Limits{Steps: 1 << 40, Bytes: 256 << 20}

// beginScript registers a long-running script with the time limits of the settings.
func (s *Server) beginScript(name string, function bool, command [][]byte) *catalog.RunningScript {
	limit := time.Duration(s.Settings().ScriptTime.Load()) * time.Millisecond
	busyAfter := time.Duration(s.Settings().LuaTimeLimit.Load()) * time.Millisecond
	return s.opts.Scripts.Begin(name, function, command, limit, busyAfter)
}

// RunLongScript calls run with an interpreter for the long-running scripts that this node coordinates. Each script that
// run executes has the time limit, is visible to SCRIPT KILL and FUNCTION STATS, and ends when cancel returns an error.
// check tells run whether the current script must end. RunLongScript reports whether a script was ended early.
func (s *Server) RunLongScript(
	e *script.Evaluator, cancel func(now time.Time) error, run func(scripts types.Scripts, check func() error),
) (stopped bool) {
	var running *catalog.RunningScript
	end := func() {
		if running != nil {
			s.opts.Scripts.End(running)
			stopped = stopped || e.Ended
		}
	}
	check := func() error {
		now := time.Now()
		if running == nil { // a command that lists keys
			return cancel(now)
		}
		return cmp.Or(running.CheckAt(now), cancel(now))
	}
	e.Machine, e.Server, e.Limits, e.Hurried = s.machines.get(s), s.ForScripts(), longLimits, false
	e.Stop = func(r *script.Run) func() error {
		end()
		name, command := describeRun(r)
		running = s.beginScript(name, r.Library != nil, command)
		return check
	}
	run(e, check)
	end()
	s.machines.put(e.Machine)
	return stopped
}

// describeRun returns the name of a function or the SHA1 of a script, and a command that calls it.
func describeRun(r *script.Run) (name string, command [][]byte) {
	verb := "fcall"
	name = r.Function
	if r.Library == nil {
		verb, name = "evalsha", r.Program.SHA
	}
	command = [][]byte{[]byte(verb), []byte(name), []byte(strconv.Itoa(len(r.Keys)))}
	return name, append(append(command, r.Keys...), r.Args...)
}
