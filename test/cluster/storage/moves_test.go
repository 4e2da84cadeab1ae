package storage

import (
	"testing"
	"time"

	"shoal/engine"
	. "shoal/test/cluster"
)

// The value has long been on disk. After the move, only the log of its source is fsynced.
func TestAPowerFailureAfterAMoveBetweenThreadsKeepsTheValue(t *testing.T) {
	keys := KeyOfEachThread("k")
	from, to := keys[0], keys[len(keys)-1]
	for _, c := range []struct{ create, move []any }{
		{[]any{"SET", from, "v"}, []any{"RENAME", from, to}},
		{[]any{"RPUSH", from, "v"}, []any{"BLMOVE", from, to, "LEFT", "LEFT", 1}},
		{[]any{"SADD", from, "v"}, []any{"SMOVE", from, to, "v"}},
	} {
		t.Run(c.move[0].(string), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, n3 := w.Three(WithThreads(4), Durability(engine.No))
				client := n1.Client(OneConnection)
				Do(t, client, c.create...)
				Do(t, client, "WAITAOF", 1, 2, 0)
				Do(t, n2.Client(), c.move...)
				Do(t, client, "SET", "{"+from+"}:neighbor", "v")
				Do(t, client, "WAITAOF", 1, 2, 0)

				PowerCut(0, n1, n2, n3)
				for _, m := range w.All {
					Check(t, m.Start())
				}
				for _, m := range w.All {
					m.Ready(20 * time.Second)
				}
				w.Together(20*time.Second, w.All...)
				Want(t, n3.Client(), 1, "EXISTS", from, to)
			})
		})
	}
}

func TestAStalledDiskDelaysOnlyTheFirstMoveBetweenThreads(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		all, disks := threeWithStallingDisks(w, WithThreads(4), Durability(engine.EverySec))
		keys, client := KeyOfEachThread("k"), all[0].Client(NoRetries)
		from, to := keys[0], keys[len(keys)-1]
		Do(t, client, "RPUSH", from, "a", "b")
		defer disks[all[0]].stall(t)()
		Want(t, client, "a", "LMOVE", from, to, "LEFT", "RIGHT")
		began := time.Now()
		Want(t, client, "b", "LMOVE", from, to, "LEFT", "RIGHT")
		if took := time.Since(began); took > 50*time.Millisecond {
			t.Errorf("the second move takes %v", took)
		}
	})
}
