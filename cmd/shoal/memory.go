package main

import (
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"shoal/internal/node"
)

// available is how much memory the process may have, in bytes: the container's, by either version of cgroups, or else
// the machine's. 0: unknown.
func available() (bytes int64, container bool) {
	machine, err := memlimit.FromSystem()
	if err != nil {
		machine = 0
	}
	if limit, err := memlimit.FromCgroup(); err == nil && (machine == 0 || limit < machine) {
		return int64(limit), true
	}
	return int64(machine), false
}

// limitMemory gives rows a quarter of what there is, unless the node is told how much, and bounds the process, unless
// GOMEMLIMIT does.
func limitMemory(o *node.Options) {
	bytes, container := available()
	if o.MemoryBytes == 0 {
		o.MemoryBytes = bytes / 4 // 0, the engine's default, where nothing is known
	}
	if !container {
		bytes = 0
	}
	if os.Getenv("GOMEMLIMIT") == "" && o.MemoryBytes > 0 {
		debug.SetMemoryLimit(processLimit(o.MemoryBytes, bytes))
	}
}

// processLimit bounds the heap. Rows are most of it, and with the collector's default (GOGC=100) a full budget of them
// could grow to twice its size before the next collection. The rest is for what is under way, the index of the log and
// the sorted store's cache. Collections stay rare: the room above the rows is at least half a gigabyte, and rows hold
// hardly any pointers. A container whose limit is passed is ended, so that there it stays a tenth below; 0: no
// container.
func processLimit(rows, container int64) int64 {
	limit := rows + rows/4 + 768<<20
	if container > 0 {
		limit = min(limit, container/10*9)
	}
	return limit
}
