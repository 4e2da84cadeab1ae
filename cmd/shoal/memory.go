package main

import (
	"os"
	"runtime/debug"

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

// limitMemory gives rows a quarter of the available memory, unless a budget is configured, and sets the process's
// memory limit, unless GOMEMLIMIT does.
func limitMemory(o *node.Options) {
	bytes, container := availableMemory()
	if o.MemoryBytes == 0 {
		o.MemoryBytes = bytes / 4 // 0 if unknown, which selects the engine's default
	}
	if !container {
		bytes = 0
	}
	if os.Getenv("GOMEMLIMIT") == "" && o.MemoryBytes > 0 {
		debug.SetMemoryLimit(processLimit(o.MemoryBytes, bytes))
	}
}

// processLimit returns the heap limit. Rows make up most of the heap, and with the default GOGC=100 a full budget of
// rows could double before the next collection. The remainder is for requests in flight, the log index and the sorted
// store's cache. Collections stay rare: the headroom above the rows is at least half a gigabyte, and rows contain few
// pointers. A container that exceeds its limit is killed, so the result stays a tenth below that limit. A container
// limit of 0 means that there is no container.
func processLimit(rows, container int64) int64 {
	limit := rows + rows/4 + 768<<20
	if container > 0 {
		limit = min(limit, container/10*9)
	}
	return limit
}
