package strong

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/resp"
	. "shoal/test/cluster"
)

func smallCache(o *node.Options) { o.MaxMemory, o.MemoryPolicy = 50_000, "allkeys-lru" }

// overfill writes four times what smallCache holds, and returns the number of keys.
func overfill(t *testing.T, m *Machine) (keys int) {
	c := m.Client()
	for ; keys < 100; keys++ {
		Want(t, c, "OK", "SET", keys, strings.Repeat("x", 2000))
	}
	return keys
}

func TestARestartedNodeEvictsNothingByItsOldLimit(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone(smallCache)
		Want(t, all[0].Client(), "OK", "CONFIG", "SET", "maxmemory", "100mb")
		keys := overfill(t, all[0])
		for _, m := range all {
			m.Stop()
			m.Up()
			time.Sleep(7 * time.Second)
			Want(t, m.Client(), keys, "DBSIZE")
		}
	})
}

// The node has missed the rewrite of its file, or a flag overrides it.
func TestANodeThatRestartsWithAnEarlierConfigurationTakesTheLimitOver(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		hasFile := func(o *node.Options) { o.Rewrite = func([]resp.InfoField) error { return nil } }
		all := w.ThreeStandalone(smallCache, hasFile)
		c := all[0].Client()
		Want(t, c, "OK", "CONFIG", "SET", "maxmemory", "20mb")
		Want(t, c, "OK", "CONFIG", "REWRITE")
		Want(t, c, "OK", "CONFIG", "SET", "maxmemory", "30mb")
		keys := overfill(t, all[0])
		all[2].Stop()
		all[2].Up()
		time.Sleep(7 * time.Second)
		Want(t, c, keys, "DBSIZE")
	})
}

func TestANodeThatWasCutOffEvictsNothingByItsOldLimit(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone(smallCache)
		leader, others := w.StrongLeader(0, all...)
		w.CutOff(others[0], leader, others[1])
		time.Sleep(3 * time.Second)
		Want(t, leader.Client(), "OK", "CONFIG", "SET", "maxmemory", "100mb")
		keys := overfill(t, leader)
		w.Net.HealAll()
		time.Sleep(10 * time.Second)
		Want(t, others[0].Client(), keys, "DBSIZE")
	})
}

func TestARestartedNodeEnforcesItsLimitAlthoughAMemberIsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all := w.ThreeStandalone()
		keys := overfill(t, all[0])
		all[2].Stop()
		all[1].Stop()
		smallCache(&all[1].Opts)
		all[1].Up()
		time.Sleep(10 * time.Second)
		if left := Do(t, all[0].Client(), "DBSIZE").(int64); left > int64(keys)/3 {
			t.Errorf("%d of %d keys are left", left, keys)
		}
	})
}
