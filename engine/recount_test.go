package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/bubble"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// awaitRecounts maintains a store until no counts are stale.
func awaitRecounts(t testing.TB, s *Store) {
	t.Helper()
	for more := true; more; runtime.Gosched() {
		var err error
		more, err = s.Maintain(256)
		must(t, errors.Join(err, s.EndTick()))
		for _, r := range s.replicas.all() {
			more = more || r.counts.stale
		}
	}
}

// agreesWithRecount compares every counter of a partition with the rows, at the time that the counts have reached.
func agreesWithRecount(t testing.TB, s *Store, p ring.Partition) {
	t.Helper()
	r, want := s.replicas.of(p), counts{}
	from := format.AppendSlot(nil, format.SpaceData, p, 0)
	must(t, s.rows.Scan(r.rows, from, endOf(p), func(name []byte, row causal.Row, err error) bool {
		if err != nil {
			return true
		}
		var value []byte
		if !row.HasTrees() {
			value = row.Append(make([]byte, format.SealSize))
		}
		size := rows.StoredSize(row, value)
		sum := r.summarize(name, row, size)
		want.rows, want.bytes = want.rows+1, want.bytes+int64(len(name)+size)
		if sum.inert {
			want.inert++
		}
		if sum.values == 0 && sum.tombstones > 0 {
			want.tombstones++
		}
		if sum.until > s.stats.settled {
			want.data += sum.bytes
			want.count(sum.until, 1)
		}
		return true
	}))
	for i, n := range r.counts.scalars() {
		if *n != *want.scalars()[i] {
			t.Fatalf("counted %+v, but the rows say %+v", r.counts, want)
		}
	}
}

// Writes, expiries and flushes go on while stale counts are counted again.
func TestARecountBesideWritesIsExact(t *testing.T) {
	for seed := range uint64(repeats(10, 3)) {
		rng, now := rand.New(rand.NewPCG(seed, 3)), int64(1000)
		o := countingOptions(vfs.NewMem(), &now)
		tiny(&o)
		s := mustOpen(t, o)
		must(t, s.Create(0))
		for range 5 {
			for i := range 200 {
				if c := &s.replicas.of(0).counts; i == 150 {
					c.lasting++
					c.doubt()
				}
				if i == 150+int(seed) {
					_, err := s.Maintain(1)
					must(t, err)
				}
				step(t, s, rng, now)
				set(t, s, 0, fmt.Sprint("session", rng.IntN(300)), string(make([]byte, 900)), now+rng.Int64N(400))
				now += int64(rng.IntN(3))
				s.Expire(now)
				must(t, s.EndTick())
			}
			awaitRecounts(t, s)
			checkCounts(t, s, 0, now)
		}
		checkCounts(t, s, 0, now+500)
		must(t, s.Close())
	}
}

func TestReplacingAnUnreadableRowKeepsTheCounts(t *testing.T) {
	now := int64(1000)
	o := countingOptions(vfs.NewMem(), &now)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for i := range 10 {
		set(t, s, 0, fmt.Sprint("key", i), "v", 2000)
	}
	must(t, closeSpilled(s))
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Corrupt(refOf(0, "key3")))
	must(t, s.Corrupt(refOf(0, "key4")))
	for _, key := range []string{"key3", "key4"} {
		s.Put(refOf(0, key), stringRow(s, 0, "repaired"), nil)
		awaitRecounts(t, s)
		agreesWithRecount(t, s, 0)
	}
	now = 2000
	if n := s.Count(0, now); n != 2 {
		t.Errorf("%d keys", n)
	}
}

func TestARecountPrefersARowInMemoryToItsCorruptCopy(t *testing.T) {
	x := newPagedStore(t, ring.Level3, 64<<20)
	set(t, x.Store, 0, "key", "v", 0)
	x.checkpointAll()
	x.spoil(string(format.AppendRow(nil, refOf(0, "key"))))
	x.replicas.of(0).counts.doubt()
	awaitRecounts(t, x.Store)
	if n := x.Count(0, 0); n != 1 {
		t.Errorf("%d keys", n)
	}
}

// A clock that was wrong for a moment must not keep keys with a TTL out of the counts, nor out of maxmemory.
func TestCountsFollowAClockThatIsSetBack(t *testing.T) {
	for _, restart := range []bool{false, true} {
		now := int64(1000)
		o := countingOptions(vfs.NewMem(), &now)
		s := mustOpen(t, o)
		must(t, s.Create(0))
		for i := range int64(100) {
			set(t, s, 0, fmt.Sprint("key", i), "v", 2000+i*1000)
		}
		now = 60_000
		checkCounts(t, s, 0, now)
		now = 1500
		if restart {
			must(t, s.Close())
			s = mustOpen(t, o)
		}
		_, err := s.Maintain(1)
		must(t, err)
		set(t, s, 0, "key1", "written during the recount", 30_000)
		awaitRecounts(t, s)
		for ; now < 110_000; now += 7000 {
			checkCounts(t, s, 0, now)
		}
		must(t, s.Close())
	}
}

// A count by another node's clock, as in a strong database, leaves the other partitions alone.
func TestACountFarAheadOfTheClockExpiresNothing(t *testing.T) {
	now := int64(1000)
	s := mustOpen(t, countingOptions(vfs.NewMem(), &now))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0, 1))
	set(t, s, 0, "key", "v", 5000)
	s.Count(1, 1<<40)
	if n := s.Count(0, now); n != 1 {
		t.Errorf("%d keys", n)
	}
}

// A block of deadlines is read when it is due, long after Open.
func TestACorruptBlockOfDeadlinesCostsARecount(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk, now := vfs.NewMem(), int64(1000)
		o := countingOptions(disk, &now)
		const keys = 12_000
		o.heapChanges = keys - 10
		s := mustOpen(t, o)
		defer func() { must(t, s.Close()) }()
		must(t, s.Create(0))
		for i := range int64(keys) {
			set(t, s, 0, fmt.Sprint("key", i), "v", (1+i)<<21)
		}
		synctest.Wait()
		must(t, s.EndTick())
		names, err := disk.List("data/" + countsDir)
		must(t, err)
		for _, name := range names {
			if path := "data/" + countsDir + "/" + name; !strings.HasPrefix(name, "saved") {
				flipBit(t, disk, path, int64(len(content(t, disk, path))-1), rand.New(rand.NewPCG(1, 1)))
			}
		}
		now = (keys - 100) << 21
		s.Expire(now)
		awaitRecounts(t, s)
		if n := s.Count(0, now); n != 100 || s.Stats().Unreadable != 1 {
			t.Errorf("%d keys, %d unreadable blocks", n, s.Stats().Unreadable)
		}
	})
}
