package script

import (
	"context"
	"errors"
)

// Limits bound one run.
type Limits struct {
	Steps int64 // instructions; what a library function does to long arguments counts as many
	Bytes int64 // allocated for strings and tables, whether or not they are still in use
}

// pollEvery is how many steps pass between two questions to Run.Stop.
const pollEvery = 1 << 14

var (
	errSteps = errors.New("the script exceeded its instruction limit, and its writes were discarded")
	errBytes = errors.New("the script exceeded its memory limit, and its writes were discarded")
)

// meter counts what a run costs. To the interpreter it is a context, whose Done is asked before each instruction: that
// is the only hook there is, and needs neither timer nor goroutine.
type meter struct {
	context.Context
	steps, bytes int64 // left
	poll         int64 // steps at which stop is asked next
	stop         func() error
	err          error // why the run is over
}

// over is a context that has ended.
var over = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

func (m *meter) reset(l Limits, stop func() error) {
	*m = meter{
		Context: context.Background(), steps: l.Steps, bytes: l.Bytes, poll: max(0, l.Steps-pollEvery), stop: stop,
	}
}

// Done counts an instruction. What it answers is closed once the run is over, and then for ever: no script can catch
// that.
func (m *meter) Done() <-chan struct{} { // signature: context.Context
	m.steps--
	if m.goesOn() {
		return nil
	}
	return over.Done()
}

func (m *meter) Err() error { return m.err }

func (m *meter) goesOn() bool {
	if m.steps > m.poll && m.err == nil {
		return true
	}
	if m.err == nil && m.steps <= 0 {
		m.err = errSteps
	}
	if m.err == nil && m.stop != nil {
		m.err = m.stop()
	}
	m.poll = max(0, m.steps-pollEvery)
	return m.err == nil
}

// spend counts steps of a library function. It is false when the run is over.
func (m *meter) spend(steps int) bool {
	m.steps -= int64(steps)
	return m.goesOn()
}

// take counts bytes that are about to be allocated. It is false when the run is over.
func (m *meter) take(bytes int) bool {
	if m.bytes -= int64(bytes); m.bytes < 0 && m.err == nil {
		m.err = errBytes
	}
	return m.spend(bytes >> 6)
}
