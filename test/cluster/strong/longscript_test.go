package strong

import (
	"strings"
	"testing"

	. "shoal/test/cluster"
)

// The script ends 0.6 s after the leader was cut off, which is before that steps down.
func TestACutOffLeaderRefusesTheWritesBehindALongScript(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, followers := w.StrongLeader(0, StandaloneCluster(w)...)
		c := leader.Client(NoRetries)
		script := Meanwhile(c, "EVAL", GoLong+strings.Repeat(Sleep100, 9), 0)
		for _, m := range followers {
			w.Net.CutBoth(leader.IP, m.IP)
		}
		WantError(t, c, "CLUSTERDOWN", "SET", "k", "v")
		script()
	})
}
