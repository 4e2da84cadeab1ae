package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"shoal/engine/files"
	"shoal/engine/wal"
	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/quotafs"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// fillTiers leaves data of each store in Pebble, in its log and in a row file.
func (x *threaded) fillTiers(seed uint64) {
	x.each(func(i int, s *Store) {
		ps := x.partitionsOf(i)
		for _, p := range ps {
			x.newHash(p, "paged")
			x.hint(p, "early", "hint")
			x.set(p, "early", "value")
		}
		for n := 0; s.Stats().Spills == 0; n++ {
			x.set(ps[0], "filler", strings.Repeat("f", 20_000))
			x.maintain(s)
		}
		x.remove(ps[0], "filler")
	})
	x.work(seed, 80/len(x.stores))
	x.each(func(i int, s *Store) {
		ps := x.partitionsOf(i)
		x.newHash(ps[0], "filed")
		x.setField(ps[1], "field1", "delta")
		x.hint(ps[1], "late", "hint")
		x.flush(ps[len(ps)-1])
		must(x.t, s.EndTick())
	})
}

// wantLayout checks that the directory has the logs and marks of its number of stores, and no others.
func (x *threaded) wantLayout() {
	x.t.Helper()
	count := len(x.stores)
	logs, err := listLogs(x.opt.FS, "data")
	must(x.t, err)
	segments, err := wal.List(x.opt.FS, "data/log")
	must(x.t, err)
	if count == 1 && len(logs) > 0 || count > 1 && (len(logs) != count || len(segments) > 0) {
		x.t.Fatalf("%d stores have the logs %v, and the segments %v beside them", count, logs, segments)
	}
	for other := 1; other <= ring.MaxSpans; other *= 2 {
		for _, id := range storeIDs(other) {
			for _, name := range [][]byte{id.markName(), id.counterName()} {
				if value, _ := x.database.Header(name); (value != nil) != (other == count) {
					x.t.Fatalf("with %d stores, %q is %x", count, name, value)
				}
			}
		}
	}
}

func (x *threaded) wantIntact(position uint64) {
	x.t.Helper()
	if x.LogPosition() != position || x.TailMayBeLost() {
		x.t.Fatalf("position %d, was %d; tail lost: %v", x.LogPosition(), position, x.TailMayBeLost())
	}
}

func TestTheNumberOfThreadsCanChange(t *testing.T) {
	for i, c := range [][2]int{{1, 4}, {4, 1}, {2, 8}, {8, 2}, {4, 4}, {16, 1}}[:repeats(6, 2)] {
		t.Run(fmt.Sprint(c[0], "to", c[1]), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				disk := vfs.NewCrashableMem()
				x := newThreaded(t, disk)
				x.opt.scanAtMost = -int64(i % 2)
				x.create(c[0]).fillTiers(uint64(i))
				if !slices.ContainsFunc(filesIn(t, disk, "data/log"), func(name string) bool {
					return path.Ext(name) == files.RowSuffix
				}) {
					t.Fatal("there is no row file")
				}
				synctest.Wait()
				position, afterKill := x.LogPosition(), x.on(killed(disk))
				x.close()
				for _, y := range []*threaded{x, afterKill} {
					y.open(c[1]).check()
					y.wantLayout()
					y.wantIntact(position)
				}
				afterKill.close()
				x.fillTiers(9) // new pages must not take the IDs of old ones
				x.check()
				x.close()
				x.open(c[0]).check()
				x.close()
			})
		})
	}
}

// crashStates returns the distinct states that a killed process or a power failure may leave of a disk while f runs.
func crashStates(t *testing.T, disk *vfs.MemFS, f func(vfs.FS)) (states []*vfs.MemFS) {
	var mu sync.Mutex
	seen := map[string]bool{}
	note := func() {
		mu.Lock()
		defer mu.Unlock()
		for _, state := range []*vfs.MemFS{disk.CrashClone(vfs.CrashCloneCfg{}), killed(disk)} {
			if key := fingerprint(t, state); !seen[key] {
				seen[key] = true
				states = append(states, state)
			}
		}
	}
	f(&hookFS{FS: disk, hook: note})
	note()
	return states
}

