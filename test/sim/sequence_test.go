package sim

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// In these histories one client runs operations in sequence, while the link between a key's first two owners is cut and
// everything else is healthy. Both owners may coordinate, each with the third.

// newCutLink returns a history in which all owners have "one", and the second owner has written "two" after the cut.
// Both writes were acknowledged. The clocks of the first two owners differ by the given ms.
func newCutLink(t testing.TB, apart int64) (h *history, two *operation) {
	h = newHistory(t, func(c *Config) { c.keys, c.sequence, c.taken = 1, true, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.nodes[a].offset, h.nodes[b].offset, h.nodes[c].offset = -apart/2, apart/2, 0
	h.do(a, opSet)
	h.advance(h.now + 50)
	h.part(a, b, 2000)
	h.lost(a, wire.MsgSynced) // it would find "two" by itself soon
	return h, h.do(b, opSet)
}

// healed restores the link, and lets the replicas converge.
func (h *history) healed() {
	h.lose = nil
	h.advance(h.now + 3000)
	h.pullAll()
}

func (h *history) shows(value string) {
	h.t.Helper()
	for i := range h.nodes {
		if r := h.do(i, opGet); string(r.result.Value) != value {
			h.t.Fatalf("GET on node %d answers %q instead of %q", i, r.result.Value, value)
		}
	}
}

func TestADeleteSeesAnotherOwnersWrite(t *testing.T) {
	h, _ := newCutLink(t, 0)
	if r := h.do(h.owner(0), opDel); r.result.Int != 1 {
		t.Fatal("nothing was deleted")
	}
	h.shows("")
	h.healed()
	h.shows("")
}

func TestAnExpireSeesAnotherOwnersWrite(t *testing.T) {
	h, two := newCutLink(t, 0)
	expire := h.newOp(opExpire, h.keys[0])
	expire.ttl = hour
	h.finish(h.owner(0), expire)
	h.shows(two.value)
	h.healed()
	h.shows(two.value)
	if r := h.do(h.owner(1), opTTL); r.result.Int <= 0 {
		t.Fatalf("TTL answers %d", r.result.Int)
	}
}

func TestADeletedKeyIsNotDeletedTwice(t *testing.T) {
	h, _ := newCutLink(t, 0)
	h.do(h.owner(1), opDel)
	if r := h.do(h.owner(0), opDel); r.result.Int != 0 {
		t.Fatal("deleted twice")
	}
}

// The first owner writes on its own row alone. The third reports that it held a value which the write had not seen, so
// the first writes again over both. The clock of the earlier writer is ahead, and must not decide.
func TestASetReplacesAnotherOwnersWrite(t *testing.T) {
	h, _ := newCutLink(t, 400)
	three := h.do(h.owner(0), opSet)
	if len(three.facts) != 2 {
		t.Fatalf("written %d times", len(three.facts))
	}
	h.shows(three.value)
	h.healed()
	h.shows(three.value)
}

// The same holds if the owner that finds the earlier value is the one that forwarded the write. Its copy is the second
// one, and the coordinator has already finished.
func TestAForwardedSetReplacesAnotherOwnersWrite(t *testing.T) {
	h, _ := newCutLink(t, 400)
	three := h.do(h.owner(2), opSet)
	if len(three.facts) != 2 {
		t.Fatalf("written %d times", len(three.facts))
	}
	h.shows(three.value)
	h.healed()
	h.shows(three.value)
}

// A SET is retried only while its first attempt is still live. A client that has read and deleted that value must not
// see it again.
func TestASetIsNotWrittenAgainOnceItWasDeleted(t *testing.T) {
	h, _ := newCutLink(t, 400)
	h.sequence = nil // two clients
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.slow(c, a, 300) // the news that a copy met "two" take their time
	three := h.begin(a, opSet)
	for len(three.facts) == 0 || h.nodes[c].disk.live[0].rows[h.keys[0]].Find(three.facts[0].dot) == nil {
		h.advance(h.now + 1)
	}
	h.do(b, opDel)
	h.advance(h.now + 900)
	h.holds()
	if !three.done || len(three.facts) != 1 {
		t.Fatalf("done %v, written %d times", three.done, len(three.facts))
	}
	h.shows("")
}

// After a pause, a node finds its connections closed, and reconnects to non-owners before it reaches the key's other
// owners. It must not consider those down: it waits for them, and answers correctly.
func TestANodeThatWasPausedWaitsForTheOthers(t *testing.T) {
	h := newHistory(t, func(c *Config) {
		c.members, c.strict, c.sequence, c.hintMax, c.hintLate = 5, false, true, 1<<20, 500
	})
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.freeze(h.nodes[c], 3000)
	h.do(a, opSet)
	h.advance(h.now + 2000)
	for _, peer := range []int{a, b} {
		h.cutLink(h.nodes[c], h.nodes[peer], h.nodes[c].frozen+400, 0)
	}
	h.advance(h.nodes[c].frozen + 200)
	if r := h.do(c, opDel); r.result.Int != 1 {
		t.Fatal("the key is there, and DEL answers 0")
	}
	h.shows("")
}

// Like a key, an element of a collection takes the later of two writes, whichever owners coordinated them and whichever
// clock is ahead. That also holds for large collections, which are replicated by deltas.
func TestAnElementReplacesAnotherOwnersWrite(t *testing.T) {
	for _, grown := range []bool{false, true} {
		for key := range 3 { // a hash, a set, a sorted set
			for at := range 3 {
				h := newHistory(t, func(c *Config) { c.keys, c.elements, c.grown, c.taken = 3, true, grown, true })
				as, a, b := h.collectionAt(h.keys[key]), h.owner(0), h.owner(1)
				h.nodes[a].offset, h.nodes[b].offset = -200, 200
				put := func(at int) *operation {
					op := h.onCollection(as.add, h.keys[key])
					return h.finish(at, op.with(as.put("f", op.value)))
				}
				put(a)
				h.advance(h.now + 50)
				h.part(a, b, 2000)
				h.lost(a, wire.MsgSynced)
				put(b)
				three := put(h.owner(at))
				h.showsElement(key, three)
				h.healed()
				h.showsElement(key, three)
			}
		}
	}
}

// showsElement checks that every node returns the last value of the only element.
func (h *history) showsElement(key int, last *operation) {
	h.t.Helper()
	as, want := h.collectionAt(h.keys[key]), "f"
	for i := range h.nodes {
		op := h.showAll(h.keys[key])
		switch as.kind {
		case causal.KindHash:
			want = "f=" + last.value
		case causal.KindSortedSet:
			op = h.onCollection(types.Named("zscore"), h.keys[key]).with([]string{"f"})
			want = last.value[1:]
		}
		h.finish(i, op)
		got := strings.Trim(string(types.AppendTree(nil, op.result.Value, 2)), "\r\n")
		if as.kind != causal.KindSortedSet {
			got = strings.Join(as.shown(reply(&op.result)), " ")
		} else if _, score, ok := strings.Cut(got, "\r\n"); ok {
			got = score
		}
		if got != want {
			h.t.Fatalf("node %d shows %q instead of %q", i, got, want)
		}
	}
}

// The first owner writes an element, and its copies are lost with the connections. After reconnecting, it merges the
// others' earlier writes, and only then sends its own. That row does not show that the write had not seen all of it.
func TestAnElementIsRewrittenAfterASiblingJoinsItsRow(t *testing.T) {
	for _, grown := range []bool{false, true} {
		metOnItsOwnRow(t, grown)
	}
}

func metOnItsOwnRow(t *testing.T, grown bool) {
	h := newHistory(t, func(c *Config) { c.elements, c.grown = true, grown })
	as, a, b, c := h.collectionAt(h.keys[0]), h.owner(0), h.owner(1), h.owner(2)
	h.nodes[a].offset, h.nodes[b].offset = -200, 200
	put := func() *operation {
		op := h.onCollection(as.add, h.keys[0])
		return op.with(as.put("f", op.value))
	}
	h.finish(a, put())
	h.advance(h.now + 50)
	h.part(a, b, 5000)
	h.lost(a, wire.MsgSynced, wire.MsgWrite)
	h.finish(b, put())
	h.lost(c, wire.MsgWrite)
	three := put()
	h.start(a, three)
	h.advance(h.now + 20)
	h.part(a, c, 100)
	h.lose = nil
	h.advance(h.now + 900)
	h.holds()
	if !three.done || three.status != wire.OK {
		t.Fatalf("done %v, status %d", three.done, three.status)
	}
	h.showsElement(0, three)
}
