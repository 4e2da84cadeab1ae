package loop

import (
	"runtime"
	"sync/atomic"
)

// hold decides whether a busy loop keeps its processor, in the sense of Go's scheduler, while it waits for the next
// event. The thread sleeps in the kernel either way. But if the scheduler knows about the wait, the runtime's monitor
// takes the processor away, wakes a thread that finds no work, and then polls every 20 µs for a millisecond. That
// measured as a fifth of the CPU of a node whose operations arrive one at a time. The runtime can still interrupt the
// wait with a signal.
type hold struct {
	spare  bool // there is a processor that no loop keeps, for other goroutines
	wanted bool // another goroutine may be waiting for this loop's processor
}

// holdFor is how many milliseconds a processor is kept without an event.
const holdFor = 4

// loops counts the running loops of this process.
var loops atomic.Int32

// may reports whether the wait before a cycle may keep the processor.
func (h *hold) may(cycle uint64) bool {
	if cycle%256 == 0 { // GOMAXPROCS takes the scheduler's lock
		h.spare = int(loops.Load()) < runtime.GOMAXPROCS(0)
	}
	wanted := h.wanted
	h.wanted = false
	return h.spare && !wanted
}
