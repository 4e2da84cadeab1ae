package sim

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// behindTheOtherSite returns two sites whose home owners all need a full sync, once the first has ended its own.
func behindTheOtherSite(t *testing.T) (h *history, home []int) {
	h, home, away := twoSites(t, ring.ByCommand)
	h.separate(2000, home...)
	h.do(away[0], opSet)
	h.advance(h.now + 500)
	for _, n := range away {
		h.trimAt(h.nodes[n], 0, func(causal.Actor) bool { return true })
	}
	h.until("the first owner has begun its full sync", func() bool { return h.nodes[home[0]].FullSyncer.Syncing(0) })
	return h, home
}

// whileNotInSync calls run while an owner gets no answer to its incremental syncs.
func (h *history) whileNotInSync(owner int, run func()) {
	h.losing(func(_, to int, k wire.Kind) bool { return to == owner && k == wire.MsgSynced }, run)
}

// A vote needs two owners that are in sync, and an owner in a full sync cannot help another to become so.
func TestAFullSyncAwaitsTheOwnerThatHasEndedOne(t *testing.T) {
	h, home := behindTheOtherSite(t)
	outOfSync := func(n int) bool { return !h.nodes[n].Syncer.InSync(0) }
	await := func(what string, is func() bool) {
		h.until(what, func() bool {
			if voters := slices.DeleteFunc(slices.Clone(home), outOfSync); len(voters) < 2 {
				t.Fatalf("only %d owners in the site are in sync", len(voters))
			}
			return is()
		})
	}
	h.whileNotInSync(home[0], func() {
		end := h.now + 3000
		await("the time has passed", func() bool { return h.now >= end })
	})
	began := h.now
	await("all owners have the value", func() bool {
		return !slices.ContainsFunc(home, func(n int) bool { return h.bytesAt(n) == 0 || outOfSync(n) })
	})
	if took := h.now - began; took > 4000 {
		t.Fatalf("the other turns took %d ms", took)
	}
}

func TestAFullSyncDoesNotAwaitAnotherOwnerForever(t *testing.T) {
	h, home := behindTheOtherSite(t)
	h.whileNotInSync(home[0], func() {
		h.advance(h.now + 60_000)
		if h.bytesAt(home[1])+h.bytesAt(home[2]) == 0 {
			t.Fatal("no other owner has taken its full sync")
		}
	})
}
