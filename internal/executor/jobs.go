package executor

import (
	"slices"
	"sync"

	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
)

// jobRunner runs the member's jobs outside the lock. Its methods are called with the lock held.
type jobRunner struct {
	env
	member  *member.Member
	tick    func(func(now int64))
	running *sync.WaitGroup // the store must stay open for a job
}

// start runs the member's next job, if there is one, on a goroutine of its own.
func (x *jobRunner) start() {
	if x.tasks.Stopping() {
		return
	}
	if run := x.member.Jobs.Start(); run != nil {
		x.running.Go(func() {
			run()
			x.tick(func(now int64) {
				if !x.tasks.Stopping() {
					x.member.Jobs.Finish(now)
				}
			})
		})
	}
}

// deferHeavy leaves a frame with a heavy collection to a job, and reports whether it did.
func (x *jobRunner) deferHeavy(now int64, source tcp.Source, frame []byte) bool {
	h, heavy := x.member.Arrivals.Heavy(frame)
	if !heavy {
		return false
	}
	if len(frame) <= tcp.FragmentSize { // only a larger frame is ours to keep
		frame = slices.Clone(frame)
	}
	from, boot := source.Node, causal.Actor(source.Incarnation)
	x.member.OnHeader(now, from, x.member.FromConnection(from, source.Span, h, nil), false)
	epoch := h.Epoch
	x.member.Arrivals.Receive(from, frame, func(now int64, msgs []wire.Message, err error) {
		if err != nil {
			x.malformed(from, err)
		} else if !x.member.Fenced(from, boot) && x.member.Admit(now, from, epoch, msgs) {
			x.member.Step(now, from, msgs)
		}
	})
	return true
}
