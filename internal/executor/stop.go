package executor

import (
	"slices"

	"shoal/ring"
)

// resign begins to hand the executor's partitions to other coordinators, and reports whether it has no peer.
func (x *Executor) resign() (alone bool) {
	x.tick(func(now int64) {
		x.member.Resign(now)
		alone = !slices.ContainsFunc(x.members(), func(peer ring.Member) bool { return x.member.Connected(peer.ID) })
	})
	return alone
}

// abandon is Set.Close for one executor, once its long runs have ended.
func (x *Executor) abandon() {
	defer x.disk.loader.Close() // after the lock is released
	x.mu.Lock()
	defer x.mu.Unlock()
	x.endService()
	x.repairs.flushLosses()
}

// endService fails all operations in progress, and those that come later. No tick could finish them any more, and a
// connection closes only once it has its replies. The lock is held.
func (x *Executor) endService() {
	x.service.closed = true
	if x.postponed.timer != nil {
		x.postponed.timer.Stop()
	}
	x.batches.abandon()
	x.board.abandon(x.entry.mail.close())
	x.blocked.collectFinished()
	x.blocked.wake()
	x.returnParts()
	x.kickLoop()
}
