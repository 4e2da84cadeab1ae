package sim

import (
	"runtime/debug"
	"slices"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/script"
	"shoal/internal/wire"
)

// longRun is a long-running script on a simulated node. It reads all its rows at one moment, and takes virtual time
// before and after that.
type longRun struct {
	run             *runner.LongRun
	executeAt, ends int64
	executed        bool
	stopped         bool
}

// longLimits end an endless script soon, because the simulator really executes its steps.
var longLimits = script.Limits{Steps: 10_000, Bytes: 1 << 20}

// takeLongRuns schedules the runs that the coordinator has emitted in this tick.
func (n *node) takeLongRuns(now int64) {
	for _, run := range n.Effects().LongRuns {
		takes := n.w.rand.between(0, 60)
		if n.w.cfg.waits && n.w.rand.percent(5) { // only these worlds can extend a deadline
			takes += 3 * int(n.w.cfg.timeout) / 2
		}
		n.w.trace("  node %d runs op %d for %d ms", n.index, n.opOf(run.Op.Key).id, takes)
		n.front.runs = append(n.front.runs, &longRun{
			run: run, executeAt: now + int64(n.w.rand.between(0, takes)), ends: now + int64(takes),
		})
	}
}

// continueLongRuns executes and ends the runs whose time has come.
func (n *node) continueLongRuns(now int64) {
	n.front.runs = slices.DeleteFunc(n.front.runs, func(r *longRun) bool {
		if !r.executed && (now >= r.executeAt || r.run.Void()) {
			n.execute(r)
		}
		ended := now >= r.ends || r.run.Void()
		if ended {
			r.run.Finish(now, r.stopped)
		}
		return ended
	})
}

func (n *node) execute(r *longRun) {
	scripts := nodeScripts{n, n.w.lua, n.w.lua.evaluator()}
	scripts.evaluator.Limits, scripts.evaluator.Hurried = longLimits, false
	r.run.Execute(scripts, longRunHost{})
	if bug(LongRunNotValidated) && !r.run.Void() {
		n.front.loaded = map[string]causal.Row{}
		for _, key := range []string{logKey, logIndexKey} {
			row, _ := n.disk.Look(r.run.Op.Ref().WithKey([]byte(key)))
			n.front.loaded[key] = owned(row)
		}
	}
	r.executed, r.stopped = true, scripts.evaluator.Ended && !bug(AbortedScriptWrites)
}

// unvalidatedRow plants LongRunNotValidated: when the coordinator compares a run's rows with the stored ones, it is
// shown what the run has loaded.
func (n *node) unvalidatedRow(ref wire.Ref) (row causal.Row, ok bool) {
	if !bug(LongRunNotValidated) || n.front == nil || !strings.Contains(string(debug.Stack()), ".adopt(") {
		return row, false
	}
	row, ok = n.front.loaded[string(ref.Key)]
	return row, ok
}

// longRunHost is a runner.Host for a run that has its node to itself.
type longRunHost struct{}

func (longRunHost) Exclusive(f func()) { f() }
func (longRunHost) Prefetch(wire.Ref)  {}
func (longRunHost) Pause() error       { return nil } // disk.List is ready after a few tries
