package stats

import (
	"math"
	"runtime/metrics"

	"github.com/prometheus/procfs"
)

// Process is the resource usage of this process. Nodes that run in one process share it.
type Process struct {
	Used     int64 // bytes of Go's heap that the last collection found in use
	Resident int64 // bytes of the machine's memory
	Machine  int64 // bytes of memory that the machine has; 0: unknown

	// Allocated is the size of the heap's objects, garbage included, and Spans the memory reserved for them. The
	// difference is fragmentation.
	Allocated, Spans int64

	UserCPU, SystemCPU float64 // seconds
}

// MeasureProcess reads the current resource usage.
func MeasureProcess() Process {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	read := func(i int) int64 { return int64(min(samples[i].Value.Uint64(), math.MaxInt64)) }
	p := Process{Used: read(0), Allocated: read(1), Spans: read(1) + read(2), Resident: read(3) - read(4)}
	if p.Used == 0 { // there was no collection yet
		p.Used = p.Allocated
	}
	if self, err := procfs.Self(); err == nil {
		if stat, err := self.Stat(); err == nil {
			p.Resident = int64(stat.ResidentMemory())
		}
	}
	if fs, err := procfs.NewDefaultFS(); err == nil {
		if m, err := fs.Meminfo(); err == nil && m.MemTotalBytes != nil {
			p.Machine = int64(*m.MemTotalBytes)
		}
	}
	p.UserCPU, p.SystemCPU = cpuSeconds()
	return p
}

// heapInUse is how much of Go's heap the last collection found in use, bytes.
func heapInUse() int64 {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64())
}
