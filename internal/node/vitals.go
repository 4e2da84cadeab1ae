package node

import (
	"math"
	"slices"

	"shoal/internal/admin"
	"shoal/internal/stats"
)

// vitals returns this node's load and health, for RING OVERVIEW.
func (r *reporter) vitals() *admin.Vitals {
	st, server := r.status(), r.server
	recent, rate := r.meter.activity.Recent(r.clock.Now(), server.Commands())
	v := &admin.Vitals{
		Reaches: []string{}, OpsPerSecond: math.Round(10*rate) / 10,
		P50: recent.Percentile(50), P99: recent.Percentile(99),
		Clients: server.ConnCount(), MaxClients: st.MaxClients,
		MemoryBytes: st.Process().Resident, DataBytes: st.DataBytes, MaxMemory: st.MaxMemory, Hints: st.Hints,
		ConflictsDetected: st.ConflictsDetected,
		Uptime:            int64(server.Now().Sub(server.Started()).Seconds()), LastBackup: st.LastBackup,
		DiskFull: st.DiskFull, ClockOff: st.ClockOff, Unreadable: st.Unreadable, Refusal: st.Displaced,
		DiskStalled: st.DiskStalled, OtherSites: st.Sites.Others,
	}
	v.DiskFreeBytes, v.DiskTotalBytes = r.diskSpace()
	v.OutOfMemory = r.executors.IsShortOfMemory()
	for _, keys := range st.ConflictKeys {
		v.Conflicts += keys
	}
	for _, peer := range st.Peers {
		if peer.Up {
			v.Reaches = append(v.Reaches, peer.Name)
		}
	}
	slices.SortFunc(v.Reaches, stats.CompareNames)
	return v
}

// diskSpace returns the bytes of the data directory's file system, or nil if it does not report them.
func (r *reporter) diskSpace() (free, total *int64) {
	usage, err := r.world.FS.GetDiskUsage(r.opts.Dir)
	if err != nil {
		return nil, nil
	}
	return new(int64(min(usage.AvailBytes, math.MaxInt64))), new(int64(min(usage.TotalBytes, math.MaxInt64)))
}
