package coord

import (
	"bytes"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// lockMail carries the messages of the lock protocol: to a peer, to this node itself, or around a broken link.
type lockMail struct {
	view  *View
	out   *sender
	local []wire.Message // for lockGate.serve
}

func (l *lockMail) send(to path, it wire.Message) {
	if to.node == l.out.cfg.Self {
		l.local = append(l.local, it)
		return
	}
	if to.via != 0 {
		it.Flags, it.ActorID = it.Flags|wire.FlagRelayTo, causal.Actor(to.node)
	}
	*l.out.send(to.hop(), it.Kind, it.ID) = it
}

// overdue reports whether a message that was due at some time is no longer waited for. From another site, it may be
// behind a large value on a link that is slow, but not silent.
func (l *lockMail) overdue(from path, due int64) bool {
	node := l.out.local
	if node.now < due {
		return false
	}
	slow := node.sites.isFar(from.hop()) && node.cfg.Heard != nil && node.cfg.Heard(from.hop())
	return !slow || node.now >= due+linkPatience*node.cfg.Timeout
}

// open returns the path to the sender of a message from a peer. If the message is for another node, it passes it on
// and reports false.
func (l *lockMail) open(peer ring.NodeID, it *wire.Message) (sender path, forSelf bool) {
	switch other := ring.NodeID(it.ActorID); {
	case it.Has(wire.FlagRelayFrom):
		return path{node: other, via: peer}, true
	case !it.Has(wire.FlagRelayTo):
		return path{node: peer}, true
	case l.out.Levels.Supports(other, ring.Level3):
		l.relay(peer, other, wire.Message{
			Kind: it.Kind, Flags: it.Flags & wire.FlagAtHome, ID: it.ID, Digest: it.Digest, Blob: bytes.Clone(it.Blob),
		})
	case it.Kind == wire.MsgLock:
		answer := wire.LockAnswer(it.ID, it.Digest, wire.LockUnknown)
		if l.view.up[other] { // it runs an earlier release
			answer.Flags = wire.FlagRefused
		}
		l.relay(other, peer, answer)
	}
	return path{}, false
}

func (l *lockMail) relay(from, to ring.NodeID, it wire.Message) {
	it.Flags, it.ActorID = it.Flags|wire.FlagRelayFrom, causal.Actor(from)
	*l.out.send(to, it.Kind, it.ID) = it
}
