package coord

import (
	"maps"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// clockRequests lets the operations of one tick and partition share a request for an owner's clock. An operation joins
// only a request that is still in the outbox: an earlier answer could lack a write that was acknowledged since.
type clockRequests struct {
	out *sender
	ops *opTable

	open   map[uint64]*clockRequest // by message ID
	unsent map[clockSource]*clockRequest
}

// clockSource is one replica of another node.
type clockSource struct {
	peer      ring.NodeID
	partition ring.Partition
}

type clockRequest struct {
	peer    ring.NodeID
	waiters []uint64 // operation IDs, in order of arrival
}

func newClockRequests(out *sender, ops *opTable) clockRequests {
	return clockRequests{
		out: out, ops: ops, open: map[uint64]*clockRequest{}, unsent: map[clockSource]*clockRequest{},
	}
}

// ask makes an operation wait for a peer's clock.
func (x *clockRequests) ask(p *operation, peer ring.NodeID) {
	source := clockSource{peer, p.op.Partition}
	r := x.unsent[source]
	if r == nil {
		id := x.ops.reserve()
		r = &clockRequest{peer: peer}
		x.open[id], x.unsent[source] = r, r
		x.out.send(peer, wire.MsgClockRead, id).Partition = source.partition
	}
	r.waiters = append(r.waiters, p.id)
}

// answered closes a request and returns its operations, or nil if the ID is not that of an open request to the peer.
func (x *clockRequests) answered(from ring.NodeID, id uint64) []uint64 {
	r := x.open[id]
	if r == nil || r.peer != from {
		return nil
	}
	delete(x.open, id)
	return r.waiters
}

// sent reports that the outbox has been emptied.
func (x *clockRequests) sent() {
	if len(x.unsent) > 0 {
		clear(x.unsent)
	}
}

// disconnected forgets the requests to a peer, whose outbox is dropped.
func (x *clockRequests) disconnected(peer ring.NodeID) {
	x.forget(func(r *clockRequest) bool { return r.peer == peer })
}

// tick forgets the requests that no operation waits for any more.
func (x *clockRequests) tick() {
	waits := func(id uint64) bool { return x.ops.find(id) != nil }
	x.forget(func(r *clockRequest) bool { return !slices.ContainsFunc(r.waiters, waits) })
}

func (x *clockRequests) forget(which func(*clockRequest) bool) {
	maps.DeleteFunc(x.open, func(_ uint64, r *clockRequest) bool { return which(r) })        // order-free: only removes
	maps.DeleteFunc(x.unsent, func(_ clockSource, r *clockRequest) bool { return which(r) }) // order-free: likewise
}
