package storage

import (
	"testing"
	"time"

	"shoal/engine"
	. "shoal/test/cluster"
)

// move creates the key from, and moves its value to the key to in a database.
type move struct {
	create, command []any
	from, to        string
	db              int
}

// movesBetweenThreads have their source in the first thread, and their destination in the last.
func movesBetweenThreads() []move {
	keys := KeyOfEachThread("k")
	from, to := keys[0], keys[len(keys)-1]
	return []move{
		{[]any{"SET", from, "v"}, []any{"RENAME", from, to}, from, to, 0},
		{[]any{"RPUSH", from, "v"}, []any{"BLMOVE", from, to, "LEFT", "LEFT", 1}, from, to, 0},
		{[]any{"SADD", from, "v"}, []any{"SMOVE", from, to, "v"}, from, to, 0},
		{[]any{"SET", from, "v"}, []any{"MOVE", from, 15}, from, from, 15},
	}
}

// survivesPowerFailure moves a value that is on disk, has only the log of its source fsynced, and cuts the power.
func (c move) survivesPowerFailure(t *testing.T, w *World, writer, mover *Machine) {
	client := writer.Client(OneConnection)
	Do(t, client, c.create...)
	Do(t, client, "WAITAOF", 1, len(w.All)-1, 0)
	Do(t, mover.Client(), c.command...)
	Do(t, client, "SET", "{"+c.from+"}:neighbor", "v")
	Do(t, client, "WAITAOF", 1, len(w.All)-1, 0)

	cutPowerAndRecover(t, w)
	Want(t, writer.Client(), 0, "EXISTS", c.from)
	Want(t, writer.Client(Database(c.db)), 1, "EXISTS", c.to)
}

func cutPowerAndRecover(t *testing.T, w *World) {
	PowerCut(0, w.All...)
	for _, m := range w.All {
		Check(t, m.Start())
	}
	for _, m := range w.All {
		m.Ready(20 * time.Second)
	}
	w.Together(20*time.Second, w.All...)
	time.Sleep(10 * time.Second) // for a write that one disk has kept to reach all owners
}

func TestAPowerFailureAfterAMoveBetweenThreadsKeepsTheValue(t *testing.T) {
	for _, c := range movesBetweenThreads() {
		t.Run(c.command[0].(string), func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				n1, n2, _ := w.Three(WithThreads(4), Durability(engine.No))
				c.survivesPowerFailure(t, w, n1, n2)
			})
		})
	}
}

// The mover's own log keeps the order, but a peer could have fsynced the removal alone.
func TestANodeWithOneThreadFsyncsAMoveBetweenThreadsOfItsPeers(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, _ := w.Three(MixedThreads, Durability(engine.No))
		c := movesBetweenThreads()[0]
		Do(t, n1.Client(), c.create...)
		time.Sleep(10 * time.Second)
		Do(t, n2.Client(), c.command...)
		cutPowerAndRecover(t, w)
		Want(t, n1.Client(), "v", "GET", c.to)
	})
}

func TestAPowerFailureAfterAMoveOutsideTheHomeSiteKeepsTheValue(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		movesBetweenThreads()[0].survivesPowerFailure(t, x.World, x.Sites["us"][0], x.Sites["us"][1])
	}, WithThreads(2), Durability(engine.No))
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
		WantText(t, client, "moves_without_fsync:2\r\n", "INFO", "everything")
	})
}
