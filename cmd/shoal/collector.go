package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// minGarbage is how many bytes of garbage may accumulate before Go's collector runs, however small the live heap is.
// With the default GOGC=100, a 20 MB heap is collected several times a second under load, at up to a third of a node's
// CPU.
const minGarbage = 64 << 20

// The profile of the heap has a sample for each 8 MiB. Go's default of 512 KiB takes 1.5 % of the CPU under writes to
// collections.
func init() { runtime.MemProfileRate = 8 << 20 }

// tuneCollector adjusts GOGC after each collection, unless the variable is set. With more than minGarbage live, Go's
// default applies. The memory limit applies in any case.
func tuneCollector() {
	if os.Getenv("GOGC") != "" {
		return
	}
	set, live := 100, []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var afterCycle func(*collected)
	afterCycle = func(x *collected) {
		metrics.Read(live)
		// setting it stops the program for a moment
		if percent := collectorPercent(live[0].Value.Uint64()); percent != set {
			set = percent
			debug.SetGCPercent(percent)
		}
		runtime.SetFinalizer(x, afterCycle)
	}
	runtime.SetFinalizer(&collected{new(byte)}, afterCycle)
}

// collected is found to be garbage in every cycle of the collector.
type collected struct{ _ *byte }

// collectorPercent is GOGC for so many live bytes: a multiple of 25, so that it does not change each time.
func collectorPercent(live uint64) int {
	return 25 * int(max(4, min(64, 4*minGarbage/max(1, live))))
}
