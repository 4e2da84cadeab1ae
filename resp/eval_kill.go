package resp

import (
	"cmp"
	"slices"
	"time"
)

// A long-running script runs on the coordinator of its keys, so SCRIPT KILL, FUNCTION KILL and FUNCTION STATS ask all
// nodes.

// ScriptControl reaches the long-running scripts of the other nodes. Its methods may block.
type ScriptControl interface {
	// KillScripts calls Scripts.Kill on each node, and returns the results.
	KillScripts(functions bool) []KillResult
	// OldestScripts calls Scripts.Oldest on each node, and returns the scripts that were found.
	OldestScripts() []ScriptStatus
}

type noScriptControl struct{}

func (noScriptControl) KillScripts(bool) []KillResult { return nil }
func (noScriptControl) OldestScripts() []ScriptStatus { return nil }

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

// killer returns the handler of SCRIPT KILL or FUNCTION KILL, whichever the BUSY error names.
func killer(busy string) Handler {
	functions, otherKind := busy == errBusyFunction, errBusyFunction
	if functions {
		otherKind = errBusyScript
	}
	return func(s *Server, c *Conn, _ [][]byte, w *Writer) {
		results := []KillResult{s.opts.Scripts.Kill(functions)}
		c.outsideLoop(func() { results = append(results, s.opts.ScriptControl.KillScripts(functions)...) })
		switch slices.Max(results) {
		case Killed:
			w.OK()
		case OtherKindRuns:
			w.Error(otherKind)
		default:
			w.Error(errNotBusy)
		}
	}
}

// Kill stops this node's long-running scripts, or its long-running functions.
func (s *Scripts) Kill(functions bool) (result KillResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.running {
		if (r.busy == errBusyFunction) == functions {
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
	var oldest *runningScript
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

// oldestScript describes the script that has been running longest in the cluster, if there is one.
func oldestScript(s *Server, c *Conn) (status ScriptStatus, ok bool) {
	var all []ScriptStatus
	c.outsideLoop(func() { all = s.opts.ScriptControl.OldestScripts() })
	if own, ok := s.opts.Scripts.Oldest(); ok {
		all = append(all, own)
	}
	if len(all) == 0 {
		return status, false
	}
	return slices.MaxFunc(all, func(a, b ScriptStatus) int { return cmp.Compare(a.Millis, b.Millis) }), true
}
