package main

import (
	"github.com/KimMachineGun/automemlimit/memlimit"

	"shoal/internal/node"
)

// availableMemory returns the bytes that the process may use: the container's limit under cgroups v1 or v2, or else the
// machine's memory. It returns 0 if that is unknown.
func availableMemory() (bytes int64, container bool) {
	machine, err := memlimit.FromSystem()
	if err != nil {
		machine = 0
	}
	if limit, err := memlimit.FromCgroup(); err == nil && (machine == 0 || limit < machine) {
		return int64(limit), true
	}
	return int64(machine), false
}

// limitMemory gives rows a quarter of the available memory, unless a budget is configured, and keeps the garbage
// collector to what that budget allows.
func limitMemory(o *node.Options) {
	bytes, container := availableMemory()
	if o.MemoryBytes == 0 {
		o.MemoryBytes = bytes / 4 // 0 if unknown, which selects the engine's default
	}
	if !container {
		bytes = 0
	}
	tuneCollector(limitsFor(o.MemoryBytes, bytes))
}

// limits bound the memory of the Go runtime, in bytes; 0: none.
type limits struct {
	target  int64 // exceeded only if the live heap requires it
	ceiling int64
}

// limitsFor returns the limits for a budget of rows and a container's limit, which is 0 if there is no container.
//
// The process is to stay within 1.3 times the budget plus 100 MB. A tenth of the budget and 8 MiB may go to the sorted
// store's cache, which is outside the Go heap in a build with cgo, and about 40 MiB to the program's code. A container
// that exceeds its limit is killed, so the ceiling is a tenth below that.
func limitsFor(rows, container int64) limits {
	l := limits{ceiling: container / 10 * 9}
	if rows > 0 {
		l.target = rows + rows/5 + 36<<20
	}
	return l
}
