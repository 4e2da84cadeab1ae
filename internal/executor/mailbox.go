package executor

import (
	"sync"
	"sync/atomic"

	"shoal/internal/process"
	"shoal/internal/transport/loop"
	"shoal/ring"
)

// mailbox holds what others have left for an executor, so that they need not wait for its lock. It is safe for
// concurrent use. Every part belongs to a client that waits for it, which bounds them.
type mailbox struct {
	loop   *loop.Loop    // reads the mailbox while it runs
	wanted chan struct{} // holds a token if runTimers must read it instead

	hasWork, hasResults atomic.Bool

	mu       sync.Mutex
	work     mail
	returned []*part // of this executor's clients, with their results
	closed   bool
}

// mail is what needs the receiver's lock.
type mail struct {
	parts    []*part   // to execute
	ring     *ring.Map // the newest map that another executor has
	proposal *ring.Map // see member.Config.PassProposal
	locks    []uint64  // see coord.Effects.LocksInUse
	stirred  bool      // something has changed that the timers should follow
}

// maxLockTokens bounds mail.locks. They are repeated many times before a lock ends.
const maxLockTokens = 1 << 16

// post changes the mail and wakes the executor. It does neither, and returns false, once that has closed.
func (b *mailbox) post(change func(*mail)) bool {
	b.mu.Lock()
	closed := b.closed
	if !closed {
		change(&b.work)
		b.hasWork.Store(true)
	}
	b.mu.Unlock()
	switch {
	case closed:
	case b.loop.Running():
		b.loop.Kick()
	default:
		process.Wake(b.wanted)
	}
	return !closed
}

// wake has the executor run a tick.
func (b *mailbox) wake() { b.post(func(*mail) {}) }

// stir also ends its idle period.
func (b *mailbox) stir() { b.post(func(m *mail) { m.stirred = true }) }

func (b *mailbox) postMap(r *ring.Map) {
	b.post(func(m *mail) {
		if m.ring == nil || m.ring.Epoch < r.Epoch {
			m.ring = r
		}
	})
}

func (b *mailbox) postLocks(tokens []uint64) {
	b.post(func(m *mail) {
		if len(m.locks) < maxLockTokens {
			m.locks = append(m.locks, tokens...)
		}
	})
}

// take empties the mailbox of work. spare is an empty list for the next parts.
func (b *mailbox) take(spare []*part) (m mail) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m, b.work = b.work, mail{parts: spare}
	b.hasWork.Store(false)
	return m
}

// close refuses further work, and returns the parts that wait.
func (b *mailbox) close() []*part {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	return b.take(nil).parts
}

// giveBack returns finished parts to their loop, which the caller must wake.
func (b *mailbox) giveBack(parts []*part) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.returned = append(b.returned, parts...)
	b.hasResults.Store(true)
}

// takeReturned is take for the finished parts.
func (b *mailbox) takeReturned(spare []*part) (parts []*part) {
	b.mu.Lock()
	defer b.mu.Unlock()
	parts, b.returned = b.returned, spare
	b.hasResults.Store(false)
	return parts
}

// readMail does what others have asked for, as part of a tick. Each step has its own guard, so that the parts behind a
// page fault are answered too. The lock is held.
func (x *Executor) readMail(now int64) {
	m := x.entry.mail.take(x.exchange.taken)
	x.guard(func() { x.followNotices(now, &m) })
	for _, p := range m.parts {
		x.guard(func() { x.admitPart(now, p) })
	}
	clear(m.parts)
	x.exchange.taken = m.parts[:0]
}

// followNotices handles all of the mail but its parts.
func (x *Executor) followNotices(now int64, m *mail) {
	if m.ring != nil {
		x.member.Adopt(now, m.ring)
	}
	if m.proposal != nil {
		x.member.ProposePassed(now, m.proposal)
	}
	if m.locks != nil {
		x.member.Coord.KeepLocks(now, m.locks)
	}
	x.timers.stirred = x.timers.stirred || m.stirred
}
