package executor

import (
	"slices"

	"shoal/internal/evict"
	"shoal/internal/wire"
	"shoal/ring"
)

// Frames carry each node's evict.State. A write waits or fails by the states of its key's owners. It never waits for
// one in another site, but fails if that is out of memory, because the copy would only add to it.

func (x *evictor) setPeerState(now int64, peer ring.NodeID, s evict.State) {
	was := x.peers[peer]
	if s == was {
		return
	}
	x.peers[peer] = s
	if s == (evict.State{}) {
		delete(x.peers, peer)
	}
	if s.Evicts != was.Evicts {
		x.budget.Invalidate()
	}
	x.applyStates(now)
}

// applyStates makes writes wait or fail, as the states of all nodes require.
func (x *evictor) applyStates(now int64) {
	overfull, short := x.state.Overfull, x.state.Short
	for _, s := range x.peers {
		overfull, short = overfull || s.Overfull, short || s.Short
	}
	if overfull {
		x.gate.Close(now, x.ownerIsOverfull)
	} else {
		x.gate.Close(now, nil)
	}
	x.anyShort = short
	x.board.setIn(&x.board.memoryShort, x.span, short, x.clients.SetMemoryShort)
}

// stateBits returns this node's state for the header of its frames.
func (x *evictor) stateBits() (bits uint32) {
	if x.state.Evicts {
		bits |= wire.StateEvicts
	}
	if x.state.Overfull {
		bits |= wire.StateOverfull
	}
	if x.state.Short {
		bits |= wire.StateOutOfMemory
	}
	return bits
}

// anyOwner reports whether the state of an owner of a home slot passes a test. m may be nil.
func (x *evictor) anyOwner(m *ring.Map, slot ring.Slot, test func(evict.State) bool) bool {
	return m != nil && slices.ContainsFunc(m.OwnersOf(m.PartitionOfSlot(slot)), func(id ring.NodeID) bool {
		return test(x.peers[id]) || id == x.self.ID && test(x.state)
	})
}

// ownerIsShort reports whether an owner of a slot is out of memory.
func (x *evictor) ownerIsShort(slot ring.Slot) bool {
	return x.anyOwner(x.member.Map(), slot, func(s evict.State) bool { return s.Short })
}

func (x *evictor) ownerIsOverfull(key []byte) bool {
	m := x.member.SiteMap()
	return m != nil && x.anyOwner(m, x.member.HomeSlot(key), func(s evict.State) bool { return s.Overfull })
}

// refusesScriptWrite is ownerIsShort with a fast path for a cluster in which no node is short.
func (x *evictor) refusesScriptWrite(slot ring.Slot) bool {
	return x.anyShort && x.ownerIsShort(slot)
}

// OutOfMemory reports whether an owner of a stored key is out of memory.
func (s *Set) OutOfMemory(key []byte) (short bool) {
	x := s.ForKey(key)
	if !s.board.alone() { // another executor may have filled or freed the node since this one's last tick
		x.locked(func() {
			if !x.service.closed && x.evictor.checkLimit(x.clock.Now()) {
				x.sendHeader()
				x.entry.mail.wake()
			}
		})
	}
	x.locked(func() { short = x.evictor.ownerIsShort(x.member.HomeSlot(key)) })
	return short
}
