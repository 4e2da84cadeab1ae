package main

import (
	"fmt"
	"math"
)

// exporter compares what redis_exporter says of the nodes with what was done.
func (v *verdict) exporter(w *watcher, did work) {
	v.check(w.said.Len() == 0, "redis_exporter complains: %s", w.said.String())
	atLeast, exactly := func(got, want float64) bool { return got >= want }, func(got, want float64) bool {
		return got == want
	}
	within := func(got, want float64) bool { return math.Abs(got-want) < want/10 }
	fmt.Printf("%-75s %14s %14s\n", "what redis_exporter says", "is", "should be")
	for _, x := range []struct {
		expr  string
		want  float64
		holds func(got, want float64) bool
	}{
		{"sum(redis_up)", 3, exactly},
		{"sum(redis_exporter_last_scrape_error)", 0, exactly},
		{`sum(redis_instance_info{role="master", redis_mode="cluster"})`, 3, exactly},
		{`sum(redis_db_keys{db="db0"})`, float64(did.lasting + did.sessions), exactly},
		{"sum(redis_db_keys)", float64(did.lasting + did.sessions + did.elsewhere), exactly},
		{"sum(shoal_keys)", float64(did.lasting + did.sessions + did.elsewhere), exactly},
		{"sum(redis_db_keys_expiring)", float64(did.sessions), exactly},
		{`avg(redis_db_avg_ttl_seconds{db="db0"})`, 1000, within},
		{"sum(redis_expired_keys_total)", float64(did.ended), exactly},
		{"sum(redis_evicted_keys_total)", 0, exactly},
		{"sum(redis_keyspace_hits_total)", float64(did.hits), atLeast},
		// with scripts'
		{"sum(redis_keyspace_hits_total)", float64(did.hits + 3*did.rounds),
			func(got, most float64) bool { return got <= most }},
		{"sum(redis_keyspace_misses_total)", float64(did.misses), atLeast},
		{`sum(redis_commands_total{cmd="set"})`, float64(did.sets), exactly},
		{`sum(redis_commands_total{cmd="get"})`, float64(did.gets), atLeast},
		{`sum(redis_commands_failed_calls_total{cmd="lpush"})`, float64(did.wrongTypes), exactly},
		{`sum(redis_errors_total{err="WRONGTYPE"})`, float64(did.wrongTypes), exactly},
		{`min(redis_commands_duration_seconds_total{cmd="set"})`, 1e-5, atLeast},
		{`min(redis_latency_percentiles_usec{cmd="set",quantile="99"})`, 10, atLeast},
		{`sum(redis_commands_latencies_usec_count{cmd="set"})`, float64(did.sets), exactly},
		{"min(redis_commands_processed_total)", float64(did.sets+did.gets) / 3, atLeast},
		{"min(redis_net_input_bytes_total)", 10_000, atLeast},
		{"min(redis_net_output_bytes_total)", 10_000, atLeast},
		{"min(redis_connected_clients)", 1, atLeast},
		{"min(redis_max_clients)", 100, atLeast},
		{"sum(redis_blocked_clients)", 0, exactly},
		{"min(redis_uptime_in_seconds)", 1, atLeast},
		{"min(redis_memory_used_bytes)", 1 << 20, atLeast},
		{"min(redis_memory_used_rss_bytes)", 1 << 20, atLeast},
		{"min(redis_memory_used_peak_bytes)", 1 << 20, atLeast},
		{"min(redis_total_system_memory_bytes)", 100 << 20, atLeast},
		// A garbage collection moves the ratio of so small a heap. Resident memory divided by it would be about 50.
		{"max(redis_mem_fragmentation_ratio)", 10, func(got, most float64) bool { return got >= 1 && got < most }},
		{"min(redis_cpu_user_seconds_total)", 0.001, atLeast},
		{"min(redis_cluster_state)", 1, exactly},
		{"min(redis_cluster_slots_ok)", 16384, exactly},
		{"max(redis_cluster_slots_fail)", 0, exactly},
		{"min(redis_cluster_known_nodes)", 3, exactly},
		{"min(redis_aof_last_write_status)", 1, exactly},
		{"max(time() - redis_rdb_last_save_timestamp_seconds)", 600,
			func(got, most float64) bool { return got < most }},
		{"min(redis_slowlog_length)", 0, atLeast},
		// each node counts the cluster's
		{`sum(redis_keys_count{key="lasting:*"})`, 3 * float64(did.lasting-did.rounds*3), exactly},
	} {
		got, err := w.number(x.expr)
		fmt.Printf("%-75s %14.6g %14.6g\n", x.expr, got, x.want)
		v.check(err == nil && x.holds(got, x.want), "redis_exporter: %s is %g, should be %g (%v)",
			x.expr, got, x.want, err)
	}
}
