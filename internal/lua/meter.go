package lua

import (
	"errors"
	"math"
)

// Limits bound one run. A run that exceeds them is aborted: no script can catch that, and the outermost State.PCall or
// State.Protect returns the reason.
type Limits struct {
	// Steps is the budget of work. A step is about one instruction.
	Steps int64

	// Bytes bounds the memory that the script can reach. Garbage does not count. An excess of less than an eighth may
	// go unnoticed.
	Bytes int64

	// Poll, unless nil, is called about every PollSteps steps, and before the run is aborted for lack of steps. An
	// error aborts the run. Poll may block, and may call State.Steps, but no other method.
	Poll func() error
}

// PollSteps is the number of steps between two calls of Limits.Poll.
const PollSteps = 1 << 14

// The reasons for which the limits abort a run.
var (
	ErrSteps  = errors.New("the script exceeded its instruction limit")
	ErrMemory = errors.New("the script exceeded its memory limit")
)

// The cost of work that is not proportional to the number of instructions.
const (
	bytesPerStep = 64 // allocated, copied, compared or hashed
	slotsPerStep = 4  // of a table or the stack, scanned or copied
)

// meter counts what a run uses. The interpreter decrements only fuel, and calls State.refuel when it is negative.
type meter struct {
	fuel    int64 // steps until the next poll
	granted int64 // steps used, plus fuel
	limits  Limits
	aborted error

	allocated int64 // bytes since the start of the run, including garbage
	censusAt  int64 // the value of allocated at which live memory could exceed the limit
	held      int64 // bytes that the active Go functions have allocated, which only they may be able to reach
}

// abort is the panic that ends a run.
type abort struct{ reason error }

// Reset starts a run with new limits and an empty stack. It must not be called during a run. A State is reusable after
// any error, including an abort.
func (s *State) Reset(limits Limits) {
	s.SetLimits(limits)
	s.thread, s.depth, s.concatBuffer = s.main, 0, nil
	s.main.reset()
}

// SetLimits is Reset for a State that has not been used since the last Reset. It does not clear the stack again.
func (s *State) SetLimits(limits Limits) {
	limits.Bytes = min(limits.Bytes, math.MaxInt64/4)
	fuel := min(limits.Steps, PollSteps)
	s.meter = meter{fuel: fuel, granted: fuel, limits: limits, censusAt: limits.Bytes}
}

// Steps returns the number of steps that the run has used.
func (s *State) Steps() int64 { return s.granted - s.fuel }

// Allocated returns the number of bytes that the run has allocated, including garbage.
func (s *State) Allocated() int64 { return s.allocated }

// Aborted returns the reason for which the run was aborted, or nil.
func (s *State) Aborted() error { return s.aborted }

// Abort ends the run in a way that no script can catch. It does not return.
func (s *State) Abort(reason error) {
	if s.aborted == nil {
		s.aborted = reason
	}
	s.granted, s.fuel = s.Steps()-1, -1 // any further step aborts again
	panic(abort{s.aborted})
}

// Spend counts the work of a Go function. Spend(PollSteps) forces a poll.
func (s *State) Spend(steps int) {
	s.fuel -= int64(steps)
	if s.fuel < 0 {
		s.refuel()
	}
}

func (s *State) refuel() {
	if s.aborted != nil {
		s.Abort(s.aborted)
	}
	if s.limits.Poll != nil {
		if err := s.limits.Poll(); err != nil {
			s.Abort(err)
		}
	}
	used := s.Steps()
	if used > s.limits.Steps {
		s.Abort(ErrSteps)
	}
	s.fuel = min(s.limits.Steps-used, PollSteps-1)
	s.granted = used + s.fuel
}

// Alloc counts bytes that are about to be allocated, and the steps for filling them. What a Go function allocates
// counts as live until the function returns, and from then on only if the script can reach it.
func (s *State) Alloc(bytes int) {
	if bytes < 0 || bytes > MaxString { // negative if the caller's arithmetic overflowed
		s.Abort(ErrMemory)
	}
	s.allocated += int64(bytes)
	if s.allocated > s.censusAt {
		s.checkMemory(int64(bytes))
	}
	if s.thread.frame().function.proto == nil {
		s.held += int64(bytes)
	}
	s.Spend(bytes / bytesPerStep)
}

// checkMemory aborts the run unless the live memory leaves room for a request. The next check follows after at least an
// eighth of the limit has been allocated, so that checks cost a bounded amount of work per allocated byte.
func (s *State) checkMemory(request int64) {
	live := s.LiveBytes() + s.held + request
	if live > s.limits.Bytes {
		s.Abort(ErrMemory)
	}
	s.censusAt = s.allocated + max(s.limits.Bytes-live, s.limits.Bytes/8)
}
