package sim

import (
	"fmt"
	"runtime/debug"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/types"
	"shoal/ring"

	"github.com/cespare/xxhash/v2"
)

// World is one cluster, its clients and its adversary in virtual time.
type World struct {
	absence absence // see expiries

	seed      uint64
	cfg       Config
	rand      *random
	heap      heap
	now       int64
	loadEnds  int64
	nodes     []*node
	links     []link
	sessions  int
	keys      []string
	clients   []*client
	ops       []*operation
	flushing  *operation // the newest flush: at most one is under way
	token     uint64
	actors    map[causal.Actor]actorOrigin
	forwarded map[forward]*operation
	maps      encodedMaps
	sent      slab
	frames    decoder
	inFlight  decoder // at frames on their way
	oracle    *oracle
	model     *model           // nil unless there are no faults and each key has one client
	sequence  *sequence        // nil unless each key has one client and quorums are strict
	locks     *locks           // nil unless clients compete for a key
	pairs     *pairs           // nil unless clients write two keys together
	workload  workload         // nil for the default clients
	lua       *lua             // nil unless there is a workload
	succeeded []*types.Command // by the commands workload
	outage    majorityLoss
	sites     siteHistory
	idleKey   *idleKey // a key that nobody writes to
	ending    bool     // the final reads have begun, so no more rows vanish
	healing   bool     // the adversary has stopped
	verbose   func(string)
	lose      func(from, to int, frame []byte) bool // drops frames in a directed history
	sum       uint64
	broken    *Failure
	stats     Stats
}

// actorOrigin is the node that took an actor ID, and the number of that ID in its world.
type actorOrigin struct{ node, n int }

// Stats counts what a run has exercised.
type Stats struct {
	Seeds                                                           int
	ops, ok, acked, frames, kills, losses, refused, cuts, collected int
	left                                                            int // plain clients' keys that ended with siblings
	joins, siblings, repaired, sloppy, readFirst                    int
	uncertain, flushed, pulledKeys, events, forgotten               int
	exchanges, vanished, corrupted, restoredRows                    int
	sloppyWrites, hinted, replayed                                  int
	trims, retired, surveys                                         int
	disks, restored, fullSyncs, fullSyncRows, replaced              int
	jumps, again, fulls, locks, vetoes, pairs                       int
	changes, taken, dropped, gone, shown, forced                    int
	scripts, blocked, scans, combined, commits                      int
	moved                                                           int // elements, between slots
	buried                                                          int // copies of removed values
	patches, reclaimed, evicted, shed, preferences, resizes         int
	shipped, appended, checked                                      int
	sealed, sealedWrites                                            int
	siteCuts, homeMoves, crossed, sentHome                          int
	leased, beside, alone, later                                    int
}

// Failure is a violated check.
type Failure struct {
	Seed  uint64
	At    int64 // virtual ms
	Check string
}

func (f *Failure) Error() string {
	return fmt.Sprintf("seed %d at %d ms: %s", f.Seed, f.At, f.Check)
}

// Run runs the world of a seed to its end, and returns the first violated check, or nil. verbose gets a line for each
// event, and may be nil.
func Run(seed uint64, verbose func(string)) (*Failure, uint64, Stats) {
	w := newWorld(seed, verbose)
	w.runAsserted()
	return w.broken, w.sum, w.finalStats()
}

// runAsserted runs the world, and makes a failed assertion of the protocols its Failure, which names the seed.
func (w *World) runAsserted() {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case invariant.Violation:
			w.trace("%s", debug.Stack())
			w.fail("%v", cause)
		default:
			panic(cause)
		}
	}()
	w.run()
}

func newWorld(seed uint64, verbose func(string)) *World {
	r := newRandom(seed)
	return build(seed, r, configureSeed(seed, r), verbose)
}

func configureSeed(seed uint64, r *random) Config {
	shape, workload := configure, ""
	if k := workloadOf(seed); k != nil {
		shape, workload = k.configure, k.name
	}
	var c Config
	if hasResizes(seed) {
		c = drawResizing(shape, r)
	} else {
		c = shape(r)
	}
	if hasSites(seed) {
		c.shapeSites(r.apart(95), workload)
	}
	if isCongested(seed) {
		c.congest(r.apart(94), workload)
	}
	if !c.latest {
		c.shapeLevel(r.apart(98))
		c.noElection = c.noElection || r.apart(97).percent(35)
	}
	if hasPreferences(seed) {
		c.shapePreferences(r.apart(96))
	}
	if hasSealing(seed) {
		c.shapeSealing(r.apart(93), workload)
	}
	return c
}

