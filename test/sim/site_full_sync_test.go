package sim

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// outlastLogs writes in one site while it is cut off from the other, and trims its logs.
func (h *history) outlastLogs(site, other []int) {
	for _, a := range site {
		for _, b := range other {
			h.part(a, b, 2000)
		}
	}
	h.do(site[0], opSet)
	h.advance(h.now + 500)
	for _, n := range site {
		h.trimAt(h.nodes[n], 0, func(causal.Actor) bool { return true })
	}
}

func (h *history) hadFullSync(n int) bool { return h.nodes[n].FullSyncer.Stats.Finished > 0 }

// The first owner is slow to sync from the others, as it is behind the requests of many partitions.
func TestTwoOwnersVoteWhileASiteTakesFullSyncs(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand)
	h.outlastLogs(away, home)
	outOfSync := func(n int) bool { return !h.nodes[n].Syncer.InSync(0) }
	lost := func(_, to int, k wire.Kind) bool { return to == home[0] && k == wire.MsgSynced && h.hadFullSync(to) }
	h.losing(lost, func() {
		h.until("all owners have had their turns", func() bool {
			if voters := slices.DeleteFunc(slices.Clone(home), outOfSync); len(voters) < 2 {
				t.Fatalf("only %d owners in the site are in sync", len(voters))
			}
			return h.hadFullSync(home[0]) && h.hadFullSync(home[1]) && h.hadFullSync(home[2])
		})
	})
}

func TestASiteWithAnOwnerDownServesAfterItsFullSyncs(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand, func(c *Config) { c.strict = true })
	h.separate(600_000, home[2])
	h.outlastLogs(away, home[:2])
	h.until("both owners have had their turns", func() bool { return h.hadFullSync(home[0]) && h.hadFullSync(home[1]) })
	h.advance(h.now + 500)
	if !h.do(home[1], opGet).result.Found() {
		t.Fatal("the home site lacks the value")
	}
	h.finish(home[1], h.command("del"))
	if !h.finish(home[1], h.lock()).won() {
		t.Fatal("the lock is not granted")
	}
}

// The owner that is down may have the only other copy of a write that the restarted one has acknowledged.
func TestAFullSyncFromAnotherSiteDoesNotMakeUpForALoss(t *testing.T) {
	h, home, away := twoSites(t, ring.ByCommand)
	h.separate(600_000, home[2])
	h.crash(home[0], true)
	h.outlastLogs(away, home[:2])
	h.until("the owner has had a full sync", func() bool { return h.hadFullSync(home[0]) })
	if h.nodes[home[0]].Syncer.InSync(0) {
		t.Fatal("the owner is in sync")
	}
}
