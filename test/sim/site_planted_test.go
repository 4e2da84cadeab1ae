//go:build planted

package sim

import (
	"strings"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// Some checks promise less in a world with sites. Each must still find, in such a world, a bug that has nothing to do
// with sites.
func TestPlantedBugsAreFoundWithSites(t *testing.T) {
	defer func() { Planted = NoBug }()
	for _, x := range []struct {
		bug   Bug
		check string
		above uint64 // see searchAbove
	}{
		{ReadNotMerged, "stale read", 0},
		{NoReadRepair, "acknowledged by too few", 20},
		{LeaseHolderNotTold, "told behind a lease", 180},
		{PartialGroupMerged, "half of a write", 390},
		{GapsIgnored, "part of a transfer", 10},
		{BarrierSkipsClocks, "lost update", 0},
		{WaitersOrderedByArrival, "served out of order", 70},
		{ReadIgnoresLock, "half a transfer", 0},
		{DeadRowNotRevisited, "held back", 0},
		{CountMissesTTL, "TTL LOST", 30},
		{CountForgottenBySet, "revived by a TTL change", 0},
	} {
		if *onlyBug != 0 && x.bug != Bug(*onlyBug) {
			continue
		}
		Planted = x.bug
		base := siteSeeds + x.above
		if name := foundBy[x.bug]; name != "" {
			base += seedBase(name)
		}
		switch f := firstFailure(t, base); {
		case f == nil:
			t.Errorf("%-45s not found in %d seeds", x.bug, enough)
		case !strings.HasPrefix(f.Check, x.check):
			t.Errorf("%-45s found by another check than %q: %s", x.bug, x.check, f.Check)
		default:
			t.Logf("%-45s %5d seeds: %s", x.bug, f.Seed-base, f.Check)
		}
	}
}

// On a congested link, blocked clients get more time, and a read may see a part of another site's transaction.
func TestPlantedBugsAreFoundWithCongestedSites(t *testing.T) {
	defer func() { Planted = NoBug }()
	checks := map[Bug]string{WaitersNotToldOfWrites: "lost wakeup", PartialGroupMerged: "half of a write"}
	for bug, check := range checks {
		Planted = bug
		base := uint64(congestedSeeds)
		if name := foundBy[bug]; name != "" {
			base += seedBase(name)
		}
		if f := firstFailure(t, base); f == nil || !strings.HasPrefix(f.Check, check) {
			t.Errorf("%s: %v", bug, f)
		}
	}
}

// An element that has lapsed needs no hint once its row is collected. Other hints of expiring keys are still checked.
func TestAHintDeletedEarlyIsFoundAmongExpiringKeys(t *testing.T) {
	defer func() { Planted = NoBug }()
	for _, Planted = range []Bug{HintDeletedOnAck, HintDeletedAfterOne} {
		f := firstFailure(t, siteSeeds+seedBase("expiries"))
		if f == nil || !strings.HasPrefix(f.Check, "hint deleted early") {
			t.Errorf("%s: %v", Planted, f)
		}
	}
}

// Sites get the time that a long log needs to cross. Replicas that stay different are still found.
func TestReplicasThatStayDifferentAreFoundBehindLongLogs(t *testing.T) {
	defer func() { Planted = NoBug }()
	Planted = FarClockAdopted
	if f, _, _ := Run(siteSeeds+seedBase("renames")+1, nil); f == nil || !strings.HasPrefix(f.Check, "not equal") {
		t.Errorf("%s: %v", Planted, f)
	}
}

// The repair of a corrupt row may omit expired elements. The loss of a live one is still found in such worlds.
func TestADroppedElementIsFoundAmongExpiringAndCorruptRows(t *testing.T) {
	defer func() { Planted = NoBug }()
	for bug, n := range map[Bug]uint64{LastWriterWins: 8, EntryAppendedOverAnyRow: 70} {
		Planted = bug
		seed := siteSeeds + seedBase("expiries") + n
		if configureSeed(seed, newRandom(seed)).corruptions == 0 {
			t.Errorf("the world %d has no corruption", n)
		}
		if f, _, _ := Run(seed, nil); f == nil || !strings.HasPrefix(f.Check, "dropped unseen") {
			t.Errorf("%s: %v", bug, f)
		}
	}
}

// The loss of a majority excuses only a site that has kept no copy of a write.
func TestAStaleReadIsFoundAfterAForcedMapWithSites(t *testing.T) {
	defer func() { Planted = NoBug }()
	Planted = ReadNotMerged
	if said := witnessed(t, forcedWithOneCopyInTheSite); !strings.Contains(said, "stale read") {
		t.Errorf("the history says %q", said)
	}
}

// The home site may lack a part of another site's transaction, but not of its own.
func TestHalfOfAWriteIsFoundInTheHomeSite(t *testing.T) {
	defer func() { Planted = NoBug }()
	Planted = PartialGroupMerged
	said := witnessed(t, func(t testing.TB) {
		h, home, _ := twoSites(t, ring.ByCommand, func(c *Config) {
			c.keys, c.clients, c.pairs, c.appends = 2, 1, true, true
		})
		h.losing(func(from, _ int, k wire.Kind) bool {
			return from == home[0] && (k == wire.MsgWriteAll || k == wire.MsgEntries || k == wire.MsgSynced)
		}, func() {
			h.start(home[0], h.both(opSet))
			h.advance(h.now + 1100)
			h.finish(home[0], h.newOp(opGet, pairA))
			h.crash(home[0], false)
		})
		h.advance(h.now + 1000)
		read := h.finish(home[1], h.both(opGet))
		read.client, h.cfg.faults = &client{}, true
		h.pairs.ended(read)
		if h.broken != nil {
			t.Fatal(h.broken.Check)
		}
	})
	if !strings.Contains(said, "half of a write: op") {
		t.Errorf("the history says %q", said)
	}
}
