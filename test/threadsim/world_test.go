package threadsim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/ring"
)

const (
	partitions = 8
	founders   = 3
	mostNodes  = 5
	tickEvery  = 5 // ms
	epochMs    = 1_700_000_000_000
)

// bug is a planted bug of the driver.
type bug int

const (
	noBug            bug = iota
	standingsIgnored     // the first executor takes the others to be as far as it is
)

// node is the executors of one member of the ring.
type node struct {
	ring.Member
	w         *world
	directory *engine.Directory
	executors []*executor
	gone      bool
}

func (n *node) executorOf(slot ring.Slot) *executor {
	return n.executors[ring.SpanIndex(slot, len(n.executors))]
}

func (n *node) standings() (list []member.Standing) {
	for _, x := range n.executors[1:] {
		if n.w.bug == standingsIgnored {
			x = n.executors[0]
		}
		list = append(list, x.standing)
	}
	return list
}

// world is the nodes, their connections and their clients.
type world struct {
	rand      *rand.Rand
	bug       bug
	now       int64
	clock     atomic.Int64 // now, for the stores
	latency   int64        // at most, between nodes
	mailDelay int64        // at most, between the executors of a node

	nodes    map[ring.NodeID]*node
	order    []*node
	sessions map[[2]ring.NodeID]int
	latest   *ring.Map
	clients  clients

	failure   string
	disagreed int // ticks in which the executors of a node held different maps
}

func pairOf(a, b ring.NodeID) [2]ring.NodeID { return [2]ring.NodeID{min(a, b), max(a, b)} }

func memberOf(id ring.NodeID) ring.Member {
	name := fmt.Sprint("n", uint64(id))
	return ring.Member{ID: id, Name: name, Client: name + ":1", Peer: name + ":2", Weight: 1}
}

func newWorld(seed uint64, planted bug) *world {
	w := &world{
		rand: rand.New(rand.NewPCG(seed, 1)), bug: planted, now: epochMs,
		nodes: map[ring.NodeID]*node{}, sessions: map[[2]ring.NodeID]int{},
	}
	w.clock.Store(w.now)
	w.latency, w.mailDelay, w.clients = 1+w.rand.Int64N(30), 1+w.rand.Int64N(400), newClients(w)
	var members []ring.Member
	for id := range ring.NodeID(founders) {
		members = append(members, memberOf(id+1))
	}
	w.latest = ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, partitions, members...).AtLevel(ring.LatestLevel)
	for _, x := range members {
		w.start(x)
	}
	return w
}

func (w *world) fail(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf("at %d ms: ", w.now-epochMs) + fmt.Sprintf(format, args...)
	}
}

// start boots a member of the latest map with a random number of executors, and connects it.
func (w *world) start(entry ring.Member) {
	threads := 1 << w.rand.IntN(4)
	var draws atomic.Uint32
	draws.Store(uint32(entry.ID) << 12)
	directory, err := engine.OpenDirectory(engine.Options{
		Dir: "/data", FS: vfs.NewMem(), Now: w.clock.Load, MemoryBytes: 8 << 20, LogBytes: 1 << 20,
		Random: func() uint32 { return draws.Add(1) }, Threads: threads,
		ThreadOf: func(p ring.Partition, threads int) int { return int(p) * threads / partitions },
	})
	must(err)
	n := &node{Member: entry, w: w, directory: directory}
	for i, rows := range directory.Stores() {
		n.executors = append(n.executors, &executor{
			w: w, node: n, span: ring.SpanAt(i, threads), store: store{rows},
			sessions: map[ring.NodeID]int{}, arrivals: map[route]int64{},
		})
	}
	for _, x := range n.executors {
		x.Member = member.New(x.settings(), x.store)
		x.Coord.Uptime = w.now
		must(x.Start(w.now, w.latest, member.Origin{}))
	}
	for _, peer := range w.running() {
		w.reconnect(n, peer)
	}
	w.nodes[n.ID], w.order = n, append(w.order, n)
}

func (w *world) running() []*node {
	return slices.DeleteFunc(slices.Clone(w.order), func(n *node) bool { return n.gone })
}

func (w *world) close() {
	for _, n := range w.order {
		must(n.directory.Close())
	}
}

// reconnect replaces all connections between two nodes, or ends them if one is gone.
func (w *world) reconnect(a, b *node) {
	w.sessions[pairOf(a.ID, b.ID)]++
	session := w.sessions[pairOf(a.ID, b.ID)]
	if a.gone || b.gone {
		session = 0
	}
	for _, x := range a.executors {
		x.reconnect(b, session)
	}
	for _, x := range b.executors {
		x.reconnect(a, session)
	}
}

