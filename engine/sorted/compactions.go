package sorted

import (
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// compactions is a scheduler that, like Pebble's own, runs as many compactions at once as Pebble allows. Pebble's wakes
// every 100 ms to check whether more are allowed; this one does so only while a compaction is waiting.
type compactions struct {
	db   pebble.DBForCompaction
	turn sync.Mutex // held while calling the database; never taken by callbacks that run under its locks

	mu      sync.Mutex // guards what follows; no call is made with it
	running int
	waits   bool // a compaction was refused and may still be waiting
	over    bool
	paused  bool
	again   *time.Timer

	retryAt time.Time // no compaction starts before then
}

const lookAgain = 100 * time.Millisecond

var _ pebble.CompactionScheduler = (*compactions)(nil)

// Register starts the scheduler.
func (c *compactions) Register(_ int, db pebble.DBForCompaction) {
	c.db = db
	c.again = time.AfterFunc(time.Hour, c.grant)
	c.again.Stop()
}

// Unregister stops the scheduler and waits for its calls into the database to return.
func (c *compactions) Unregister() {
	c.mu.Lock()
	c.over = true
	c.mu.Unlock()
	c.again.Stop()
	c.turn.Lock()
	defer c.turn.Unlock()
}

// TrySchedule reports whether a compaction may start now.
func (c *compactions) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	if c.begin(true) {
		return true, c
	}
	return false, nil
}

// UpdateGetAllowedWithoutPermission says that more may be allowed now.
func (c *compactions) UpdateGetAllowedWithoutPermission() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waits && !c.over {
		c.again.Reset(0)
	}
}

// begin counts one more running compaction, if allowed. Otherwise it schedules a retry if one is waiting.
func (c *compactions) begin(waits bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.over {
		return false
	}
	if c.paused {
		return false
	}
	if c.running < c.db.GetAllowedWithoutPermission() && !time.Now().Before(c.retryAt) {
		c.running++
		return true
	}
	if c.waits = c.waits || waits; c.waits {
		c.again.Reset(lookAgain)
	}
	return false
}

// failed delays the next compaction. Pebble would repeat the failed one at once, and on a full or broken disk it would
// keep a processor busy with that.
func (c *compactions) failed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.retryAt = time.Now().Add(lookAgain)
}

// pause stops or resumes the starting of compactions.
func (c *compactions) pause(on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.paused && !on && !c.over {
		c.again.Reset(0)
	}
	c.paused = on
}

// end undoes begin. waits says whether other compactions may be waiting.
func (c *compactions) end(waits bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running--
	c.waits = waits
}

// grant starts as many waiting compactions as are allowed.
func (c *compactions) grant() {
	c.turn.Lock()
	defer c.turn.Unlock()
	for c.begin(false) {
		if waiting, _ := c.db.GetWaitingCompaction(); !waiting || !c.db.Schedule(c) {
			c.end(false)
			return
		}
	}
}

// Done says that a compaction has ended.
func (c *compactions) Done() {
	c.end(true)
	c.grant()
}

func (c *compactions) Started()                                          {}
func (c *compactions) MeasureCPU(pebble.CompactionGoroutineKind)         {}
func (c *compactions) CumulativeStats(pebble.CompactionGrantHandleStats) {}
