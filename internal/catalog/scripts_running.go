package catalog

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"shoal/internal/script"
)

// The errors with which a long-running script is stopped.
var (
	ErrScriptTime = errors.New("the script exceeded script-time-limit, and its writes were discarded: " +
		"raise lua-time-limit for longer scripts")
	ErrScriptKilled = script.Refusal("Script killed by user with SCRIPT KILL... Its writes were discarded.")
)

// RunningScript is a long-running script.
type RunningScript struct {
	busySlot  *atomic.Pointer[RunningScript] // Scripts.busy
	name      string                         // of a function, or a script's SHA1
	function  bool
	command   [][]byte
	began     time.Time
	limit     time.Duration
	busyAfter time.Duration // 0: never
	killed    atomic.Bool
}

// IsFunction reports whether the script was called with FCALL.
func (r *RunningScript) IsFunction() bool { return r.function }

// Check is called periodically by the script's goroutine. An error ends the script.
func (r *RunningScript) Check() error { return r.CheckAt(time.Now()) }

// CheckAt is Check for a caller that has read the clock.
func (r *RunningScript) CheckAt(now time.Time) error {
	switch {
	case r.killed.Load():
		return ErrScriptKilled
	case now.Sub(r.began) > r.limit:
		return ErrScriptTime
	case r.busyAfter > 0 && now.Sub(r.began) > r.busyAfter:
		r.busySlot.CompareAndSwap(nil, r)
	}
	return nil
}

// Begin registers a long-running script or function, which the caller must End. It is stopped after limit, but not
// before busyAfter, from which on Busy returns it.
func (s *Scripts) Begin(name string, function bool, command [][]byte, limit, busyAfter time.Duration) *RunningScript {
	r := &RunningScript{
		busySlot: &s.busy, name: name, function: function, command: command, began: time.Now(),
		limit: max(limit, busyAfter),
	}
	if busyAfter < limit {
		r.busyAfter = busyAfter
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running[r] = true
	return r
}

// End removes a script that Begin has registered.
func (s *Scripts) End(r *RunningScript) {
	s.busy.CompareAndSwap(r, nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, r)
}

// Running returns the number of this node's long-running scripts.
func (s *Scripts) Running() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.running)
}

// Busy returns the script for which this node's clients are answered BUSY, or nil. It takes no lock.
func (s *Scripts) Busy() *RunningScript { return s.busy.Load() }

// KillResult is the outcome of SCRIPT KILL or FUNCTION KILL on one node. The largest one decides the reply. The values
// are part of the peer protocol.
type KillResult byte

const (
	NothingRuns   KillResult = iota
	OtherKindRuns            // only functions run and SCRIPT KILL was sent, or the reverse
	Killed
)

// ScriptStatus describes a long-running script. Its JSON is a wire format.
type ScriptStatus struct {
	Name    string   `json:"Name"`    // of the function, or the script's SHA1
	Command [][]byte `json:"Command"` // shortened if it is large
	Millis  int64    `json:"Millis"`  // since the script began
}

// Limits of ScriptStatus.Command.
const (
	maxShownArgs  = 128
	maxShownBytes = 1024 // of one argument
)

// Kill stops this node's long-running scripts, or its long-running functions.
func (s *Scripts) Kill(functions bool) (result KillResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.running {
		if r.function == functions {
			r.killed.Store(true)
			result = Killed
		} else {
			result = max(result, OtherKindRuns)
		}
	}
	return result
}

// Oldest describes the script that has been running longest on this node, if there is one.
func (s *Scripts) Oldest() (status ScriptStatus, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var oldest *RunningScript
	for r := range s.running {
		if oldest == nil || r.began.Before(oldest.began) {
			oldest = r
		}
	}
	if oldest == nil {
		return status, false
	}
	status = ScriptStatus{Name: oldest.name, Millis: time.Since(oldest.began).Milliseconds()}
	for _, arg := range oldest.command[:min(len(oldest.command), maxShownArgs)] {
		status.Command = append(status.Command, slices.Clone(arg[:min(len(arg), maxShownBytes)]))
	}
	return status, true
}
