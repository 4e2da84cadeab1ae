package sim

import (
	"fmt"
	"testing"

	"shoal/internal/wire"
)

// occupyJobs keeps a node's job queue busy for a time, as the full syncs and comparisons after a join do.
func (h *history) occupyJobs(node int, ms int64) {
	until := h.now + ms
	h.nodes[node].Jobs.Add(wire.Job{Run: func() {}, Done: func(int64, error) bool { return h.now < until }})
}

// newHeavyHistory makes a world in which the hash {k}from is heavy, and deadlines can be extended.
func newHeavyHistory(t *testing.T) *history {
	h := newHistoryOfSeed(t, seedBase("commands"), func(c *Config) {
		c.contexts, c.grown, c.heavy, c.waits = false, true, 1, true
	})
	h.keys = []string{"{k}from", "{k}to"}
	h.finish(h.owner(0), h.newCommand("hset", "{k}from", "f", "1", "g", "2", "h", "3"))
	h.advance(h.now + 500)
	return h
}

func TestAHeavyWriteWaitsForItsJobs(t *testing.T) {
	for name, busy := range map[string][]int{"the coordinator": {0}, "the other owners": {1, 2}} {
		for client := range 2 {
			t.Run(fmt.Sprint(name, ", client at owner ", client), func(t *testing.T) {
				h := newHeavyHistory(t)
				for _, i := range busy {
					h.occupyJobs(h.owner(i), 2500)
				}
				began := h.now
				h.finish(h.owner(client), h.newCommand("copy", "{k}from", "{k}to", "replace"))
				if h.now-began < 2500 {
					t.Errorf("the write has ended after %d ms, without a job", h.now-began)
				}
			})
		}
	}
}

// A pause moves the coordinator's own deadline, but not that of the node which has forwarded the write.
func TestAPausedCoordinatorKeepsItsForwarderWaiting(t *testing.T) {
	h := newHeavyHistory(t)
	h.occupyJobs(h.owner(0), 2500)
	op := h.newCommand("copy", "{k}from", "{k}to", "replace")
	h.start(h.owner(1), op)
	h.advance(h.now + 400)
	h.nodes[h.owner(0)].Coord.Paused(1500)
	h.until("the write has ended", func() bool { return op.done })
	if op.status != wire.OK {
		t.Errorf("the write has the status %d", op.status)
	}
}

func TestAWriteDoesNotWaitForAJobForever(t *testing.T) {
	h := newHeavyHistory(t)
	h.occupyJobs(h.owner(0), 1<<30)
	op := h.newCommand("copy", "{k}from", "{k}to", "replace")
	h.start(h.owner(0), op)
	h.advance(h.now + 65_000)
	if !op.done || op.status != wire.Uncertain {
		t.Errorf("done: %v, with the status %d", op.done, op.status)
	}
}

// The coordinator has missed a heavy write, and the sync that brings it waits for a job at the other owners.
func TestAWriteWaitsForTheSyncOfAHeavyRow(t *testing.T) {
	for _, call := range [][]string{{"hdel", "{k}to", "f"}, {"copy", "{k}from", "{k}to", "replace"}} {
		t.Run(call[0], func(t *testing.T) {
			h := newHeavyHistory(t)
			a, b, c := h.owner(0), h.owner(1), h.owner(2)
			h.part(a, b, 1200)
			h.part(a, c, 1200)
			h.advance(h.now + 600)
			h.finish(b, h.newCommand("copy", "{k}from", "{k}to", "replace"))
			h.advance(h.now + 300)
			h.occupyJobs(b, 3000)
			h.occupyJobs(c, 3000)
			h.until("the owners are connected", func() bool { return h.nodes[a].Syncer.PeerClocks().AllConnected(0) })
			if got := h.finish(a, h.newCommand(call[0], call[1:]...)).result.Int; got != 1 {
				t.Errorf("the reply is %d", got)
			}
		})
	}
}
