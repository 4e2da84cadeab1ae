package engine

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"shoal/engine/format"
	"shoal/engine/wal"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logged is a store with a few fsynced ticks and a few unsynced ones, as a power failure leaves it if all of them
// reached the disk, along with the end offsets of the ticks in the log's only segment.
func logged(t *testing.T) (fs *vfs.MemFS, m *model, ends []int64, synced int) {
	fs = vfs.NewCrashableMem()
	o := testOptions(fs, 1, EverySec)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	m = &model{states: []state{{}}}
	ends = []int64{s.wal.End()}
	rng := rand.New(rand.NewPCG(278, 1)) // includes GC, adoption, full sync, hints and collections
	for i := range 9 {
		m.randomTick(t, s, rng, 30)
		must(t, s.EndTick())
		ends = append(ends, s.wal.End())
		if i == 4 {
			must(t, s.Sync())
			synced = i + 1
		}
		synced = max(synced, m.durable)
	}
	made := differences(t, content(t, fs, onlySegment), 1)
	if l := m.last(); len(l.hints) == 0 || l.flushed.IsZero() || len(l.watermark) == 0 || !l.syncing || made == 0 {
		t.Fatal("not everything is among the ticks") // another seed has it
	}
	clone := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
	must(t, s.Close())
	return clone, m, ends, synced
}

const onlySegment = "data/log/0000000001.log"

func content(t testing.TB, fs *vfs.MemFS, name string) []byte {
	f, err := fs.Open(name)
	must(t, err)
	b, err := wal.ReadFile(f)
	must(t, err)
	must(t, f.Close())
	return b
}

// with is a copy of the disk with other bytes in the log.
func with(t *testing.T, fs *vfs.MemFS, b []byte) *vfs.MemFS {
	clone := fs.CrashClone(vfs.CrashCloneCfg{})
	f, err := clone.Create(onlySegment, vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = f.Write(bytes.Clone(b)) // under the race detector, the file system overwrites its input
	must(t, err)
	must(t, f.Sync())
	must(t, f.Close())
	return clone
}

// A log that is truncated anywhere opens with its complete ticks, and continues from there.
func TestALogTornAtEveryByte(t *testing.T) {
	fs, m, ends, _ := logged(t)
	b := content(t, fs, onlySegment)
	whole, begin, end := 0, int64(0), ends[0]
	for at := ends[0]; at <= ends[len(ends)-1]; at++ {
		if at == end {
			record, _ := wal.RecordAt(b, int(at), 1)
			begin, end = at, int64(record.End())
		}
		if _, ok := wal.RecordAt(b[:at], int(begin), 1); ok {
			t.Fatalf("the record at %d is taken although it is torn at %d", begin, at)
		}
		// As with flipped bits: a store is opened for each byte of a header, the last of a body, and some others.
		if (testing.Short() || at-begin > wal.HeaderSize && at != end-1) && at%61 != 0 {
			continue
		}
		for whole+1 < len(ends) && ends[whole+1] <= at {
			whole++
		}
		torn := with(t, fs, b[:at])
		s, err := Open(testOptions(torn, 2, EverySec))
		if err != nil {
			t.Fatalf("torn at %d: %v", at, err)
		}
		if got := m.stored(t, s, 0); got != whole {
			t.Fatalf("torn at %d: %d ticks, want %d", at, got, whole)
		}
		set(t, s, 0, "after", "v", 0)
		must(t, s.EndTick())
		must(t, s.Sync())
		again := torn.CrashClone(vfs.CrashCloneCfg{})
		must(t, s.Close())
		s = mustOpen(t, testOptions(again, 3, EverySec))
		if get(t, s, 0, "after", 0) != "v" {
			t.Fatalf("torn at %d: what was written after that is gone", at)
		}
		must(t, s.Close())
	}
}

// Every single flipped bit of the log is detected, and the log is truncated before the record. If later records prove
// that it was durable, Open reports a lost tail and sets the segment aside.
func TestEveryFlippedBitOfTheLog(t *testing.T) {
	fs, m, ends, synced := logged(t)
	b := content(t, fs, onlySegment)[:ends[len(ends)-1]]
	lost, cut := 0, 0
	tick, begin, end := 0, 0, 0
	for at := range b {
		if at == end {
			record, ok := wal.RecordAt(b, at, 1)
			if !ok {
				t.Fatalf("no record begins at %d", at)
			}
			begin, end = at, record.End()
		}
		for int64(at) >= ends[tick] {
			tick++
		}
		for bit := range 8 {
			b[at] ^= 1 << bit
			if _, ok := wal.RecordAt(b, begin, 1); ok {
				t.Fatalf("bit %d of byte %d is not noticed", bit, at)
			}
			b[at] ^= 1 << bit
			// Recovery looks at the header of a record that is refused, and takes nothing from its body. So a store is
			// opened for each bit of a header, and for a sample of the others.
			if (testing.Short() || at-begin >= wal.HeaderSize) && bit+at%61 != 7 {
				continue
			}
			b[at] ^= 1 << bit
			flipped := with(t, fs, b)
			b[at] ^= 1 << bit
			s, err := Open(testOptions(flipped, 2, Always))
			if err != nil {
				t.Fatalf("bit %d of byte %d in tick %d: %v", bit, at, tick, err)
			}
			if tick == 0 {
				if s.Replica(0) != nil {
					t.Fatal("a replica is here of which nothing is known")
				}
			} else if got := m.stored(t, s, 0); got != tick-1 {
				t.Fatalf("bit %d of byte %d in tick %d of which %d were synced: %d ticks", bit, at, tick, synced, got)
			}
			_, gone := flipped.Stat(onlySegment + wal.CorruptSuffix)
			if aside := gone == nil; aside != (tick <= synced) || aside && !s.TailMayBeLost() {
				t.Fatalf("bit %d of byte %d in tick %d of which %d were synced: kept aside: %v, tail lost: %v",
					bit, at, tick, synced, aside, s.TailMayBeLost())
			} else if aside {
				lost++
			} else {
				cut++
			}
			must(t, s.Close())
		}
	}
	if lost == 0 || cut == 0 {
		t.Errorf("lost %d, cut %d", lost, cut)
	}
}

// A bit that flips while the store is open is found when its log entry is read.
func TestAFlippedBitInALiveEntry(t *testing.T) {
	fs := vfs.NewMem()
	s := mustOpen(t, testOptions(fs, 1, EverySec))
	must(t, s.Create(0))
	from := s.wal.End()
	for i := range 20 {
		set(t, s, 0, fmt.Sprint("key", i), "value", 0)
	}
	must(t, s.EndTick())
	f, err := fs.OpenReadWrite(onlySegment, vfs.WriteCategoryUnspecified)
	must(t, err)
	at := from + wal.HeaderSize + format.EntryHeader + 7 // inside the first name
	var b [1]byte
	_, err = f.ReadAt(b[:], at)
	must(t, err)
	b[0] ^= 4
	_, err = f.WriteAt(b[:], at)
	must(t, err)
	must(t, f.Close())
	if err := s.Log(0, nil, 0, func(LogEntry) bool { return true }); !errors.Is(err, ErrUnreadable) {
		t.Fatalf("a flipped bit is answered as an entry: %v", err)
	}
	must(t, s.wal.Sync())
}

// A segment that becomes corrupt while the store is open is checkpointed like any other: its rows are in memory, and
// its log entries are read individually. An unreadable entry is preserved as unreadable; none disappears silently.
func TestACheckpointOverACorruptSegment(t *testing.T) {
	for name, hit := range map[string]bool{"in a value": false, "in a name": true} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			o := testOptions(fs, 1, EverySec)
			tiny(&o)
			s := mustOpen(t, o)
			must(t, s.Create(0))
			keys := 0
			write := func() int64 {
				at := s.wal.End()
				set(t, s, 0, fmt.Sprint("key", keys), strings.Repeat("v", 500), 0)
				keys++
				must(t, s.EndTick())
				return at
			}
			for range 20 {
				write()
			}
			at := write() + 300
			if hit {
				at += wal.HeaderSize + format.EntryHeader + 7 - 300
			}
			b := content(t, fs, onlySegment)
			f, err := fs.OpenReadWrite(onlySegment, vfs.WriteCategoryUnspecified)
			must(t, err)
			_, err = f.WriteAt([]byte{b[at] ^ 1}, at)
			must(t, err)
			must(t, f.Close())
			for s.Stats().Spills == 0 {
				write()
			}
			settle(t, s, func() bool { return s.checkpoint == nil })
			entries := 0
			clock := causal.Clock{}
			err = s.Log(0, &clock, 0, func(e LogEntry) bool { entries++; clock.Add(e.Dot); return true })
			if hit {
				if !errors.Is(err, ErrUnreadable) || entries != 20 {
					t.Fatalf("%d entries before the corrupt one: %v", entries, err)
				}
				clock.Add(causal.Dot{Actor: s.Replica(0).ActorID, Seq: 21})
				entries, err = entries+1, s.Log(0, &clock, 0, func(LogEntry) bool { entries++; return true })
			}
			must(t, err)
			if entries != keys || s.Logged(0) != keys || s.Stats().Unreadable == 0 {
				t.Fatalf("%d entries of %d, counted %d", entries, keys, s.Logged(0))
			}
			must(t, s.Close())
			s = mustOpen(t, o)
			if s.TailMayBeLost() || s.Count(0, 0) != int64(keys) {
				t.Fatalf("%d rows of %d", s.Count(0, 0), keys)
			}
			must(t, s.Close())
		})
	}
}

