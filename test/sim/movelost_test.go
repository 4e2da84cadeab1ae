package sim

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// This file holds directed histories of moves while a member is permanently lost.

// A partition that is moving to a third node has two owners left, one of which is lost. The other stays until the new
// owner has joined, because no node could take over from a list of lost owners.
func TestNoOwnerLeavesAPartitionToLostOwners(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 4, 3 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.do(a, opSet)
	h.joins(a, 3)
	h.nodes[3].Mover.PauseUntil(1 << 60)
	h.leaving(a, b)
	h.leaving(a, a)
	h.crash(c, false)
	h.heap.drop(evBoot)
	h.becomes(a, c, ring.Lost)
	h.advance(h.now + 3000)
	h.nodes[3].Mover.PauseUntil(0)
	h.until("one owner is left", func() bool { return h.newest().Moving() == 0 && h.acts(3) })
	h.do(3, opGet)
}

// A new node is permanently lost just after the map has given it a position, which it does not serve yet. The previous
// holder takes the position back, and does not wait for the new node.
func TestNoOwnerWaitsForALostLearner(t *testing.T) {
	h := mover(t, func(c *Config) { c.every = 100 })
	a, x, y := h.owner(0), h.owner(2), 3
	h.do(a, opSet)
	h.joins(a, y)
	h.leaves(a, x, y)
	h.nodes[y].Mover.PauseUntil(0)
	h.lose = func(from, to int, frame []byte) bool { return to == y && h.carries(frame, wire.MsgSynced) }
	h.until("it has the position", func() bool { return h.nodes[a].disk.ring.Position(0, h.nodes[y].id) >= 0 })
	h.advance(h.now + 300)
	h.lose = nil
	if h.acts(y) {
		t.Fatal("it acts already")
	}
	h.crash(y, false)
	h.heap.drop(evBoot)
	h.becomes(a, x, ring.Staying)
	h.becomes(a, y, ring.Lost)
	h.until("the position is taken back", func() bool { return h.newest().Moving() == 0 && h.acts(x) })
	h.do(x, opGet)
}

// An owner has just disconnected, and may return in a moment. No other position moves until it counts as down.
func TestNoPositionMovesWhileAnOwnerRestarts(t *testing.T) {
	h := mover(t, nil)
	a, b, x, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.joins(a, y)
	h.leaves(a, x, y)
	h.advance(h.now + 2000) // the newcomer has stopped looking for the others
	h.part(y, b, 10_000)
	h.nodes[y].Mover.PauseUntil(0)
	h.advance(h.now + 200)
	if h.newest().Position(0, h.nodes[y].id) >= 0 {
		t.Fatal("the position was taken at once")
	}
	h.until("the newcomer acts", func() bool { return h.acts(y) })
}

// In a rolling restart a client reaches a node before the other owners do. Its write waits for them.
func TestAWriteRightAfterABoot(t *testing.T) {
	h := newHistory(t, nil)
	a := h.owner(0)
	h.crash(a, false)
	h.heap.drop(evBoot)
	h.advance(h.now + 1500)
	h.bootAgain(h.nodes[a])
	h.do(a, opSet)
}

// The only remaining owner needs a full sync, just after the other has given up its position. That former owner has all
// data, and waits for the remaining one to serve.
func TestASoleOwnerSyncsFromAFormerOwner(t *testing.T) {
	h := mover(t, func(c *Config) { c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.leaving(b, x)
	h.until("it is alone", func() bool { return len(h.nodes[b].disk.ring.OwnersOf(0)) == 1 })
	h.nodes[b].FullSyncer.Behind(h.nodes[b].now(), 0, 0)
	h.until("it acts again", func() bool { return h.acts(b) })
	if h.nodes[b].FullSyncer.Stats.Rows == 0 {
		t.Fatal("it has taken nothing")
	}
}

// The remaining owner has a corrupt row. The other gives up its position, and loses power before it learns of the
// decision. It is then not in sync, but has the last good copy.
func TestAnOutOfSyncReplicaHandsOverTheLastGoodCopy(t *testing.T) {
	h := mover(t, func(c *Config) { compared(c); c.members, c.start = 2, 2 })
	b, x := h.owner(0), h.owner(1)
	h.do(b, opSet)
	h.advance(h.now + 500)
	h.syncAll()
	h.nodes[x].Mover.PauseUntil(1 << 60)
	h.leaving(b, x)
	h.until("both know", func() bool { return h.nodes[x].disk.ring.Epoch == h.nodes[b].disk.ring.Epoch })
	h.nodes[b].disk.do(change{kind: changeCorrupt, key: h.keys[0]})
	given := h.nodes[x].disk.ring.WithPositionsReleased(h.nodes[x].id, func(ring.Partition) bool { return true })
	h.crash(x, true)
	h.heap.drop(evBoot)
	h.nodes[b].adopt(given)
	h.bootAgain(h.nodes[x])
	h.until("it has gone", func() bool { return h.gone(x) })
	h.do(b, opGet)
}
