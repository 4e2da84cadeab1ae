package executor

import (
	"errors"
	"runtime"
	"sync"
	"time"

	"shoal/engine"
	"shoal/internal/runner"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// maxLongRuns returns how many long-running scripts each executor may run at once. They get half of the CPUs, because
// each one delays a runnable goroutine by up to 10 ms. With only one, an endless script would hold up those of all
// other slots.
func maxLongRuns(executors int) int { return max(2, runtime.GOMAXPROCS(0)/2/executors) }

// voidCheckEvery is how often a long-running script takes the lock to see whether its result is still wanted.
const voidCheckEvery = 10 * time.Millisecond

var errVoidRun = errors.New("the script's result is no longer wanted")

// longRuns executes the member's long runs, each on its own goroutine.
type longRuns struct {
	evaluator *script.Evaluator // that of the ticks; each run gets a fork
	running   sync.WaitGroup
}

// longRunHost is the runner.Host of one run.
type longRunHost struct {
	loads loadWaiter
	check func() error // returns an error if the script must end
}

func (h longRunHost) Exclusive(f func()) { h.loads.locked(f) }

func (h longRunHost) Prefetch(ref wire.Ref) {
	h.loads.await(func(l *engine.Loader, w *engine.Wait) { l.Prefetch(w, ref) })
}

func (h longRunHost) Pause() error {
	time.Sleep(time.Millisecond)
	return h.check()
}

// startLongRuns starts the runs that were emitted in this tick. The lock is held.
func (x *Executor) startLongRuns(runs []*runner.LongRun) {
	for _, run := range runs {
		if !x.tasks.Stopping() {
			evaluator := x.long.evaluator.Fork()
			x.long.running.Go(func() { x.runLong(run, evaluator) })
		}
	}
}

// runLong executes a run and reports its end.
func (x *Executor) runLong(run *runner.LongRun, evaluator *script.Evaluator) {
	checked := time.Now()
	evaluator.Shortage = func(slot ring.Slot) (shortage script.Shortage) {
		x.locked(func() { shortage = x.evictor.scriptShortage(slot) })
		return shortage
	}
	void := func(now time.Time) (err error) {
		if now.Sub(checked) >= voidCheckEvery {
			checked = now
			x.locked(func() {
				if run.Void() || x.tasks.Stopping() {
					err = errVoidRun
				}
			})
		}
		return err
	}
	stopped := x.clients.RunLongScript(evaluator, void, func(scripts types.Scripts, check func() error) {
		run.Execute(scripts, longRunHost{loads: x.newLoadWaiter(), check: check})
	})
	x.tick(func(now int64) {
		if !x.tasks.Stopping() {
			run.Finish(now, stopped)
		}
	})
}

// awaitLongRuns returns when no script reads a client's buffers or the store any more. The node is stopping.
func (x *Executor) awaitLongRuns() {
	x.locked(func() {}) // a tick that began before the node was stopping has started its runs by now
	x.long.running.Wait()
}
