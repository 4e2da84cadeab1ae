package sim

import (
	"testing"

	"shoal/internal/wire"
)

// One owner adds an element that the others miss, and then writes another key, which they receive. An owner that
// removes a different element knows the later dot but not the earlier one, and must keep the added element.
func TestARemovalKeepsUnseenElements(t *testing.T) { removedBesideANewElement(t) }

func removedBesideANewElement(t testing.TB) {
	h, added := newHalfAdded(t, "old", "new")
	h.finish(h.owner(0), h.onCollection(h.collectionAt(h.keys[0]).remove, h.keys[0]).with([]string{"old"}))
	h.ends("new=" + added.value)
}

// EXPIRE rewrites every element. A value that is concurrently written to one of them must be the newer one.
func TestAnExpiryMakesNoElementNewer(t *testing.T) { expiryBesideANewValue(t) }

func expiryBesideANewValue(t testing.TB) {
	h, changed := newHalfAdded(t, "f", "f")
	expire := h.newOp(opExpire, h.keys[0])
	expire.ttl = 1_000_000
	h.finish(h.owner(0), expire)
	h.ends("f=" + changed.value)
}

// newHalfAdded returns a history with a hash of one element that all owners have. Only the second owner has another
// element, or another value of the first, and the first owner cannot fetch it. All owners have a set that was written
// later.
func newHalfAdded(t testing.TB, there, then string) (h *history, added *operation) {
	h = newHistory(t, func(c *Config) { c.keys = 2 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	put := func(key, name string) *operation {
		as := h.collectionAt(key)
		op := h.onCollection(as.add, key)
		return op.with(as.put(name, op.value))
	}
	h.finish(a, put(h.keys[0], there))
	h.part(a, b, 4000)
	h.lost(c, wire.MsgWrite)
	added = put(h.keys[0], then)
	h.start(b, added)
	h.advance(h.now + 20)
	h.lose = nil
	h.finish(b, put(h.keys[1], "x"))
	h.finish(a, h.showAll(h.keys[1]))
	return h, added
}

// ends checks that the hash has one element after all writes are replicated.
func (h *history) ends(want string) {
	h.t.Helper()
	h.advance(h.now + 8000)
	op := h.finish(h.owner(1), h.showAll(h.keys[0]))
	if got := op.collection.shown(reply(&op.result)); len(got) != 1 || got[0] != want {
		h.t.Fatalf("the hash has %v, not %s", got, want)
	}
}
