package sim

import (
	"errors"
	"slices"

	"shoal/coord"
	"shoal/internal/script"
)

// longRun is a long-running script on a simulated node. It reads all its rows at one moment, and takes virtual time
// before and after that.
type longRun struct {
	run             *coord.LongRun
	executeAt, ends int64
	executed        bool
	stopped         bool
}

// longLimits end an endless script soon, because the simulator really executes its steps.
var longLimits = script.Limits{Steps: 10_000, Bytes: 1 << 20}

// takeLongRuns schedules the runs that the coordinator has emitted in this tick.
func (n *node) takeLongRuns(now int64) {
	for _, run := range n.Coord.Effects().LongRuns {
		takes := n.w.rand.between(0, 60)
		if n.w.cfg.bulk && n.w.rand.percent(5) { // only these worlds can extend a deadline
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
			n.Coord.Long.Ran(now, r.run, r.stopped)
		}
		return ended
	})
}

func (n *node) execute(r *longRun) {
	scripts := nodeScripts{n, n.w.lua, n.w.lua.evaluator()}
	scripts.evaluator.Limits, scripts.evaluator.Hurried = longLimits, false
	r.run.Execute(scripts, longRunHost{})
	r.executed, r.stopped = true, scripts.evaluator.Ended
}

// longRunHost is a coord.LongRunHost for a run that has its node to itself.
type longRunHost struct{}

func (longRunHost) Exclusive(f func()) { f() }
func (longRunHost) Pause() error       { return errors.New("a simulated run cannot wait") }
