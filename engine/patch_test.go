package engine

import (
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/causal"
	"shoal/ring"
)

// flagChecked marks a string of these tests whose HLC is the checksum of its value.
const flagChecked = 1

// patch overwrites part of a key's string as a coordinator does. ok is false if the key holds no string.
func patch(t testing.TB, s *Store, key string, offset int, b []byte) (_ causal.Dot, ok bool) {
	t.Helper()
	row, err := s.Look(refOf(0, key))
	must(t, err)
	text, ok := row.EditText(0)
	if !ok {
		return causal.Dot{}, false
	}
	text = text.Write(offset, b)
	v := causal.Version{Dot: s.Replica(0).Next(), Kind: causal.KindString, Flags: flagChecked}
	v.HLC = uint64(crc32.ChecksumIEEE(text.Slice(0, text.Len())))
	after := row.Discard(row.Context()).Add(v)
	after.SetText(text, row)
	s.Put(refOf(0, key), after, []causal.Dot{v.Dot})
	return v.Dot, true
}

// checkPatched fails if a patched string is not the value that was written.
func checkPatched(t testing.TB, key []byte, v *causal.Version) {
	t.Helper()
	if v.Flags == flagChecked && v.HLC != uint64(crc32.ChecksumIEEE(v.Payload)) {
		t.Fatalf("%q: version %v has the wrong bytes", key, v.Dot)
	}
}

// loggedPatches counts the entries for which an incremental sync would send a patch.
func loggedPatches(t testing.TB, s *Store) (n int) {
	t.Helper()
	must(t, s.Log(0, nil, 0, func(e LogEntry) bool {
		if e.Change.IsPatch() {
			n++
		}
		return true
	}))
	return n
}

// The first patch of a string that Pebble has is logged as a patch too, and the counters do not depend on its form.
func TestAPatchLogsTheSameForAnySize(t *testing.T) {
	for _, size := range []int{20_000, 200_000} {
		o := testOptions(vfs.NewMem(), 1, EverySec)
		s := mustOpen(t, o)
		must(t, s.Create(0))
		set(t, s, 0, "k", strings.Repeat("v", size), 0)
		must(t, closeSpilled(s))
		s = mustOpen(t, o)
		before := s.wal.End()
		for i := range 10 {
			patch(t, s, "k", i*size/9, []byte("new"))
			must(t, s.EndTick())
		}
		if logged := s.wal.End() - before; logged > 2000 || loggedPatches(t, s) != 10 {
			t.Errorf("10 patches of %d bytes log %d bytes, and %d patches", size, logged, loggedPatches(t, s))
		}
		value, bytes := get(t, s, 0, "k", 0), s.Stats().Bytes
		must(t, closeSpilled(s))
		s = mustOpen(t, o)
		if get(t, s, 0, "k", 0) != value || s.Stats().Bytes != bytes {
			t.Errorf("the string differs after a checkpoint, or counts for %d bytes, not %d", s.Stats().Bytes, bytes)
		}
		s.Collect(refOf(0, "k"), causal.Row{}, nil)
		must(t, s.EndTick())
		if s.Stats().Bytes != 0 {
			t.Errorf("%d bytes are left", s.Stats().Bytes)
		}
		must(t, s.Close())
	}
}

