package node

import (
	"testing"

	"shoal/handoff"
	"shoal/internal/admin"
	"shoal/internal/stats"
	"shoal/resp"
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
	announced := &announcement{Boot: 1, Revision: 2, Settings: settings}
	pinJSON(t, c, "announcement", configRequest{To: 7, Announce: announced})
	pinJSON(t, c, "command", configRequest{To: 7, Command: []string{"set", "w", "3"}})
	pinJSON(t, c, "reply", configReply{Values: [][2]string{{"w", "3"}}, Error: "why"})

	shared := resp.SharedValues{"timeout": {Value: "5", At: 3, By: 4, Configured: "0"}}
	pinJSON(t, c, "share", configRequest{To: 7, Share: shared})
	rewritten := resp.SharedValues{"timeout": {Value: "6", At: 4, By: 4, Configured: "5", Earlier: []string{"0"}}}
	pinJSON(t, c, "share-after-rewrite", configRequest{To: 7, Share: rewritten})
	pinJSON(t, c, "announcement-0.4", announcement{1, 2, settings, shared, "host:26379"})
	pinJSON(t, c, "clients", request{Clients: &resp.ClientRequest{To: 7, Command: [][]byte{{0xff}}, Redirect: 8}})
	pinJSON(t, c, "clients-reply", reply{Clients: &resp.ClientReply{Error: "ERR why", Count: 2, Lines: []byte("id=1")}})
}
