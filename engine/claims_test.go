package engine

import (
	"fmt"
	"testing"
	"time"

	"shoal/internal/wire"
	"shoal/test/bubble"
	"shoal/test/quotafs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestAClaimCountsForAllStoresUntilTheDiskIsMeasured(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := quotafs.New(vfs.NewMem(), 1<<30)
		x := newThreaded(t, disk).create(2)
		a, b := x.stores[0], x.stores[1]
		measure := func(s *Store) {
			must(t, s.EndTick())
			x.now.Add(measureEvery)
			_, err := s.Maintain(1)
			must(t, err)
		}
		disk.LeaveFree(100 << 20)
		measure(a)
		if !a.Claim(60<<20) || b.Claim(60<<20) || b.Fits(60<<20) || !b.Fits(30<<20) {
			t.Error("a claim does not count for the other store, or counts twice")
		}
		measure(b)
		if b.Fits(60 << 20) {
			t.Error("another store has ended the claim")
		}
		measure(a)
		if !b.Claim(60 << 20) {
			t.Error("the claim has not ended")
		}
	})
}

// Clients had sent these writes before they learned that space is low.
func TestLargeWritesIntoTheReserveLeaveDeletionsPossible(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newSmallStore(t)
		x.fill(wire.SpaceLow)
		written := 0
		for ; x.Claim(2 * LargeWrite); written++ {
			x.wait(time.Second) // as a strong database does, between an entry and its rows
			set(t, x.Store, 0, fmt.Sprint("large", written), noise(written, LargeWrite), 0)
			x.tick()
		}
		x.wait(2 * time.Second)
		if written*LargeWrite < smallReserve/2 || x.Space() >= wire.SpaceForRemovals {
			t.Fatalf("after %d writes, the level is %d", written, x.Space())
		}
		for i := range written {
			must(t, x.Full())
			del(t, x.Store, fmt.Sprint("large", i))
		}
		x.deleteAllBut(10)
		x.wantFreed(4 << 20)
	})
}

// A checkpoint writes the log's records again, and the log cannot shrink before that.
func TestLargeWritesLeaveRoomForTheCheckpointOfTheLog(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const free, logged = 100 << 20, 40 << 20 // more than the workspace
		disk := quotafs.New(vfs.NewMem(), 1<<30)
		x := newThreaded(t, disk).create(1)
		s := x.stores[0]
		set(t, s, 0, "large", noise(1, logged), 0)
		must(t, s.EndTick())
		disk.LeaveFree(free)
		s.space.measure()
		usable := free + s.disk.reclaimer.workspace.Held()
		if room := s.Room(); room > usable-logged || room < usable-2*logged {
			t.Errorf("large writes may take %d of %d MiB", room>>20, usable>>20)
		}
	})
}

func TestGrowthIsAttributedOnlyToRecentClaims(t *testing.T) {
	var g grants
	g.add(0, 100)
	g.noteGrowth(1, 30)
	g.noteGrowth(2, -20)
	g.noteGrowth(grantLasts-1, 10)
	if g.used != 40 {
		t.Fatalf("%d bytes of growth are attributed to a recent claim", g.used)
	}
	g.noteGrowth(grantLasts, 10)
	g.add(grantLasts, 5)
	g.noteGrowth(grantLasts, 10)
	if g.used != 45 {
		t.Errorf("%d bytes are attributed after the first claim has lapsed", g.used)
	}
}
