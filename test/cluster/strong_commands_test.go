package cluster

import (
	"fmt"
	"testing"
	"time"

	"shoal/ring"
)

func TestCommandsReachAcrossMergingAndStrongDatabases(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		watcher, queuer := n2.client().Conn(), n3.client().Conn()
		converse(t, watcher, "SELECT 1 => OK\nSET w 1 => OK\nWATCH w => OK\nMULTI => OK\nSET w 2 => QUEUED")
		converse(t, queuer, "SELECT 1 => OK\nMULTI => OK\nINCR w => QUEUED\nDBSIZE => QUEUED")
		w.makeStrong(1, n1, n2, n3)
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
		w.makeMerging(1, n1, n2, n3)
		converse(t, queuer, "EXEC => [OK 2]")
	})
}

func TestManyHashFieldsThatExpireTogetherAreRemovedInSteps(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		leader, _ := w.threeWithAStrongDatabase()
		c := leader.client(database(1))
		const fields = 6000
		set := []any{"HSETEX", "h", "PX", 1000, "FIELDS", fields}
		for i := range fields {
			set = append(set, i, "v")
		}
		want(t, c, 1, "HSET", "h", "stays", "v")
		do(t, c, set...)
		before := leader.status().StrongStats
		time.Sleep(time.Second + time.Millisecond)
		want(t, c, "map[stays:v]", "HGETALL", "h")
		w.eventually(time.Minute, "all expired fields are removed", func() string {
			if n := leader.status().StrongStats.ExpiredFields; n != fields {
				return fmt.Sprint(n, " are")
			}
			return ""
		})
		if entries := leader.status().StrongStats.Proposed - before.Proposed; entries < 3 {
			t.Errorf("%d entries have removed them all", entries)
		}
	})
}
