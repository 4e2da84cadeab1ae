package resp

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"shoal/internal/loglimit"
	"shoal/internal/script"
	"shoal/internal/types"
)

// Some applications only log the errors of their scripts, and go on without the rate limit or the lock. So a node
// reports the scripts that it refuses with CROSSSLOT.

// CrossSlotRemedy says how to make the scripts work that get CROSSSLOT.
const CrossSlotRemedy = "point the application at one of databases 1 to 15 or at a cluster with --standalone, or " +
	"give the keys one hash tag"

// refusalPeriod is how long a refusal is recent, and the time between two lines of the log.
const refusalPeriod = time.Hour

// ScriptRefusals counts the calls of scripts and functions that have ended with CROSSSLOT. It is safe for concurrent
// use.
type ScriptRefusals struct {
	total  atomic.Int64
	last   atomic.Pointer[time.Time]
	logged loglimit.Limit
}

// Total returns the number of refusals since the node's start.
func (r *ScriptRefusals) Total() int64 { return r.total.Load() }

// Recent reports whether there has been a refusal in the last hour.
func (r *ScriptRefusals) Recent() bool {
	last := r.last.Load()
	return last != nil && time.Since(*last) < refusalPeriod
}

// note takes the error of a call of a script or function, or "". A script may have caught CROSSSLOT and raised it
// again with a prefix.
func (r *ScriptRefusals) note(log *slog.Logger, client namedClient, cmd *types.Command, args [][]byte, errText string) {
	if !strings.Contains(errText, "CROSSSLOT Keys in request") {
		return
	}
	r.total.Add(1)
	r.last.Store(new(time.Now()))
	skipped, due := r.logged.Due(refusalPeriod)
	if !due {
		return
	}
	name := string(clip(args[1], maxErrorArg))
	if cmd.Name == "eval" || cmd.Name == "eval_ro" {
		name = script.SHA(args[1])
	}
	log.Warn("a script got CROSSSLOT because it uses several slots of merging database 0: "+CrossSlotRemedy,
		"script", name, "client", client.RemoteAddr(), "client_name", client.Name(), "not_logged", skipped)
}

func (s *Server) noteScriptError(c *Conn, cmd *types.Command, args [][]byte, errText string) {
	s.stats.CrossSlotScripts.note(s.opts.Log, c, cmd, args, errText)
}
