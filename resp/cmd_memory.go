package resp

import (
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"
)

// memoryCommands are the subcommands of MEMORY that concern the node rather than a key.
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

// infoNumbers returns the numeric fields of a section of INFO.
func (s *Server) infoNumbers(section string) map[string]float64 {
	out := map[string]float64{}
	for _, f := range s.Backend().Info(section) {
		if x, err := strconv.ParseFloat(f.Value, 64); err == nil {
			out[f.Name] = x
		}
	}
	return out
}

// runMemoryStats replies with those of Redis's fields that have a meaning here.
func runMemoryStats(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	m, keys := s.infoNumbers("memory"), s.infoNumbers("repair")["replica_keys"]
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
	highFragmentation = 1.5       // memory reserved for objects, divided by their size
	minWastedBytes    = 256 << 20 // and the least memory that this must waste, in bytes
	highMemoryShare   = 0.9       // of the machine's memory
)

func runMemoryDoctor(s *Server, c *Conn, _ [][]byte, w *Writer) {
	m := s.infoNumbers("memory")
	size := func(name string) string { return humanBytes(int64(m[name])) }
	var b strings.Builder
	fmt.Fprintf(&b,
		"This node uses %s of memory (peak %s, resident %s). Its data takes %s, including what is only on disk.\n",
		size("used_memory"), size("used_memory_peak"), size("used_memory_rss"), size("used_memory_dataset"))
	healthy := b.Len()
	if all := m["total_system_memory"]; all > 0 && m["used_memory_rss"] > highMemoryShare*all {
		fmt.Fprintf(&b, "* That is nearly all of the machine's %s: lower --memory, which limits the rows in memory.\n",
			size("total_system_memory"))
	}
	if m["mem_fragmentation_ratio"] > highFragmentation && m["mem_fragmentation_bytes"] > minWastedBytes {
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
