package member

import "testing"

func TestOnlyOneOfTwoProcessesStops(t *testing.T) {
	const older, newer = 1, 2
	for name, c := range map[string]struct {
		self, other    uint64
		connected      bool
		reports, every int64
		want           bool
	}{
		"the copy":                             {newer, older, false, 7, 500, true},
		"the copy that has reached one peer":   {newer, older, true, 7, 500, true},
		"the original that has lost one peer":  {older, newer, true, 100, 500, false},
		"the original that has lost all peers": {older, newer, false, 7, 500, true},
		"a restart before the old link ends":   {newer, older, false, 20, 100, false},
		"a restart beside a peer that paused":  {newer, older, false, 2, 10_000, false},
	} {
		var d Duplicates
		stop := false
		for i := range c.reports {
			stop = d.Report(i*c.every, 7, c.self, c.other, c.connected)
		}
		if stop != c.want {
			t.Errorf("%s: stop is %v", name, stop)
		}
		d.Clear(7)
		if d.Report(1<<30, 7, c.self, c.other, c.connected) {
			t.Errorf("%s: reports before an all-clear still count", name)
		}
	}
}
