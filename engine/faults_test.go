package engine

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"shoal/internal/causal"
	"shoal/test/bubble"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

var (
	faultSeeds = flag.Int("fault-seeds", 0, "how many seeds TestRandomDiskFaults runs; 0: ten, or three with -short")
	faultSeed  = flag.Int64("fault-seed", -1, "run only this seed of TestRandomDiskFaults")
)

// This test subjects a store repeatedly to every disk fault that it must survive: power failures at any moment, flipped
// bits in the log while the store is open or closed, and a temporarily full disk. Each recovery must yield one state of
// the model, with its rows, log, hints and counters, that is no older than the durability guarantee allows (see
// promise).
//
// A seed decides everything except the scheduling of the store's goroutines, so run a failed seed a few times. Time is
// virtual (testing/synctest), so the store's pauses take no real time.
func TestRandomDiskFaults(t *testing.T) {
	first, n := uint64(1), *faultSeeds
	if n == 0 {
		n = repeats(10, 3)
	}
	if *faultSeed >= 0 {
		first, n = uint64(*faultSeed), 1
	}
	met := map[string]int{}
	for seed := first; seed < first+uint64(n) && !t.Failed(); seed++ {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) { newFaultRun(t, seed, met).run() })
		})
	}
	t.Log(met)
	if n < 100 || t.Failed() {
		return
	}
	for _, what := range []string{"cuts", "cuts in Open", "flips", "flips in the open", "went back", "emptied",
		"started over", "saved counts after a cut",
		"ticks that met a full disk", "stopped with a full disk", "spills", "evictions"} {
		if met[what] == 0 {
			t.Errorf("%d seeds had none of: %s", n, what)
		}
	}
}

// faultRun is the run of one seed.
type faultRun struct {
	model
	t    testing.TB // says seed and boot
	rng  *rand.Rand
	seed uint64
	boot int
	met  map[string]int
	now  atomic.Int64 // unix ms

	durability Durability
	size, keys int
	rests      int                            // one in this many ticks waits for the store's goroutines
	flushEvery int                            // one in this many ticks is a flush
	flipping   bool                           // bits flip
	syncing    bool                           // the disk is full now and then
	offered    map[string]map[causal.Dot]bool // all hints ever put

	s         *Store
	disk      *vfs.MemFS
	full      atomic.Bool
	ticking   bool // the last state of the model is of a tick that has not ended: it met a full disk
	cutBefore bool // the previous boot ended with a power failure
	durably   bool // that tick is durable when it ends, whatever the durability

	mu   sync.Mutex // the disk is used by the store's goroutines too
	left int        // operations until the power failure; negative: none is scheduled
	cut  *powerCut  // nil: not yet
	owes promise
}

// promise is the range of model states that the next Open may recover. After a flipped bit, it may also recover one of
// the last states before that bit.
type promise struct {
	from, to int
	before   []int // -1: before there was a replica
	ended    int   // the last successful tick; Open must report its loss
	lost     bool  // Open must say so anyway
	proofs   int   // flipped bits that hit a record after a corrupt one
}

// mustSay reports whether Open must set TailMayBeLost. The proof that a lost record was durable is an intact record
// after it. If flipped bits may have hit every lost record there may be no proof, and after a power failure they are
// indistinguishable from torn records. After a clean stop Open can usually tell, but this test does not require it.
func (p *promise) mustSay(back int) bool { return p.lost || p.ended-back > len(p.before)+p.proofs }

// powerCut is the state that a power failure left.
type powerCut struct {
	disk *vfs.MemFS
	owes promise
}

const (
	never    = -1 // no state: there is no replica
	anyState = math.MaxInt
)

func newFaultRun(t *testing.T, seed uint64, met map[string]int) *faultRun {
	rng := rand.New(rand.NewPCG(seed, 1234))
	x := &faultRun{
		t: t, rng: rng, seed: seed, met: met,
		disk:       vfs.NewCrashableMem(),
		durability: []Durability{EverySec, Always, No, One}[rng.IntN(4)],
		size:       []int{200, 3000, 9000}[rng.IntN(3)],
		keys:       []int{10, 60, 400}[rng.IntN(3)],
		rests:      []int{1, 5, 40}[rng.IntN(3)],
		flipping:   rng.IntN(2) == 0,
		syncing:    rng.IntN(3) == 0,
		flushEvery: []int{200, 12}[seed%2],
		offered:    map[string]map[causal.Dot]bool{},
	}
	x.flushes = true
	x.now.Store(1_700_000_000_000)
	return x
}

