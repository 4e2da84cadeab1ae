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

// The heap profile takes one sample per 8 MiB. Go's default of 512 KiB costs 1.5 % of the CPU under writes to
// collections.
func init() { runtime.MemProfileRate = 8 << 20 }

// tuneCollector adjusts GOGC after each collection, unless the variable is set. With more than minGarbage live, Go's
// default applies. The memory limit applies in any case.
func tuneCollector() {
	if os.Getenv("GOGC") != "" {
		return
	}
	set, live := 100, []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var afterCycle func(*gcSentinel)
	afterCycle = func(x *gcSentinel) {
		metrics.Read(live)
		// setting it briefly stops the program
		if percent := collectorPercent(live[0].Value.Uint64()); percent != set {
			set = percent
			debug.SetGCPercent(percent)
		}
		runtime.SetFinalizer(x, afterCycle)
	}
	runtime.SetFinalizer(&gcSentinel{new(byte)}, afterCycle)
}

// gcSentinel is an object that becomes unreachable in every garbage collection cycle.
type gcSentinel struct{ _ *byte }

// collectorPercent returns GOGC for a live heap size. It is a multiple of 25, so that it does not change every cycle.
func collectorPercent(live uint64) int {
	return 25 * int(max(4, min(64, 4*minGarbage/max(1, live))))
}
