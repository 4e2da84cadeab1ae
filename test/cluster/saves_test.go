package cluster

import (
	"strconv"
	"testing"
	"time"
)

func TestEveryNodeReportsTheLastBackup(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		c := clients(n1)[0]
		started := do(t, c, "LASTSAVE")
		time.Sleep(10 * time.Second)
		want(t, c, started, "LASTSAVE")
		at, age := infoField(t, c, "persistence", "last_backup_time"), n1.status().BackupAgeMs
		if at != "0" || age >= 0 {
			t.Errorf("without a backup, its time is %s and its age %d", at, age)
		}

		n3.kill()
		time.Sleep(3 * time.Second)
		wantError(t, c, "ERR value is not an integer", "RING", "BACKED-UP", -1)
		want(t, c, "OK", "RING", "BACKED-UP", 2000)
		began := n1.status().LastBackup
		if age := n2.status().BackupAgeMs; age < 2000 || age > 3000 {
			t.Errorf("another node reports the age %d ms", age)
		}

		do(t, c, "FLUSHALL")
		n1.kill()
		n2.kill()
		for _, m := range []*machine{n1, n2, n3} {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		w.together(30*time.Second, n1, n2, n3)
		n4 := w.machine("n4", joining("n1")).up()
		time.Sleep(10 * time.Second)
		for _, c := range clients(n1, n2, n3, n4) {
			want(t, c, began/1000, "LASTSAVE")
			for _, field := range []string{"last_backup_time", "rdb_last_save_time"} {
				if got := infoField(t, c, "persistence", field); got != strconv.FormatInt(began/1000, 10) {
					t.Errorf("%s: %s is %s, want %d", c, field, got, began/1000)
				}
			}
		}
	})
}

func TestUnsavedWritesGrowAndFallWithASave(t *testing.T) {
	mergingAndStrong(t, func(t *testing.T, w *world, strong bool) {
		nodes := w.threeOfMode(strong)
		all := clients(nodes...)
		c := all[0]
		wantUnsaved := func(when, count string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			for _, c := range all {
				if got := infoField(t, c, "persistence", "rdb_changes_since_last_save"); got != count {
					t.Errorf("%s: %s has %s unsaved writes, want %s", when, c, got, count)
				}
			}
		}
		wantUnsaved("at first", "0")
		do(t, c, "SET", "a", 1)
		do(t, c, "SET", "brief", 1, "PX", 100)
		do(t, c, "EVAL", "redis.call('sadd', '{s}1', 1, 2) return redis.call('incr', '{s}2')", 0)
		do(t, c, "DEL", "a", "missing")
		do(t, c, "SETNX", "{s}2", 5)
		wantUnsaved("after writes", "5")

		do(t, c, "INCR", "n")
		do(t, c, "RING", "BACKED-UP", 2000)
		wantUnsaved("after a backup that began before the last write", "1")
		want(t, c, "OK", "SAVE")
		time.Sleep(time.Minute) // deleted keys are collected
		wantUnsaved("after SAVE", "0")
		do(t, c, "INCR", "n")
		wantUnsaved("after another write", "1")
	})
}

// threeOfMode starts a cluster whose database 0 is merging or strong.
func (w *world) threeOfMode(strong bool) []*machine {
	if strong {
		return w.threeStandalone()
	}
	n1, n2, n3 := w.three()
	return []*machine{n1, n2, n3}
}
