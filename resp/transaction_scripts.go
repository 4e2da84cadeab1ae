package resp

import (
	"bytes"

	"shoal/internal/script"
)

// segmentScripts is the script cache as the next command of a transaction's segment must see it. Scripts are looked up
// while the segment is planned, but SCRIPT FLUSH takes effect only after it has executed, and not at all if WATCH
// aborts it.
type segmentScripts struct {
	flushed bool            // an earlier command is SCRIPT FLUSH
	added   map[string]bool // the SHA1s that have been loaded or evaluated since
}

// hides reports whether an earlier SCRIPT FLUSH removes a script.
func (v *segmentScripts) hides(sha []byte) bool {
	return v.flushed && !v.added[string(bytes.ToLower(sha))]
}

// planHandler does the part of a SCRIPT subcommand that cannot wait for its reply. It ignores other commands.
func (v *segmentScripts) planHandler(s *Server, c *Conn, call *queuedCall) {
	switch args := call.args; call.cmd.FullName() {
	case "script|load":
		if p, err := s.opts.Scripts.Load(args[2]); err == nil && v.flushed { // the handler reports the error
			v.added[p.SHA] = true
		}
	case "script|flush":
		if validScriptFlush(args) {
			v.flushed, v.added = true, map[string]bool{}
		}
	case "script|exists":
		for _, sha := range args[2:] {
			call.exists = append(call.exists, !v.hides(sha) && scriptExists(s, c, sha))
		}
	}
}

// planCall applies an earlier SCRIPT FLUSH to a call of a script or function. It reports whether the call may proceed.
func (v *segmentScripts) planCall(s *Server, call *queuedCall) bool {
	switch call.cmd.Data.Name {
	case "evalsha", "evalsha_ro":
		return !v.hides(call.args[1])
	case "eval", "eval_ro":
		if v.flushed {
			if _, err := s.opts.Scripts.Compile(call.args[1]); err == nil {
				v.added[script.SHA(call.args[1])], call.cachesAgain = true, true
			}
		}
	}
	return true
}
