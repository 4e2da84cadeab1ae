package node

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"

	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/executor"
	"shoal/internal/member"
	"shoal/internal/stats"
	"shoal/resp"
	"shoal/ring"
)

// reporter takes snapshots of the node for INFO, the HTTP port and RING commands.
type reporter struct {
	env
	executors *executor.Set
	book      *addressBook
	store     *store
	server    *resp.Server
	meter     *meter
	losses    *losses
	config    *configuration
	resolver  *resolver
	watcher   *watcher
	switcher  *admin.Switcher
	waitsFor  func() string // why the node has no ring map yet

	wasReady atomic.Bool                    // see behind
	baseline atomic.Pointer[stats.Baseline] // of the last CONFIG RESETSTAT
}

// loading says why the node serves no data yet; "" once it has a ring map.
func (r *reporter) loading() string {
	if r.book.current.Load() != nil {
		return ""
	}
	return r.waitsFor()
}

// departing says that clients should go elsewhere, because the node is being removed; "" if it is not.
func (r *reporter) departing() string {
	if self, ok := r.config.member(); ok && self.State != ring.Staying {
		return "the node is leaving the cluster"
	}
	return ""
}

// notReady is the reason with which /readyz answers 503, or "".
func (r *reporter) notReady() string { return cmp.Or(r.departing(), r.filling(), r.behind()) }

// filling says that this node's site is getting its first replicas; "" if it is not. A client can miss its own write
// at the moment when the site stops forwarding a partition.
func (r *reporter) filling() string {
	m := r.book.current.Load()
	if !m.HasSites() {
		return ""
	}
	unfilled := m.Unfilled(m.SiteOf(r.self.ID))
	if unfilled == 0 {
		return ""
	}
	return fmt.Sprintf(`the site %s has no replica of %d of %d partitions yet: see "shoal site status"`,
		m.SiteName(r.self.ID), unfilled, m.Q)
}

// behind explains why the next node of a rolling restart must not be stopped yet. It is
// empty once this node reaches a write quorum and its replicas have caught up and are on its disk. From then on the
// node stays ready whatever happens to its peers, so that one failure does not take every node out of a load balancer.
func (r *reporter) behind() string {
	why, wasReady := r.loading(), r.wasReady.Load()
	if why == "" {
		why = r.executors.Refusal()
	}
	if why == "" && !wasReady {
		why = r.executors.Backlog(r.uptime())
	}
	if why != "" || wasReady {
		return why
	}
	if err := r.store.Sync(); err != nil {
		return fmt.Sprintf("the synced data cannot be written to disk: %v", err)
	}
	if !r.wasReady.Swap(true) && r.executors.LacksSite() {
		r.log.Warn(`the node is ready, but may lack writes of other sites: run "shoal site status --wait" before ` +
			`you send clients here`)
	}
	return ""
}

// notServing explains why clients should use another node; "" if this one can complete their writes.
func (r *reporter) notServing() string {
	if why := cmp.Or(r.loading(), r.departing()); why != "" {
		return why
	}
	return r.watcher.notServing()
}

// uptime returns the ms since the node started.
func (r *reporter) uptime() int64 {
	return r.server.Now().Sub(r.server.Started()).Milliseconds()
}

func (r *reporter) status() stats.Status {
	server, settings := r.server, r.config.settings
	st := stats.Status{
		Name: r.self.Name, ID: r.self.ID.Hex(), Incarnation: r.boot,
		SettingsDiffer: r.config.peers.differences(), SettingsIgnored: r.config.ignoredSettings(),
		Server: server.Stats(), MaxClients: settings.MaxClients.Load(), MaxMemory: settings.MaxMemory.Load(),
		Clients: sync.OnceValue(server.Usage), Process: sync.OnceValue(stats.MeasureProcess),
	}
	if st.LastBackup, st.BackupAgeMs = server.Saves().Last(catalog.SavedBackup), -1; st.LastBackup > 0 {
		st.BackupAgeMs = max(0, server.Now().UnixMilli()-st.LastBackup)
	}
	st.LastSave = server.Saves().Latest()
	st.R, st.W = r.config.tunables.quorums.numbers()
	st.Rates, st.PeakMemory = r.meter.read()
	st.PolicyResolved, st.PolicyFailures = r.resolver.resolved.Load(), r.resolver.failures.Load()
	st.PartitionsLost = len(r.losses.recent(r.clock.Wall()))
	current := r.book.current.Load()
	if current != nil {
		st.NodeFeatureLevel = int(member.Level(r.opts.FeatureLevel, current))
	}
	r.executors.FillStatus(&st, current)
	for i := range st.Sites.Others {
		r.addTraffic(&st.Sites.Others[i], current)
	}
	return st
}

// addTraffic adds the bytes that this node has exchanged with the members of another site.
func (r *reporter) addTraffic(other *stats.SiteStatus, m *ring.Map) {
	site, known := m.Sites().ByName(other.Name)
	if !known {
		return
	}
	for _, x := range m.MembersOf(site.ID) {
		sent, received := r.book.transport.Traffic(x.ID)
		other.SentBytes += sent
		other.ReceivedBytes += received
	}
}

// holdings returns this node's report for RING commands.
func (r *reporter) holdings(withVitals bool) *admin.Report {
	rates, _ := r.meter.read()
	h := &admin.Report{
		Version: resp.ShoalVersion, Rate: int64(rates.Synced),
		Settings: r.config.peers.own(), Ignored: r.config.ignoredSettings(),
		Quorums: r.config.tunables.quorums.configured(),
	}
	if !r.executors.FillReport(h, r.behind() == "") {
		return &admin.Report{}
	}
	h.Lost = r.losses.recent(r.clock.Wall())
	h.RefusesScripts = r.server.Stats().CrossSlotScripts.Recent()
	h.Switches = r.switcher.Progress()
	if withVitals {
		h.Vitals = r.vitals()
	}
	return h
}

// httpBackend implements statushttp.Backend.
type httpBackend struct{ reporter *reporter }

func (b httpBackend) Ready() string { return b.reporter.notReady() }

func (b httpBackend) Serving() string { return b.reporter.notServing() }

func (b httpBackend) Status() any {
	st := b.reporter.status()
	return stats.Document(&st)
}