// fingerprint describes the files that an Open reads.
func fingerprint(t *testing.T, disk *vfs.MemFS) string {
	var b strings.Builder
	for _, name := range filesIn(t, disk, "data") {
		if strings.Contains(name, "spill/") || strings.Contains(name, "ballast/") || path.Ext(name) == ".new" {
			continue
		}
		info, err := disk.Stat(name)
		must(t, err)
		if path.Ext(name) != ".sst" { // Pebble reads a table only after its manifest names it
			fmt.Fprintln(&b, name, info.Size())
		}
	}
	b.Write(content(t, disk, "data/run"))
	return b.String()
}

func TestACrashAtAnyStepOfAChangeLosesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("it opens hundreds of directories, one after the other")
	}
	for _, c := range [][3]int{{1, 2, 4}, {2, 1, 4}, {2, 4, 1}} {
		t.Run(fmt.Sprint(c[0], "to", c[1]), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				disk := vfs.NewCrashableMem()
				x := newThreaded(t, disk)
				x.opt.Durability, x.opt.LogBytes, x.opt.scanAtMost = Always, 1, -1
				x.create(c[0]).fillTiers(1)
				position := x.LogPosition()
				x.close()
				states := crashStates(t, disk, func(hooked vfs.FS) { x.on(hooked).open(c[1]).close() })
				t.Log(len(states), "states")
				x.opt.MachineBoot, x.opt.OnlyCopy = "boot-2", true
				for i, state := range states {
					for _, threads := range c {
						x.t = placed{t, fmt.Sprintf("state %d with %d threads", i, threads)}
						y := x.on(killed(state)).open(threads)
						y.check()
						y.wantLayout()
						y.wantIntact(position)
						y.close()
					}
				}
			})
		})
	}
}

// The stores write the same hints again, so each state must have the same contents.
func TestACrashAmidTheCheckpointsOfSeveralStoresLosesNothing(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := vfs.NewCrashableMem()
		x := newThreaded(t, disk)
		x.opt.LogBytes = 1
		filler := strings.Repeat("f", 70_000)
		x.create(2).work(1, 10)
		x.each(func(i int, _ *Store) { x.hint(x.partitionsOf(i)[0], "filler", filler) })
		x.close()
		states := crashStates(t, disk, func(hooked vfs.FS) {
			y := x.on(hooked).open(2)
			y.each(func(i int, s *Store) {
				for s.Stats().Spills < 2 {
					y.hint(y.partitionsOf(i)[0], "filler", filler)
					y.maintain(s)
				}
			})
			y.close()
		})
		for i, state := range states {
			x.t = placed{t, fmt.Sprint("state ", i)}
			y := x.on(state).open(2)
			y.check()
			y.close()
		}
	})
}

func TestAChangeThatDoesNotFitLeavesTheOldNumber(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := quotafs.New(vfs.NewMem(), 1<<30)
		x := newThreaded(t, disk).create(2)
		x.fillTiers(1)
		x.close()
		disk.LeaveFree(1 << 20)
		x.opt.Threads = 4
		if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrFull) {
			t.Fatal(err)
		}
		x.open(2).check()
		x.wantLayout()
		x.close()
	})
}

// The free space that a file system reports does not show a user's quota.
func TestAChangeThatExceedsAQuotaLeavesTheOldNumber(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var exceeded atomic.Bool
		disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if exceeded.Load() && op.Kind == errorfs.OpFileWrite && strings.Contains(op.Path, "spill") {
				return syscall.EDQUOT
			}
			return nil
		}))
		x := newThreaded(t, disk).create(2)
		x.work(1, 20)
		x.close()
		exceeded.Store(true)
		x.opt.Threads = 4
		if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrFull) {
			t.Fatal(err)
		}
		x.open(2).check()
		x.close()
	})
}