func build(seed uint64, r *random, cfg Config, verbose func(string)) *World {
	if cfg.start == 0 {
		cfg.start = cfg.members
	}
	w := &World{
		seed: seed, cfg: cfg, rand: r, verbose: verbose, actors: map[causal.Actor]actorOrigin{},
		forwarded: map[forward]*operation{}, maps: encodedMaps{},
	}
	w.oracle = newOracle(w)
	w.trace("%+v", cfg)
	w.links = make([]link, cfg.members*cfg.members)
	for i := range cfg.members {
		w.addNode(i)
	}
	if k := workloadOf(seed); k != nil {
		w.workload = k.start(w)
	} else {
		w.numberKeys()
	}
	if cfg.locks {
		w.keys[0], w.locks = lockKey, newLocks(w)
	}
	mine := w.keys
	if cfg.pairs {
		w.keys[0], w.keys[1], w.pairs, mine = pairA, pairB, newPairs(w), w.keys[2:]
	}
	w.bootstrap()
	for i := range cfg.clients {
		c := &client{index: i, keys: mine}
		if cfg.sites > 0 {
			c.node = w.nodeInSite(i)
		}
		if cfg.owned {
			c.keys = nil
			for k := i; k < len(w.keys); k += cfg.clients {
				c.keys = append(c.keys, w.keys[k])
			}
		}
		w.clients = append(w.clients, c)
	}
	if cfg.owned && !cfg.faults && (!cfg.flushes || cfg.clients == 1) {
		w.model = newModel(w)
	}
	if cfg.sequence {
		w.sequence = newSequence(w)
	}
	return w
}

func (w *World) numberKeys() {
	for i := range w.cfg.keys {
		w.keys = append(w.keys, fmt.Sprintf("k%d", i*7))
	}
}

func (w *World) addNode(i int) {
	id := ring.NodeID(w.rand.uint64() | 1)
	n := &node{w: w, index: i, id: id, offset: int64(w.rand.between(-w.cfg.skew, w.cfg.skew))}
	n.member = ring.Member{
		ID: id, Name: fmt.Sprintf("n%d", i), Client: fmt.Sprintf("n%d:1", i), Peer: fmt.Sprintf("n%d:2", i), Weight: 1,
	}
	if w.cfg.sites > 0 {
		n.member.Site = siteNames[n.site()]
	}
	n.rate = int64(w.rand.apart(99).between(950, 1050))
	if w.cfg.faults && w.rand.percent(8) && !w.cfg.judges {
		n.offset += int64(w.rand.between(-500, 500))
	}
	n.disk, n.level = w.newDisk(i), w.cfg.firstLevel(i)
	w.nodes = append(w.nodes, n)
}

func (w *World) newDisk(node int) *disk {
	return &disk{
		w: w, node: node, always: w.cfg.always, live: newState(w.cfg.q), synced: newState(w.cfg.q),
		lastClock: map[ring.Partition]*causal.Clock{}, hosted: map[ring.Partition]int64{},
	}
}

// bootstrap creates the first map: of all initial members, or of one node that the others will join.
func (w *World) bootstrap() {
	cluster := ring.ClusterID{1}
	m := ring.NewMap(cluster, [32]byte{2}, w.cfg.n, w.cfg.q, w.nodes[0].member).AtLevel(w.nodes[0].level)
	if w.cfg.sites > 0 {
		m = w.firstMapOfSites(cluster)
	} else if !w.cfg.joins {
		for _, n := range w.nodes[1:w.cfg.start] {
			next, err := m.WithMember(n.member)
			if err != nil {
				panic(err)
			}
			m = next
		}
	}
	for i, n := range w.nodes {
		if !w.cfg.joins && i < w.cfg.start || i == 0 {
			n.disk.ring = m
			for p := range m.Q { // a new cluster is empty, so there is nothing to lose
				if m.Position(ring.Partition(p), n.id) >= 0 {
					n.disk.begin(ring.Partition(p))
					n.disk.age(ring.Partition(p))
				}
			}
		}
		n.boot(false)
	}
	for i, a := range w.nodes {
		for _, b := range w.nodes[i+1:] {
			w.mayConnect(a, b)
		}
		if a.disk.ring == nil && w.cfg.joins {
			w.push(event{at: w.now + int64(w.rand.between(1, 100)), kind: evJoin, node: i, bootID: a.bootID})
		}
	}
}

func (w *World) newActorID(node int) causal.Actor {
	n := w.nodes[node]
	var horizon causal.Actor
	for _, r := range n.disk.live {
		if r != nil {
			horizon = max(horizon, r.Clock.Horizon())
		}
	}
	for {
		a := causal.NewActor(n.now(), w.rand.next()).AtLeast(horizon)
		if _, used := w.actors[a]; !used {
			w.actors[a] = actorOrigin{node, len(w.actors)}
			return a
		}
	}
}

