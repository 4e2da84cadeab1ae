package sim

import (
	"testing"

	"shoal/handoff"
	"shoal/ring"
)

// busyPartition returns a history in which a round trip takes long enough for several writes, while a sync answer and a
// range of a full sync have room for two.
func busyPartition(t testing.TB, keys int) *history {
	return mover(t, func(c *Config) {
		compared(c)
		c.keys, c.entries, c.latency, c.contexts = keys, 2, 20, false
	})
}

// writesUntil has a node write the keys in turn, one every 4 ms, until a condition holds. It allows 6 s for that.
func (h *history) writesUntil(at int, what string, is func() bool) {
	h.t.Helper()
	for limit := h.now + 6000; !is(); h.advance(h.now + 4) {
		h.holds()
		if h.now > limit {
			h.t.Fatalf("not within 6 s: %s; %s", what, h.lists(h.newest()))
		}
		h.start(at, h.newOp(opSet, h.keys[len(h.ops)%len(h.keys)]))
	}
}

// replacedUnderLoad has one node join and another leave while the partition is written to without a pause.
func (h *history) replacedUnderLoad() {
	h.t.Helper()
	a, x, y := h.owner(0), h.owner(2), 3
	start := h.now
	h.writesUntil(a, "the load has run", func() bool { return h.now > start+1000 })
	h.nodes[y].Mover.PauseUntil(1 << 60)
	h.joins(a, y)
	h.leaving(a, x)
	h.writesUntil(a, "the learner has started", func() bool { return h.nodes[y].disk.live[0] != nil })
	h.nodes[y].Mover.PauseUntil(0)
	h.writesUntil(a, "the learner serves", func() bool { return h.acts(y) })
}

func learnerBesideBusyKeys(t testing.TB) { busyPartition(t, 20).replacedUnderLoad() }

func TestAMoveFinishesBesideABusySlot(t *testing.T) { learnerBesideBusyKeys(t) }

// Every write creates a key, so the partition grows faster than the rate limit lets a full sync copy it.
func fullSyncBesideNewKeys(t testing.TB) { busyPartition(t, 2000).replacedUnderLoad() }

func TestAFullSyncFinishesBesideAGrowingSlot(t *testing.T) { fullSyncBesideNewKeys(t) }

// Scanning the retired replica would take longer than writesUntil allows. Its comparison is skipped, as it is when the
// owners are thousands of writes ahead.
func TestALargeRetiredReplicaIsDeletedWithoutAScan(t *testing.T) {
	h := busyPartition(t, 5000)
	a, x := h.owner(0), h.nodes[h.owner(2)]
	cfg := x.settings().Leave
	cfg.Self = x.id
	x.Leaver = handoff.NewLeaver(cfg, x.disk, x.Syncer.PeerClocks(),
		func(ring.Partition, ring.NodeID) bool { return true })
	x.Mover = handoff.NewMover(x.id, ring.Span{}, x.settings().Settle, x.disk, x.Syncer, x.Leaver)
	x.ListParts()
	for _, n := range h.nodes {
		if n != x {
			x.Leaver.Up(h.now, n.id)
		}
	}
	h.replacedUnderLoad()
	h.writesUntil(a, "the retired replica is deleted", func() bool { return x.disk.live[0] == nil })
}
