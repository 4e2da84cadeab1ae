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