func (x *faultRun) run() {
	defer func() {
		if x.s != nil {
			_ = x.s.Close() // after a failure: its goroutines must end before the bubble can
		}
	}()
	outer := x.t
	x.owes = promise{from: never, to: never, before: []int{never}, ended: never}
	for x.boot = range 8 {
		x.t = placed{outer, fmt.Sprintf("seed %d, boot %d", x.seed, x.boot)}
		x.open()
		for range x.rng.IntN(200) {
			x.live()
		}
		x.stop()
		if x.flipping && x.rng.IntN(3) == 0 {
			x.flipOffline()
		}
	}
}

// placed adds the position in the run to each failure.
type placed struct {
	testing.TB
	place string
}

func (p placed) Fatal(args ...any) { p.Helper(); p.TB.Fatal(p.place+":", fmt.Sprint(args...)) }

func (p placed) Fatalf(format string, args ...any) {
	p.Helper()
	p.TB.Fatalf("%s: %s", p.place, fmt.Sprintf(format, args...))
}

func (x *faultRun) options() Options {
	o := testOptions(errorfs.Wrap(&hookFS{FS: x.disk, hook: x.operation}, errorfs.InjectorFunc(x.refuse)), x.seed,
		x.durability)
	o.Random, o.MachineBoot = x.rng.Uint32, fmt.Sprint(x.boot)
	o.LogBytes = []int64{128 << 10, 256 << 10, 512 << 10}[x.rng.IntN(3)]
	o.MemoryBytes = []int64{16 << 10, 64 << 10, 1 << 20}[x.rng.IntN(3)]
	o.largeLeast = 1 + int(x.seed%3)
	o.scanAtMost = []int64{0, -1, -1, -1}[x.rng.IntN(4)]
	o.heapChanges, o.Now = 1<<x.rng.IntN(6), x.now.Load
	return o
}

// operation is called before each disk operation.
func (x *faultRun) operation() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.left--
	if x.left != 0 {
		return
	}
	// Either all unsynced data is lost, or none. Partial loss would break Pebble: it makes a new MANIFEST and the
	// marker that names it durable with one fsync of their directory. If MemFS keeps only some of the directory's
	// entries, the marker may exist without its file, which no journaling file system allows, and Open fails.
	// TestPowerCutsLoseASuffixAtMost covers partial loss for the store's own files.
	rng := rand.New(rand.NewPCG(x.seed, uint64(x.boot)))
	clone := x.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100 * rng.IntN(2), RNG: rng})
	x.cut = &powerCut{disk: clone, owes: x.owes}
	x.cut.owes.before = slices.Clone(x.owes.before)
}

// refuse simulates the full disk. Pebble and the run file use the space that the store leaves free (ReserveBytes).
func (x *faultRun) refuse(op errorfs.Op) error {
	if !x.full.Load() || !strings.Contains(op.Path, "data/log") && !strings.Contains(op.Path, "data/spill") {
		return nil
	}
	switch op.Kind {
	case errorfs.OpCreate, errorfs.OpFileWrite, errorfs.OpFilePreallocate, errorfs.OpFileWriteAt:
		return syscall.ENOSPC
	}
	return nil
}

// open opens the store and rolls the model back to the recovered state.
func (x *faultRun) open() {
	owed := x.owes
	x.mu.Lock()
	x.cut, x.left = nil, x.rng.IntN(700)
	if len(owed.before) > 0 && x.rng.IntN(2) == 0 { // during the Open that handles the corruption
		x.left = 1 + x.rng.IntN(60)
	}
	x.mu.Unlock()
	s, err := Open(x.options())
	must(x.t, err)
	x.s = s
	if x.cutBefore && s.stats.settled > 0 {
		x.met["saved counts after a cut"]++
	}
	if x.seed%4 != 0 {
		s.rows.Pages.Enable()
	}
	back := x.back(owed)
	now := promise{from: back, to: back, lost: owed.mustSay(back), ended: back}
	if now.lost && !s.TailMayBeLost() {
		x.t.Fatalf("state %d came back of %d, and Open does not say that a tail may be lost; owed %+v",
			back, owed.ended, owed)
	}
	if back == never {
		now.before = []int{never}
	}
	x.opened(now)
	if back == never {
		x.begin()
	}
	x.agrees(x.t, s, x.last())
	if x.rng.IntN(2) == 0 {
		x.promise(func(p *promise) { p.lost = false })
		must(x.t, s.TailRestored())
	}
}