// A few strings are patched while other writes force checkpoints, so Pebble's copies are older than some of the patches
// in the log and newer than others. Rows also leave memory, and each recovery is followed by another crash.
func TestPatchesSurviveCheckpointsAndCrashes(t *testing.T) {
	rng, fs := rand.New(rand.NewPCG(9, 9)), vfs.NewCrashableMem()
	want, spills := map[string]string{}, int64(0)
	for boot := range 12 {
		o := testOptions(fs, uint64(boot), Always)
		tiny(&o)
		s := mustOpen(t, o)
		if boot == 0 {
			must(t, s.Create(0))
		}
		for key, value := range want {
			if get(t, s, 0, key, 0) != value {
				t.Fatalf("boot %d: %s has lost a write", boot, key)
			}
		}
		for range rng.IntN(300) {
			key := strings.Repeat("k", 1+rng.IntN(1+rng.IntN(8)))
			if _, ok := patch(t, s, key, rng.IntN(3000), randomBytes(rng, 50)); !ok || rng.IntN(30) == 0 {
				set(t, s, 0, key, string(randomBytes(rng, 3000)), 0)
			}
			want[key] = get(t, s, 0, key, 0)
			set(t, s, 0, "filler", string(randomBytes(rng, 3000)), 0)
			_, err := s.Maintain(rng.IntN(4))
			must(t, err)
			must(t, s.EndTick())
			turned(t, s)
		}
		next, _ := crashClone(fs, rng)
		spills += s.Stats().Spills
		must(t, s.Close())
		fs = next
	}
	if spills == 0 {
		t.Error("no checkpoint was written")
	}
}

// A string that was changed in place is paged, so a patch after a restart neither loads nor rewrites all of it.
func TestAPagedStringCostsWhatIsTouched(t *testing.T) {
	const onePath = 20 << 10
	for _, size := range []int{100_000, 1_000_000} {
		x, want := newPagedStore(t, ring.Level3, 0), []byte(strings.Repeat("v", size))
		write := func(offset int) {
			patch(t, x.Store, "k", offset, []byte("new"))
			copy(want[offset:], "new")
		}
		set(t, x.Store, 0, "k", string(want), 0)
		write(0)
		x.checkpointAll()
		x.restart(true)
		if bytes := x.loaded(func() {
			row, err := x.Look(refOf(0, "k"))
			must(t, err)
			if !row.Paged() || string(row.Text.Slice(0, 4)) != "newv" {
				t.Fatal("the string is not paged, or has other bytes")
			}
		}); bytes > onePath {
			t.Errorf("%d bytes: a cold read loads %d", size, bytes)
		}
		before, written := auditPages(t, x.Store), 0
		write(size / 2)
		must(t, x.EndTick())
		x.restart(true) // replays the patch over the pages
		x.checkpointAll()
		for _, name := range auditPages(t, x.Store) {
			if _, old := slices.BinarySearch(before, name); !old {
				must(t, x.sorted.Read([]byte(name), func(page []byte) { written += len(page) }))
			}
		}
		if written == 0 || written > onePath || get(t, x.Store, 0, "k", 0) != string(want) {
			t.Errorf("%d bytes: the checkpoint after a patch stores %d, or the string differs", size, written)
		}
		set(t, x.Store, 0, "k", "small", 0)
		x.checkpointAll()
		if len(auditPages(t, x.Store)) > 0 {
			t.Error("the pages outlive the string")
		}
	}
}

func TestALatePatchDoesNotLogTheStringAgain(t *testing.T) {
	x, ref := newPagedStore(t, ring.Level3, 0), refOf(0, "bits")
	newest := causal.Version{Dot: causal.Dot{Actor: 9, Seq: 100}, Kind: causal.KindString, Payload: make([]byte, 1<<16)}
	x.Put(ref, causal.Row{}.Add(newest), []causal.Dot{newest.Dot})
	must(t, x.EndTick())
	before := x.wal.Bytes()
	for seq := range uint64(99) {
		row, err := x.Look(ref)
		must(t, err)
		x.Put(ref, row, []causal.Dot{{Actor: 9, Seq: 1 + seq}})
	}
	must(t, x.EndTick())
	logged := x.wal.Bytes() - before
	x.restart(true)
	if logged > 10_000 || !x.Replica(0).Clock.CoversVector(causal.Vector{newest.Dot}) || x.Count(0, 0) != 1 {
		t.Errorf("%d bytes are logged; clock %v", logged, slices.Collect(x.Replica(0).Clock.Entries()))
	}
}
