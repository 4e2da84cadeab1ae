package discovery

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"shoal/ring"
)

// The simulation runs the real Prober, Respond, Seekers and Conflict. Joining, agreement on ring maps and peer
// connections are models.

const step = 250 // ms

// dataDir is a data directory. It survives a crash.
type dataDir struct {
	id        ring.NodeID
	name      string
	boots     uint64
	ring      *ring.Map
	held      Contents
	seeds     []string
	addresses map[ring.NodeID]Address
}

type machine struct {
	name, addr string
	join       []string
	side       int      // of a network partition
	dir        *dataDir // nil: empty
	proc       *process // nil: not running
}

type process struct {
	*machine
	self     ring.Member
	boot     uint64
	started  int64
	ended    int64 // 0 while it runs
	prober   *Prober
	seekers  Seekers
	refusing bool
	links    map[ring.NodeID]*process
}

// flight is a probe on its way. Its replies are collected first and evaluated later, so they can be out of date.
type flight struct {
	from     *process
	out      Outgoing
	own      *ring.Map
	replies  []Reply
	answered bool
}

// bug is a planted mistake in what the decisions are told.
type bug struct {
	contents func(*Contents)
	probe    func(*Probe)
	reply    func(*Reply)
	local    func(*Local)
}

type world struct {
	rand      *rand.Rand
	bug       bug
	now       int64
	machines  []*machine
	processes []*process
	flights   []*flight

	latest  map[[8]byte]*ring.Map // the newest agreed map of each cluster and its forced successors
	lost    map[ring.NodeID]bool  // identities of which a data directory was lost or erased
	swapped bool                  // two machines have exchanged addresses

	seen      map[string]int // how often each outcome occurred
	violation string
}

func lineage(m *ring.Map) [8]byte { return [8]byte(m.Cluster[:8]) }

func (w *world) freshAddress() string { return fmt.Sprintf("h%d:1", w.rand.Uint32()) }

// newWorld starts a cluster of one to five members, and has one spare machine for copies.
func newWorld(seed uint64, b bug, seen map[string]int) *world {
	w := &world{
		rand: rand.New(rand.NewPCG(seed, 1)), bug: b, now: 1, seen: seen,
		latest: map[[8]byte]*ring.Map{}, lost: map[ring.NodeID]bool{},
	}
	var founders []ring.Member
	for i := range 2 + w.rand.IntN(5) {
		m := &machine{name: fmt.Sprint("n", i), addr: w.freshAddress()}
		if i > 0 && w.rand.IntN(2) == 0 {
			m.join = []string{w.machines[w.rand.IntN(i)].addr}
		}
		w.machines = append(w.machines, m)
	}
	members := w.machines[:len(w.machines)-1]
	for _, m := range members {
		w.start(m)
		founders = append(founders, m.proc.self)
	}
	first := w.bootstrap(founders...)
	for _, m := range members {
		m.dir.ring = first
	}
	return w
}

func (w *world) bootstrap(founders ...ring.Member) *ring.Map {
	var id ring.ClusterID
	for i := range id {
		id[i] = byte(w.rand.Uint32())
	}
	m := ring.NewMap(id, [32]byte{1}, 3, 4, founders...)
	w.latest[lineage(m)] = m
	return m
}

func (w *world) start(m *machine) {
	if m.dir == nil {
		m.dir = &dataDir{id: ring.NodeID(w.rand.Uint64() | 1), name: m.name, addresses: map[ring.NodeID]Address{}}
	}
	for _, addr := range m.join {
		m.dir.addSeed(addr)
	}
	m.dir.boots = uint64(w.now) + m.dir.boots%step + 1 // as in the engine, incarnations follow the clock
	self := ring.Member{ID: m.dir.id, Name: m.dir.name, Client: m.addr, Peer: m.addr, Weight: 1}
	m.proc = &process{
		machine: m, self: self, boot: m.dir.boots, started: w.now, links: map[ring.NodeID]*process{},
		prober: NewProber(self, m.dir.boots, len(m.join) > 0),
	}
	w.processes = append(w.processes, m.proc)
}

func (d *dataDir) addSeed(addr string) {
	if !slices.Contains(d.seeds, addr) {
		d.seeds = append(d.seeds, addr)
	}
}

func (w *world) stop(m *machine) {
	if m.proc != nil {
		m.proc.ended, m.proc = w.now, nil
	}
}

func (w *world) wipe(m *machine) {
	w.stop(m)
	if m.dir != nil {
		w.lost[m.dir.id] = true
	}
	m.dir = nil
}

func (w *world) running() (list []*process) {
	for _, m := range w.machines {
		if m.proc != nil {
			list = append(list, m.proc)
		}
	}
	return list
}

