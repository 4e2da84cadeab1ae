package sorted

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"shoal/test/bubble"
)

// backlog is a database with compactions that wait.
type backlog struct {
	sync.Mutex
	allowed, waiting int
	asked            int
	begun            []pebble.CompactionGrantHandle
}

func (b *backlog) GetAllowedWithoutPermission() int {
	b.Lock()
	defer b.Unlock()
	return b.allowed
}

func (b *backlog) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	b.Lock()
	defer b.Unlock()
	b.asked++
	return b.waiting > 0, pebble.WaitingCompaction{}
}

func (b *backlog) Schedule(h pebble.CompactionGrantHandle) bool {
	b.Lock()
	defer b.Unlock()
	b.waiting--
	b.begun = append(b.begun, h)
	return true
}

// As many compactions run as are allowed. A waiting one starts when another ends or the limit rises, and the database
// is not polled needlessly.
func TestCompactions(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c, db := &compactions{}, &backlog{allowed: 1}
		c.Register(2, db)
		expect := func(what string, begun int) {
			t.Helper()
			time.Sleep(time.Second)
			db.Lock()
			defer db.Unlock()
			if len(db.begun) != begun {
				t.Fatalf("%s: %d were begun, want %d", what, len(db.begun), begun)
			}
		}
		set := func(n *int, to int) {
			db.Lock()
			defer db.Unlock()
			*n = to
		}
		ok, first := c.TrySchedule()
		if again, _ := c.TrySchedule(); !ok || again {
			t.Fatal("one is allowed at a time")
		}
		set(&db.waiting, 3) // as Pebble records when it is refused
		expect("while the first runs", 0)
		set(&db.allowed, 2)
		expect("more are allowed", 1)
		first.Done()
		expect("the first has ended", 2)
		db.begun[0].Done()
		expect("the second has ended", 3)
		db.begun[1].Done()
		db.begun[2].Done()
		expect("all have ended", 3)
		set(&db.asked, 0)
		time.Sleep(time.Hour)
		synctest.Wait()
		db.Lock()
		if db.asked != 0 {
			t.Errorf("asked %d times while nothing waited", db.asked)
		}
		db.Unlock()
		c.Unregister()
		if ok, _ := c.TrySchedule(); ok {
			t.Error("one began after the end")
		}
	})
}
