package executor

import (
	"shoal/internal/causal"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/ring"
)

// PeerUp reports that a peer has connected.
func (x *Executor) PeerUp(peer tcp.Identity) {
	x.tick(func(now int64) {
		x.timers.stirred = true
		x.evictor.budget.Invalidate()
		x.relay.topics.Connected(peer.Node, peer.Incarnation)
		x.member.Up(now, peer.Node, causal.Actor(peer.Incarnation), peer.Level())
	})
}

// PeerDown reports that a peer has disconnected.
func (x *Executor) PeerDown(peer ring.NodeID) {
	x.tick(func(now int64) {
		x.timers.stirred = true
		x.evictor.peerDown(now, peer)
		x.disk.disconnected(peer)
		x.member.Down(now, peer)
		x.relay.checkCoverage()
	})
	x.deliverMessages()
}

// OnFrame handles a peer's frame. Frames that arrived together share a tick, which the last of them ends, or PeerDown
// if the connection breaks first.
func (x *Executor) OnFrame(from ring.NodeID, incarnation uint64, frame []byte, more bool) {
	arrived := false
	handle := func(now int64) {
		if boot := causal.Actor(incarnation); x.member.Fenced(boot) || x.jobs.deferHeavy(now, from, boot, frame) {
			return
		}
		h, msgs, err := x.inbox.take(frame)
		if err != nil {
			x.malformed(from, err)
			return
		}
		x.member.OnHeader(now, from, h, len(frame) <= tcp.FragmentSize)
		x.evictor.onFrame(now, from, h, msgs)
		if h.State&wire.StateBusy != 0 {
			x.demand.peerIsBusy(now)
		}
		if x.member.Admit(now, from, h.Epoch, msgs) {
			f := peerFrame{from: from, boot: causal.Actor(incarnation), epoch: h.Epoch, bytes: frame}
			msgs = x.disk.setAside(now, f, msgs)
			x.inbox.noteResults(msgs)
			x.member.Step(now, from, msgs)
		} else { // pub/sub does not depend on the ring map, and its streams must have no gaps
			x.relay.topics.Step(now, from, msgs)
		}
		arrived = x.relay.topics.HasArrivals()
		x.configureMember(now)
	}
	if more {
		x.step(handle)
	} else {
		x.tick(handle)
	}
	if arrived {
		x.deliverMessages()
	}
}

// Live reports whether a member is this node or connected to it.
func (x *Executor) Live(id ring.NodeID) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return id == x.self.ID || x.member.Connected(id)
}

// Via returns the connected peer through which another node is reached, which may be that node; 0 if there is none.
func (x *Executor) Via(id ring.NodeID) ring.NodeID {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.relay.topics.Via(id)
}

// malformed logs a frame that cannot be decoded.
func (e env) malformed(from ring.NodeID, err error) {
	e.log.Error("dropped a malformed frame from a peer", "peer", e.opts.NameOf(from), "err", err)
}
