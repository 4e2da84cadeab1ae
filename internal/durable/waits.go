package durable

import (
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Intervals in milliseconds.
const (
	pollEvery   = 10  // between requests to a node whose last report did not suffice
	resendAfter = 500 // without a report; a node with an older ring map drops requests
)

// Writes describes a client's acknowledged writes.
type Writes struct {
	Partitions []ring.Partition
	Since      int64 // no later than the first that no node is known to have fsynced
	W          int   // the lowest write quorum that they may have had

	// The following matter only with sites.
	AtHome bool // a rule has sent some to the home site, which is not this node's
	Copies int  // that the client waits for
}

// Progress is how many copies have fsynced all of the writes.
type Progress struct {
	// Local is this node's copy. For a partition that it does not own, one owner's copy takes that place.
	Local    bool
	Replicas int  // the other copies
	Complete bool // every owner has fsynced them
	InSite   bool // W owners in this node's site have
	Lost     bool // power failures may have destroyed some, so they can never be confirmed
}

// Join returns the progress of two sets of writes together.
func (p Progress) Join(q Progress) Progress {
	return Progress{
		Local: p.Local && q.Local, Replicas: min(p.Replicas, q.Replicas), Complete: p.Complete && q.Complete,
		InSite: p.InSite && q.InSite, Lost: p.Lost || q.Lost,
	}
}

// Wait is one client's question.
type Wait struct {
	writes   Writes
	began    int64
	parts    []partitionWait
	progress Progress
	notify   func(Progress)
}

// partitionWait is the part of a Wait for one partition.
type partitionWait struct {
	partition ring.Partition
	first     uint64        // the last request before the wait; later ones follow the writes
	after     uint64        // only owners' reports on later requests count toward the target
	hintless  []ring.NodeID // non-owners that hold none of the writes
	target    *causal.Clock // includes the writes; nil until enough reports have arrived
	targetAt  uint64        // the last request before the target was set
	confirmed []ring.NodeID
	short     bool // the writing site has fewer reachable owners than the client waits for
}

// node is the state of the exchange with one member, which may be this node.
type node struct {
	asked    uint64 // the ID of the last request
	askedAt  int64
	answered uint64 // the ID of the last report
	w        int
	reports  map[ring.Partition]*wire.PartitionReport
	lostAt   int64 // its last known boot after a power failure; 0: none
}

// Waits holds the waits of a node's clients. They share their requests, of which each member has one at a time.
type Waits struct {
	cfg    Config
	send   func(now int64, to ring.NodeID, id uint64, q wire.FsyncRequest)
	nodes  map[ring.NodeID]*node
	list   []*Wait
	lastID uint64
}

// Add begins a wait. notify is called with each change of its progress until Remove, and must not call back.
func (m *Waits) Add(now int64, writes Writes, notify func(Progress)) *Wait {
	w := &Wait{writes: writes, began: now, notify: notify}
	for _, p := range writes.Partitions {
		w.parts = append(w.parts, partitionWait{partition: p, first: m.lastID, after: m.lastID})
	}
	m.list = append(m.list, w)
	if r := m.cfg.Ring(); r != nil {
		m.update(r, w)
		m.ask(now, r, m.list[len(m.list)-1:])
	}
	return w
}

// Remove ends a wait.
func (m *Waits) Remove(w *Wait) {
	m.list = slices.DeleteFunc(m.list, func(x *Wait) bool { return x == w })
}

// Busy reports whether there are waits, which need ticks.
func (m *Waits) Busy() bool { return len(m.list) > 0 }

func (m *Waits) node(id ring.NodeID) *node {
	if m.nodes[id] == nil {
		m.nodes[id] = &node{}
	}
	return m.nodes[id]
}

func (m *Waits) forget(peer ring.NodeID) {
	if n := m.nodes[peer]; n != nil && n.lostAt != 0 {
		*n = node{lostAt: n.lostAt}
	} else {
		delete(m.nodes, peer)
	}
}

func (m *Waits) reachable(id ring.NodeID) bool { return id == m.cfg.Self || m.cfg.Supports(id) }

// accept takes a member's report.
func (m *Waits) accept(now int64, from ring.NodeID, id uint64, r wire.FsyncReport) {
	n := m.node(from)
	if r.Lost {
		n.lostAt = max(n.lostAt, now-r.LostAgo)
	}
	if id <= n.answered || id > n.asked {
		return
	}
	n.answered, n.w, n.reports = id, r.W, make(map[ring.Partition]*wire.PartitionReport, len(r.Partitions))
	for i := range r.Partitions {
		n.reports[r.Partitions[i].Partition] = &r.Partitions[i]
	}
	m.advance(now)
}

// advance updates all waits, and sends the requests that they need.
func (m *Waits) advance(now int64) {
	if r := m.cfg.Ring(); r != nil && m.Busy() {
		for _, w := range m.list {
			m.update(r, w)
		}
		m.ask(now, r, m.list)
	}
}

// report returns what a member has said about a partition in answer to a request later than after, or nil.
func (m *Waits) report(id ring.NodeID, p ring.Partition, after uint64) *wire.PartitionReport {
	if n := m.nodes[id]; n != nil && n.answered > after {
		return n.reports[p]
	}
	return nil
}

func (m *Waits) update(r *ring.Map, w *Wait) {
	now := Progress{Local: true, Replicas: r.N - 1, Complete: true, InSite: r.HasSites()}
	if len(w.parts) == 0 { // as in Redis, every connected node has all of no writes
		peers := 0
		for _, x := range r.Members {
			if x.ID != m.cfg.Self && m.reachable(x.ID) {
				peers++
			}
		}
		now.Replicas = min(now.Replicas, peers)
	}
	for i := range w.parts {
		x := &w.parts[i]
		if x.target == nil {
			now.Lost = m.findTarget(r, &w.writes, x) || now.Lost
		}
		owners := r.OwnersOf(x.partition)
		copies := m.confirm(owners, x)
		now.Complete = now.Complete && copies == len(owners)
		if r.HasSites() {
			now.InSite = m.reviewSite(r, &w.writes, x) && now.InSite
		}
		if slices.Contains(x.confirmed, m.cfg.Self) || copies > 0 && !slices.Contains(owners, m.cfg.Self) {
			copies--
		} else {
			now.Local = false
		}
		now.Replicas = min(now.Replicas, copies)
	}
	if now != w.progress {
		w.progress = now
		w.notify(now)
	}
}

// confirm notes the owners whose durable clocks cover the target, and returns how many there are so far.
func (m *Waits) confirm(owners []ring.NodeID, x *partitionWait) (copies int) {
	x.confirmed = slices.DeleteFunc(x.confirmed, func(id ring.NodeID) bool { return !slices.Contains(owners, id) })
	for _, id := range owners {
		got := m.report(id, x.partition, x.first)
		if x.target != nil && got != nil && got.Serves && !slices.Contains(x.confirmed, id) &&
			got.Durable.Covers(x.target) {
			x.confirmed = append(x.confirmed, id)
		}
	}
	return len(x.confirmed)
}

// findTarget sets the target if the reports must include the writes. Each write is on W nodes, of which at least one is
// an owner. So it is on a witness, an in-sync owner that has not lost power since, if all owners are witnesses, or if
// fewer than W other nodes may hold it. findTarget reports whether only power failures prevent that.
//
// With sites, those are the nodes of the writing site. A write under a home rule had its quorum only in the home site,
// and may have returned to one owner here. If that could be a missing one, the home site's reports are needed too.
func (m *Waits) findTarget(r *ring.Map, writes *Writes, x *partitionWait) (lost bool) {
	near := m.survey(r, writes, x, r.OwnersNear(x.partition, m.cfg.Self))
	if !near.suffices(near.missing()) {
		pending := slices.ContainsFunc(r.Members, func(y ring.Member) bool { // one more report may suffice
			return m.reachable(y.ID) && m.inWritingSite(r, x, y.ID) && !slices.Contains(x.hintless, y.ID) &&
				m.report(y.ID, x.partition, x.after) == nil
		})
		return near.suffices(near.silent) && !pending
	}
	if writes.AtHome && near.missing() > 0 {
		home := m.survey(r, writes, x, homeOwners(r, x.partition))
		if !home.suffices(home.missing()) {
			return false
		}
		near.clock.Union(&home.clock)
	}
	x.target, x.targetAt = &near.clock, m.lastID
	return false
}

// survey is what the owners of a partition in one site have reported.
type survey struct {
	clock           causal.Clock // the union of the witnesses'
	owners, holders int
	silent, failed  int // owners that are no witnesses
	w               int
}

func (s *survey) missing() int { return s.silent + s.failed }

func (s *survey) suffices(missing int) bool {
	return missing == 0 || missing < s.owners && missing+s.holders < s.w
}

func (m *Waits) survey(r *ring.Map, writes *Writes, x *partitionWait, owners []ring.NodeID) survey {
	s := survey{owners: len(owners), holders: m.hintHolders(r, x, owners[0]), w: writes.W}
	for _, id := range owners {
		switch got := m.report(id, x.partition, x.after); {
		case got == nil || !got.Serves || !got.InSync:
			s.silent++
		case m.nodes[id].lostAt > writes.Since:
			s.failed++
		default:
			s.w = min(s.w, m.nodes[id].w)
			s.clock.Union(&got.Clock)
		}
	}
	return s
}

// hintHolders returns how many non-owners in an owner's site may hold one of the writes as a hint. A holder deletes a
// hint once the owners have it, so the owners' reports must be newer than the report that it holds none.
func (m *Waits) hintHolders(r *ring.Map, x *partitionWait, owner ring.NodeID) (n int) {
	for _, y := range r.Members {
		if r.Position(x.partition, y.ID) >= 0 || !r.Near(y.ID, owner) || slices.Contains(x.hintless, y.ID) {
			continue
		}
		if got := m.report(y.ID, x.partition, x.first); got != nil && !got.Hints {
			x.hintless, x.after = append(x.hintless, y.ID), m.lastID
		} else {
			n++
		}
	}
	return n
}

// ask sends a request to each member that one of the waits needs, unless it has one or was asked only recently.
func (m *Waits) ask(now int64, r *ring.Map, waits []*Wait) {
	for _, x := range r.Members {
		if !m.reachable(x.ID) {
			continue
		}
		n := m.node(x.ID)
		if n.answered != n.asked && now < n.askedAt+resendAfter {
			continue
		}
		if slices.ContainsFunc(waits, func(w *Wait) bool { return m.due(now, r, w, x.ID) }) {
			m.lastID++
			n.asked, n.askedAt = m.lastID, now
			m.send(now, x.ID, n.asked, m.request(now, r, x.ID))
		}
	}
}

// needs reports whether a wait needs a report of a member on a partition. Non-owners matter only if owners are missing.
func (m *Waits) needs(now int64, r *ring.Map, w *Wait, x *partitionWait, id ring.NodeID) bool {
	if !m.inWritingSite(r, x, id) && !w.needsOtherSites(now, x) {
		return false
	}
	if r.Position(x.partition, id) >= 0 {
		return !slices.Contains(x.confirmed, id)
	}
	return x.target == nil && now >= w.began+pollEvery && !slices.Contains(x.hintless, id)
}

// due reports whether a wait needs a new request to a member now. The first two for a wait follow each other at once,
// because under load a first report usually lacks some write that another owner has reported.
func (m *Waits) due(now int64, r *ring.Map, w *Wait, id ring.NodeID) bool {
	n := m.nodes[id]
	for i := range w.parts {
		x := &w.parts[i]
		if m.needs(now, r, w, x, id) && (n.asked <= x.after || now >= n.askedAt+pollEvery ||
			x.target != nil && n.asked <= x.targetAt) {
			return true
		}
	}
	return false
}

// request returns what all waits need from a member.
func (m *Waits) request(now int64, r *ring.Map, id ring.NodeID) (q wire.FsyncRequest) {
	behind := map[ring.Partition]bool{}
	for _, w := range m.list {
		for i := range w.parts {
			if x := &w.parts[i]; m.needs(now, r, w, x, id) {
				got := m.report(id, x.partition, x.targetAt)
				lacks := x.target != nil && got != nil && !got.Clock.Covers(x.target)
				behind[x.partition] = behind[x.partition] || lacks
			}
		}
	}
	q.Partitions = slices.Sorted(maps.Keys(behind))
	for _, p := range q.Partitions {
		if behind[p] {
			q.Behind = append(q.Behind, p)
		}
	}
	return q
}
