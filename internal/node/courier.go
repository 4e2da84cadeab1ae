package node

import (
	"context"
	"errors"
	"time"

	"shoal/ring"
)

// forwarding asks a member to pass a request on to another member instead of answering it. It is sent only to nodes
// that have offered a route, which earlier releases never do. Its JSON is a wire format.
type forwarding struct {
	To        ring.NodeID `json:"To"`
	TimeoutMs int64       `json:"TimeoutMs"`
}

const maxForwardTimeout = 30 * time.Second

// courier sends requests to members: directly, or through a third member while the link to them is broken. The receiver
// then sees the third member as the sender.
type courier struct {
	ask  requester
	ring func() *ring.Map              // with current addresses; nil before the node has one
	via  func(ring.NodeID) ring.NodeID // see executor.Set.Via
}

// send sends a request to a member. There is one response for each address that a host name resolves to.
func (c courier) send(ctx context.Context, to ring.Member, q request) []response {
	via, ok := c.member(c.via(to.ID))
	if !ok || via.ID == to.ID {
		return c.ask.sendAll(ctx, []string{to.Peer}, q)
	}
	timeout := maxForwardTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	q.Forward = &forwarding{To: to.ID, TimeoutMs: timeout.Milliseconds()}
	responses := c.ask.sendAll(ctx, []string{via.Peer}, q)
	for i := range responses {
		if r := &responses[i]; r.Forwarded != nil {
			r.reply = *r.Forwarded
		} else if r.err == nil {
			r.err = errors.New("its link is broken, and it does not answer through " + via.Name)
		}
	}
	return responses
}

// forward passes a request on to a connected member, and returns that member's reply.
func (c courier) forward(ctx context.Context, q request) reply {
	f := q.Forward
	q.Forward = nil
	to, ok := c.member(f.To)
	if !ok || c.via(f.To) != f.To {
		return reply{Retry: "this node is not connected to the member"}
	}
	ctx, cancel := context.WithTimeout(ctx, min(time.Duration(f.TimeoutMs)*time.Millisecond, maxForwardTimeout))
	defer cancel()
	err := errUnresolved
	for _, r := range c.ask.sendAll(ctx, []string{to.Peer}, q) {
		if err = r.err; err == nil {
			return reply{Forwarded: &r.reply}
		}
	}
	return declined(err)
}

func (c courier) member(id ring.NodeID) (ring.Member, bool) {
	if m := c.ring(); m != nil {
		return m.Member(id)
	}
	return ring.Member{}, false
}

// memberView lets a part see the members, and send them requests that take long.
type memberView struct {
	self    ring.NodeID
	courier courier
}

func (v memberView) Map() *ring.Map { return v.courier.ring() }

func (v memberView) Reachable(id ring.NodeID) bool { return id == v.self || v.courier.via(id) != 0 }

// await sends a request to another member, and waits for the reply as long as that member is reachable.
func (v memberView) await(ctx context.Context, to ring.Member, q request) (reply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go v.cancelIfLost(ctx, to.ID, cancel)
	err := errUnresolved
	for _, r := range v.courier.send(ctx, to, q) {
		if err = r.err; err == nil {
			return r.reply, nil
		}
	}
	return reply{}, err
}

// cancelIfLost ends a request to a node that hangs. A request has no heartbeats of its own, and may take minutes.
func (v memberView) cancelIfLost(ctx context.Context, id ring.NodeID, cancel func()) {
	defer cancel()
	for check := time.Tick(time.Second); v.Reachable(id); {
		select {
		case <-ctx.Done():
			return
		case <-check:
		}
	}
}
