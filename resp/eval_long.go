package resp

import (
	"cmp"
	"strconv"
	"time"

	"shoal/internal/script"
	"shoal/internal/types"
)

// longLimits are the limits of a long-running script. Its time limit is in runningScript.
var longLimits = script.Limits{Steps: 1 << 40, Bytes: 256 << 20}

// RunLongScript calls run with an interpreter for the long-running scripts that this node coordinates. Each script that
// run executes has the time limit, is visible to SCRIPT KILL and FUNCTION STATS, and ends when cancel returns an error.
// check tells run whether the current script must end. RunLongScript reports whether a script was ended early.
func (s *Server) RunLongScript(
	e *script.Evaluator, cancel func(now time.Time) error, run func(scripts types.Scripts, check func() error),
) (stopped bool) {
	known := s.opts.Scripts
	var running *runningScript
	end := func() {
		if running != nil {
			known.end(running)
			stopped = stopped || e.Ended
		}
	}
	check := func() error {
		now := time.Now()
		if running == nil { // a command that lists keys
			return cancel(now)
		}
		return cmp.Or(running.stopAt(now), cancel(now))
	}
	e.Machine, e.Server, e.Limits, e.Hurried = known.machine(s), s.ForScripts(), longLimits, false
	e.Stop = func(r *script.Run) func() error {
		end()
		name, command := describeRun(r)
		running = known.begin(name, r.Library != nil, command, s.Settings())
		return check
	}
	run(e, check)
	end()
	known.giveBack(e.Machine)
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
