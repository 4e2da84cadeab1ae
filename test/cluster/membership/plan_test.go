package membership

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	. "shoal/test/cluster"
)

// A command uses the settings of the node that the client is connected to, whichever node coordinates its key.
func TestScriptsUseTheSettingsOfTheClientsNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Clients(w.Three())
		Want(t, all[0], "OK", "CONFIG", "SET", "stream-node-max-entries", 2)
		const trim = "return redis.call('XTRIM', KEYS[1], 'MAXLEN', '~', 4)"
		for i := range 12 {
			key := fmt.Sprint("stream", i)
			for range 10 {
				Do(t, all[0], "XADD", key, "*", "f", "v")
			}
			Want(t, all[1], int64(0), "EVAL", trim, 1, key)
			Want(t, all[0], int64(6), "EVAL", trim, 1, key)
		}
	})
}

func TestTheLimitOfStringsIsThatOfTheClientsNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := Clients(w.Three())
		Want(t, all[0], "OK", "CONFIG", "SET", "proto-max-bulk-len", "1mb")
		for i := range 4 {
			key := fmt.Sprint("bits", i)
			Want(t, all[1], int64(0), "SETBIT", key, 8<<20, 1)
			for _, call := range [][]any{{"SETBIT", key, 8 << 20, 0}, {"APPEND", key, "x"}} {
				if err := all[0].Do(t.Context(), call...).Err(); !redis.HasErrorPrefix(err, "bit offset") &&
					!redis.HasErrorPrefix(err, "string exceeds") {
					t.Errorf("%v: %v", call, err)
				}
			}
			Want(t, all[2], int64(1<<20+2), "APPEND", key, "x")
		}
	})
}