// dial returns the process that answers at an address, if there is one on this side of the network.
func (w *world) dial(from *process, addr string) *process {
	for _, m := range w.machines {
		if m.addr == addr && m.side == from.side {
			return m.proc
		}
	}
	return nil
}

// addressed returns the ring map with the addresses that the process has learned.
func (p *process) addressed() *ring.Map {
	m := *p.dir.ring
	m.Members = slices.Clone(m.Members)
	for i, x := range m.Members {
		if a, ok := p.dir.addresses[x.ID]; ok {
			m.Members[i].Peer = a.Peer
		}
	}
	return &m
}

func (p *process) adopt(m *ring.Map) {
	if own := p.dir.ring; own != nil && m.Cluster == own.Cluster && m.Epoch > own.Epoch && m.Knows(p.self.ID) {
		p.dir.ring = m
	}
}

// connect makes and breaks peer connections. A connection to a crashed process lingers for up to a second.
func (w *world) connect(p *process) {
	maps.DeleteFunc(p.links, func(id ring.NodeID, q *process) bool {
		return q.side != p.side || q.ended != 0 && w.now-q.ended >= 1000 || !p.dir.ring.Knows(id)
	})
	for _, x := range p.addressed().Members {
		q := w.dial(p, x.Peer)
		if q == nil || q.self.ID != x.ID || x.ID == p.self.ID || q.dir.ring == nil ||
			q.dir.ring.Cluster != p.dir.ring.Cluster || !q.dir.ring.Knows(p.self.ID) {
			continue
		}
		if p.links[x.ID] == nil && q.links[p.self.ID] == nil {
			p.links[x.ID], q.links[p.self.ID] = q, p
			p.prober.Reconnected(x.ID)
			q.prober.Reconnected(p.self.ID)
		}
		if p.links[x.ID] == q {
			q.adopt(p.dir.ring)
		}
	}
}

// enter lets a process without a ring map join a cluster, or bootstrap one if it knows of no other node.
func (w *world) enter(p *process) {
	for _, addr := range p.seekers.Addresses(w.now) {
		p.dir.addSeed(addr)
	}
	if len(p.dir.seeds) == 0 && w.now-p.started > 1000 {
		p.dir.ring = w.bootstrap(p.self)
	}
	for _, addr := range p.dir.seeds {
		if q := w.dial(p, addr); p.dir.ring == nil && q != nil && q.dir.ring != nil {
			p.dir.ring = w.admit(q, p.self)
		}
	}
}

// admit has a majority agree on a map that lists the newcomer. It returns nil if they cannot.
func (w *world) admit(q *process, newcomer ring.Member) *ring.Map {
	m := q.dir.ring
	if m != w.latest[lineage(m)] || 2*(len(q.links)+1) <= len(m.Members) || m.Knows(newcomer.ID) {
		return nil
	}
	next, err := m.WithMember(newcomer)
	for _, old := range m.Members {
		if old.Name != newcomer.Name {
			continue
		}
		if old.ID == q.self.ID || q.links[old.ID] != nil {
			return nil
		}
		next, err = m.WithReplacement(old.ID, newcomer)
	}
	if err != nil {
		return nil
	}
	w.latest[lineage(m)], q.dir.ring = next, next
	return next
}

func (w *world) round(p *process) {
	r := p.prober.Round(w.now, p.addressed(), p.dir.seeds, func(id ring.NodeID) bool { return p.links[id] != nil })
	for _, out := range r.Send {
		w.flights = append(w.flights, &flight{from: p, out: out, own: p.dir.ring})
	}
	w.resolve(p, r.Conflict)
}

func (w *world) respond(q *process, probe Probe) Reply {
	if w.bug.probe != nil {
		w.bug.probe(&probe)
	}
	link, m := q.links[probe.Member.ID], q.dir.ring
	a, r := Respond(q.self, m, probe, link != nil && link.boot != probe.Boot), Reply{From: q.addr, Node: q.self.ID}
	switch a.Response {
	case Refuse:
		r = Reply{From: q.addr, Refusal: a.Refusal}
	case Remember:
		w.seen["remembered"]++
		r.Addresses = q.seekers.Add(w.now, probe)
	case ShowMap:
		r.Map = m
	case ReportDuplicate:
		at := AddressOf(link.self, link.boot)
		r.Duplicate = &at
	case Welcome:
		q.dir.addresses[probe.Member.ID] = AddressOf(probe.Member, probe.Boot)
		r.Map, r.Addresses = m, maps.Clone(q.dir.addresses)
		r.Addresses[q.self.ID] = AddressOf(q.self, q.boot)
	}
	w.resolve(q, a.Conflict)
	return r
}

