package commands

import (
	"fmt"
	"testing"

	"shoal/internal/node"
	"shoal/internal/types"
	"shoal/ring"
	. "shoal/test/cluster"
)

func TestAScriptReleasesALockWithDELIFEQ(t *testing.T) {
	const release = "return redis.call('delifeq', KEYS[1], ARGV[1])"
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3)
		c := n1.Client()
		Want(t, c, "OK", "SET", "lock", "mine", "NX")
		Want(t, c, 0, "EVAL", release, 1, "lock", "yours")
		Want(t, c, 1, "EVAL", release, 1, "lock", "mine")
		Want(t, n2.Client(), 0, "EXISTS", "lock")
	})
}

// neighbors returns two keys of database 1 that no cursor of SCAN separates, and the cursor before them.
func neighbors() (a, b string, before ring.Cursor) {
	seen := map[ring.Cursor]string{}
	for i := 0; ; i++ {
		b = fmt.Sprint("k", i)
		stored := ring.InDatabase(1, []byte(b))
		before = types.RoundCursor(ring.CursorOf(ring.SlotOf(stored), stored))
		if a = seen[before]; a != "" {
			return a, b, before
		}
		seen[before] = b
	}
}

func TestAScriptScansOnlyAPageWhereKeysShareACursor(t *testing.T) {
	a, b, before := neighbors()
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		c := n1.Client(Database(1))
		Do(t, c, "MSET", a, 1, b, 2)
		for i := range 100 {
			Do(t, c, "SET", fmt.Sprint("other", i), i)
		}
		Want(t, c, 2, "EVAL", "return #redis.call('scan', ARGV[1], 'count', 1)[2]", 0, uint64(before))
	})
}
