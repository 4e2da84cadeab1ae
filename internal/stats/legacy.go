package stats

import (
	"github.com/prometheus/client_golang/prometheus"

	"shoal/resp"
)

// This file keeps the names of release 0.1.0 that later releases replaced, with their old meaning, type and shape. It
// is frozen: a new number goes into the table in table.go.

// legacyMetrics are the metrics of 0.1.0 without labels.
var legacyMetrics = []struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	read func(*Status) float64
}{
	{renamed("clock_off", "ring_clock_off"), prometheus.GaugeValue,
		func(s *Status) float64 { return asFloat(s.ClockOff) }},
	{renamed("disk_bytes", "aof_current_size_bytes"), prometheus.GaugeValue,
		func(s *Status) float64 { return float64(s.DiskBytes) }},
	{renamed("compare_due", "repair_due"), prometheus.GaugeValue,
		func(s *Status) float64 { return float64(s.CompareDue) }},
	{renamed("compare_age_seconds", "repair_compare_age_seconds"), prometheus.GaugeValue, func(s *Status) float64 {
		if s.CompareAgeMs < 0 {
			return -1
		}
		return float64(s.CompareAgeMs) / 1000
	}},
	{renamed("read_repairs_total", "repair_read_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.Coord.ReadRepairs) }},
	{renamed("two_values_total", "alarms_two_values_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.twoValues()) }},
	{renamed("pulls_total", "repair_pulls_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.Sync.Syncs) }},
	{renamed("pulled_keys_total", "repair_log_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.Sync.KeysTaken) }},
	{renamed("compares_total", "repair_compares_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.Compare.Exchanges) }},
	{renamed("compared_rows_total", "repair_compared_rows_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.Compare.Rows) }},
	{renamed("compare_differed_total", "repair_differed_total"), prometheus.CounterValue,
		func(s *Status) float64 { return float64(s.Compare.Differed) }},
}

// The metrics of 0.1.0 for each owner that hints are kept for.
var (
	legacyHintsWaiting  = renamed("repair_hints_owner_waiting", "repair_hints_for_waiting", "owner")
	legacyHintsReplayed = renamed("repair_hints_owner_replayed_total", "repair_hints_for_replayed_total", "owner")
	legacyHintsRefused  = renamed("repair_hints_owner_refused_total", "repair_hints_for_refused_total", "owner")
)

func renamed(old, current string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("shoal_"+old, "Older name of shoal_"+current+".", labels, nil)
}

func describeLegacy(ch chan<- *prometheus.Desc) {
	for _, m := range legacyMetrics {
		ch <- m.desc
	}
	ch <- legacyHintsWaiting
	ch <- legacyHintsReplayed
	ch <- legacyHintsRefused
}

func collectLegacy(ch chan<- prometheus.Metric, s *Status) {
	for _, m := range legacyMetrics {
		ch <- prometheus.MustNewConstMetric(m.desc, m.kind, m.read(s))
	}
	for _, t := range s.HintsFor {
		ch <- prometheus.MustNewConstMetric(legacyHintsWaiting, prometheus.GaugeValue, float64(t.Waiting), t.Name)
		ch <- prometheus.MustNewConstMetric(legacyHintsReplayed, prometheus.CounterValue, float64(t.Replayed), t.Name)
		ch <- prometheus.MustNewConstMetric(legacyHintsRefused, prometheus.CounterValue, float64(t.Rejected), t.Name)
	}
}

// legacyFields are the INFO fields of 0.1.0 that the table has under another name or in another section.
var legacyFields = []struct{ section, name, current string }{
	{"stats", "read_repairs", "repair_read"},
	{"stats", "keys_pulled", "repair_log"},
	{"repair", "conflicts_seen", "conflicts_seen"},
	{"repair", "sloppy_writes", "sloppy_writes"},
}

// legacyInfo returns a section's fields of 0.1.0. CONFIG RESETSTAT resets them together with their current names.
func legacyInfo(section string, s *Status, since *Baseline) (fields []resp.InfoField) {
	for _, f := range legacyFields {
		for i := range table {
			if x := &table[i]; f.section == section && x.name == f.current {
				value, _ := x.value(s)
				fields = append(fields, resp.InfoField{Name: f.name, Value: x.kind.text(value - since.of(x))})
			}
		}
	}
	return fields
}

// legacyDocument returns the keys of /status.json of 0.1.0. They are spelled out so that renaming a Go field does not
// change them.
func legacyDocument(s *Status) map[string]any {
	type counters = map[string]uint64
	d := map[string]any{
		"Name": s.Name, "ID": s.ID, "Ready": s.Ready, "Incarnation": s.Incarnation, "Epoch": s.Epoch,
		"N": s.N, "R": s.R, "W": s.W, "Partitions": s.Partitions, "Members": s.Members, "Live": s.Live,
		"ClockOff": s.ClockOff, "Replicas": s.Replicas, "ReplicasWhole": s.ReplicasInSync, "OwnKeys": s.OwnKeys,
		"Rows": s.Rows, "Tombstones": s.Tombstones, "SiblingsKeys": s.SiblingsKeys, "SiblingsMax": s.SiblingsMax,
		"DiskBytes": s.DiskBytes, "DiskFull": s.DiskFull, "Unreadable": s.Unreadable, "Pending": s.Pending,
		"CompareAgeMs": s.CompareAgeMs, "CompareDue": s.CompareDue, "Hints": s.Hints, "HintBytes": s.HintBytes,
		"LogEntries": s.LogEntries, "LogTrimmed": s.LogTrimmed, "PendingTransfers": s.PendingTransfers,
		"PacePercent": s.PacePercent,
		"Coord": counters{
			"Forwarded": s.Coord.Forwarded, "HandedOver": s.Coord.HandedOver, "ReadFirst": s.Coord.ReadFirst,
			"SloppyReads": s.Coord.SloppyReads, "ReadRepairs": s.Coord.ReadRepairs, "Timeouts": s.Coord.Timeouts,
			"SloppyWrites": s.Coord.SloppyWrites, "Hedges": s.Coord.Hedges,
			"SharedReads": 0, // every quorum read has a round of its own
			"Conflicts":   s.Coord.Conflicts, "TwoValues": s.Coord.TwoValues, "Unreadable": s.Coord.Unreadable,
			"Late": s.Coord.Late,
		},
		"Pull": counters{
			"Pulls": s.Sync.Syncs, "Answers": s.Sync.Answers, "KeysTaken": s.Sync.KeysTaken,
			"DotsTaken": s.Sync.DotsTaken, "Bytes": s.Sync.Bytes, "Behind": s.Sync.Behind,
			"TwoValues": s.Sync.TwoValues, "Unreadable": s.Sync.Unreadable,
		},
		"Compare": counters{
			"Exchanges": s.Compare.Exchanges, "Rows": s.Compare.Rows, "Differed": s.Compare.Differed,
			"Repaired": s.Compare.Repaired, "Lost": s.Compare.Lost, "Bytes": s.Compare.Bytes,
			"Unsettled": s.Compare.Unsettled, "Doubtful": s.Compare.Doubtful, "Unreadable": s.Compare.Unreadable,
			"TwoValues": s.Compare.TwoValues,
		},
		"Handoff": counters{
			"Taken": s.Handoff.Taken, "Refused": s.Handoff.Refused, "Replayed": s.Handoff.Replayed,
			"Rejected": s.Handoff.Rejected, "Deleted": s.Handoff.Deleted, "Own": s.Handoff.Own,
			"Unreadable": s.Handoff.Unreadable, "TwoValues": s.Handoff.TwoValues,
		},
		"Reap": counters{
			"Reaped": s.GC.Collected, "Trimmed": s.GC.Trimmed, "Blocked": s.GC.Blocked,
			"Waiting": uint64(s.GCWaiting),
		},
		"Close": counters{
			"Surveys": s.Close.Surveys, "Ended": s.Close.Completed, "Refused": s.Close.Refused, "Held": s.Close.Held,
			"Closed": s.Close.Retired,
		},
		"Refill": counters{
			"Begun": s.FullSync.Started, "Ended": s.FullSync.Finished, "Merges": s.FullSync.Merges,
			"Again": s.FullSync.Restarts, "Rows": s.FullSync.Rows, "Bytes": s.FullSync.Bytes,
			"Dropped": s.FullSync.Dropped, "Served": s.FullSync.Served,
			"TwoValues": s.FullSync.TwoValues, "Unreadable": s.FullSync.Unreadable, "Failed": s.FullSync.Failed,
			"Filling": uint64(s.FullSync.Syncing), "Taken": uint64(s.FullSync.Taken),
		},
	}
	var hints, peers []map[string]any
	for _, t := range s.HintsFor {
		hints = append(hints, map[string]any{
			"Name": t.Name, "Waiting": t.Waiting, "Replayed": t.Replayed, "Rejected": t.Rejected,
		})
	}
	for _, p := range s.Peers {
		peer := map[string]any{
			"Name": p.Name, "ID": p.ID, "Client": p.Client, "Peer": p.Peer, "Up": p.Up,
			"ClockOffsetMs": p.ClockOffsetMs,
		}
		if p.Zone != "" {
			peer["Zone"] = p.Zone
		}
		peers = append(peers, peer)
	}
	if s.Cluster != "" { // 0.1.0 left these three out when they were empty
		d["Cluster"] = s.Cluster
	}
	if hints != nil {
		d["HintsFor"] = hints
	}
	if peers != nil {
		d["Peers"] = peers
	}
	return d
}