// decided checks a map that an executor has installed against the others, and notes the latest.
func (w *world) decided(m *ring.Map) {
	switch {
	case m.Epoch == w.latest.Epoch && !slices.Equal(m.Append(nil), w.latest.Append(nil)):
		w.fail("two maps have the epoch %d", m.Epoch)
	case m.Epoch <= w.latest.Epoch:
		return
	}
	w.latest = m
	for _, n := range w.running() {
		if _, listed := m.Member(n.ID); !listed {
			w.checkEmpty(n)
		}
	}
}

// checkEmpty fails if a node has left with data that it had yet to pass on.
func (w *world) checkEmpty(n *node) {
	for _, x := range n.executors {
		if held := x.store.Partitions(); len(held) > 0 {
			w.fail("node %d has left, and its executor %d holds the partitions %v", n.ID, x.span.Index, held)
		}
	}
}

// step advances the time by one tick of every executor that is not held up.
func (w *world) step() {
	w.now += tickEvery
	w.clock.Store(w.now)
	for _, n := range w.running() {
		for _, x := range n.executors {
			if w.now >= x.busyUntil {
				x.tick()
			}
		}
		first := n.executors[0]
		if slices.ContainsFunc(n.executors, func(x *executor) bool { return x.Map().Epoch != first.Map().Epoch }) {
			w.disagreed++
		}
		w.mayExit(n)
	}
	for _, x := range w.latest.Members {
		if w.nodes[x.ID] == nil {
			w.start(x)
		}
	}
}

// mayExit stops a node that has left, once the others know it.
func (w *world) mayExit(n *node) {
	first := n.executors[0]
	knows := func(id ring.NodeID) bool {
		return w.nodes[id] != nil && w.nodes[id].executors[0].Map().Epoch >= first.Moves.Removal().Epoch
	}
	if !first.removed || !first.MayExit(w.now, knows) {
		return
	}
	n.gone = true
	for _, peer := range w.running() {
		w.reconnect(n, peer)
	}
}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// disturb may hold up an executor, break the connections of two nodes, or begin a change of the ring.
func (w *world) disturb() {
	n := pick(w.rand, w.running())
	switch x := w.rand.IntN(1000); {
	case x < 20:
		pick(w.rand, n.executors).busyUntil = w.now + w.rand.Int64N(1500)
	case x < 24:
		if peer := pick(w.rand, w.running()); peer != n {
			w.reconnect(n, peer)
		}
	case x < 30:
		first := n.executors[0]
		first.post(0, func() { w.changeRing(first) })
	}
}

// changeRing has an executor propose that a node joins or leaves.
func (w *world) changeRing(x *executor) {
	m, here := x.Map(), func(ring.NodeID) bool { return false }
	staying := slices.DeleteFunc(slices.Clone(m.Members), func(x ring.Member) bool { return x.State != ring.Staying })
	next, err := m.PlanJoin(memberOf(ring.NodeID(len(w.order)+1)), here)
	if len(m.Members) == mostNodes || len(staying) > founders && w.rand.IntN(2) == 0 {
		next, err = m.PlanState(pick(w.rand, staying).ID, here, ring.Leaving)
		if len(staying) <= founders {
			return
		}
	}
	if err == nil && !x.removed {
		_ = x.ProposeUrgent(w.now, next) // an error means that another change is in progress
	}
}

// unsettled returns "" if nothing moves, and each executor holds exactly its replicas of the latest map, in sync.
func (w *world) unsettled() string {
	if w.latest.Next != nil {
		return "partitions move"
	}
	for _, n := range w.running() {
		if x, listed := w.latest.Member(n.ID); !listed || x.State != ring.Staying {
			return fmt.Sprintf("node %d has not left", n.ID)
		}
		for _, x := range n.executors {
			if why := x.unsettled(); why != "" {
				return fmt.Sprintf("executor %d of node %d %s", x.span.Index, n.ID, why)
			}
		}
	}
	return ""
}

func (x *executor) unsettled() string {
	m := x.w.latest
	if x.Map().Epoch != m.Epoch {
		return "has an old map"
	}
	for p := range ring.Partition(partitions) {
		owns := x.span.Has(p, partitions) && m.Position(p, x.node.ID) >= 0
		if owns != (x.store.Replica(p) != nil) || owns && !x.Syncer.InSync(p) {
			return fmt.Sprintf("should own partition %d: %v, and waits for %v", p, owns, x.Mover.Waits(x.FullSyncer))
		}
	}
	return ""
}
