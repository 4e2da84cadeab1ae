package node

import (
	"testing"

	"shoal/handoff"
	"shoal/internal/admin"
	"shoal/internal/stats"
	"shoal/ring"
	"shoal/test/golden"
)

func TestSettingsAndHoldingsKeepTheirJSON(t *testing.T) {
	c := golden.Open(t, "testdata/config.golden")
	disk, settings := int64(9), stats.SharedSettings{"r": "2", "strict": "no"}
	pinJSON(t, c, "holdings", admin.Report{
		Keys: []int64{1, -1}, Bytes: 2, Held: 3, Taken: 4, Syncing: 5, Lacking: 6, Epoch: 7, Rate: 8,
		Waits:   []handoff.Wait{{Partition: 1, Why: handoff.Lagging, For: 77}},
		Version: "0.3.0", DiskBytes: &disk, Settings: settings,
		Ignored: []stats.IgnoredSetting{{Setting: "zone", Given: "a", Ring: "b"}},
		Lost:    []ring.Partition{3},
	})
	pinJSON(t, c, "announcement", configRequest{To: 7, Announce: &announcement{1, 2, settings}})
	pinJSON(t, c, "command", configRequest{To: 7, Command: []string{"set", "w", "3"}})
	pinJSON(t, c, "reply", configReply{Values: [][2]string{{"w", "3"}}, Error: "why"})
}
