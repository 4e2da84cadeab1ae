package sim

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Some worlds have two or three sites, each of the size that the world would have had, and perhaps a member without
// replicas in another. Frames between sites take longer. The adversary also cuts off whole sites and their power, and
// an operator moves the home site, and gives sites replicas or takes them away.

// siteSeeds is added to a seed, of the default clients or of a workload, to give its world sites.
const siteSeeds = 3 * preferenceSeeds

// congestedSeeds is added instead for sites whose links are congested.
const congestedSeeds = 4 * preferenceSeeds

func hasSites(seed uint64) bool { return variantOf(seed) == 3 || isCongested(seed) }

func isCongested(seed uint64) bool { return variantOf(seed) == 4 }

// siteShape is the part of a Config about sites. The zero value means none.
type siteShape struct {
	sites      int
	tieBreaker bool       // the last node is in a site without replicas
	distance   int        // ms that a frame between sites takes longer
	place      ring.Place // of a rule for all keys
	onlySite   int        // 1 + the site of all clients; 0: they are spread
	onlyCuts   bool       // the only faults are cuts between sites
	siteMoves  int        // longest pause between two commands of the operator; 0: none
	offerBytes int        // see coord.Config
	unheard    bool       // all links count as silent, as they do for a moment after a lost packet
}

var siteNames = []string{"eu", "sa", "us", "witness"}

// siteReach says which clients of a world with sites keep the guarantee that a workload checks. All do under a rule
// that sends everything home, and the clients of one site do under a rule that keeps everything there.
type siteReach struct {
	spread bool // so do clients in all sites without a rule
	mixed  bool // they do not if all are outside the home site: a command at home misses their concurrent local writes
	noHome bool // except under the first rule, because it uses operations that never leave a site

	computed bool // without a rule, none do on a congested link: nothing awaits the keys that a script computes
}

var siteReaches = map[string]siteReach{
	"": {spread: true}, "scripts": {spread: true}, "scriptlock": {spread: true}, "swaps": {spread: true},
	"watch": {spread: true}, "renewals": {spread: true}, "evictions": {spread: true}, "expiries": {spread: true},
	"fields": {spread: true}, "patching": {spread: true}, "commands": {spread: true}, "absences": {spread: true},
	"scan": {noHome: true}, "longscripts": {mixed: true}, "renames": {mixed: true}, "jobs": {computed: true},
}

// shapeSites repeats the members of a configuration in several sites.
func (c *Config) shapeSites(r *random, workload string) {
	c.sites, c.distance = 2, r.between(5, 130)
	if c.members <= 3 && r.percent(35) {
		c.sites = 3
	}
	if c.moves == 0 {
		c.start = c.members
	}
	c.tieBreaker = c.start == c.members && c.members > 1 && r.percent(25)
	c.members, c.start = c.members*c.sites, c.start*c.sites
	if c.tieBreaker {
		c.members, c.start = c.members+1, c.start+1
	}
	c.latest, c.joins, c.careful, c.waits = true, false, true, c.waits || !c.bulk
	c.every = min(c.every, 600)
	c.shapePlace(r, siteReaches[workload])
	switch {
	case c.faults && workload == "" && c.moves == 0 && !c.sequence && r.percent(20):
		c.focusOnSiteCuts(r)
	case c.place != ring.AlwaysHere && c.faults && r.percent(40):
		c.siteMoves = r.between(300, 4000)
	case workload == "transfers" && c.place == ring.AlwaysHome && !c.faults && c.moves == 0 && r.percent(50):
		c.siteMoves, c.load = r.between(2000, 4000), 6000 // a planned move is no fault, so the checks stay exact
	}
	c.entries = max(c.entries, c.distance/8) // a sync must outrun the writes
}

// congest leaves out every copy between sites, unless the workload's guarantee needs them.
func (c *Config) congest(r *random, workload string) {
	if r.percent(60) {
		c.offerBytes = 100 << r.below(8)
	}
	c.congested = !siteReaches[workload].computed || c.place != ring.ByCommand
}

