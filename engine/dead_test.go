package engine

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// deadRounds numbers the rounds of all tests. A row that a round reports waits for a dot that is stable in the next.
var deadRounds atomic.Uint64

func roundDot(n uint64) causal.Dot { return causal.Dot{Actor: 77, Seq: n} }

// deadRound asks for dead rows until there are no more. It returns how often each key was reported, and the number of
// calls. Rows from earlier rounds are reported again.
func deadRound(t *testing.T, s *Store, expired int64, limit int) (keys map[string]int, calls int) {
	t.Helper()
	keys = map[string]int{}
	round := 1 + deadRounds.Add(1) // the first, too, has the dot of waits
	stable := causal.Vector{roundDot(round - 1)}
	for e := range s.Replica(0).Clock.Entries() { // deletions wait for their own dots
		stable = stable.With(causal.Dot{Actor: e.Actor, Seq: e.Base + 1})
	}
	for more := true; more; calls++ {
		shown := 0
		more = s.Dead(0, expired, causal.FrontierOf(stable), limit,
			func(slot ring.Slot, key []byte, row causal.Row) (causal.Dot, int64) {
				shown++
				keys[string(key)]++
				now, err := s.Row(Ref{Slot: slot, Key: key})
				if err != nil || !causal.Same(now, row) || row.GarbageAt() > expired {
					t.Fatalf("%q is shown as %+v and is %+v (%v)", key, row, now, err)
				}
				return roundDot(round), 0
			})
		if shown > limit {
			t.Fatalf("%d rows in a call of %d", shown, limit)
		}
		if calls > 100_000 {
			t.Fatal("a round without end")
		}
	}
	return keys, calls
}

// checkDead compares a round with a scan of all rows. Flushed rows that are not swept yet need not be reported.
func checkDead(t *testing.T, s *Store, expired int64, limit int) {
	t.Helper()
	deadRound(t, s, expired, limit)
	sweeping := len(s.sweeps) > 0
	want := map[string]bool{}
	must(t, s.Scan(0, 0, func(row Row) bool {
		if row.State.GarbageAt() <= expired {
			want[string(row.Key)] = true
		}
		return true
	}))
	keys, _ := deadRound(t, s, expired, limit)
	for key, times := range keys {
		if times > 1 {
			t.Fatalf("%q is shown %d times in a round", key, times)
		}
	}
	for key := range want {
		if keys[key] == 0 && !sweeping {
			t.Fatalf("%q is dead and not shown", key)
		}
	}
	for key := range keys {
		if !want[key] {
			t.Fatalf("%q is shown and not dead", key)
		}
	}
}

// A round reports the dead rows after any history, with few or many candidates in memory, and after stops and crashes.
func TestDeadRowsMatchAFullScan(t *testing.T) {
	for seed := range uint64(repeats(10, 3)) {
		rng := rand.New(rand.NewPCG(seed, 31))
		fs := vfs.NewCrashableMem()
		o := testOptions(fs, 1, EverySec)
		o.Random = rng.Uint32
		if seed%2 == 0 {
			tiny(&o)
		}
		if seed%3 == 0 {
			o.scanAtMost = -1 // counters are taken from the file
		}
		s := mustOpen(t, o)
		must(t, s.Create(0))
		now := int64(1000)
		for range 10 {
			for range rng.IntN(150) {
				step(t, s, rng, now)
				now += int64(rng.IntN(3))
				switch rng.IntN(20) {
				case 0, 1:
					must(t, s.EndTick())
					s.Recycle()
				case 2:
					_, err := s.Maintain(1 + rng.IntN(5))
					must(t, err)
				case 3:
					checkDead(t, s, now-int64(rng.IntN(50)), 1+rng.IntN(20))
				case 4:
					collectOne(t, s, now)
				case 5: // calls with writes between
					s.Dead(0, now, causal.Frontier{}, 1+rng.IntN(3),
						func(ring.Slot, []byte, causal.Row) (causal.Dot, int64) { return roundDot(1), 0 })
				case 6: // so that the log goes round
					set(t, s, 0, fmt.Sprint("large", rng.IntN(3)), string(make([]byte, 30_000)), 0)
				}
			}
			checkDead(t, s, now, 7)
			switch rng.IntN(3) {
			case 0:
				crashed, _ := crashClone(fs, rng)
				must(t, s.Close())
				fs, o.FS = crashed, crashed
			case 1:
				must(t, closeSpilled(s))
			default:
				must(t, s.Close())
			}
			s = mustOpen(t, o)
			checkDead(t, s, now, 7)
		}
		for more := true; more; {
			var err error
			more, err = s.Maintain(100)
			must(t, err)
		}
		checkDead(t, s, now+1000, 50)
		must(t, s.Close())
	}
}