func TestAWriteDuringAChangeToAlwaysIsFsynced(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var armed atomic.Bool
		var x *threaded
		mem := vfs.NewCrashableMem()
		disk := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSyncData && strings.Contains(op.Path, "log/2-0") && armed.Swap(false) {
				synctest.Wait() // for the fsync of the other log
				x.set(x.partitionsOf(1)[0], "during", "the change")
				must(t, x.stores[1].EndTick())
			}
			return nil
		}))
		x = newThreaded(t, disk).create(2)
		x.set(x.partitionsOf(0)[0], "before", "the change")
		must(t, x.stores[0].EndTick())
		armed.Store(true)
		must(t, x.SetDurability(Always))
		if armed.Load() {
			t.Fatal("the first log was not fsynced")
		}
		y := x.on(mem.CrashClone(vfs.CrashCloneCfg{}))
		y.opt.MachineBoot = "boot-2"
		y.open(2).check()
		x.close()
		y.close()
	})
}

// Each store comes back with a state of its own between its last fsync and its last tick.
func TestAPowerFailureCutsEachLogAtItsOwnPoint(t *testing.T) {
	for seed, threads := range []int{4, 1, 8, 4} {
		bubble.Test(t, func(t *testing.T) {
			disk := vfs.NewCrashableMem()
			x := newThreaded(t, disk).create(4)
			x.work(uint64(seed), 60)
			must(t, x.Sync())
			history := make([][]*threaded, 4) // by store, since its last fsync
			x.each(func(i int, s *Store) {
				ps := x.partitionsOf(i)
				note := func() {
					state := &threaded{parts: make([]*partModel, threadedPartitions)}
					for _, p := range ps {
						state.parts[p] = x.parts[p].clone()
					}
					history[i] = append(history[i], state)
				}
				note()
				for n := range 12 {
					x.set(ps[n%len(ps)], "late", noise(n, 2000))
					x.set(ps[0], "together", fmt.Sprint(n))
					must(t, s.EndTick())
					if n == 3*i {
						must(t, s.Sync())
						history[i] = nil
					}
					note()
				}
			})
			synctest.Wait()
			// Only the logs lose a random part: Pebble relies on the order of its directory's entries.
			rng := rand.New(rand.NewPCG(uint64(seed), 2))
			cut := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 25 * seed, RNG: rng})
			y := x.on(cut)
			y.opt.MachineBoot = "boot-2"
			y.open(threads)
			for i, states := range history {
				ps := x.partitionsOf(i)
				at := slices.IndexFunc(states, func(state *threaded) bool {
					return !slices.ContainsFunc(ps, func(p ring.Partition) bool {
						return y.read(p).difference(state.parts[p]) != ""
					})
				})
				if at < 0 {
					t.Fatalf("seed %d: the partitions of store %d are in no state since its last fsync", seed, i)
				}
			}
			for _, s := range y.Stores() {
				if !s.TailMayBeLost() || s.StateLost() {
					t.Errorf("store %v: tail lost: %v, state lost: %v", s.id, s.TailMayBeLost(), s.StateLost())
				}
			}
			x.close()
			y.close()
		})
	}
}

func TestOneCorruptLogCountsForAllStores(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := vfs.NewCrashableMem()
		x := newThreaded(t, disk).create(4)
		s := x.storeOf(8)
		x.set(0, "kept", "value")
		segment, end := s.wal.Path(s.wal.Segment()), s.wal.End()
		for range 3 {
			set(t, s, 8, "lost", "value", 0)
			must(t, s.EndDurably())
		}
		x.close()
		flipBit(t, disk, segment, end+wal.HeaderSize, rand.New(rand.NewPCG(1, 1)))
		x.opt.OnlyCopy = true
		for _, x.opt.Threads = range []int{4, 2} {
			if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrWouldLose) {
				t.Fatal(err)
			}
		}
		x.opt.OnlyCopy = false
		x.open(2)
		if get(t, x.storeOf(0), 0, "kept", 0) != "value" || get(t, x.storeOf(8), 8, "lost", 0) != "" {
			t.Error("the stores are not in the state before the corruption")
		}
		for _, s := range x.Stores() {
			if !s.TailMayBeLost() || !s.StateLost() {
				t.Errorf("store %v has no doubt", s.id)
			}
		}
		if !slices.ContainsFunc(filesIn(t, disk, "data/log"), func(name string) bool {
			return path.Ext(name) == wal.CorruptSuffix
		}) {
			t.Error("the change has removed the corrupt segment")
		}
		x.close()
	})
}

