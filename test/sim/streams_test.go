package sim

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/wire"
)

// futureMs is ahead of every clock. After an entry with this time, "*" stays in one millisecond, as it does when two
// coordinators add entries at the same moment.
const futureMs = "9000000000000"

// streamOp creates a command in which "KEY" stands for the only key.
func (h *history) streamOp(command string) *operation {
	words := strings.Fields(strings.Replace(command, "KEY", h.keys[0], 1))
	return h.newCommand(words[0], words[1:]...)
}

// onStream runs a command at a node, and returns the strings and numbers of its reply.
func (h *history) onStream(at int, command string) []string {
	h.t.Helper()
	return linesOf(&h.finish(at, h.streamOp(command)).result)
}

// separate partitions the nodes of one side from all others for a time.
func (h *history) separate(ms int64, side ...int) {
	for _, a := range side {
		for b := range h.nodes {
			if !slices.Contains(side, b) {
				h.part(a, b, ms)
			}
		}
	}
}

// fiveNodes is a history with two fallbacks, so that both sides of a network partition can write.
func fiveNodes(t testing.TB) (h *history, fallback int) {
	h = newHistory(t, func(c *Config) {
		c.members, c.strict, c.contexts, c.hintMax, c.hintLate = 5, false, false, 1<<20, 500
	})
	for slices.Contains(h.ownersOf(h.keys[0]), h.nodes[fallback]) {
		fallback++
	}
	return h, fallback
}

// A consumer deletes the entry that it has processed. That must not delete an entry of the other side.
func twinStreamIDs(t testing.TB) {
	for _, id := range []string{"*", futureMs + "-*"} {
		h, fallback := fiveNodes(t)
		a, b := h.owner(0), h.owner(1)
		h.onStream(a, "xadd KEY "+futureMs+"-0 job old")
		h.onStream(a, "xgroup|create KEY g $")
		h.advance(h.now + 100)
		h.separate(3000, a, fallback)
		h.advance(h.now + 1000)
		h.onStream(a, "xadd KEY "+id+" job left")
		h.onStream(b, "xadd KEY "+id+" job right")
		h.advance(h.now + 4000)
		var jobs []string
		for range 2 {
			if reply := h.onStream(a, "xreadgroup group g x count 1 streams KEY >"); len(reply) == 4 {
				jobs = append(jobs, reply[3])
				h.onStream(a, "xdel KEY "+reply[1])
			}
		}
		slices.Sort(jobs)
		if !slices.Equal(jobs, []string{"left", "right"}) {
			t.Fatalf("XADD %s: the consumer got %q", id, jobs)
		}
	}
}

func TestBothSidesGenerateDifferentStreamIDs(t *testing.T) { twinStreamIDs(t) }

// The first owner has not heard of the map that replaced it, so two nodes consider themselves the first owner.
func twoFirstOwners(t testing.TB) {
	h := mover(t, func(c *Config) { c.contexts = false })
	x, a, b, y := h.owner(0), h.owner(1), h.owner(2), 3
	h.onStream(a, "xadd KEY "+futureMs+"-0 job old")
	h.joins(a, y)
	h.leaves(a, x, y)
	for _, n := range []int{a, b, y} {
		h.slow(n, x, 600)
	}
	h.nodes[y].Mover.PauseUntil(0)
	h.until("the position is taken", func() bool { return h.acts(y) })
	first := h.owner(0)
	fresh := h.onStream(first, "xadd KEY * job new")[0]
	if h.nodes[x].disk.ring.Position(0, h.nodes[x].id) != 0 {
		t.Fatal("the former first owner has the new map already")
	}
	if stale := h.onStream(x, "xadd KEY * job stale")[0]; stale == fresh {
		t.Fatalf("both first owners generated %s", fresh)
	}
	h.until("the first owner is the only one", func() bool { return h.nodes[first].Syncer.Succession.SoleFirst(0) })
	if id := h.onStream(first, "xadd KEY 9000000000001-* job next")[0]; id != "9000000000001-0" {
		t.Fatalf("the ID after the ring change is %s", id)
	}
}

func TestTwoFirstOwnersGenerateDifferentStreamIDs(t *testing.T) { twoFirstOwners(t) }

// missedEntry returns a history in which the first owner lacks the acknowledged entry 5-0, and does not know that. The
// second owner wrote it during a network partition, and can reach only the third owner since.
func missedEntry(t testing.TB) *history {
	h, fallback := fiveNodes(t)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.onStream(a, "xadd KEY 1-0 job old")
	h.advance(h.now + 100)
	h.separate(2000, b, fallback)
	h.part(a, b, 60_000)
	h.part(a, fallback, 60_000)
	h.advance(h.now + 1000)
	h.onStream(b, "xadd KEY 5-0 job missed")
	h.advance(h.now + 3000)
	if h.nodes[a].disk.live[0].Clock.Covers(&h.nodes[c].disk.live[0].Clock) {
		t.Fatal("the first owner lacks nothing that the third has")
	}
	return h
}

func trimmedOverAMissedEntry(t testing.TB) {
	for _, trim := range []string{"maxlen 1", "maxlen = 1", "minid 6"} {
		h := missedEntry(t)
		h.onStream(h.owner(0), "xadd KEY "+trim+" * job new")
		if n := h.onStream(h.owner(0), "xlen KEY")[0]; n != "1" {
			t.Fatalf("XADD %s left %s entries", trim, n)
		}
	}
}

func TestAnExactTrimSeesAcknowledgedEntries(t *testing.T) { trimmedOverAMissedEntry(t) }

func TestAnExplicitStreamIDFollowsAcknowledgedEntries(t *testing.T) {
	for _, id := range []string{"5-0", "4-*"} {
		h := missedEntry(t)
		op := h.streamOp("xadd KEY " + id + " job new")
		h.start(h.owner(0), op)
		h.until("XADD is answered", func() bool { return op.done })
		if op.status != wire.Failed || !strings.Contains(op.result.Err, "equal or smaller") {
			t.Errorf("XADD %s: status %d, %q", id, op.status, op.result.Value)
		}
	}
}

func TestAnApproximateTrimReadsNoQuorum(t *testing.T) {
	h, _ := fiveNodes(t)
	a := h.owner(0)
	for _, trim := range []string{"", "maxlen ~ 1", "minid ~ 6"} {
		h.onStream(a, "xadd KEY "+trim+" * job new")
	}
	if n := h.nodes[a].Coord.Stats.ReadFirst; n != 0 {
		t.Fatalf("%d quorum reads", n)
	}
}

// The other side's entry has an ID below the one at which the group began, and is delivered all the same.
func TestAGroupGetsEntriesConcurrentWithItsCreation(t *testing.T) {
	h, fallback := fiveNodes(t)
	a, b := h.owner(0), h.owner(1)
	h.onStream(a, "xadd KEY 1-* job old")
	h.advance(h.now + 100)
	h.separate(3000, a, fallback)
	h.advance(h.now + 1000)
	h.onStream(b, "xadd KEY 1-* job before")
	h.onStream(b, "xgroup|create KEY g $")
	h.onStream(a, "xadd KEY 1-* job after")
	h.advance(h.now + 4000)
	if reply := h.onStream(b, "xreadgroup group g x streams KEY >"); len(reply) != 4 || reply[3] != "after" {
		t.Fatalf("the group got %q", reply)
	}
}
