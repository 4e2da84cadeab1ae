package node

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/member"
	"shoal/internal/stats"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// reporter takes snapshots of the node for INFO, the HTTP port and RING commands.
type reporter struct {
	env
	exec     *executor
	config   *configuration
	resolver *resolver
	switcher *admin.Switcher
	waitsFor func() string // why the node has no ring map yet

	wasReady atomic.Bool                    // see notReady
	baseline atomic.Pointer[stats.Baseline] // of the last CONFIG RESETSTAT
}

// meter measures the node's throughput. It is safe for concurrent use.
type meter struct {
	server     *resp.Server
	clock      *clock
	syncedRows atomic.Int64 // received by full syncs since the start
	rates      stats.RateMeter
	activity   stats.ActivityMeter
}

func (m *meter) sample() stats.Sample {
	st := m.server.Stats()
	return stats.Sample{
		At: m.clock.now(), Commands: st.Commands.Load(), Input: st.BytesIn.Load(), Output: st.BytesOut.Load(),
		Synced: m.syncedRows.Load(),
	}
}

func (m *meter) record() {
	now := m.sample()
	m.rates.Add(now)
	m.activity.Add(now.At, m.server.Commands())
}

func (m *meter) read() (rates stats.Throughput, peakMemory int64) {
	return m.rates.PerSecond(m.sample())
}

// loading says why the node serves no data yet; "" once it has a ring map.
func (r *reporter) loading() string {
	if r.exec.book.current.Load() != nil {
		return ""
	}
	return r.waitsFor()
}

// notReady explains why the next node of a rolling restart must not be stopped yet; /readyz answers 503 with it. It is
// empty once this node reaches a write quorum and its replicas have caught up and are on its disk. From then on the
// node stays ready whatever happens to its peers, so that one failure does not take every node out of a load balancer.
func (r *reporter) notReady() string {
	why, wasReady, x := r.loading(), r.wasReady.Load(), r.exec
	if why != "" {
		return why
	}
	x.locked(func() {
		why = x.service.refusal
		if x.service.closed || x.member.Coord.Election.Resigned() {
			why = "the node is stopping"
		}
		if why == "" && !wasReady {
			_, w := r.config.tunables.quorums()
			why = cmp.Or(describeBacklog(x.member.Backlog(r.clock.now()), x.book.nameOf),
				describeMissingQuorum(x.member.Map(), r.self.ID, w, x.member.Connected),
				describeStrongBacklog(x.member.Map(), r.self.ID, x.member.Strong.Statuses(), r.uptime()))
		}
	})
	if why != "" || wasReady {
		return why
	}
	if err := x.store.Sync(); err != nil {
		return fmt.Sprintf("the synced data cannot be written to disk: %v", err)
	}
	r.wasReady.Store(true)
	return ""
}

// uptime returns the ms since the node started.
func (r *reporter) uptime() int64 {
	return r.exec.server.Now().Sub(r.exec.server.Started()).Milliseconds()
}

// describeBacklog says what the replicas wait for; "" if nothing.
func describeBacklog(b member.Backlog, nameOf func(ring.NodeID) string) string {
	if b.Behind == 0 {
		return ""
	}
	why := fmt.Sprintf("%d of %d replicas are still syncing with the other nodes", b.Behind, b.Replicas)
	if b.Awaited != 0 {
		why += fmt.Sprintf(`; %s cannot be reached: start it, or run "shoal ring forget %[1]s" if it is gone for good`,
			nameOf(b.Awaited))
	}
	return why
}

// describeMissingQuorum says why the node cannot reach a write quorum; "" if it can.
func describeMissingQuorum(m *ring.Map, self ring.NodeID, w int, connected func(ring.NodeID) bool) string {
	members, reachable := 0, 0
	for _, x := range m.Members {
		if x.State != ring.Lost {
			members++
		}
		if x.ID == self || connected(x.ID) {
			reachable++
		}
	}
	if need := min(w, m.N, members); reachable < need {
		return fmt.Sprintf("only %d of %d members can be reached, and a write needs %d: see the log for the cause",
			reachable, members, need)
	}
	return ""
}

func (r *reporter) status() stats.Status {
	server, settings := r.exec.server, r.config.settings
	st := stats.Status{
		Name: r.self.Name, ID: r.self.ID.Hex(), Incarnation: r.boot,
		SettingsDiffer: r.config.peers.differences(), SettingsIgnored: r.config.ignoredSettings(),
		Server: server.Stats(), MaxClients: settings.MaxClients.Load(), MaxMemory: settings.MaxMemory.Load(),
		Clients: sync.OnceValue(server.Usage), Process: sync.OnceValue(stats.MeasureProcess),
	}
	if st.LastBackup, st.BackupAgeMs = server.Saves().Last(catalog.SavedBackup), -1; st.LastBackup > 0 {
		st.BackupAgeMs = max(0, server.Now().UnixMilli()-st.LastBackup)
	}
	st.R, st.W = r.config.tunables.quorums()
	st.Rates, st.PeakMemory = r.exec.meter.read()
	st.PolicyResolved, st.PolicyFailures = r.resolver.resolved.Load(), r.resolver.failures.Load()
	r.exec.fillStatus(&st)
	return st
}

// holdings returns this node's report for RING commands.
func (r *reporter) holdings(withVitals bool) *admin.Report {
	rates, _ := r.exec.meter.read()
	h := &admin.Report{
		Version: resp.ShoalVersion, Rate: int64(rates.Synced),
		Settings: r.config.peers.own(), Ignored: r.config.ignoredSettings(),
	}
	if !r.exec.fillHoldings(h, r.notReady() == "") {
		return &admin.Report{}
	}
	r.exec.locked(func() { h.DiskFull = r.exec.member.Disks.Own() > wire.SpaceAmple })
	h.Switches = r.switcher.Progress()
	r.exec.reportDatabases(h)
	if withVitals {
		h.Vitals = r.vitals()
	}
	return h
}

// httpBackend implements statushttp.Backend.
type httpBackend struct{ reporter *reporter }

func (b httpBackend) Ready() string { return b.reporter.notReady() }

func (b httpBackend) Status() any {
	st := b.reporter.status()
	return stats.Document(&st)
}
