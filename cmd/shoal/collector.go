package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// The heap profile takes one sample per 8 MiB. Go's default of 512 KiB costs 1.5 % of the CPU under writes to
// collections.
func init() { runtime.MemProfileRate = 8 << 20 }

// Go's default lets the heap double between collections. But a collection costs in proportion to the memory that has
// pointers, and most rows are in slabs, which have none. So the headroom, the garbage that may accumulate until the
// next collection, is chosen after each one.
const (
	usualHeadroom = 32 << 20 // even an empty node's collection takes milliseconds
	leastHeadroom = 16 << 20
	cyclesPerSec  = 8 // more headroom is used to stay below this rate

	lookEvery  = time.Second
	quietBytes = 1 << 20 // allocated between two looks
	quietLooks = 5       // in a row: after a shorter pause, the next burst would fault the memory in again
)

// heap describes the heap after a collection, in bytes.
type heap struct {
	live      int64
	scanned   int64 // the part of it, and of the stacks, that has pointers
	overhead  int64 // the runtime's other memory, which also counts against the limit
	perSecond int64 // allocated since the previous collection
}

// headroom returns the headroom for a process that is far from its limit.
func (h heap) headroom() int64 {
	return max(usualHeadroom, h.scanned, h.live/16, min(h.perSecond/cyclesPerSec, max(2*usualHeadroom, h.live)))
}

// percent returns the GOGC that gives that headroom. Go treats a heap as at least 4 MiB.
func (h heap) percent() int64 { return 100 * h.headroom() / max(h.live, 4<<20) }

// limit returns Go's memory limit. If the live heap leaves too little room below the target, for example because
// clients hold large values, the limit rises above it: collecting without pause would free nothing. A collection then
// costs at most four times as much per allocated byte as with Go's default. Only the ceiling is never exceeded.
func (h heap) limit(l limits) int64 {
	needed := h.overhead + h.live + max(leastHeadroom, h.scanned/4, h.live/16)
	limit := max(l.target, needed+needed/32) // Go stays 3 % below its limit
	if l.ceiling > 0 {
		return min(limit, l.ceiling)
	}
	return limit
}

// heapMeter reads the runtime's statistics.
type heapMeter struct {
	at        time.Time
	allocated int64
}

func (m *heapMeter) read() heap {
	const classes = "/memory/classes/"
	s := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/total:bytes"}, {Name: classes + "total:bytes"},
		{Name: classes + "heap/released:bytes"}, {Name: classes + "heap/free:bytes"},
		{Name: classes + "heap/objects:bytes"},
	}
	metrics.Read(s)
	value := func(i int) int64 { return int64(s[i].Value.Uint64()) }
	was := *m
	m.at, m.allocated = time.Now(), allocatedBytes()
	return heap{
		live: value(0), scanned: value(1), overhead: value(2) - value(3) - value(4) - value(5),
		perSecond: (m.allocated - was.allocated) * 1000 / max(1, m.at.Sub(was.at).Milliseconds()),
	}
}

func allocatedBytes() int64 {
	s := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64())
}

// tuneCollector adjusts GOGC and the memory limit after each collection, except those that the environment sets.
func tuneCollector(l limits) {
	setsPercent, setsLimit := os.Getenv("GOGC") == "", os.Getenv("GOMEMLIMIT") == "" && l.target > 0
	var percent, limit int64
	meter := heapMeter{at: time.Now()}
	var afterCycle func(*gcSentinel)
	afterCycle = func(x *gcSentinel) {
		// Setting either briefly stops the program, so small changes are skipped.
		h := meter.read()
		if p := h.percent(); setsPercent && (p > percent+percent/8 || p < percent-percent/8) {
			percent = p
			debug.SetGCPercent(int(p))
		}
		if b := h.limit(l); setsLimit && (b > limit || b < limit-leastHeadroom/4) {
			limit = b
			debug.SetMemoryLimit(b)
		}
		runtime.SetFinalizer(x, afterCycle)
	}
	afterCycle(&gcSentinel{new(byte)})
	if setsPercent {
		go releaseWhenQuiet()
	}
}

// gcSentinel is an object that becomes unreachable in every garbage collection cycle.
type gcSentinel struct{ _ *byte }

// releaseWhenQuiet returns the headroom to the operating system when a load has ended. Go would keep it for good.
func releaseWhenQuiet() {
	var meter heapMeter
	var last, released int64 // bytes allocated at the last look and at the last release
	quiet := 0
	for range time.Tick(lookEvery) {
		now := allocatedBytes()
		quiet++
		if now-last >= quietBytes {
			quiet = 0
		}
		if quiet >= quietLooks && now-released > leastHeadroom/2 && now-released > meter.read().scanned/4 {
			debug.FreeOSMemory()
			released = now
		}
		last = now
	}
}
