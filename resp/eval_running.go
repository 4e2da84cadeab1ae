package resp

import (
	"errors"
	"sync/atomic"
	"time"

	"shoal/internal/script"
)

// A script that runs by itself (see eval_long.go) has a budget of time, script-time-limit, and holds up nobody. Redis's
// lua-time-limit keeps its meaning: no script is ended sooner, and while one runs longer the node's clients are
// answered BUSY. By default the two are equal, so that nobody ever is.

const (
	errBusyScript   = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
	errBusyFunction = "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."
	errNotBusy      = "NOTBUSY No scripts in execution right now."
)

var (
	errScriptTime = errors.New("the script was ended after script-time-limit, and nothing that it wrote was kept")
	errScriptKill = script.Refusal("Script killed by user with SCRIPT KILL... Nothing that it wrote was kept.")
)

// running is a script that runs by itself.
type running struct {
	busySlot  *atomic.Pointer[running] // Scripts.busy
	name      string                   // of a function, or a script's SHA1
	busy      string                   // errBusyScript or errBusyFunction
	command   [][]byte
	began     time.Time
	watch     Stopwatch
	limit     time.Duration
	busyAfter time.Duration // 0: never
	killed    atomic.Bool
}

// stop is asked by the script's own goroutine now and then.
func (r *running) stop() error {
	switch now := time.Now(); {
	case r.killed.Load():
		return errScriptKill
	case r.watch.Ran(now) > r.limit:
		return errScriptTime
	case r.busyAfter > 0 && now.Sub(r.began) > r.busyAfter:
		r.busySlot.CompareAndSwap(nil, r)
	}
	return nil
}

func (r *running) age() time.Duration { return time.Since(r.began) }

func (s *Scripts) begin(name string, function bool, command [][]byte, set *Settings) *running {
	now := time.Now()
	r := &running{busySlot: &s.busy, name: name, busy: errBusyScript, command: command, began: now, watch: NewStopwatch(now)}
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

func (s *Scripts) end(r *running) {
	s.busy.CompareAndSwap(r, nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, r)
}

// oldest is the script that has run for longest, nil: none does.
func (s *Scripts) oldest() (oldest *running) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.running {
		if oldest == nil || r.began.Before(oldest.began) {
			oldest = r
		}
	}
	return oldest
}

// killer is SCRIPT KILL or FUNCTION KILL: the one that a BUSY text names.
func killer(busy string) Handler {
	return func(s *Server, _ *Conn, _ [][]byte, w *Writer) {
		if errText := s.opts.Scripts.kill(busy); errText != "" {
			w.Error(errText)
			return
		}
		w.OK()
	}
}

// kill ends all scripts, or all functions, that run by themselves. The error says that there were none.
func (s *Scripts) kill(busy string) (errText string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	errText = errNotBusy
	for r := range s.running {
		if r.busy == busy {
			r.killed.Store(true)
			errText = ""
		} else if errText != "" {
			errText = r.busy
		}
	}
	return errText
}