// collectOne collects the first row that Dead reports.
func collectOne(t *testing.T, s *Store, now int64) {
	t.Helper()
	collect := func() {}
	s.Dead(0, now, causal.Frontier{}, 1, func(slot ring.Slot, key []byte, row causal.Row) (causal.Dot, int64) {
		key = slices.Clone(key)
		collect = func() { s.Collect(Ref{Slot: slot, Key: key}, causal.Row{}, row.Vector) }
		return causal.Dot{}, 0
	})
	collect()
}

// waits lets every row wait for a dot that the next round has.
func waits(ring.Slot, []byte, causal.Row) (causal.Dot, int64) { return roundDot(1), 0 }

func del(t *testing.T, s *Store, key string) {
	t.Helper()
	row, err := s.Row(refOf(0, key))
	must(t, err)
	d := s.Replica(0).Next()
	s.Put(refOf(0, key),
		row.Discard(row.Context()).Add(causal.Version{Dot: d, Kind: causal.KindTombstone}), []causal.Dot{d})
}

// Live keys cost nothing: Dead examines none, keeps none and begins no walk. If there are more dead rows than
// candidates fit into memory, each is still reported once per round, in slices.
func TestTheCostOfDeadDependsOnlyOnDeadRows(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, EverySec)
	o.scanAtMost = -1
	s := mustOpen(t, o)
	must(t, s.Create(0))
	s.opt.MemoryBytes = 1 << 20 // bounds candidates, and 64 KiB of them are few here
	const n = 6000
	for i := range n {
		set(t, s, 0, fmt.Sprint("key", i), "v", 0)
		set(t, s, 0, fmt.Sprint("later", i), "v", 5000+int64(i))
	}
	live := len(s.replicas.of(0).dead.rows)
	if keys, calls := deadRound(t, s, 4000, 100); len(keys) > 0 || calls != 1 || s.deadWalk.walk != nil {
		t.Fatalf("%d rows in %d calls", len(keys), calls)
	}
	if live > 3000 {
		t.Fatalf("%d candidates are kept", live)
	}
	for i := range 3000 {
		del(t, s, fmt.Sprint("key", i))
	}
	want := map[string]int{}
	for i := range 3000 {
		want[fmt.Sprint("key", i)] = 1
	}
	s.EndTick()
	for range 2 { // twice, because nothing was collected
		if keys, calls := deadRound(t, s, 4000, 100); !maps.Equal(keys, want) || calls < 30 {
			t.Fatalf("%d rows in %d calls", len(keys), calls)
		}
	}
	for i := range n {
		want[fmt.Sprint("later", i)] = 1
	}
	if keys, _ := deadRound(t, s, 20_000, 100); !maps.Equal(keys, want) {
		t.Fatalf("%d rows after all have expired", len(keys))
	}
	if b := s.replicas.of(0).dead.bytes; b > 2*s.deadShare() {
		t.Fatalf("%d bytes of candidates", b)
	}
	must(t, s.Close())
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if len(s.replicas.of(0).dead.rows) > 0 {
		t.Fatal("Open read the rows")
	}
	if keys, calls := deadRound(t, s, 20_000, 100); !maps.Equal(keys, want) || calls < 90 {
		t.Fatalf("%d rows in %d calls after a reopen", len(keys), calls)
	}
}

// A candidate follows a changed expiry, and a key that is deleted and recreated a thousand times is one candidate.
func TestCandidatesFollowTheirRows(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	for i := range 1000 {
		set(t, s, 0, "session", "v", 1000+int64(i))
	}
	if n := len(s.replicas.of(0).dead.rows); n != 1 {
		t.Fatalf("%d candidates for one key", n)
	}
	if keys, _ := deadRound(t, s, 1500, 10); len(keys) > 0 {
		t.Fatalf("%v is shown before it expires", keys)
	}
	if keys, _ := deadRound(t, s, 1999, 10); len(keys) != 1 {
		t.Fatal("not shown when it expires")
	}
	set(t, s, 0, "session", "v", 5000)
	set(t, s, 0, "session", "v", 3000)
	if keys, _ := deadRound(t, s, 3000, 10); len(keys) != 1 {
		t.Fatal("not shown when it expires earlier than it did")
	}
	for range 1000 {
		del(t, s, "back")
		set(t, s, 0, "back", "v", 0)
	}
	if keys, _ := deadRound(t, s, 1000, 10); len(keys) > 0 {
		t.Fatalf("%v", keys)
	}
	if n := len(s.replicas.of(0).dead.rows); n != 2 { // at the session's current expiry, and at its earlier one
		t.Fatalf("%d candidates", n)
	}
}