// advance moves a probe one stage on, and reports whether it is finished.
func (w *world) advance(f *flight) bool {
	p := f.from
	switch {
	case p.ended != 0:
		return true
	case w.rand.IntN(4) == 0: // delayed
		return false
	case f.answered:
		w.finish(f)
		return true
	}
	for _, addr := range f.out.Addresses {
		q, r := w.dial(p, addr), Reply{From: addr, Silent: true}
		if q == p {
			continue
		}
		if q != nil {
			r = w.respond(q, f.out.Probe)
		}
		if w.bug.reply != nil {
			w.bug.reply(&r)
		}
		f.replies = append(f.replies, r)
	}
	f.answered = true
	return false
}

func (w *world) finish(f *flight) {
	p := f.from
	local := Local{Map: f.own, Alone: len(p.dir.ring.Members) == 1, Connected: len(p.links) > 0}
	local.Epoch = p.dir.ring.Epoch
	if w.bug.local != nil {
		w.bug.local(&local)
	}
	found := p.prober.Finish(w.now, f.out.Probe, f.replies, local)
	for _, addresses := range found.Addresses {
		for id, a := range addresses {
			if a.Boot > p.dir.addresses[id].Boot && p.links[id] == nil {
				p.dir.addresses[id] = a
			}
		}
	}
	for _, m := range found.Maps {
		p.adopt(m)
	}
	switch {
	case found.Forced != nil && found.Forced.Knows(p.self.ID):
		w.seen["followed a forced map"]++
		w.stop(p.machine)
		p.dir.ring = found.Forced
		w.start(p.machine)
	case found.Forced != nil, found.Refusal != "":
		w.checkRemoved(p)
		w.stop(p.machine)
	case found.Duplicate != nil:
		w.checkDuplicate(p, found.Duplicate.Boot)
		w.stop(p.machine)
	default:
		w.resolve(p, found.Conflict)
	}
}

func (w *world) resolve(p *process, c *Conflict) {
	if c == nil {
		return
	}
	held := p.dir.held
	if w.bug.contents != nil {
		w.bug.contents(&held)
	}
	action := c.Resolve(held)
	w.checkAction(p, action)
	switch action {
	case RefuseOperations:
		p.refusing = true
	case Stop:
		w.stop(p.machine)
	case Erase:
		w.wipe(p.machine)
		w.start(p.machine)
	}
}

// disturb lets clients, operators and the hardware do one random thing.
func (w *world) disturb() {
	m, other := w.machines[w.rand.IntN(len(w.machines))], w.machines[w.rand.IntN(len(w.machines))]
	switch n := w.rand.IntN(200); {
	case n < 30 && m.proc == nil:
		w.start(m)
	case n < 30:
	case n < 34:
		w.stop(m)
	case n < 38:
		w.wipe(m)
	case n < 40 && m.dir != nil && m != other: // the directory is copied to another machine
		w.wipe(other)
		clone := *m.dir
		clone.seeds, clone.addresses = slices.Clone(clone.seeds), maps.Clone(clone.addresses)
		other.dir = &clone
	case n < 42:
		w.stop(m)
		m.addr = w.freshAddress()
	case n == 42:
		w.stop(m)
		w.stop(other)
		m.addr, other.addr, w.swapped = other.addr, m.addr, true
	case n < 45:
		m.join = []string{other.addr}
	case n < 48:
		m.side = 1 - m.side
	case n < 51:
		for _, x := range w.machines {
			x.side = 0
		}
	case m.proc == nil || m.dir.ring == nil || m.proc.refusing:
	case n < 57:
		*[]*int64{&m.dir.held.Keys, &m.dir.held.Tombstones, &m.dir.held.Hints}[n%3]++
	case n == 57:
		w.force(m.proc)
	}
}

// force is RING FORCE at a member that has lost its majority. The other remaining members find out by probing.
func (w *world) force(p *process) {
	m := p.dir.ring
	var gone []ring.NodeID
	for _, x := range m.Members {
		if x.ID != p.self.ID && p.links[x.ID] == nil {
			gone = append(gone, x.ID)
		}
	}
	if m != w.latest[lineage(m)] || 2*len(gone) < len(m.Members) {
		return
	}
	if next, err := m.Forced(gone); err == nil {
		w.stop(p.machine)
		w.latest[lineage(m)], p.dir.ring = next, next
		w.start(p.machine)
	}
}

// run simulates two minutes, and returns the first violation of an invariant.
func (w *world) run() string {
	for i := 0; i < 120_000/step && w.violation == ""; i++ {
		w.now += step
		w.disturb()
		for _, p := range w.running() {
			if p.dir.ring == nil {
				w.enter(p)
				continue
			}
			w.connect(p)
			if (w.now-p.started)/step%2 == 0 {
				w.round(p)
			}
		}
		w.flights = slices.DeleteFunc(w.flights, w.advance)
	}
	return w.violation
}
