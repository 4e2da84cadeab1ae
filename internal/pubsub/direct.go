package pubsub

import (
	"slices"

	"shoal/ring"
)

// Direct is a message for a node itself, and not for its subscribers. Unlike a published message it is never lost
// unnoticed: the sender learns that it was refused, or the receiver that there may be a gap. Only nodes of feature
// level 4 know such messages.
type Direct struct {
	Peer ring.NodeID // the sender
	Body []byte
	Gap  bool // in place of a Body: a session with the peer has begun or ended
}

// SendDirect copies a message to a node, and returns false if that is too far behind. Without a route it drops the
// message, and the node sees a gap.
func (r *Relay) SendDirect(to ring.NodeID, body []byte) (accepted bool) {
	b := record(recordDirect, len(body), func(b []byte) []byte { return append(b, body...) })
	accepted = true
	for _, p := range r.peers {
		switch f := &p.out[messages]; {
		case p.id != to:
		case f.waiting+len(b) > maxQueuedBytes:
			accepted = false
		default:
			f.push(b)
		}
	}
	return accepted
}

// noteGap reports that direct messages from a peer may be missing.
func (r *Relay) noteGap(peer ring.NodeID) {
	if !slices.ContainsFunc(r.direct, func(d Direct) bool { return d.Gap && d.Peer == peer }) {
		r.direct = append(r.direct, Direct{Peer: peer, Gap: true})
	}
}

// ArrivedDirect returns the direct messages received since the last call.
func (r *Relay) ArrivedDirect() []Direct {
	all := r.direct
	r.direct = nil
	return all
}

// HasArrivals reports whether Arrived or ArrivedDirect would return something.
func (r *Relay) HasArrivals() bool { return len(r.arrived)+len(r.direct) > 0 }
