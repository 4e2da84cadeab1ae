package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/bubble"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func dropped(t *testing.T, s *Store, ps ...int) {
	t.Helper()
	settle(t, s, func() bool {
		for _, p := range ps {
			if done, err := s.Drop(ring.Partition(p)); err != nil {
				t.Fatal(err)
			} else if !done {
				return false
			}
		}
		return true
	})
}

// A dropped replica leaves no data in any tier, across restarts and crashes, and a later replica inherits none of it.
func TestADroppedReplicaIsGone(t *testing.T) {
	for _, crash := range []bool{true, false}[:repeats(2, 1)] {
		fs := vfs.NewCrashableMem()
		o := testOptions(fs, 1, EverySec)
		o.LogBytes, o.MemoryBytes = 1<<20, 1<<20
		s := mustOpen(t, o)
		must(t, s.Create(0, 1))
		fill := func(p int, from, to int) {
			for i := from; i < to; i++ {
				set(t, s, ring.Partition(p), fmt.Sprint("key", i), strings.Repeat("v", 200), 0)
				if i%20 == 0 {
					must(t, s.EndTick())
					turned(t, s)
					_, err := s.Maintain(1000)
					must(t, err)
				}
			}
			must(t, s.EndTick())
		}
		reopen := func(seed uint64) {
			if crash {
				must(t, s.Sync())
				clone := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(seed, 2))})
				must(t, s.Close())
				fs = clone
			} else {
				must(t, s.Close())
			}
			o.FS = fs
			s = mustOpen(t, o)
		}
		shown := func(p int) (n int) {
			must(t, s.Scan(ring.Partition(p), 0, func(Row) bool { n++; return true }))
			return n
		}
		fill(1, 0, 3000)
		alone := s.Stats()
		fill(0, 0, 9000)
		if s.Stats().Spills == 0 {
			t.Fatal("nothing went to the sorted store")
		}
		dropped(t, s, 0)
		for step := range 3 {
			if st := s.Stats(); s.Replica(0) != nil || st.Rows != alone.Rows || st.Bytes != alone.Bytes ||
				len(s.Partitions()) != 1 {
				t.Fatalf("crash %v, step %d: %d rows and %d bytes are left, want %d and %d",
					crash, step, st.Rows, st.Bytes, alone.Rows, alone.Bytes)
			}
			reopen(uint64(step))
		}
		must(t, s.SetLearner(causal.LearnerPartial, 0))
		if n := shown(0); n != 0 || s.Logged(0) != 0 || !s.Replica(0).Clock.IsZero() {
			t.Fatalf("crash %v: the new replica has %d rows, %d log entries and %v",
				crash, n, s.Logged(0), s.Replica(0).Clock)
		}
		fill(0, 100, 400)
		for range 2 {
			if n := shown(0); n != 300 || s.Count(0, 0) != 300 || get(t, s, 0, "key5", 0) != "" ||
				get(t, s, 1, "key5", 0) == "" {
				t.Fatalf("crash %v: %d rows, %d keys", crash, n, s.Count(0, 0))
			}
			reopen(9)
		}
		must(t, s.Close())
	}
}

// A learner's kind survives a restart, and promotion to owner takes a new actor ID.
func TestLearnersSurviveARestart(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	for g := causal.LearnerPartial; g <= causal.LearnerRetired; g++ {
		must(t, s.SetLearner(g, ring.Partition(g)))
	}
	must(t, s.Close())
	s = mustOpen(t, testOptions(fs, 2, EverySec))
	for g := causal.LearnerPartial; g <= causal.LearnerRetired; g++ {
		if r := s.Replica(ring.Partition(g)); r == nil || r.Learner != g || !r.Syncing {
			t.Errorf("guest %d is %+v", g, r)
		}
	}
	was := s.Replica(2).ActorID
	must(t, s.SetLearner(causal.NoLearner, 2))
	if r := s.Replica(2); r.Syncing || r.Learner != causal.NoLearner || r.ActorID == was {
		t.Errorf("%+v", r)
	}
	must(t, s.Close())
}

// The tick that Drop ends may fill the log so far that a checkpoint cannot wait. That one writes rows of the replica,
// so they must not be erased before it has.
func TestACheckpointThatBeginsInADropBringsNoRowBack(t *testing.T) { bubble.Test(t, checkpointInADrop) }

func checkpointInADrop(t *testing.T) {
	o := testOptions(vfs.NewMem(), 1, EverySec)
	o.LogBytes, o.MemoryBytes = 1<<20, 8<<20
	s := mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	must(t, s.Create(0, 1))
	n := 0
	put := func(p ring.Partition) { n++; set(t, s, p, fmt.Sprint("key", n), strings.Repeat("v", 1000), 0) }
	write := func(p ring.Partition, enough func() bool) {
		for !enough() {
			put(p)
			must(t, s.EndTick())
			turned(t, s)
		}
	}
	write(0, func() bool { return s.wal.Used(4) })
	s.dropsWait = true // as after a Drop that met a checkpoint
	write(1, func() bool { return s.wal.Used(6) })
	synctest.Wait() // for the next segment
	for range 200 {
		put(1)
	}
	done, err := s.Drop(0)
	must(t, err)
	if !done {
		dropped(t, s, 0)
	}
	settle(t, s, func() bool { return s.checkpoint == nil })
	must(t, s.SetLearner(causal.LearnerPartial, 0))
	spills := s.Stats().Spills
	write(1, func() bool { return s.Stats().Spills >= spills+4 })
	must(t, s.Close())
	s = mustOpen(t, o)
	must(t, s.Scan(0, 0, func(r Row) bool {
		t.Errorf("the new replica has %s of the dropped one", r.Key)
		return false
	}))
}

