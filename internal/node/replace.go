package node

import (
	"context"
	"errors"
	"syscall"
	"time"

	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// probeTimeout bounds the look at the old identity's address.
const probeTimeout = 2 * time.Second

// probe looks who answers at a member's address: see member.Roster.
func (n *Node) probe(old ring.Member) member.Probe {
	addr := old.Peer
	if m := n.directory.shown.Load(); m != nil {
		if x, ok := m.Member(old.ID); ok {
			addr = x.Peer // where gossip last saw it
		}
	}
	ctx, cancel := context.WithTimeout(n.ctx, probeTimeout)
	defer cancel()
	err := errors.New("the name is not known to be any address")
	for _, at := range n.asker.addresses(ctx, addr) {
		var id tcp.Identity
		id, err = n.transport.Probe(ctx, at)
		switch {
		case err == nil && id.Node == old.ID:
			return member.Probe{Alive: true}
		case errors.Is(err, tcp.ErrSelf) || errors.Is(err, syscall.ECONNREFUSED):
			err = nil
		}
		if err != nil {
			break
		}
	}
	return member.Probe{Vacant: err == nil, Addr: addr, Err: err}
}

// gone finds out whether a member is gone for good. retry says why not yet, refused why never.
func (o *operator) gone(old ring.Member) (retry, refused string) {
	found := o.n.probe(old)
	o.n.mu.Lock()
	defer o.n.mu.Unlock()
	a := declined(o.n.mu.Roster.Gone(old, found))
	return a.Retry, a.Refused
}

// declined is the answer that says why a request is not granted.
func declined(err error) answer {
	switch {
	case err == nil:
		return answer{}
	case errors.As(err, new(member.Refusal)):
		return answer{Refused: err.Error()}
	}
	return answer{Retry: err.Error()}
}