// Nothing in the log shows that its newest records are missing, so a clean stop records where it ends.
func TestALogThatIsShorterAfterACleanStopIsALoss(t *testing.T) {
	for _, how := range []string{"cut between records", "emptied", "removed"} {
		bubble.Test(t, func(t *testing.T) {
			disk := vfs.NewMem()
			x := newThreaded(t, disk).create(4)
			x.close()
			s := x.open(4).storeOf(8)
			set(t, s, 8, "first", "value", 0)
			must(t, s.EndDurably())
			segment, end := s.wal.Path(s.wal.Segment()), s.wal.End()
			set(t, s, 8, "second", "value", 0)
			x.close()
			switch dir, name := path.Split(segment); how {
			case "cut between records":
				must(t, files.Replace(disk, dir, name, content(t, disk, segment)[:end]))
			case "emptied":
				must(t, files.Replace(disk, dir, name, nil))
			case "removed":
				must(t, disk.Remove(segment))
			}
			x.opt.OnlyCopy = true
			for range 2 {
				if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrWouldLose) {
					t.Fatalf("%s: %v", how, err)
				}
			}
			x.opt.OnlyCopy = false
			if s := x.open(4).storeOf(0); !s.TailMayBeLost() || !s.StateLost() {
				t.Errorf("%s: the loss is not reported", how)
			}
			x.close()
			x.opt.OnlyCopy = true
			x.open(2).close() // the loss is not found again
		})
	}
}

func TestOnlyTheRightThreadOfOpensADirectory(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := vfs.NewCrashableMem()
		x := newThreaded(t, disk).create(4)
		x.close()
		before, o := fingerprint(t, disk), x.opt
		o.Threads = 3
		if _, err := OpenDirectory(o); err == nil {
			t.Error("there are three stores")
		}
		o.Threads, o.ThreadOf = 1, nil
		if _, err := Open(o); err == nil || !strings.Contains(err.Error(), "ThreadOf") {
			t.Error(err)
		}
		if fingerprint(t, disk) != before {
			t.Error("a refusal has changed the directory")
		}
		o.ThreadOf = func(ring.Partition, int) int { return 0 }
		if _, err := Open(o); err == nil || errors.Is(err, ErrUnreadable) {
			t.Errorf("with another assignment: %v", err)
		}
		x.open(4).check()
		x.close()
	})
}

func TestSeveralThreadsNeedFormat4(t *testing.T) {
	disk := vfs.NewMem()
	x := newThreaded(t, disk)
	wantFormat := func(threads int, want ring.Level) {
		t.Helper()
		x.open(threads).close()
		if r, _, err := readRun(disk, "data"); err != nil || r.format != want {
			t.Fatalf("format %d with %d threads, want %d: %v", r.format, threads, want, err)
		}
	}
	wantFormat(1, ring.Level2)
	wantFormat(2, ring.Level4)
	must(t, disk.Remove("data/run"))
	wantFormat(2, ring.Level4)
}

func TestAClosedDirectoryOfSeveralThreadsCanStartOver(t *testing.T) {
	for name, discard := range map[string]func(Options) error{"kept": SetAside, "": Erase} {
		bubble.Test(t, func(t *testing.T) {
			x := newThreaded(t, vfs.NewMem()).create(4)
			x.fillTiers(1)
			must(t, x.SetMeta("name", []byte("kept")))
			x.close()
			must(t, discard(x.opt))
			if got, err := Peek(x.opt, "name"); string(got) != name || err != nil {
				t.Errorf("the metadata is %q, want %q: %v", got, name, err)
			}
			for _, s := range x.open(2).Stores() {
				if !s.Empty() || len(s.Partitions()) > 0 {
					t.Errorf("store %v is not empty", s.id)
				}
			}
			x.close()
		})
	}
}

