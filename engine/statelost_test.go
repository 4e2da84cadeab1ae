package engine

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestOnlyARestoreLosesFsyncedState(t *testing.T) {
	fs := vfs.NewCrashableMem()
	open := func(want bool, when string, change func(*Options)) *Store {
		t.Helper()
		o := testOptions(fs, 1, EverySec)
		change(&o)
		s := mustOpen(t, o)
		if s.StateLost() != want {
			t.Errorf("%s, StateLost is %t", when, !want)
		}
		return s
	}
	cutPower := func(s *Store) {
		fs = fs.CrashClone(vfs.CrashCloneCfg{})
		must(t, s.Close())
	}
	cutPower(open(false, "in a new directory", func(o *Options) { o.MachineBoot = "first" }))
	cutPower(open(false, "after a power failure", func(o *Options) { o.MachineBoot = "second" }))
	cutPower(open(false, "under a forced ring map", func(o *Options) { o.Behind = true }))
	cutPower(open(true, "after a restore", func(o *Options) { o.Restored = true }))
	s := open(true, "after a restore and a crash", func(*Options) {})
	must(t, s.ForgetStateLost())
	cutPower(s)
	must(t, open(false, "once it is forgotten", func(*Options) {}).Close())
}
