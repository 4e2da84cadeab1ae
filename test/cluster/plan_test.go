package cluster

import (
	"fmt"
	"testing"
)

// A command uses the settings of the node that the client is connected to, whichever node coordinates its key.
func TestScriptsUseTheSettingsOfTheClientsNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		all := clients(w.three())
		want(t, all[0], "OK", "CONFIG", "SET", "stream-node-max-entries", 2)
		const trim = "return redis.call('XTRIM', KEYS[1], 'MAXLEN', '~', 4)"
		for i := range 12 {
			key := fmt.Sprint("stream", i)
			for range 10 {
				do(t, all[0], "XADD", key, "*", "f", "v")
			}
			want(t, all[1], int64(0), "EVAL", trim, 1, key)
			want(t, all[0], int64(6), "EVAL", trim, 1, key)
		}
	})
}
