package executor

import (
	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/pubsub"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/ring"
)

func (x *Executor) peerUp(peer tcp.Identity) {
	x.tick(func(now int64) {
		x.timers.stirred = true
		x.evictor.budget.Invalidate()
		if x.span.IsFirst() {
			x.board.topics.with(func(r *pubsub.Relay) { r.Connected(peer.Node, peer.Incarnation) })
		}
		x.member.SetExecutors(peer.Node, peer.Executors())
		x.member.Up(now, peer.Node, causal.Actor(peer.Incarnation), peer.Level())
	})
}

func (x *Executor) peerDown(peer ring.NodeID) {
	x.tick(func(now int64) {
		x.timers.stirred = true
		x.evictor.peerDown(now, peer)
		x.disk.disconnected(peer)
		x.member.Down(now, peer)
		x.relay.checkCoverage()
	})
}

// onFrame handles a peer's frame. Frames that arrived together share a tick, which the last of them ends, or peerDown
// if the connection breaks first.
func (x *Executor) onFrame(source tcp.Source, frame []byte, more bool) {
	from, boot, arrived := source.Node, causal.Actor(source.Incarnation), false
	handle := func(now int64) {
		if x.member.Fenced(from, boot) {
			return
		}
		if x.jobs.deferHeavy(now, source, frame) {
			x.expectCopies(now, len(frame))
			return
		}
		h, msgs, err := x.inbox.take(frame)
		if err != nil {
			x.malformed(from, err)
			return
		}
		h = x.member.FromConnection(from, source.Span, h, msgs)
		x.member.OnHeader(now, from, h, len(frame) <= tcp.FragmentSize)
		x.evictor.onFrame(now, from, h, msgs)
		if h.State&wire.StateBusy != 0 {
			x.demand.peerIsBusy(now)
		}
		if 2*len(frame) >= engine.LargeWrite { // no frame takes more, so most need no closer look
			x.expectCopies(now, copiedBytes(msgs))
		}
		if x.member.Admit(now, from, h.Epoch, msgs) {
			f := peerFrame{from: from, boot: boot, epoch: h.Epoch, bytes: frame}
			msgs = x.disk.setAside(now, f, msgs)
			x.inbox.noteResults(msgs)
			x.member.Step(now, from, msgs)
		} else if x.span.IsFirst() { // pub/sub does not depend on the ring map, and its streams must have no gaps
			x.relay.part.Step(now, from, msgs)
		}
		arrived = x.relay.part.arrived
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

// malformed logs a frame that cannot be decoded.
func (e env) malformed(from ring.NodeID, err error) {
	e.log.Error("dropped a malformed frame from a peer", "peer", e.opts.NameOf(from), "err", err)
}
