package process

import (
	"sync/atomic"
	"time"
)

// Clock gives a node its two times. Deadlines and timers use the monotonic one, so that they neither stall nor all fire
// at once when the wall clock is set. TTLs and timestamps use the wall clock.
type Clock struct {
	start     time.Time
	startWall int64 // unix ms
	machine   func() time.Time
	offset    *atomic.Int64
}

// NewClock starts a Clock. offset holds the ms that tests add to the machine's clock.
func NewClock(machine func() time.Time, offset *atomic.Int64) *Clock {
	return &Clock{start: time.Now(), startWall: machine().UnixMilli(), machine: machine, offset: offset}
}

// Now returns unix ms as if the wall clock had not been set since the start.
func (c *Clock) Now() int64 { return c.startWall + time.Since(c.start).Milliseconds() }

// Wall returns the machine's clock in unix ms.
func (c *Clock) Wall() int64 { return c.machine().UnixMilli() + c.offset.Load() }
