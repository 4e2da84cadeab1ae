package sim

import (
	"testing"

	"shoal/internal/wire"
)

// One owner adds an element of which no other hears for now, and then writes another key, of which they do. Who removes
// something else from the collection knows the later dot and not the earlier one: the element must stay.
func TestARemovalLeavesWhatItHasNotSeen(t *testing.T) { removedBesideANewElement(t) }

func removedBesideANewElement(t testing.TB) {
	h, added := newHalfAdded(t, "old", "new")
	h.finish(h.owner(0), h.onCollection(h.collectionAt(h.keys[0]).remove, h.keys[0]).with([]string{"old"}))
	h.ends("new=" + added.value)
}

// EXPIRE writes every element again. The value that somebody gives one of them at the same time is the newer one.
func TestAnExpiryMakesNoElementNewer(t *testing.T) { expiryBesideANewValue(t) }

func expiryBesideANewValue(t testing.TB) {
	h, changed := newHalfAdded(t, "f", "f")
	expire := h.newOp(opExpire, h.keys[0])
	expire.ttl = 1_000_000
	h.finish(h.owner(0), expire)
	h.ends("f=" + changed.value)
}

// newHalfAdded is a hash with an element that all owners have, and another, or another value of it, that the second
// alone has and the first cannot ask it for. A set was written after it, of which all have heard.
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

// ends wants the hash to hold one element when everybody has heard of everything.
func (h *history) ends(want string) {
	h.t.Helper()
	h.advance(h.now + 8000)
	op := h.finish(h.owner(1), h.showAll(h.keys[0]))
	if got := op.collection.shown(reply(&op.result)); len(got) != 1 || got[0] != want {
		h.t.Fatalf("the hash has %v, not %s", got, want)
	}
}
