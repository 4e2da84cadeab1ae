package stats

import (
	"fmt"
	"slices"
	"strconv"

	"shoal/internal/strong"
	"shoal/resp"
	"shoal/ring"
)

// StrongStatus is a strong or switching database as this node sees it.
type StrongStatus struct {
	strong.Status
	Mode       ring.Mode
	LeaderName string // "": no leader is known
}

func (d *StrongStatus) leads() bool      { return d.Role == strong.Leader }
func (d *StrongStatus) hasReplica() bool { return d.Generation != 0 }

// failuresTolerated is how many more voters may fail while a majority remains in sync. Only the leader knows it.
func (d *StrongStatus) failuresTolerated() int { return max(0, d.InSync-len(d.Voters)/2-1) }

// strongMetrics is the section "strong" of the table.
var strongMetrics = []metric{
	{"strong", "strong_databases", gauge, "Databases that are strong or switching.",
		func(s *Status) any { return len(s.Strong) }},
	{"strong", "strong_entries_proposed", counter, "Log entries that this node has proposed as a leader.",
		func(s *Status) any { return s.StrongStats.Proposed }},
	{"strong", "strong_entries_applied", counter, "Log entries that this node's replicas have applied.",
		func(s *Status) any { return s.StrongStats.Applied }},
	{"strong", "strong_elections_won", counter, "Times that this node became the leader of a database.",
		func(s *Status) any { return s.StrongStats.Elections }},
	{"strong", "strong_requests_forwarded", counter, "Requests sent to a leader on another node.",
		func(s *Status) any { return s.StrongStats.Forwarded }},
	{"strong", "strong_requests_relayed", counter, "Requests that passed through a third node to reach the leader.",
		func(s *Status) any { return s.StrongStats.Relayed }},
	{"strong", "strong_operations_refused", counter, "Operations of this node's clients that were not applied.",
		func(s *Status) any { return s.StrongStats.Refused }},
	{"strong", "strong_operations_uncertain", counter, "Operations of this node's clients that ended with UNCERTAIN.",
		func(s *Status) any { return s.StrongStats.Uncertain }},
	{"strong", "strong_snapshots_sent", counter, "Copies of a database sent to a replica that was new or far behind.",
		func(s *Status) any { return s.StrongStats.SnapshotsSent }},
	{"strong", "strong_snapshots_received", counter, "Copies of a database received from its leader.",
		func(s *Status) any { return s.StrongStats.SnapshotsReceived }},
	{"strong", "strong_replicas_lost", counter,
		"Replicas of this node that had to start again, because the disk was restored or corrupt.",
		func(s *Status) any { return s.StrongStats.ReplicasLost }},

	{"strong", "strong_db*.switching", boolean, "1 while the database changes its mode, and refuses clients.",
		eachStrong(nil, func(d *StrongStatus) any { return d.Mode.Switching() })},
	{"strong", "strong_db*.has_leader", boolean, "1 if this node knows a leader.",
		eachStrong(nil, func(d *StrongStatus) any { return d.Leader != 0 })},
	{"strong", "strong_db*.serving", boolean, "1 if this node is the leader and answers requests.",
		eachStrong(nil, func(d *StrongStatus) any { return d.Serving })},
	{"strong", "strong_db*.settled", boolean, "1 if no replica is being added or removed. Only on the leader.",
		eachStrong((*StrongStatus).leads, func(d *StrongStatus) any { return d.Settled })},
	{"strong", "strong_db*.term", gauge, "Raft term of this node's replica. Every election raises it.",
		eachStrong((*StrongStatus).hasReplica, func(d *StrongStatus) any { return d.Term })},
	{"strong", "strong_db*.applied_index", gauge, "Index of the last log entry that this node's replica has applied.",
		eachStrong((*StrongStatus).hasReplica, func(d *StrongStatus) any { return d.Applied })},
	{"strong", "strong_db*.log_bytes", size, "Size of the log that this node's replica keeps.",
		eachStrong((*StrongStatus).hasReplica, func(d *StrongStatus) any { return d.LogBytes })},
	{"strong", "strong_db*.voters", gauge, "Voting replicas, as this node's replica knows them.",
		eachStrong((*StrongStatus).hasReplica, func(d *StrongStatus) any { return len(d.Voters) })},
	{"strong", "strong_db*.voters_in_sync", gauge, "Voters that respond and have caught up. Only on the leader.",
		eachStrong((*StrongStatus).leads, func(d *StrongStatus) any { return d.InSync })},
	{"strong", "strong_db*.failures_tolerated", gauge,
		"How many more voters may fail before the database stops. Only on the leader.",
		eachStrong((*StrongStatus).leads, func(d *StrongStatus) any { return d.failuresTolerated() })},
	{"strong", "strong_db*.lag_entries", gauge, "Log entries that the slowest replica lacks. Only on the leader.",
		eachStrong((*StrongStatus).leads, func(d *StrongStatus) any { return d.Lag })},
}

// eachStrong reads a series of the strong databases for which known, if it is not nil, returns true.
func eachStrong(known func(*StrongStatus) bool, read func(*StrongStatus) any) func(*Status) any {
	return func(s *Status) any {
		unknown := func(d StrongStatus) bool { return known != nil && !known(&d) }
		list := slices.DeleteFunc(slices.Clone(s.Strong), unknown)
		return each(list, read, func(d *StrongStatus) string { return strconv.Itoa(d.DB) })
	}
}

// strongInfo returns the section "strong" of INFO. The line of a database begins with its non-numeric fields.
func strongInfo(st *Status, since *Baseline) []resp.InfoField {
	fields := infoOf("strong", st, since)
	for _, d := range st.Strong {
		name := fmt.Sprint("strong_db", d.DB)
		line := &fields[slices.IndexFunc(fields, func(f resp.InfoField) bool { return f.Name == name })]
		line.Value = fmt.Sprintf("mode=%s,role=%s,leader=%s,%s", d.Mode, d.Role, d.LeaderName, line.Value)
	}
	return fields
}
