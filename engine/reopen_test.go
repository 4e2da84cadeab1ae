package engine

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"shoal/engine/files"
	"shoal/engine/wal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// longSegment returns a crashed disk whose only segment is too full to be shrunk, and the offsets of its last ticks.
// Each tick has one key. The last three are fsynced only if the durability is Always.
func longSegment(t *testing.T, d Durability) (_ Options, keys int64, ticks []int64) {
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, d)
	tiny(&o)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for ; keys < 80; keys++ {
		if keys == 77 {
			must(t, s.Sync())
		}
		ticks = append(ticks, s.wal.End())
		set(t, s, 0, fmt.Sprint("key", keys), strings.Repeat("v", 500), 0)
		must(t, s.EndTick())
	}
	must(t, s.Sync()) // no record says so
	o.FS, o.MachineBoot = fs.CrashClone(vfs.CrashCloneCfg{}), "boot-2"
	must(t, s.Close())
	return o, keys, ticks[77:]
}

func zeroLog(t *testing.T, fs vfs.FS, from, to int64) {
	b := content(t, fs.(*vfs.MemFS), onlySegment)
	clear(b[from:to])
	must(t, files.Replace(fs, "data/log", wal.Name(1), b))
}

// A power failure can lose a record and keep later ones. A store that writes nothing before its next clean stop must
// not take those for proof of corruption.
func TestRecordsBehindATornOneAreNotFoundAgain(t *testing.T) {
	for name, kept := range map[string]int64{"without its header": 0, "with its header": wal.HeaderSize} {
		t.Run(name, func(t *testing.T) {
			o, keys, ticks := longSegment(t, EverySec)
			zeroLog(t, o.FS, ticks[0]+kept, ticks[1])
			var said bytes.Buffer
			o.OnlyCopy, o.Log = true, slog.New(slog.NewTextHandler(&said, nil))
			for range 2 {
				s := mustOpen(t, o)
				if s.StateLost() || s.Count(0, 0) != keys-3 {
					t.Errorf("state lost: %v, %d keys", s.StateLost(), s.Count(0, 0))
				}
				must(t, s.Close())
			}
			if strings.Count(said.String(), `end of the write-ahead log" dir=data/log `) != 1 {
				t.Errorf("the store says %q", said.String())
			}
		})
	}
}

func TestCorruptionIsNotFoundAgain(t *testing.T) {
	o, keys, ticks := longSegment(t, Always)
	zeroLog(t, o.FS, ticks[0], ticks[1])
	s := mustOpen(t, o)
	if !s.StateLost() {
		t.Error("the corruption is not found")
	}
	must(t, s.ForgetStateLost())
	must(t, s.Close())
	o.OnlyCopy = true
	s = mustOpen(t, o)
	if s.StateLost() || s.Count(0, 0) != keys-3 {
		t.Errorf("state lost: %v, %d keys", s.StateLost(), s.Count(0, 0))
	}
	must(t, s.Close())
}

// Hot keys never reach Pebble, which then has only a mark that depends on the log. Once the replicas have started empty
// because the log is too short for that mark, their new writes must last.
func TestWritesLastAfterALogThatTheMarkNeededIsLost(t *testing.T) {
	fs := vfs.NewMem()
	o := testOptions(fs, 1, EverySec)
	tiny(&o)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	for s.Stats().Spills == 0 {
		set(t, s, 0, "hot", strings.Repeat("v", 500), 0)
		s.Trim(0, s.Replica(0).Clock.Bases())
		must(t, s.EndTick())
		turned(t, s)
	}
	must(t, s.Close())
	segments, err := wal.List(fs, "data/log")
	must(t, err)
	for _, num := range segments {
		must(t, fs.Remove("data/log/"+wal.Name(num)))
	}

	s = mustOpen(t, o)
	if !s.Replica(0).Syncing {
		t.Fatal("the loss is not found")
	}
	must(t, s.FullSync(0, false))
	set(t, s, 0, "after", "v", 0)
	must(t, s.Close())
	s = mustOpen(t, o)
	if s.Replica(0).Syncing || get(t, s, 0, "after", 0) != "v" {
		t.Error("the replica has started empty again")
	}
	must(t, s.Close())
}
