package member

import (
	"testing"

	"shoal/internal/wire"
)

func at(boot, position uint64) wire.Progress { return wire.Progress{Boot: boot, Position: position} }

func TestHistoryContradictsOnlyWhatItNeverReached(t *testing.T) {
	kept := History{}.Begin(at(10, 0), false).Begin(at(20, 500), true).Begin(at(40, 700), true)
	long := History{}
	for boot := range uint64(2 * maxBoots) {
		long = long.Begin(at(100+boot, boot), true)
	}
	for name, c := range map[string]struct {
		history History
		seen    wire.Progress
		want    bool
	}{
		"a peer that knows nothing":               {kept, at(0, 0), false},
		"the end of an earlier boot":              {kept, at(10, 500), false},
		"beyond the end of an earlier boot":       {kept, at(10, 501), true},
		"beyond the end of the last boot":         {kept, at(20, 701), true},
		"this boot":                               {kept, at(40, 9000), false},
		"a boot that the directory never made":    {kept, at(30, 1), true},
		"a boot before the last full distrust":    {kept, at(5, 1), false},
		"a copy from before there was a history":  {History{}.Begin(at(40, 1), true), at(30, 1), true},
		"a distrusted boot whose clock went back": {kept.Begin(at(35, 1), false), at(50, 1), false},
		"a boot that was dropped from the list":   {long, at(101, 9000), false},
	} {
		if got := c.history.Contradicts(c.seen); got != c.want {
			t.Errorf("%s: contradicts is %v", name, got)
		}
	}
	if len(long.Boots) != maxBoots {
		t.Errorf("the history keeps %d boots", len(long.Boots))
	}
}
