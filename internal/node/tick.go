package node

import (
	"errors"
	"runtime"

	"shoal/engine"
	"shoal/internal/wire"
)

// tick runs f as part of a tick, and ends the tick if nobody else will. What f asks for has left when the tick that
// it was part of has ended, which may be after tick returns.
func (n *Node) tick(f func(now int64)) {
	n.mu.Lock()
	f(n.beginPart())
	n.mu.group.joins++
	if n.mu.ticking {
		n.mu.Unlock()
		return
	}
	if n.mu.group.expected() {
		n.mu.ticking = true
		n.mu.Unlock()
		runtime.Gosched() // let others join this tick: their frames and their write are shared
		n.mu.Lock()
		n.mu.ticking = false
	}
	n.endTick()
	n.mu.group.ended()
	n.tellLoop()
	n.mu.Unlock()
}

// beginPart looks at what every part of a tick goes by, and answers now.
func (n *Node) beginPart() int64 {
	now := n.readClocks()
	n.lookForRoom(now)
	return now
}

// step runs f as part of a tick that the caller, or whoever ends one before him, ends: a call of tick, or the end of
// the loop's cycle, must follow soon.
func (n *Node) step(f func(now int64)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f(n.beginPart())
	n.mu.open = true
}

// endTick makes the tick's changes durable as far as configured, and only then lets frames and results out.
func (n *Node) endTick() {
	n.endPart()
	for n.parking.takeTurns(n.now()) { // what they do is a tick of its own
		n.endPart()
	}
}

func (n *Node) endPart() {
	n.mu.open = false
	if n.mu.closed {
		return
	}
	if token, ops := n.mu.batches.combiner.Batch(); len(ops) > 0 {
		n.mu.Coord.Exec(n.beginPart(), token, ops)
	}
	if err := n.store.EndTick(); err != nil {
		if !errors.Is(err, engine.ErrFull) {
			n.fatal(err)
		}
		return // nothing of this tick is acknowledged; a full store keeps it, and the next tick tries again
	}
	n.progress.position.Store(n.store.LogPosition())
	n.relay.tellChanges()
	n.relay.publishEvents()
	n.evictor.limitMemory()
	n.mu.batches.done(n.mu.Coord.Effects().Done)
	n.parking.settle()
	n.mu.Transmit(n.header())
	n.timePostponed()
	n.parking.wake()
	n.endIdle()
	n.takePages()
	n.relay.takeKnown()
	n.mu.memory.release(n.mu.Coord.Retains())
	n.store.Recycle()
	n.mu.batches.combiner.Reset()
	n.mu.Reset()
}

// wake leaves a token for whoever waits, unless there is one.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (n *Node) header() wire.Header {
	h := n.mu.Header(n.now())
	if n.evictor.short {
		h.State |= wire.StateShort
	}
	if n.mu.demand.busy {
		h.State |= wire.StateBusy
	}
	if n.mu.resigned {
		h.State |= wire.StatePassOver
	}
	return h
}

// tellHeader sends each peer a frame for the sake of its header, and reports whether there is any. The lock is held.
func (n *Node) tellHeader() (told bool) {
	for _, peer := range n.members() {
		if n.mu.Linked(peer.ID) {
			n.mu.Send(peer.ID, wire.Item{Kind: wire.ItemMap})
			told = true
		}
	}
	return told
}