// withSpilledRows opens a store of two replicas, each with a row and its log entry in the sorted store.
func withSpilledRows(t *testing.T, o Options) *Store {
	t.Helper()
	s := mustOpen(t, o)
	must(t, s.Create(0, 1))
	set(t, s, 0, "k", "dropped", 0)
	set(t, s, 1, "k", "kept", 0)
	must(t, closeSpilled(s))
	return mustOpen(t, o)
}

// Reopening needs no space for a replica that was erased earlier, however long ago.
func TestAStoreThatOnceDroppedAReplicaOpensOnAFullDisk(t *testing.T) {
	for _, stop := range []func(*Store) error{closeSpilled, (*Store).Close} {
		disk := &fullDisk{FS: vfs.NewMem()}
		o := testOptions(disk, 1, EverySec)
		s := withSpilledRows(t, o)
		dropped(t, s, 0)
		must(t, stop(s))
		disk.full.Store(true)
		s = mustOpen(t, o)
		if s.Replica(0) != nil || get(t, s, 1, "k", 0) != "kept" {
			t.Error("it is not as it was left")
		}
		must(t, s.Close())
	}
}

// Erasing needs a few bytes, and may take them from the reserve, because a node exits when SetLearner fails.
func TestAReplicaThatWasDroppedOnAFullDiskIsMadeAgain(t *testing.T) {
	disk := &littleLeft{FS: vfs.NewMem()}
	disk.left.Store(1 << 30)
	s := withSpilledRows(t, testOptions(disk, 1, EverySec))
	defer func() { must(t, s.Close()) }()
	disk.left.Store(uint64(s.opt.ReserveBytes) + 1<<20)
	dropped(t, s, 0)
	must(t, s.SetLearner(causal.LearnerPartial, 0))
	s.rows.SetComplete(false)
	if get(t, s, 0, "k", 0) != "" {
		t.Error("the new replica has a row of the dropped one")
	}
}

// Without a free byte a drop leaves its rows and log entries to the next Open.
func TestAStoreOpensOnAFullDiskAfterADropThatErasedNothing(t *testing.T) {
	fs := vfs.NewCrashableMem()
	disk := &fullDisk{FS: fs}
	s := withSpilledRows(t, testOptions(disk, 1, EverySec))
	disk.full.Store(true)
	dropped(t, s, 0)
	crashed := &littleLeft{FS: fs.CrashClone(vfs.CrashCloneCfg{})}
	crashed.left.Store(1 << 20)
	disk.full.Store(false)
	must(t, s.Close())
	s = mustOpen(t, testOptions(crashed, 2, EverySec))
	defer func() { must(t, s.Close()) }()
	if s.Replica(0) != nil || get(t, s, 1, "k", 0) != "kept" {
		t.Error("it is not as it was left")
	}
}

// SetLearner erases the rows that Drop could not. The sorted store then depends on the log, and must depend only on its
// durable part.
func TestAPowerCutInALateEraseLeavesTheOtherReplicas(t *testing.T) {
	fs := vfs.NewCrashableMem()
	disk := &fullDisk{FS: fs}
	s := withSpilledRows(t, testOptions(disk, 1, EverySec))
	disk.full.Store(true)
	dropped(t, s, 0)
	disk.full.Store(false)
	set(t, s, 1, "not fsynced", "v", 0)
	must(t, s.EndTick())
	_, err := s.addReplica(0, causal.Replica{}) // so far SetLearner has come
	must(t, err)
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())
	s = mustOpen(t, testOptions(crashed, 2, EverySec))
	defer func() { must(t, s.Close()) }()
	if s.Replica(1).Syncing || get(t, s, 1, "k", 0) != "kept" {
		t.Error("another replica was emptied")
	}
}

// A node exits when SetLearner fails. SetLearner therefore waits for a checkpoint that keeps it from erasing the rows
// that Drop left.
func TestALateEraseWaitsForACheckpoint(t *testing.T) {
	disk := &fullDisk{FS: vfs.NewMem()}
	o := testOptions(disk, 1, EverySec)
	o.LogBytes = 1 << 20
	s := withSpilledRows(t, o)
	defer func() { must(t, s.Close()) }()
	disk.full.Store(true)
	dropped(t, s, 0)
	disk.full.Store(false)
	settle(t, s, func() bool { return s.Full() == nil })
	for n := 0; s.checkpoint == nil; n++ {
		set(t, s, 1, fmt.Sprint("key", n), strings.Repeat("v", 1000), 0)
		must(t, s.EndTick())
		turned(t, s)
	}
	if !s.replicas.of(0).drops {
		t.Fatal("the rows are erased already: the test shows nothing")
	}
	must(t, s.SetLearner(causal.LearnerPartial, 0))
	s.rows.SetComplete(false)
	if get(t, s, 0, "k", 0) != "" || get(t, s, 1, "k", 0) != "kept" {
		t.Error("the new replica has a row of the dropped one, or another has lost its own")
	}
}