func (w *World) partition(key string) ring.Partition {
	return ring.Partition(int(ring.SlotOf([]byte(key))) * w.cfg.q / ring.Slots)
}

func (w *World) byID(id ring.NodeID) int {
	for i, n := range w.nodes {
		if n.id == id {
			return i
		}
	}
	return -1 // its disk was lost
}

// owners is the number of owners of a partition, in one site, when all have joined.
func (w *World) owners() int { return min(w.cfg.n, w.cfg.members/max(1, w.cfg.sites)) }

func (w *World) ownersOf(key string) []*node { return w.ownersOfPartition(w.partition(key)) }

func (w *World) ownersOfPartition(p ring.Partition) (out []*node) {
	for _, id := range w.newest().OwnersOf(p) {
		if at := w.byID(id); at >= 0 {
			out = append(out, w.nodes[at])
		}
	}
	return out
}

// newest is the newest map that any node has.
func (w *World) newest() (m *ring.Map) {
	for _, n := range w.nodes {
		if r := n.disk.ring; r != nil && (m == nil || r.Epoch > m.Epoch) {
			m = r
		}
	}
	return m
}

func (w *World) push(e event) { w.heap.push(e) }

// trace writes a line if tracing is on.
func (w *World) trace(format string, args ...any) {
	if w.verbose != nil {
		w.verbose(fmt.Sprintf("%6d ", w.now) + fmt.Sprintf(format, args...))
	}
}

// hash adds values to the digest by which replays are compared.
func (w *World) hash(list ...uint64) {
	for _, x := range list {
		w.sum = (w.sum ^ x) * 0x100000001b3
		w.sum ^= w.sum >> 29
	}
}

// fail records the first violated check; the world stops.
func (w *World) fail(format string, args ...any) {
	if w.broken == nil {
		w.broken = &Failure{Seed: w.seed, At: w.now, Check: fmt.Sprintf(format, args...)}
		w.trace("VIOLATED %s", w.broken.Check)
	}
}

// advance dispatches events until the time, or until a check fails.
func (w *World) advance(until int64) {
	for w.broken == nil && len(w.heap.list) > 0 && w.heap.list[0].at <= until {
		e := w.heap.pop()
		w.now = e.at
		w.stats.events++
		w.dispatch(e)
		w.heap.done(e)
	}
	w.now = max(w.now, until)
}

func (w *World) dispatch(e *event) {
	if e.kind == evClient {
		w.next(w.clients[e.node])
		return
	}
	n := w.nodes[e.node]
	w.hash(uint64(e.at), uint64(e.kind), uint64(e.node), uint64(e.peer))
	if e.bootID != 0 && (e.bootID != n.bootID || !n.up) {
		return
	}
	if w.now < n.frozen && e.kind.asksNode() {
		e.at = n.frozen
		w.push(*e)
		return
	}
	switch e.kind {
	case evTimer:
		n.work(true)
		w.push(event{at: w.now + timerEvery, kind: evTimer, node: e.node, bootID: n.bootID})
		if q, ok := w.workload.(*queue); ok {
			q.ticked(n)
		}
	case evWork:
		if n.working {
			n.work(false)
		}
	case evFrame:
		w.hash(xxhash.Sum64(e.frame))
		w.onFrame(n, e)
	case evUp:
		w.trace("node %d: up %d (session %d)", e.node, e.peer, e.session)
		w.onUp(n, e)
	case evDown:
		w.trace("node %d: down %d (session %d)", e.node, e.peer, e.session)
		w.onDown(n, e)
	case evConnect:
		w.connect(n, w.nodes[e.peer])
	case evSync:
		n.disk.sync()
		w.push(event{at: w.now + w.cfg.syncs, kind: evSync, node: e.node, bootID: n.bootID})
	case evBoot:
		w.bootAgain(n)
	case evFault:
		w.fault()
	case evJoin:
		w.join(n)
	case evPrefer:
		w.changePreference()
	case evSite:
		w.moveSite()
	case evChange:
		w.change()
	case evOut:
		w.exitRemoved(n)
	case evAmbush:
		w.ambush(n, w.nodes[e.peer])
	case evVanish:
		w.vanish()
	case evRenew:
		w.renewActor()
	case evTrim:
		w.trim()
	case evBackup:
		w.copyDisk()
	case evJudge, evRelease:
		n.take(input{kind: e.kind})
	case evFull:
		w.fillUp()
	case evRoom:
		w.setFull(n, false)
	case evClock:
		w.setClock(n, 0)
	}
}
