package resp

import (
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"
)

// memoryCommands are those of MEMORY's that are about the node and no key.
func memoryCommands() []*Command {
	return []*Command{
		{Name: "doctor", Arity: 2, Run: runMemoryDoctor},
		{Name: "malloc-stats", Arity: 2, Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
			w.Verbatim("txt", "Stats not supported for the current allocator")
		}},
		{Name: "purge", Arity: 2, Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
			debug.FreeOSMemory()
			w.OK()
		}, mayBlock: true},
		{Name: "stats", Arity: 2, Run: runMemoryStats},
	}
}

// figures are the numbers of a section of INFO.
func (s *Server) figures(section string) map[string]float64 {
	out := map[string]float64{}
	for _, f := range s.Backend().Info(section) {
		if x, err := strconv.ParseFloat(f.Value, 64); err == nil {
			out[f.Name] = x
		}
	}
	return out
}

// runMemoryStats answers what Redis does where it has a meaning here.
func runMemoryStats(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	m, keys := s.figures("memory"), s.figures("repair")["replica_keys"]
	used, peak, data := m["used_memory"], m["used_memory_peak"], m["used_memory_dataset"]
	whole := []struct {
		name  string
		value float64
	}{
		{"peak.allocated", peak}, {"total.allocated", used}, {"replication.backlog", 0}, {"clients.slaves", 0},
		{"clients.normal", m["mem_clients_normal"]}, {"keys.count", keys}, {"keys.bytes-per-key", data / max(1, keys)},
		{"dataset.bytes", data}, {"fragmentation.bytes", m["mem_fragmentation_bytes"]},
	}
	w.Map(len(whole) + 2)
	for _, x := range whole {
		w.BulkString(x.name)
		w.Int(int64(x.value))
	}
	w.BulkString("peak.percentage")
	w.Double(100 * used / max(1, peak))
	w.BulkString("fragmentation")
	w.Double(m["mem_fragmentation_ratio"])
}

// Thresholds of MEMORY DOCTOR.
const (
	sparse    = 1.5       // memory that objects lie in, to that which they take
	sparseMin = 256 << 20 // ... and what that wastes, bytes
	nearlyAll = 0.9       // of the machine's memory
)

func runMemoryDoctor(s *Server, c *Conn, _ [][]byte, w *Writer) {
	m := s.figures("memory")
	size := func(name string) string { return humanBytes(int64(m[name])) }
	var b strings.Builder
	fmt.Fprintf(&b,
		"This node uses %s of memory (peak %s, resident %s). Its data takes %s, including what is only on disk.\n",
		size("used_memory"), size("used_memory_peak"), size("used_memory_rss"), size("used_memory_dataset"))
	healthy := b.Len()
	if all := m["total_system_memory"]; all > 0 && m["used_memory_rss"] > nearlyAll*all {
		fmt.Fprintf(&b, "* That is nearly all of the machine's %s: lower --memory, which limits the rows in memory.\n",
			size("total_system_memory"))
	}
	if m["mem_fragmentation_ratio"] > sparse && m["mem_fragmentation_bytes"] > sparseMin {
		fmt.Fprintf(&b,
			"* %s are lost to fragmentation. MEMORY PURGE releases free pages; a restart compacts the rest.\n",
			size("mem_fragmentation_bytes"))
	}
	if most := m["maxmemory"]; most > 0 && m["used_memory_dataset"] > most {
		fmt.Fprintf(&b,
			"* The data exceeds maxmemory (%s): keys are evicted or writes are rejected (maxmemory-policy %s).\n",
			size("maxmemory"), c.settings.MemoryPolicy.Load().Name)
	}
	if b.Len() == healthy {
		b.WriteString("No memory problems were found.\n")
	}
	w.Verbatim("txt", b.String())
}