// opened records what Open found. A power failure during Open changes nothing: the next Open finds the same.
func (x *faultRun) opened(now promise) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.cut != nil {
		x.met["cuts in Open"]++
		x.cut.owes = now
	}
	now.to = anyState
	x.owes = now
}

// begin creates the replica where there is none.
func (x *faultRun) begin() {
	x.states, x.durable = []state{{}}, 0
	must(x.t, x.s.Create(0))
	x.ended(true)
}

// back rolls the model back to the state that Open found, and returns that state.
func (x *faultRun) back(owed promise) int {
	r := x.s.Replica(0)
	if r == nil {
		if !slices.Contains(owed.before, never) {
			x.t.Fatal("there is no replica")
		}
		if x.boot > 0 {
			x.met["started over"]++
		}
		return never
	}
	i := x.find(r, max(owed.from, 0), owed.to)
	for _, before := range owed.before {
		if i < 0 && before >= 0 {
			i = x.find(r, before, before)
		}
	}
	if len(owed.before) > 0 && (&state{syncing: true}).is(r) &&
		(i < 0 || !maps.Equal(readHints(x.t, x.s), x.states[i].hints)) {
		return x.emptied() // possibly a second time, from a different end of the log
	}
	if i < 0 {
		x.t.Fatalf("clock %v, filling %v, is that of no state from %d to %d, nor of %v, which flipped bits left; "+
			"there are %d",
			slices.Collect(r.Clock.Entries()), r.Syncing, owed.from, owed.to, owed.before, len(x.states))
	}
	if i < owed.from {
		x.met["went back"]++
	}
	x.goBack(i)
	return i
}

// emptied records that the store discarded a replica whose clock covers more than its rows hold. Hints have no clock,
// so any subset of the hints that were ever stored may remain.
func (x *faultRun) emptied() int {
	x.met["emptied"]++
	hints := readHints(x.t, x.s)
	for key, d := range hints {
		if !x.offered[key][d] {
			x.t.Fatalf("hint %v of %q was never put", d, key)
		}
	}
	x.states = []state{{syncing: true, hints: hints, seq: x.s.wal.Seq()}}
	x.durable = 0
	return 0
}

func (x *faultRun) promise(change func(*promise)) {
	x.mu.Lock()
	change(&x.owes)
	x.mu.Unlock()
}

// ended records that the tick of the last state is in the log.
func (x *faultRun) ended(durably bool) {
	x.ticking, x.durably = false, false
	x.last().seq = x.s.wal.Seq()
	x.promise(func(p *promise) {
		p.ended = len(x.states) - 1
		if durably {
			p.from = p.ended
		}
	})
}

// stop closes the store and continues with what the power failure left, if there was one.
func (x *faultRun) stop() {
	full := x.full.Load() && x.rng.IntN(3) == 0
	if !full {
		x.awaitRoom()
		x.agrees(x.t, x.s, x.last())
	}
	st := x.s.Stats()
	x.met["spills"] += int(st.Spills)
	x.met["evictions"] += int(st.Evicted)
	x.close(full)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.left = -1
	if x.cutBefore = x.cut != nil; x.cutBefore {
		x.met["cuts"]++
		x.disk, x.owes = x.cut.disk, x.cut.owes
	}
}

// close closes the store. A tick that still finds the disk full is lost, as its EndTick reported.
func (x *faultRun) close(full bool) {
	if full {
		x.met["stopped with a full disk"]++
	}
	err := x.s.Close()
	if err != nil && (!full || !errors.Is(err, ErrFull)) {
		x.t.Fatal(err)
	}
	if err != nil && x.ticking {
		x.states = x.states[:len(x.states)-1]
		x.ticking = false
	} else if x.ticking {
		x.last().seq = x.s.wal.Seq()
	}
	x.full.Store(false)
	x.promise(func(p *promise) { p.from, p.ended = len(x.states)-1, len(x.states)-1 })
	x.s, x.ticking, x.durably = nil, false, false
}