// A row has expired, was examined, and waits for a dot that never arrives. Then it is rewritten with a later expiry.
func TestARowThatExpiresAgainIsACandidateAgain(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	for _, end := range []int64{1000, 2000, 3000} {
		set(t, s, 0, "session", "v", end)
		if keys, _ := deadRound(t, s, end-1, 10); len(keys) > 0 {
			t.Fatalf("%v is shown before it ends at %d", keys, end)
		}
		shown := 0
		s.Dead(0, end, causal.Frontier{}, 10, func(ring.Slot, []byte, causal.Row) (causal.Dot, int64) {
			shown++
			return causal.Dot{Actor: 1, Seq: 1}, 0
		})
		if shown != 1 {
			t.Fatalf("shown %d times when it ends at %d", shown, end)
		}
	}
}

// A flush dropped a row's tombstone, a round saw that nothing of the row is due, and before the sweep comes the key is
// deleted again.
func TestDeletedAgainBeforeTheSweep(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	r := s.Replica(0)
	old := r.Next()
	s.Put(refOf(0, "key"), causal.Row{}.Add(causal.Version{Dot: old, Kind: causal.KindTombstone}),
		[]causal.Dot{old})
	kept := r.Next()
	row, err := s.Row(refOf(0, "key"))
	must(t, err)
	s.Put(refOf(0, "key"),
		row.Add(causal.Version{Dot: kept, Kind: causal.KindString, Payload: []byte("v")}), []causal.Dot{kept})
	var dropped causal.Clock
	dropped.Add(old)
	s.Flush(0, r.Next(), &dropped)
	if keys, _ := deadRound(t, s, 100, 10); len(keys) > 0 {
		t.Fatalf("%v is shown for what a flush dropped", keys)
	}
	del(t, s, "key")
	if keys, _ := deadRound(t, s, 100, 10); keys["key"] != 1 {
		t.Fatal("a tombstone is not shown")
	}
}

// In one round, a row is reported for an expired value and then deleted. The next round, whose clock was set back,
// reports it for the deletion.
func TestDeletedWhileARoundGoesOn(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	set(t, s, 0, "key", "v", 1000)
	set(t, s, 0, "other", "v", 1001)
	if !s.Dead(0, 2000, causal.Frontier{}, 1, waits) {
		t.Fatal("all was shown in a call for one row")
	}
	del(t, s, "key")
	for s.Dead(0, 500, causal.Frontier{}, 1, waits) {
	}
	if keys, _ := deadRound(t, s, 500, 10); keys["key"] == 0 {
		t.Fatal("a tombstone is not shown")
	}
}

// A walk for one partition does not block the others forever.
func TestAnAbandonedWalk(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0, 1))
	for i := range 20 {
		set(t, s, 1, fmt.Sprint("key", i), "v", 0)
	}
	del(t, s, "gone")
	for _, p := range s.Partitions() {
		s.replicas.of(p).dead.forget()
	}
	if !s.Dead(1, 0, causal.Frontier{}, 1, waits) {
		t.Fatal("a walk of one row at a time is done at once")
	}
	shown := 0
	for i := 0; shown == 0; i++ {
		s.Dead(0, 0, causal.Frontier{}, 10, func(ring.Slot, []byte, causal.Row) (causal.Dot, int64) {
			shown++
			return roundDot(1), 0
		})
		if i > 3*maxSkippedWalks {
			t.Fatal("never shown")
		}
	}
	for i := 0; s.Dead(1, 0, causal.Frontier{}, 10, waits) || s.deadWalk.walk != nil; i++ {
		if i > 100 {
			t.Fatal("a round without end")
		}
	}
}

