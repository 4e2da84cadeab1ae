package resp

import (
	"fmt"
	"os"
	"runtime"
	"shoal/internal/types"
	"strconv"
	"strings"
	"time"
)

// infoSection is a section of INFO. fields may be nil: then only the backend's Info(name) fills it.
type infoSection struct {
	optional    bool // it is left out if it has no fields
	name, title string
	onDemand    bool // not part of plain INFO
	fields      func(s *Server) []InfoField
}

// infoSections are in the order in which they are shown.
var infoSections = []infoSection{
	{name: "server", title: "Server", fields: serverFields},
	{name: "clients", title: "Clients"},
	{name: "memory", title: "Memory", fields: memoryFields},
	{name: "persistence", title: "Persistence", fields: persistenceFields},
	{name: "stats", title: "Stats", fields: statsFields},
	{name: "replication", title: "Replication", fields: replicationFields},
	{name: "cpu", title: "CPU", fields: func(*Server) []InfoField {
		// a node has no child processes
		return []InfoField{{"used_cpu_sys_children", "0.000000"}, {"used_cpu_user_children", "0.000000"}}
	}},
	{name: "modules", title: "Modules"},
	{name: "commandstats", title: "Commandstats", onDemand: true, fields: commandStatsFields},
	{name: "latencystats", title: "Latencystats", onDemand: true, fields: latencyFields},
	{name: "errorstats", title: "Errorstats", fields: errorFields},
	{name: "cluster", title: "Cluster", fields: func(s *Server) []InfoField {
		return []InfoField{{"cluster_enabled", itoa(boolInt(!s.hidesCluster()))}}
	}},
	{name: "keyspace", title: "Keyspace"},
	{name: "ring", title: "Ring"},
	{name: "siblings", title: "Siblings"},
	{name: "conflicts", title: "Conflicts"},
	{name: "repair", title: "Repair"},
	{name: "strong", title: "Strong"},
	{name: "sites", title: "Sites", optional: true},
}

// runInfo answers INFO [section ...]. The backend's fields replace those of the same name and follow the others.
func runInfo(s *Server, _ *Conn, args [][]byte, w *Writer) {
	w.Verbatim("txt", infoText(s, args[1:]))
}

func infoText(s *Server, wanted [][]byte) string {
	var b strings.Builder
	for _, section := range infoSections {
		if !section.wantedBy(wanted) {
			continue
		}
		var fields []InfoField
		if section.fields != nil {
			fields = section.fields(s)
		}
		fields = mergeFields(fields, s.Backend().Info(section.name))
		if section.optional && len(fields) == 0 {
			continue
		}
		if section.name == "memory" {
			fields = withHuman(fields)
		}
		if b.Len() > 0 {
			b.WriteString("\r\n")
		}
		b.WriteString("# " + section.title + "\r\n" + fieldLines(fields))
	}
	return b.String()
}

func (i *infoSection) wantedBy(names [][]byte) bool {
	if len(names) == 0 {
		return !i.onDemand
	}
	for _, name := range names {
		switch {
		case types.Is(name, i.name), types.Is(name, "all"), types.Is(name, "everything"):
			return true
		case types.Is(name, "default") && !i.onDemand:
			return true
		}
	}
	return false
}

// mergeFields replaces default fields with the node's fields of the same name, and appends the others.
func mergeFields(fields, over []InfoField) []InfoField {
	for _, f := range over {
		replaced := false
		for i := range fields {
			if fields[i].Name == f.Name {
				fields[i].Value, replaced = f.Value, true
			}
		}
		if !replaced {
			fields = append(fields, f)
		}
	}
	return fields
}

func fieldLines(fields []InfoField) string {
	var b strings.Builder
	for _, f := range fields {
		b.WriteString(f.Name + ":" + f.Value + "\r\n")
	}
	return b.String()
}

func serverFields(s *Server) []InfoField {
	up := s.Now().Sub(s.Started())
	return []InfoField{
		{"redis_version", s.RedisVersion().String()},
		{"redis_git_sha1", "00000000"}, // as in a Redis that was built from a release archive
		{"redis_mode", s.reportedMode()},
		{"shoal_version", ShoalVersion},
		{"go_version", runtime.Version()},
		{"os", runtime.GOOS + " " + runtime.GOARCH},
		{"arch_bits", itoa(32 << (^uint(0) >> 63))},
		{"multiplexing_api", "go"},
		{"process_id", itoa(int64(os.Getpid()))},
		{"run_id", s.Backend().Self().Hex()},
		{"tcp_port", itoa(clientPort(s.Backend()))},
		{"server_time_usec", itoa(s.Now().UnixMicro())},
		{"uptime_in_seconds", itoa(int64(up / time.Second))},
		{"uptime_in_days", itoa(int64(up / (24 * time.Hour)))},
		{"hz", "10"},
		{"configured_hz", "10"},
		{"config_file", s.opts.ConfigFile},
		{"io_threads_active", "0"},
	}
}