// Entries that are trimmed while a checkpoint salvages a corrupt segment are not preserved. If the log then loses the
// trim, the replica must not recover a clock and a GC watermark that require those entries: a peer would adopt the
// clock without their rows.
func TestATrimWhileACheckpointMeetsCorruption(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, EverySec)
	tiny(&o)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for i := 0; s.wal.Segments() < 2; i++ {
		set(t, s, 0, fmt.Sprint("key", i), strings.Repeat("v", 500), 0)
		must(t, s.EndTick())
		turned(t, s)
	}
	s.checkpoint = s.newCheckpoint(1)
	s.handed = s.gather(s.checkpoint, 1<<62) // to w, not to the store's own spiller
	flipBit(t, fs, onlySegment, 3000, rand.New(rand.NewPCG(1, 1)))
	w := s.newSpiller()
	must(t, w.spill(s.checkpoint))
	if !s.checkpoint.needsSalvage {
		t.Fatal("the checkpoint did not meet the corruption")
	}
	s.Trim(0, s.Replica(0).Clock.Bases())
	must(t, s.EndTick())
	s.salvage(s.checkpoint)
	must(t, w.spill(s.checkpoint))
	s.finish()
	last, end := s.wal.Path(s.rows.Segment()), s.wal.End()
	must(t, s.Close())

	flipBit(t, fs, last, end-1, rand.New(rand.NewPCG(1, 1)))
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	entries := 0
	must(t, s.Log(0, nil, 0, func(LogEntry) bool { entries++; return true }))
	if r := s.Replica(0); entries != s.Logged(0) || !r.Syncing || !r.Clock.IsZero() {
		t.Fatalf("%d log entries, counted %d; filling: %v, clock %v",
			entries, s.Logged(0), r.Syncing, slices.Collect(r.Clock.Entries()))
	}
}
