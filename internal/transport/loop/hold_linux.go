package loop

import (
	"runtime"
	"sync/atomic"
)

// hold says whether a busy loop keeps its processor, in the sense of Go's scheduler, while it waits for the next event.
// The thread sleeps in the kernel either way. But from a wait that the scheduler is told of, the runtime's monitor
// takes the processor away, wakes a thread to find no work for it, and then looks every 20 µs for a millisecond:
// measured, a fifth of the CPU of a node whose operations come one by one. The runtime can still end the wait by a
// signal.
type hold struct {
	spare  bool // other goroutines have a processor that no loop keeps
	wanted bool // another goroutine may be waiting for this one's
}

// holdFor is how long a processor is kept without an event, ms.
const holdFor = 4

// loops counts those that run in this process.
var loops atomic.Int32

// may reports whether the wait before a cycle may keep the processor.
func (h *hold) may(cycle uint64) bool {
	if cycle%256 == 0 { // asking takes the scheduler's lock
		h.spare = int(loops.Load()) < runtime.GOMAXPROCS(0)
	}
	wanted := h.wanted
	h.wanted = false
	return h.spare && !wanted
}