// clientPort is the port that the map announces for this node, 0 while there is no map.
func clientPort(b Backend) int64 {
	m := b.Ring()
	if m == nil {
		return 0
	}
	member, ok := m.Member(b.Self())
	if !ok {
		return 0
	}
	_, port := hostPort(member.Client)
	return port
}

// memoryFields are the non-numeric fields. The backend supplies the rest.
func memoryFields(s *Server) []InfoField {
	return []InfoField{
		{"maxmemory_policy", s.Settings().MemoryPolicy.Load().Name},
		{"mem_allocator", "go"},
		{"mem_clients_slaves", "0"},
		{"mem_replication_backlog", "0"},
		{"mem_not_counted_for_evict", "0"},
		{"active_defrag_running", "0"},
		{"lazyfree_pending_objects", "0"},
	}
}

// withHuman adds the human-readable forms of sizes.
func withHuman(fields []InfoField) (out []InfoField) {
	used := int64(0)
	for _, f := range fields {
		out = append(out, f)
		n, _ := strconv.ParseInt(f.Value, 10, 64)
		switch f.Name {
		case "used_memory", "used_memory_rss", "used_memory_peak", "total_system_memory", "maxmemory":
			out = append(out, InfoField{f.Name + "_human", humanBytes(n)})
		}
		switch f.Name {
		case "used_memory":
			used = n
		case "used_memory_peak":
			percent := 100 * float64(used) / float64(max(1, n))
			out = append(out, InfoField{"used_memory_peak_perc", fmt.Sprintf("%.2f%%", percent)})
		}
	}
	return out
}

// humanBytes is a size as INFO shows it beside the exact one.
func humanBytes(n int64) string {
	size, units := float64(n), "KMGT"
	if n < 1024 {
		return itoa(n) + "B"
	}
	i := -1
	for size >= 1024 && i < len(units)-1 {
		size /= 1024
		i++
	}
	return fmt.Sprintf("%.2f%c", size, units[i])
}

// persistenceFields report that the log is always on and needs no rewrite. The backend supplies the numbers.
func persistenceFields(s *Server) []InfoField {
	loading := "0"
	if s.Backend().Ready() != "" {
		loading = "1"
	}
	fields := []InfoField{{"loading", loading}, {"async_loading", "0"}}
	return append(append(fields, saveFields(s)...), []InfoField{
		{"aof_enabled", "1"},
		{"aof_rewrite_in_progress", "0"},
		{"aof_rewrite_scheduled", "0"},
		{"aof_last_rewrite_time_sec", "-1"},
		{"aof_current_rewrite_time_sec", "-1"},
		{"aof_last_bgrewrite_status", "ok"},
		{"aof_last_write_status", "ok"},
	}...)
}

// statsFields count events that cannot happen here. The backend supplies the rest.
func statsFields(*Server) (fields []InfoField) {
	for _, name := range []string{"sync_full", "sync_partial_ok", "sync_partial_err", "evicted_clients",
		"latest_fork_usec", "total_forks",
		"migrate_cached_sockets", "slave_expires_tracked_keys", "active_defrag_hits", "active_defrag_misses",
		"active_defrag_key_hits",
		"active_defrag_key_misses", "unexpected_error_replies"} {
		fields = append(fields, InfoField{name, "0"})
	}
	return fields
}

// replicationFields report every node as a master: there is no other role, and ioredis waits for a replica's link.
func replicationFields(s *Server) []InfoField {
	return []InfoField{
		{"role", "master"},
		{"connected_slaves", "0"},
		{"master_failover_state", "no-failover"},
		{"master_replid", s.Backend().Self().Hex()},
		{"master_replid2", strings.Repeat("0", 40)},
		{"master_repl_offset", "0"},
		{"second_repl_offset", "-1"},
		{"repl_backlog_active", "0"},
		{"repl_backlog_size", "0"},
		{"repl_backlog_first_byte_offset", "0"},
		{"repl_backlog_histlen", "0"},
	}
}

// commandStatsFields show every command that was called, and how long clients waited for it. Commands of a pipeline run
// together: each takes as long as all of them.
func commandStatsFields(s *Server) (fields []InfoField) {
	for c := range s.Commands().Called() {
		st, micros, timed := c.Stats(), int64(0), int64(0)
		if t := st.times.Load(); t != nil {
			micros, timed = t.micros.Load(), t.count()
		}
		fields = append(fields, InfoField{"cmdstat_" + c.FullName(),
			fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
				st.Calls.Load(), micros, float64(micros)/float64(max(1, timed)), st.Rejected.Load(), st.Failed.Load())})
	}
	return fields
}