// Rows that wait for dots which an owner lacks cost nothing until it has them, however often Dead is called. That also
// holds if there are too many rows to track individually.
func TestRowsThatWaitAreLeftAlone(t *testing.T) {
	s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0))
	s.opt.MemoryBytes = 1 << 20
	const n = 6000
	for i := range n {
		del(t, s, fmt.Sprint("key", i))
	}
	must(t, s.EndTick())
	actorID := s.Replica(0).ActorID
	ask := func(upto uint64) (shown int) {
		t.Helper()
		stable := causal.Vector{{Actor: actorID, Seq: upto}}
		for calls := 0; s.Dead(0, 0, causal.FrontierOf(stable), 100,
			func(_ ring.Slot, _ []byte, row causal.Row) (causal.Dot, int64) {
				shown++
				if stable.CoversAll(row.Vector) {
					return causal.Dot{}, 0
				}
				return row.Vector[0], 0
			}); calls++ {
			if calls > n {
				t.Fatal("asked without end")
			}
		}
		return shown
	}
	ask(0)
	if w := s.Waiting(0); w > n/2 {
		t.Fatalf("%d are noted: this proves nothing of those that are not", w)
	}
	for range 3 {
		if k := ask(0); k != 0 || s.deadWalk.walk != nil {
			t.Fatalf("%d were shown again in vain", k)
		}
	}
	if k := ask(100); k != 100 {
		t.Fatalf("%d were shown when 100 were ready", k)
	}
	if k := ask(n); k < n-100 {
		t.Fatalf("%d were shown when all were ready", k)
	}
}

// An ordinary deletion is examined once, when all owners have it. A tombstone that may go earlier, or that lies behind
// a gap in the clock, is examined at once.
func TestDeletionsWaitWithoutBeingExamined(t *testing.T) {
	for _, n := range []int{20, 200} {
		s := mustOpen(t, testOptions(vfs.NewMem(), 1, EverySec))
		must(t, s.Create(0))
		for i := range n {
			del(t, s, fmt.Sprint("key", i))
		}
		last := causal.Dot{Actor: s.Replica(0).ActorID, Seq: uint64(n)}
		for key, v := range map[string]causal.Version{
			"mortal": {Dot: s.Replica(0).Next(), Kind: causal.KindTombstone, Mortal: true, Expiry: 1000},
			"gap":    {Dot: causal.Dot{Actor: 9, Seq: 2}, Kind: causal.KindTombstone},
		} {
			s.Put(refOf(0, key), causal.Row{}.Add(v), []causal.Dot{v.Dot})
		}
		examined := func(upTo causal.Vector) (keys []string) {
			stable := causal.FrontierOf(upTo)
			s.Dead(0, 0, stable, 1000, func(_ ring.Slot, key []byte, _ causal.Row) (causal.Dot, int64) {
				keys = append(keys, string(key))
				return roundDot(1), 0
			})
			slices.Sort(keys)
			return keys
		}
		if keys := examined(nil); !slices.Equal(keys, []string{"gap", "mortal"}) || s.Waiting(0) != n+2 {
			t.Errorf("before anything is stable, %q are examined and %d rows wait", keys, s.Waiting(0))
		}
		if keys := examined(causal.Vector{last}); len(keys) != n || len(slices.Compact(keys)) != n {
			t.Errorf("%d examinations for %d deletions", len(keys), n)
		}
		must(t, s.Close())
	}
}

func TestCandidatesLeaveTheHeapInOrder(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var h, want deadHeap
	for i := range 2000 {
		if len(h) == 0 || rng.IntN(2000) > i {
			x := deadRow{int64(rng.IntN(20)), fmt.Sprint(i)}
			h.push(x)
			want = append(want, x)
			continue
		}
		want.sort()
		if got := h.pop(); got != want[0] {
			t.Fatalf("got %v, want %v", got, want[0])
		}
		want = want[1:]
	}
}

// After Open, a walk finds the rows with TTLs. Loading them all would displace the rows in use from memory.
func TestAWalkLoadsOnlyRowsThatAreDue(t *testing.T) {
	const keys, due = 3000, 30
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.scanAtMost = -1 // Open loads no row
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for i := range keys {
		set(t, s, 0, fmt.Sprint("key", i), "value", int64(5001+i))
	}
	must(t, closeSpilled(s))

	s = mustOpen(t, o)
	before := s.Stats().BlockingReads
	if found, _ := deadRound(t, s, 5000+due, 100); len(found) != due {
		t.Errorf("%d rows are dead, want %d", len(found), due)
	}
	if reads := s.Stats().BlockingReads - before; reads > keys/10 {
		t.Errorf("%d reads of the sorted store for %d rows that are due", reads, due)
	}
	checkDead(t, s, 5000+keys, 100)
	must(t, s.Close())
}
