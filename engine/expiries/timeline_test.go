package expiries

import (
	"maps"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const usedAccounts = 3

func testConfig(t testing.TB, disk vfs.FS, heap int) Config {
	must(t, disk.MkdirAll("x", 0o700))
	root, err := disk.OpenDir("")
	must(t, err)
	must(t, root.Sync())
	must(t, root.Close())
	return Config{
		FS: disk, Dir: "x", HeapChanges: heap,
		Accounts: func() map[uint64]bool { return map[uint64]bool{0: true, 1: true, 2: true} },
		Room:     func(int64) error { return nil }, Prepare: func() error { return nil },
		Failed: func(error) {}, Lost: func(err error) { t.Error(err) },
	}
}

// rest waits for the background work.
func rest(x *Timeline) {
	for x.Tend(); x.Busy(); x.Tend() {
		runtime.Gosched()
	}
}

// sums is the model: the rows of each time and account.
type sums map[Change]int64

func (m sums) add(c Change) {
	key := Change{At: c.At, Account: c.Account}
	m[key] += c.Rows + c.Bytes<<20
	if m[key] == 0 {
		delete(m, key)
	}
}

// advance checks that a Timeline passes exactly the changes that are due.
func (m sums) advance(t *testing.T, x *Timeline, now int64) {
	t.Helper()
	got, next := sums{}, x.Next()
	x.Advance(now, got.add)
	for key, n := range m {
		if key.At < next {
			t.Fatalf("%+v is before Next, %d", key, next)
		}
		if key.At > now {
			continue
		}
		if got[key] != n {
			t.Fatalf("at %d: %+v has %d, want %d", now, key, got[key], n)
		}
		delete(m, key)
		delete(got, key)
	}
	if len(got) > 0 {
		t.Fatalf("at %d: unexpected changes %v", now, got)
	}
}

// Every change is applied once and on time, whatever the background does meanwhile: also if the time goes back, the
// disk is full for a while, or the power fails.
func TestEveryChangeIsAppliedOnce(t *testing.T) {
	for seed := range uint64(12) {
		rng, disk := rand.New(rand.NewPCG(seed, 1)), vfs.NewCrashableMem()
		var full atomic.Bool
		open := func() *Timeline {
			return New(testConfig(t, errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind == errorfs.OpFileWrite && full.Load() {
					return syscall.ENOSPC
				}
				return nil
			})), 4<<(seed%5)))
		}
		x, model, saved, now := open(), sums{}, sums{}, int64(1000)
		for range 4000 {
			c := Change{
				At: now + 1 + rng.Int64N(1<<rng.IntN(12)), Account: rng.Uint64N(usedAccounts << SubaccountBits),
				Rows: rng.Int64N(3) - 1, Bytes: rng.Int64N(3) - 1,
			}
			x.Add(c)
			model.add(c)
			switch dice := rng.IntN(1000); {
			case dice < 100:
				now += rng.Int64N(12) - 3
				model.advance(t, x, now)
			case dice < 150:
				runtime.Gosched()
				x.Tend()
			case dice < 155:
				full.Store(rng.IntN(3) == 0)
			case dice < 160:
				x.Stage([]byte("note"))
				must(t, x.WriteStaged())
				saved = maps.Clone(model)
				if full.Load() {
					saved = sums{}
				}
			case dice < 162:
				crashed := disk.CrashClone(vfs.CrashCloneCfg{})
				x.Close()
				disk, model = crashed, maps.Clone(saved)
				x = open()
				note, err := x.Load()
				must(t, err)
				if note == nil {
					must(t, x.Forget())
				}
			}
		}
		model.advance(t, x, Never)
		x.Close()
	}
}

// Memory and the number of runs stay small, however the deadlines are spread.
func TestMemoryIsBounded(t *testing.T) {
	for _, spread := range []int64{1, 3_600_000, 30 * 86_400_000} {
		rng, x := rand.New(rand.NewPCG(1, 2)), New(testConfig(t, vfs.NewMem(), 256))
		const n = 100_000
		for range n {
			x.Add(Change{At: 1 + rng.Int64N(spread), Account: rng.Uint64N(usedAccounts << SubaccountBits), Rows: 1})
			if len(x.recent) > (maxHeaps+1)*256 || len(x.runs) > maxRuns+1 {
				t.Fatalf("%d changes in the heap, %d runs", len(x.recent), len(x.runs))
			}
		}
		rest(x)
		if len(x.runs) > 12 || x.DiskBytes() > 8*n {
			t.Errorf("%d runs of %d bytes", len(x.runs), x.DiskBytes())
		}
		rows := int64(0)
		x.Advance(spread, func(c Change) { rows += c.Rows })
		x.Close()
		if left, _ := x.dir.fs.List("x"); rows != n || len(left) > 0 {
			t.Errorf("%d rows have expired, and these files are left: %v", rows, left)
		}
	}
}

// Neither a TTL that is extended again and again nor the rows of an abandoned account fill the disk.
func TestMergesDropWhatIsVoid(t *testing.T) {
	x := New(testConfig(t, vfs.NewMem(), 64))
	defer x.Close()
	for i := range int64(20_000) {
		x.Add(Change{At: 1 + i, Rows: -1})
		x.Add(Change{At: 1 + i, Account: usedAccounts << SubaccountBits, Rows: 1})
		x.Add(Change{At: 2 + i, Rows: 1})
	}
	rest(x)
	if x.DiskBytes() > 8000 {
		t.Errorf("%d bytes", x.DiskBytes())
	}
}

// A rate limiter writes its key many times under one TTL.
func TestAnUnchangedExpiryIsNotQueuedAgain(t *testing.T) {
	x := New(testConfig(t, vfs.NewMem(), 64))
	defer x.Close()
	for i := range int64(100) {
		x.Add(Change{At: 9, Account: uint64(i % 7), Rows: -1, Bytes: -50})
		x.Add(Change{At: 9, Account: uint64(i % 7), Rows: 1, Bytes: 50})
	}
	if len(x.recent) > 0 || x.Busy() {
		t.Errorf("%d changes are queued", len(x.recent))
	}
}

func TestDecodingSurvivesAnyPrefix(t *testing.T) {
	im := &image{note: []byte("note"), changes: []Change{{5, 1, 1, 70}, {9, 17, -1, -70}}}
	im.runs = []position{{&run{number: 3, bytes: 40_000}, 1, 77}}
	b := im.encode()
	if got, err := decodeImage(b); err != nil || len(got.changes) != 2 || got.runs[0].from != 77 {
		t.Fatalf("%+v, %v", got, err)
	}
	for n := range b {
		if _, err := decodeImage(b[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}
