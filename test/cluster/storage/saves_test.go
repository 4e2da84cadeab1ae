package storage

import (
	"strconv"
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestEveryNodeReportsTheLastBackup(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := Clients(n1)[0]
		started := Do(t, c, "LASTSAVE")
		time.Sleep(10 * time.Second)
		Want(t, c, started, "LASTSAVE")
		at, age := InfoField(t, c, "persistence", "last_backup_time"), n1.Status().BackupAgeMs
		if at != "0" || age >= 0 {
			t.Errorf("without a backup, its time is %s and its age %d", at, age)
		}

		n3.Kill()
		time.Sleep(3 * time.Second)
		WantError(t, c, "ERR value is not an integer", "RING", "BACKED-UP", -1)
		Want(t, c, "OK", "RING", "BACKED-UP", 2000)
		began := n1.Status().LastBackup
		if age := n2.Status().BackupAgeMs; age < 2000 || age > 3000 {
			t.Errorf("another node reports the age %d ms", age)
		}

		Do(t, c, "FLUSHALL")
		n1.Kill()
		n2.Kill()
		for _, m := range []*Machine{n1, n2, n3} {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		w.Together(30*time.Second, n1, n2, n3)
		n4 := w.Machine("n4", Joining("n1")).Up()
		time.Sleep(10 * time.Second)
		for _, c := range Clients(n1, n2, n3, n4) {
			Want(t, c, began/1000, "LASTSAVE")
			for _, field := range []string{"last_backup_time", "rdb_last_save_time"} {
				if got := InfoField(t, c, "persistence", field); got != strconv.FormatInt(began/1000, 10) {
					t.Errorf("%s: %s is %s, want %d", c, field, got, began/1000)
				}
			}
		}
	})
}

func TestUnsavedWritesGrowAndFallWithASave(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		nodes := w.ThreeOfMode(strong)
		all := Clients(nodes...)
		c := all[0]
		wantUnsaved := func(when, count string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			for _, c := range all {
				if got := InfoField(t, c, "persistence", "rdb_changes_since_last_save"); got != count {
					t.Errorf("%s: %s has %s unsaved writes, want %s", when, c, got, count)
				}
			}
		}
		wantUnsaved("at first", "0")
		Do(t, c, "SET", "a", 1)
		Do(t, c, "SET", "brief", 1, "PX", 100)
		Do(t, c, "EVAL", "redis.call('sadd', '{s}1', 1, 2) return redis.call('incr', '{s}2')", 0)
		Do(t, c, "DEL", "a", "missing")
		Do(t, c, "SETNX", "{s}2", 5)
		wantUnsaved("after writes", "5")

		Do(t, c, "INCR", "n")
		Do(t, c, "RING", "BACKED-UP", 2000)
		wantUnsaved("after a backup that began before the last write", "1")
		Want(t, c, "OK", "SAVE")
		time.Sleep(time.Minute) // deleted keys are collected
		wantUnsaved("after SAVE", "0")
		Do(t, c, "INCR", "n")
		wantUnsaved("after another write", "1")
	})
}
