package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// garbageRoom is how much garbage, bytes, may gather before Go's collector runs, however little is alive. By its
// default (GOGC=100) a heap of 20 MB is collected after each 20 MB that are allocated: several times a second under
// load, which took up to a third of a node's CPU.
const garbageRoom = 64 << 20

// The profile of the heap has a sample for each 8 MiB. Go's default of 512 KiB takes 1.5 % of the CPU under writes to
// collections.
func init() { runtime.MemProfileRate = 8 << 20 }

// leaveGarbageRoom sets the collector's pace after each of its cycles, unless GOGC does. Where more than garbageRoom is
// alive the default holds, and the limit of the process holds in any case.
func leaveGarbageRoom() {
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
	return 25 * int(max(4, min(64, 4*garbageRoom/max(1, live))))
}
