package executor

import (
	"net"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/ring"
)

// configureMember passes the settings that clients can change on to the member. The lock is held.
func (x *Executor) configureMember(now int64) {
	x.member.Configure(now, member.Settings{
		Events: x.relay.topics.Setting().Events, Uses: x.evictor.uses,
		KeepExpired: x.clients.KeepsExpired(), Caching: x.clients.Tracks(),
	})
}

// MemoryChanged applies a new result of Clients.MaxMemory.
func (x *Executor) MemoryChanged() {
	x.tick(func(now int64) {
		x.evictor.configure(now)
		x.configureMember(now)
	})
}

// SetQuorums changes R and W.
func (x *Executor) SetQuorums(r, w ring.Quorum) {
	x.tick(func(int64) {
		x.member.SetQuorums(r, w)
		x.followReadQuorum()
	})
}

func (x *Executor) followReadQuorum() {
	r, _ := x.member.Quorums()
	x.scans.lister.SetReadQuorum(r)
}

// SetDurability changes when the store fsyncs.
func (x *Executor) SetDurability(d engine.Durability) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.service.closed {
		return net.ErrClosed
	}
	return x.store.SetDurability(d)
}
