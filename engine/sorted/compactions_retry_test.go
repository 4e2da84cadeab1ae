package sorted

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"shoal/test/bubble"
)

// failingDB always has a compaction waiting, and each one fails.
type failingDB struct {
	scheduler *compactions
	tries     atomic.Int64
}

func (*failingDB) GetAllowedWithoutPermission() int { return 1 }

func (*failingDB) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	return true, pebble.WaitingCompaction{}
}

func (db *failingDB) Schedule(grant pebble.CompactionGrantHandle) bool {
	if db.tries.Add(1) > 1000 {
		return false
	}
	go func() {
		db.scheduler.failed()
		grant.Done()
	}()
	return true
}

func TestAFailedCompactionIsRepeatedAfterAPause(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := new(compactions)
		db := &failingDB{scheduler: c}
		c.Register(1, db)
		defer c.Unregister()
		c.grant()
		time.Sleep(10*lookAgain + lookAgain/2)
		if tries := db.tries.Load(); tries != 11 {
			t.Errorf("%d tries, want 11", tries)
		}
	})
}
