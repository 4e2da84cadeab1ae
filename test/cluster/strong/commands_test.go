package strong

import (
	"fmt"
	"testing"
	"time"

	"shoal/ring"
	. "shoal/test/cluster"
)

func TestCommandsReachAcrossMergingAndStrongDatabases(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		watcher, queuer := n2.Client().Conn(), n3.Client().Conn()
		converse(t, watcher, "SELECT 1 => OK\nSET w 1 => OK\nWATCH w => OK\nMULTI => OK\nSET w 2 => QUEUED")
		converse(t, queuer, "SELECT 1 => OK\nMULTI => OK\nINCR w => QUEUED\nDBSIZE => QUEUED")
		w.MakeStrong(1, n1, n2, n3)
		converse(t, watcher, "EXEC => <nil>")
		converse(t, queuer, "EXEC => [2 1]")

		neighbor := "n" // a key of database 0 in the slot of database 1
		for i := 0; ring.SlotOf([]byte(neighbor)) != ring.SlotOfDatabase(1); i++ {
			neighbor = fmt.Sprint("n", i)
		}
		converse(t, watcher, `
			WATCH w => OK
			SELECT 0 => OK
			MULTI => OK
			SET `+neighbor+` 1 => QUEUED
			RPUSH l a b => QUEUED
			MOVE l 1 => QUEUED
			SELECT 1 => QUEUED
			COPY l m DB 2 => QUEUED
			MOVE w 0 => QUEUED
			KEYS * => QUEUED
			EXEC => [OK 2 1 OK 1 1 [l]]
			WAITAOF 1 2 0 => [1 1]
			SELECT 0 => OK
			DBSIZE => 2
			GET w => 2
			FLUSHDB => OK
			SELECT 2 => OK
			LRANGE m 0 -1 => [a b]
			SELECT 1 => OK
			LRANGE l 0 -1 => [a b]
			FLUSHALL => OK
			DBSIZE => 0
			SELECT 2 => OK
			DBSIZE => 0`)

		converse(t, queuer, "MULTI => OK\nMSET a 1 b 2 => QUEUED\nDBSIZE => QUEUED")
		w.MakeMerging(1, n1, n2, n3)
		converse(t, queuer, "EXEC => [OK 2]")
	})
}

func TestManyHashFieldsThatExpireTogetherAreRemovedInSteps(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		leader, _ := w.ThreeWithAStrongDatabase()
		c := leader.Client(Database(1))
		const fields = 6000
		set := []any{"HSETEX", "h", "PX", 1000, "FIELDS", fields}
		for i := range fields {
			set = append(set, i, "v")
		}
		Want(t, c, 1, "HSET", "h", "stays", "v")
		Do(t, c, set...)
		before := leader.Status().StrongStats
		time.Sleep(time.Second + time.Millisecond)
		Want(t, c, "map[stays:v]", "HGETALL", "h")
		w.Eventually(time.Minute, "all expired fields are removed", func() string {
			if n := leader.Status().StrongStats.ExpiredFields; n != fields {
				return fmt.Sprint(n, " are")
			}
			return ""
		})
		if entries := leader.Status().StrongStats.Proposed - before.Proposed; entries < 3 {
			t.Errorf("%d entries have removed them all", entries)
		}
	})
}
