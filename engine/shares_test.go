package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/quotafs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestSharesNeverExceedTheirBudget(t *testing.T) {
	const total, least, stores = 1 << 30, 1 << 20, 16
	rng, b := rand.New(rand.NewPCG(1, 1)), newBudget(total, least, stores)
	for range 20_000 {
		i := rng.IntN(stores)
		b.report(i, rng.Int64N(b.claims[i].share*5/4), rng.Int64N(1<<rng.IntN(32)))
		share, sum := b.take(i), int64(0)
		for _, c := range b.claims {
			sum += c.share
		}
		if share < least || sum > total {
			t.Fatalf("a share of %d, and %d in all", share, sum)
		}
	}
}

// load writes that many bytes of new rows to a partition, while the other stores are idle.
func (x *threaded) load(p ring.Partition, bytes int, trim bool, observe func()) {
	const valueBytes, perTick = 4000, 32
	value := strings.Repeat("v", valueBytes)
	s := x.storeOf(p)
	for n := range bytes / valueBytes {
		x.set(p, fmt.Sprint(n), value)
		if n%perTick != 0 {
			continue
		}
		if trim {
			s.Trim(p, s.Replica(p).Clock.Bases())
		}
		x.idle(1)
		observe()
	}
}

func TestTheBusyStoreGetsTheMemoryAndTheLog(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const memory, log = 32 << 20, 13 << 20
		disk := quotafs.New(vfs.NewMem(), 1<<40)
		x := newThreaded(t, disk)
		x.opt.MemoryBytes, x.opt.LogBytes = memory, log
		x.create(8)
		for _, p := range []ring.Partition{3, 12}[:repeats(2, 1)] {
			s, mostLog := x.storeOf(p), int64(0)
			x.load(p, 2*memory, true, func() {
				mostLog = max(mostLog, s.wal.Bytes())
				logs := int64(0)
				for _, l := range x.logs {
					logs += l.OnDisk()
				}
				if used := x.Stats().MemoryBytes; used > memory+memory/16 || logs > log+log/8 {
					t.Fatalf("the stores take %d bytes of memory, and %d of log", used, logs)
				}
			})
			// The log of a single store would be checkpointed at five thirteenths.
			if used := s.Stats().MemoryBytes; used < memory*4/5 || mostLog < log*5/13*2/3 {
				t.Errorf("the store of partition %d has %d bytes of memory, and had %d of log", p, used, mostLog)
			}
		}
		x.close()
	})
}

func TestDataThatFitsStaysInMemoryHoweverItIsDivided(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newThreaded(t, vfs.NewMem())
		x.opt.MemoryBytes, x.opt.LogBytes = 32<<20, 13<<20
		x.create(16).load(9, 24<<20, true, func() {})
		for range 2 {
			x.idle(20)
			if st := x.Stats(); st.Evicted > 0 || !x.storeOf(9).rows.Complete() {
				t.Errorf("%+v", st)
			}
			x.close()
			x.open(16)
		}
		x.close()
	})
}

func TestStoresShareTheLimitOfTheReplicationLog(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newThreaded(t, vfs.NewMem())
		x.opt.LogKeepBytes = 48 << 10
		x.create(2).load(0, 5<<20, false, func() {})
		x.idle(20)
		if st := x.Stats(); st.LogTrimmed > 0 || st.LogKeptBytes < st.LogKeepBytes*2/3 {
			t.Fatalf("one store cannot use the limit: %+v", st)
		}
		x.load(15, 5<<19, false, func() {})
		x.idle(20)
		if st := x.Stats(); x.storeOf(0).Stats().LogTrimmed == 0 || st.LogKeptBytes > st.LogKeepBytes {
			t.Errorf("the idle store has not made room: %+v", st)
		}
		x.close()
	})
}
