package strongsim

import (
	"sync"

	"shoal/internal/runner"
	"shoal/internal/script"
	"shoal/internal/wire"
)

// heavyRun is the cost, in ms, of a long script that writes very much.
type heavyRun struct {
	takes  int64 // in the background
	stalls int64 // its node afterwards
}

// runHeavy executes a long script at the cost that the test has chosen.
func (n *node) runHeavy(run *runner.LongRun, cost heavyRun) {
	n.later(cost.takes, func() {
		run.Execute(n.w.newScripts(false), longRunHost{})
		n.pausedUntil = n.w.now + cost.stalls
		n.post(func(now int64) { run.Finish(now, false) })
	})
}

// runLong executes a long script at one moment, with some time before and after it.
func (n *node) runLong(run *runner.LongRun) {
	w := n.w
	if w.heavyRun != (heavyRun{}) {
		n.runHeavy(run, w.heavyRun)
		return
	}
	n.later(w.random.delay(10), func() {
		run.Execute(w.newScripts(false), longRunHost{})
		n.later(w.random.ms(0, pick(w.random, 20, 20, 20, 1500)), func() {
			n.post(func(now int64) { run.Finish(now, false) })
		})
	})
}

type longRunHost struct{}

func (longRunHost) Exclusive(f func()) { f() }
func (longRunHost) Prefetch(wire.Ref)  {}
func (longRunHost) Pause() error       { return nil }

// interpreter is shared by the nodes of a world, and by one world after another, because creating one is expensive.
type interpreter struct {
	machine  *script.Machine
	programs map[string]*script.Program
}

var interpreters = sync.Pool{New: func() any {
	return &interpreter{script.NewMachine(), map[string]*script.Program{}}
}}

// newScripts returns an evaluator that is limited by steps, because there is no real time.
func (w *world) newScripts(hurried bool) *script.Evaluator {
	e := &script.Evaluator{Compile: w.interpreter.compile, Machine: w.interpreter.machine, Hurried: hurried}
	e.Limits = (script.Limits{Steps: 1 << 20, Bytes: 1 << 20})
	if hurried {
		e.Limits.Steps = 1000
	}
	return e
}

func (x *interpreter) compile(text []byte) (*script.Program, error) {
	if x.programs[string(text)] == nil {
		x.programs[string(text)] = must(script.Compile(text))
	}
	return x.programs[string(text)], nil
}
