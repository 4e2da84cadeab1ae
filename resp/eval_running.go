package resp

import (
	"errors"
	"sync/atomic"
	"time"

	"shoal/internal/script"
)

// A long-running script blocks only writes to its slot, and is stopped after script-time-limit.
// lua-time-limit keeps its Redis meaning: no script is stopped sooner, and while one runs longer, the node's clients
// get BUSY. The two defaults are equal, so by default no client gets BUSY.

const (
	errBusyScript   = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
	errBusyFunction = "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."
	errNotBusy      = "NOTBUSY No scripts in execution right now."
)

var (
	errScriptTime = errors.New("the script exceeded script-time-limit, and its writes were discarded")
	errScriptKill = script.Refusal("Script killed by user with SCRIPT KILL... Its writes were discarded.")
)

// runningScript is a long-running script.
type runningScript struct {
	busySlot  *atomic.Pointer[runningScript] // Scripts.busy
	name      string                         // of a function, or a script's SHA1
	busy      string                         // errBusyScript or errBusyFunction
	command   [][]byte
	began     time.Time
	limit     time.Duration
	busyAfter time.Duration // 0: never
	killed    atomic.Bool
}

// stop is called periodically by the script's goroutine. An error ends the script.
func (r *runningScript) stop() error { return r.stopAt(time.Now()) }

func (r *runningScript) stopAt(now time.Time) error {
	switch {
	case r.killed.Load():
		return errScriptKill
	case now.Sub(r.began) > r.limit:
		return errScriptTime
	case r.busyAfter > 0 && now.Sub(r.began) > r.busyAfter:
		r.busySlot.CompareAndSwap(nil, r)
	}
	return nil
}

func (s *Scripts) begin(name string, function bool, command [][]byte, set *Settings) *runningScript {
	now := time.Now()
	r := &runningScript{
		busySlot: &s.busy, name: name, busy: errBusyScript, command: command, began: now,
	}
	if function {
		r.busy = errBusyFunction
	}
	threshold := time.Duration(set.LuaTimeLimit.Load()) * time.Millisecond
	if r.limit = max(threshold, time.Duration(set.ScriptTime.Load())*time.Millisecond); threshold < r.limit {
		r.busyAfter = threshold
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running[r] = true
	return r
}

func (s *Scripts) end(r *runningScript) {
	s.busy.CompareAndSwap(r, nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, r)
}
