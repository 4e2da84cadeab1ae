package engine

import (
	"testing"

	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// With One, a power failure right after EndTick keeps the dots issued here. It may lose others, and Open reports that.
func TestDurabilityOneFsyncsLocalDots(t *testing.T) {
	fs := vfs.NewCrashableMem()
	o := testOptions(fs, 1, One)
	s := mustOpen(t, o)
	must(t, s.Create(0))
	foreign := func(seq uint64) {
		d := causal.Dot{Actor: 7, Seq: seq}
		row := causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString, Payload: []byte("foreign")})
		s.Put(refOf(0, "copy"), row, []causal.Dot{d})
		must(t, s.EndTick())
	}
	foreign(1)
	syncs := s.Stats().Syncs
	own := set(t, s, 0, "own", "v", 0)
	must(t, s.EndTick())
	if s.Stats().Syncs == syncs {
		t.Error("a tick with a dot of this store was not fsynced")
	}
	s.Mark(Ref{Slot: 1, Key: []byte("marked")}, []causal.Dot{s.Replica(0).Next()})
	must(t, s.EndTick())
	syncs = s.Stats().Syncs
	foreign(2)
	if s.Stats().Syncs != syncs {
		t.Error("a tick without a dot of this store was fsynced")
	}
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	must(t, s.Close())

	o.FS, o.MachineBoot = crashed, "boot-2"
	s = mustOpen(t, o)
	defer func() { must(t, s.Close()) }()
	if !s.TailMayBeLost() {
		t.Error("a tail may be lost, and Open does not say so")
	}
	c := &s.Replica(0).Clock
	for _, d := range []causal.Dot{own, {Actor: own.Actor, Seq: 2}, {Actor: 7, Seq: 1}} {
		if !c.Contains(d) {
			t.Errorf("%v is lost", d)
		}
	}
	if c.Contains(causal.Dot{Actor: 7, Seq: 2}) || get(t, s, 0, "own", 0) != "v" {
		t.Error("the cut kept what was not fsynced, or lost what was")
	}
}

func TestDurabilitiesByName(t *testing.T) {
	for _, d := range []Durability{EverySec, Always, No, One} {
		if got, err := ParseDurability(d.String()); err != nil || got != d {
			t.Errorf("%v: %v %v", d, got, err)
		}
	}
	if _, err := ParseDurability("sometimes"); err == nil {
		t.Error("a durability of no meaning is taken")
	}
}

// After a change of durability, a power failure either keeps every acknowledged write or is reported by the next Open.
func TestSetDurability(t *testing.T) {
	for _, c := range []struct {
		from, to       Durability
		keepsLastWrite bool
	}{{Always, EverySec, false}, {Always, No, false}, {EverySec, Always, true}, {No, One, true}} {
		fs := vfs.NewCrashableMem()
		o := testOptions(fs, 1, c.from)
		s := mustOpen(t, o)
		must(t, s.Create(0))
		set(t, s, 0, "before", "v", 0)
		must(t, s.EndTick())
		must(t, s.SetDurability(c.to))
		set(t, s, 0, "after", "v", 0)
		must(t, s.EndTick())
		position := s.LogPosition()
		o.FS, o.MachineBoot = fs.CrashClone(vfs.CrashCloneCfg{}), "boot-2"
		must(t, s.Close())

		s = mustOpen(t, o)
		kept := get(t, s, 0, "after", 0) == "v"
		if get(t, s, 0, "before", 0) != "v" || kept != c.keepsLastWrite || !kept && !s.TailMayBeLost() {
			t.Errorf("%v to %v: last write kept: %v, loss reported: %v", c.from, c.to, kept, s.TailMayBeLost())
		}
		if got := s.LogPosition(); got < position == kept {
			t.Errorf("%v to %v: the log position went from %d to %d", c.from, c.to, position, got)
		}
		must(t, s.Close())
	}
}