// sendsHome reports whether a client's read runs in the home site, as that of a transaction there would. It must still
// show the writes of its own site, also after faults.
func (w *World) sendsHome(op *operation) bool {
	mixed := w.cfg.congested && w.cfg.place == ring.ByCommand && w.workload == nil
	if w.pairs != nil { // their check expects a home command to name both keys
		return false
	}
	return mixed && !op.any && (op.code == opGet || op.code == opVGet) && op.id%2 == 0
}

// leftOutFor returns how long a site may be unaware of a copy that was left out: until the next exchange of clocks.
func (c *Config) leftOutFor() int64 {
	if !c.congested {
		return 0
	}
	return 5 * c.every
}

// crossingTime returns how long another site needs to fetch the longest log. A world's sync answers may be far
// smaller than a node's, and each takes a round trip.
func (w *World) crossingTime() int64 {
	if w.cfg.distance == 0 {
		return 0
	}
	longest := 0
	for _, n := range w.nodes {
		for _, r := range n.disk.live {
			if r != nil {
				longest = max(longest, len(r.log))
			}
		}
	}
	return int64(longest / w.cfg.entries * 2 * (w.cfg.distance + w.cfg.latency))
}

func (c *Config) shapePlace(r *random, reach siteReach) {
	switch x := r.below(100); {
	case x < 60 && reach.spread:
	case x < 40 && !reach.mixed && !c.faults && !c.fulls && c.moves == 0:
		c.onlySite = 2
	case x%2 == 0 && !reach.noHome && !c.flushes:
		c.place = ring.AlwaysHome
	default:
		c.place, c.onlySite = ring.AlwaysHere, 1+r.below(c.sites)
	}
}

// focusOnSiteCuts makes a world in which no local command may fail or wait: see checkLocal.
func (c *Config) focusOnSiteCuts(r *random) {
	c.onlyCuts, c.wild, c.bulk, c.fulls, c.vanish, c.disks, c.backups = true, false, false, false, false, false, false
	c.jumps, c.corruptions, c.busy, c.hints, c.waits, c.skew = 0, 0, 0, false, true, min(c.skew, 100)
	c.caps = c.w < min(c.n, c.members/c.sites) && c.r < min(c.n, c.members/c.sites) && r.percent(50)
	c.distance, c.latency, c.load, c.gcEvery = 150, min(c.latency, 2), max(c.load, 5000), min(c.gcEvery, 200)
}

// siteOf returns the index of a node's site.
func (c *Config) siteOf(node int) int {
	switch {
	case c.sites == 0:
		return 0
	case c.tieBreaker && node == c.members-1:
		return len(siteNames) - 1
	}
	return node % c.sites
}

func (n *node) site() int { return n.w.cfg.siteOf(n.index) }

// hears reports whether heartbeats would arrive from a peer. Frames that are held back or lost do not stop them.
func (n *node) hears(id ring.NodeID) bool {
	peer, connected := n.connected(id)
	if !connected || n.w.cfg.unheard {
		return false
	}
	other := n.w.nodes[peer]
	l, dir := n.w.link(peer, n.index)
	return other.up && n.w.now >= max(other.frozen, l.cut[dir]) && !l.broken[dir]
}

// between returns how much longer a frame takes between two nodes.
func (c *Config) between(a, b int) int64 {
	if c.siteOf(a) == c.siteOf(b) {
		return 0
	}
	return int64(c.distance)
}

// firstMapOfSites returns the first ring map of a world with sites.
func (w *World) firstMapOfSites(cluster ring.ClusterID) *ring.Map {
	var founders []ring.Member
	for _, n := range w.nodes[:w.cfg.start] {
		founders = append(founders, n.member)
	}
	m, err := ring.NewMap(cluster, [32]byte{2}, w.cfg.n, w.cfg.q, founders...).AtLevel(ring.LatestLevel).
		WithFoundingSites(founders)
	if err == nil {
		m, err = m.WithSiteRule(ring.SiteRule{Database: ring.AnyDatabase, Place: w.cfg.place})
	}
	if err != nil {
		panic(err)
	}
	return m
}

