package sim

import (
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// withFallback is three owners and a member y that owns nothing.
func withFallback(t testing.TB) (h *history, y int) {
	h = mover(t, func(c *Config) { c.strict, c.hintMax, c.hintLate = false, 1<<20, 500 })
	a, y := h.owner(0), 3
	h.do(a, opSet)
	h.commands(a, "JOIN", func(m *ring.Map) (*ring.Map, error) { return m.Staged(h.nodes[y].member) })
	h.push(event{at: h.now + 10, kind: evJoin, node: y, bootID: h.nodes[y].bootID})
	h.until("it is a member", func() bool { return h.nodes[y].disk.ring != nil && h.nodes[a].session[y] != 0 })
	h.advance(h.now + 100)
	return h, y
}

// A fallback that is told to leave stays until it has delivered its hints.
func leavingWithAHint(t testing.TB) {
	h, y := withFallback(t)
	a, b, x := h.owner(0), h.owner(1), h.owner(2)
	h.lose = func(from, _ int, frame []byte) bool {
		return from == y && h.carries(frame, wire.MsgWrite, wire.MsgDurable)
	}
	h.part(a, b, 1000)
	h.part(a, x, 1000)
	h.do(a, opSet)
	h.advance(h.now + 1500)
	h.becomes(b, y, ring.Leaving)
	h.advance(h.now + 3000)
	h.holds()
	if !h.holdsHint(y) {
		t.Fatal("the fallback holds no hint")
	}
	h.lose = nil
	h.until("the fallback has left", func() bool { return !h.newest().Knows(h.nodes[y].id) })
}

func TestALeavingNodeDeliversItsHintsFirst(t *testing.T) { leavingWithAHint(t) }

// The only node that could take the position of a leaving owner is down.
func TestALeaveDuringAnOutageEndsWithAllCopies(t *testing.T) {
	for _, oldRelease := range []bool{false, true} {
		h := mover(t, func(c *Config) { compared(c); c.members, c.start, c.q = 4, 4, 4 })
		a, b := h.byID(h.newest().Owners[0][0]), h.byID(h.newest().Owners[0][1])
		down := slices.IndexFunc(h.nodes, func(n *node) bool { return h.newest().Position(0, n.id) < 0 })
		h.do(a, opSet)
		h.crash(down, false)
		h.heap.drop(evBoot)
		h.until("it knows that one is away", func() bool { return h.nodes[b].session[down] == 0 })
		h.commands(b, "LEAVE", func(m *ring.Map) (*ring.Map, error) {
			next, err := m.PlanState(h.nodes[a].id, h.away(b), ring.Leaving)
			if oldRelease {
				next.Next[0] = slices.DeleteFunc(next.Next[0], h.away(b))
			}
			return next, err
		})
		h.advance(h.now + 5000)
		if owners := h.newest().Owners[0]; !oldRelease && len(owners) != 3 {
			t.Fatalf("during the outage, the owners are %v", owners)
		}
		h.bootAgain(h.nodes[down])
		h.until("it has left, and the other serves", func() bool { return h.gone(a) && h.acts(down) })
		h.holds()
	}
}