// Without Pebble, the logs are not taken for the leftovers of a change.
func TestLogsWithoutTheirMarksAreALoss(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		x := newThreaded(t, vfs.NewMem()).create(2)
		x.fillTiers(1)
		x.close()
		must(t, x.opt.FS.RemoveAll("data/rows"))
		x.opt.OnlyCopy = true
		if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrWouldLose) && !errors.Is(err, ErrUnreadable) {
			t.Fatal(err)
		}
	})
}

// Pebble takes a corrupt record for the end of its manifest, and then has the marks of the former number of stores.
func TestAManifestThatLacksAChangeOfThreadsIsUnreadable(t *testing.T) {
	for _, change := range [][2]int{{1, 2}, {4, 2}, {2, 1}} {
		bubble.Test(t, func(t *testing.T) {
			disk := vfs.NewCrashableMem()
			x := newThreaded(t, disk).create(8)
			x.set(0, "early", "value")
			x.close()
			x.open(change[0]).close()
			before := disk.CrashClone(vfs.CrashCloneCfg{})
			x.open(change[1]).set(0, "late", "value")
			x.close()
			must(t, disk.RemoveAll("data/rows"))
			_, err := vfs.Clone(before, disk, "data/rows", "data/rows")
			must(t, err)
			logs := filesIn(t, disk, "data/log")
			for _, x.opt.Threads = range change {
				if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrUnreadable) {
					t.Fatalf("from %d to %d threads: %v", change[0], change[1], err)
				}
			}
			if left := filesIn(t, disk, "data/log"); !slices.Equal(left, logs) {
				t.Errorf("the logs were %q, and are %q", logs, left)
			}
		})
	}
}

func TestTablesOutlastAnOpenWithoutTheirManifest(t *testing.T) {
	for _, prefix := range []string{"marker.manifest.", "marker.format-version.", "MANIFEST-"} {
		bubble.Test(t, func(t *testing.T) {
			disk := vfs.NewMem()
			x := newThreaded(t, disk).create(2)
			x.fillTiers(1)
			x.close()
			names := slices.DeleteFunc(filesIn(t, disk, "data/rows"), func(name string) bool {
				return !strings.HasPrefix(path.Base(name), prefix)
			})
			for _, name := range names {
				must(t, disk.Rename("data/rows/"+path.Base(name), path.Base(name)))
			}
			if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrUnreadable) {
				t.Fatalf("without %s*: %v", prefix, err)
			}
			for _, name := range names {
				must(t, disk.Rename(path.Base(name), "data/rows/"+path.Base(name)))
			}
			x.open(2).check()
			x.close()
		})
	}
}

// After a start without a checkpoint, the manifest ends in the record that has Pebble's sequence number.
func TestAManifestWithoutItsSequenceNumberIsUnreadable(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := vfs.NewMem()
		x := newThreaded(t, disk).create(2)
		x.set(0, "key", "value")
		x.close()
		x.open(4).close()
		x.open(4).close()
		found, err := pebble.Peek("data/rows", disk)
		must(t, err)
		name, intact := path.Base(found.ManifestFilename), content(t, disk, found.ManifestFilename)
		for length := range intact {
			must(t, files.Replace(disk, "data/rows", name, slices.Clone(intact[:length]))) // a write may modify it
			if _, err := OpenDirectory(x.opt); !errors.Is(err, ErrUnreadable) {
				t.Fatalf("with %d of %d bytes: %v", length, len(intact), err)
			}
		}
		must(t, files.Replace(disk, "data/rows", name, intact))
		x.open(1).check()
		x.close()
	})
}
