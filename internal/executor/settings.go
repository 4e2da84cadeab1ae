package executor

import (
	"net"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/ring"
)

// configureMember passes the settings that clients can change on to the member. The lock is held.
func (x *Executor) configureMember(now int64) {
	x.ticks.events = x.board.topics.Events()
	x.member.Configure(now, member.Settings{
		Events: x.ticks.events, Uses: x.evictor.uses,
		KeepExpired: x.clients.KeepsExpired(), Caching: x.clients.Tracks(),
	})
}

func (x *Executor) memoryChanged() {
	x.tick(func(now int64) {
		x.evictor.configure(now)
		x.configureMember(now)
	})
}

func (x *Executor) setQuorums(r, w ring.Quorum) {
	x.tick(func(int64) {
		x.member.SetQuorums(r, w)
		x.followReadQuorum()
	})
}

func (x *Executor) followReadQuorum() {
	r, _ := x.member.Quorums()
	x.scans.lister.SetReadQuorum(r)
}

func (x *Executor) setDurability(d engine.Durability) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.service.closed {
		return net.ErrClosed
	}
	return x.store.SetDurability(d)
}