// siteOfClient returns a client's site, which never changes.
func (c *Config) siteOfClient(client int) int {
	if c.onlySite > 0 {
		return c.onlySite - 1
	}
	return client % max(1, c.sites)
}

// nodeInSite returns a random node of a client's site.
func (w *World) nodeInSite(client int) int {
	return w.cfg.siteOfClient(client) + w.cfg.sites*w.rand.below(w.cfg.members/w.cfg.sites)
}

// lockAtHome makes a transaction take its locks at home, unless its keys are local.
func (c *Config) lockAtHome(op *wire.Op) {
	if c.sites > 0 && op.Code == wire.OpLock && c.place != ring.AlwaysHere {
		op.Args = append(op.Args, []byte{byte(types.OnlyHome)})
	}
}

// siteFault injects a fault of a node's whole site, and reports whether it did.
func (w *World) siteFault(n *node) bool {
	switch x := w.rand.below(100); {
	case w.cfg.onlyCuts && (w.loadEnds == 0 || x < 50):
	case w.cfg.onlyCuts, x < 15 && w.cfg.cuts:
		w.cutSite(n.site())
	case x < 20 && w.cfg.losses && !w.cfg.sequence:
		for _, other := range w.nodes {
			if other.up && other.site() == n.site() {
				w.cutPower(other)
			}
		}
	default:
		return false
	}
	return true
}

// cutSite cuts the links between a site and all others.
func (w *World) cutSite(site int) {
	until, way := w.now+int64(w.rand.between(100, 4000)), max(0, w.rand.between(-3, 2))
	w.stats.siteCuts++
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if a.site() == site && b.site() != site {
				w.cutLink(a, b, until, way)
			}
		}
	}
}

// planSiteMove schedules the operator's next command.
func (w *World) planSiteMove() {
	if w.cfg.siteMoves > 0 {
		w.push(event{at: w.now + int64(w.rand.between(1, w.cfg.siteMoves)), kind: evSite})
	}
}

// moveSite runs SITE HOME on a random node, or changes the replicas of a site in a world whose partitions move.
func (w *World) moveSite() {
	if w.healing {
		return
	}
	w.planSiteMove()
	at := w.nodes[w.rand.below(len(w.nodes))]
	if !at.up || at.disk.ring == nil || at.Proposing() {
		return
	}
	m, name := at.disk.ring, siteNames[w.rand.below(w.cfg.sites)]
	if w.cfg.moves > 0 && w.rand.percent(70) {
		replicas := w.cfg.n * w.rand.below(2)
		w.command(at, "SITE REPLICAS", func(away func(ring.NodeID) bool) (*ring.Map, error) {
			return m.PlanSiteReplicas(name, replicas, away)
		})
		return
	}
	if next, err := m.WithHome(name); err == nil {
		w.propose(at, next, "SITE HOME "+name)
	}
}

// homeMoving reports whether the newest map moves the home site, or a member lacks that map or proposes one.
func (w *World) homeMoving() bool {
	m := w.newest()
	behind := func(n *node) bool { return n.disk.ring != nil && (n.disk.ring.Epoch < m.Epoch || n.Proposing()) }
	return m.Sites().Move.Active() || slices.ContainsFunc(w.members(), behind)
}

// settleHome checks that a move of the home site ends after the last fault.
func (w *World) settleHome() {
	for limit := w.now + 30_000; w.cfg.sites > 0 && w.broken == nil && w.homeMoving(); w.advance(w.now + 100) {
		if w.now > limit {
			w.fail("moving: 30 s after the last fault the home site still awaits %v", w.newest().HomeMoveAwaits())
		}
	}
}
