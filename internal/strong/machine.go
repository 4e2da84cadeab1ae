package strong

import (
	"errors"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"shoal/internal/binread"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Machine is a node's part in all strong databases. It is a wire.Part, and is not safe for concurrent use.
type Machine struct {
	Stats Stats

	env    *env
	router router
	groups [ring.Databases]*group // nil: the database is merging, and nothing of it is stored
	active ring.DatabaseSet       // those with a group

	adverts      [ring.Databases]advert // as last sent
	announce     bool
	refreshAt    int64
	proposeAt    int64
	cachingUntil int64
	stateLost    bool // see Store.StateLost; the replicas are marked, but the store has yet to forget it
}

// Times in ms.
const (
	refreshEvery = 1000 // for adverts, in case one is lost
	proposeEvery = 50   // for ring maps, with as much jitter

	// IdleTickEvery is the longest interval between Ticks while the Machine is Active.
	IdleTickEvery = heartbeatEvery / 2
)

// New returns a Machine without a ring map. It reads snapshots in jobs.
func New(cfg Config, store Store, jobs *wire.Jobs) *Machine {
	if cfg.Limits == (Limits{}) {
		cfg.Limits = DefaultLimits
	}
	m := &Machine{}
	m.env = &env{cfg: cfg, store: store, jobs: jobs, stats: &m.Stats}
	m.env.runner = runner.New(&m.env.cfg.Config, types.Rules{Strong: true})
	m.router = router{env: m.env, lastID: m.env.newID()}
	return m
}

// Install makes r the ring map. The first call reads the stored replicas.
func (m *Machine) Install(now int64, r *ring.Map) {
	e, first := m.env, m.env.ring == nil
	e.now = now
	e.install(r)
	e.runner.Install(r)
	if first {
		m.stateLost = e.store.StateLost()
	}
	for db, g := range m.groups {
		if g == nil && e.cfg.Span.HasDatabase(db) && (first || e.modes[db].Mode != ring.Merging) {
			m.groups[db] = loadGroup(e, db, first && m.stateLost)
			m.active |= ring.OneDatabase(db)
		}
	}
	m.forgetStateLost()
	m.each(func(g *group) {
		g.review()
		m.release(g)
	})
}

// forgetStateLost precedes the start of any replica, because a restart would otherwise retire that one too.
func (m *Machine) forgetStateLost() {
	m.stateLost = m.stateLost && m.env.store.ForgetStateLost() != nil
}

// each calls f for every group, and has the next Flush look at it.
func (m *Machine) each(f func(*group)) {
	if m.active == 0 {
		return
	}
	m.env.touched |= m.active
	for _, g := range m.groups {
		if g != nil {
			f(g)
		}
	}
}

// release forgets the group of a merging database once its rows are deleted.
func (m *Machine) release(g *group) {
	if db := g.disk.db; m.env.modes[db].Mode == ring.Merging && len(g.disk.unused()) == 0 {
		m.groups[db], m.active = nil, m.active&^ring.OneDatabase(db)
	}
}

// Exec starts operations on strong databases. Those that follow each other in one database run in order. Their memory
// must not change until all have their result in Effects.
func (m *Machine) Exec(now int64, token uint64, ops []wire.Op) {
	e := m.env
	e.now = now
	for first, end := 0, 0; first < len(ops); first = end {
		db, _ := ops[first].Database()
		weight, growth := 0, 0
		for ; end < len(ops); end++ {
			if next, _ := ops[end].Database(); next != db {
				break
			}
			weight += e.cfg.Travel.Weight(&ops[end])
			growth = max(growth, e.cfg.Travel.Growth(&ops[end]))
		}
		m.router.add(&request{
			db: db, ops: ops[first:end], token: token, first: first,
			deadline: now + e.timeout(db) + e.cfg.Travel.Time(weight+growth),
		})
	}
}

// Flush does the work that the tick has made possible. The driver calls it before it stores the tick and sends Outs.
func (m *Machine) Flush(now int64) {
	e := m.env
	for db, at := range &e.wakeAt {
		if at != 0 && now >= at {
			e.touch(db)
		}
	}
	for e.now = now; e.touched != 0 && e.ring != nil; {
		touched := e.touched
		e.touched = 0
		for db := range ring.Databases {
			if touched.Has(db) {
				m.flush(db)
			}
		}
	}
	if m.announce {
		m.announce, m.refreshAt = false, now+refreshEvery
		message := appendAdverts(newMessage(msgAdverts, 0, 0, 0), &m.adverts)
		for _, p := range e.peers {
			e.send(p.id, message)
		}
	}
}

func (m *Machine) flush(db int) {
	g := m.groups[db]
	m.env.wakeAt[db] = 0
	if g != nil && g.replica != nil {
		g.replica.advance()
		if g.replica.failure != nil {
			g.review()
		}
	}
	m.publish(db)
	r := g.live()
	m.router.releaseReplies(db, r)
	m.router.dispatch(db, r)
	if r == nil || r.lead == nil {
		return
	}
	r.serve()
	if r.lead == nil || r.failure != nil {
		m.env.touch(db)
	}
	r.links.sendNotices(func(to ring.NodeID) bool { return m.env.caches(to, db) })
	m.env.wakeAt[db] = r.economize()
}

// publish updates this node's advert of a database, and its route to the leader.
func (m *Machine) publish(db int) {
	var own advert
	var silent uint64
	if g := m.groups[db]; g != nil {
		own = g.advert()
		if r := g.live(); r != nil && r.leader == 0 && g.owns(db) {
			silent = r.term
		}
	}
	to, was := m.router.findRoute(db, &own, silent), m.adverts[db]
	if to.via != m.router.routes[db].via || was.leader != 0 && own.leader == 0 {
		m.env.effects.Unsettled |= ring.OneDatabase(db)
	}
	m.router.routes[db], m.adverts[db], m.announce = to, own, m.announce || own != was
}

// Up reports that a peer has connected.
func (m *Machine) Up(now int64, id ring.NodeID) {
	e := m.env
	e.now = now
	if at, found := e.findPeer(id); !found {
		e.peers = slices.Insert(e.peers, at, &peer{id: id, since: now})
	}
	m.announce = m.announce || m.active != 0
}

// Down reports that a peer has disconnected.
func (m *Machine) Down(now int64, id ring.NodeID) {
	e := m.env
	e.now, e.peers = now, slices.DeleteFunc(e.peers, func(p *peer) bool { return p.id == id })
	e.out = slices.DeleteFunc(e.out, func(o wire.Out) bool { return o.To == id })
	m.router.down(id)
	m.each(func(g *group) {
		if g.replica != nil {
			g.replica.down(id)
		}
	})
}

// Step handles a peer's messages. It ignores malformed ones, and keeps no pointer into any.
func (m *Machine) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		if msgs[i].Kind != wire.MsgStrong {
			continue
		}
		m.env.now = now
		body := binread.New(msgs[i].Blob)
		k, db, generation := kind(body.Uvarint()), body.Uvarint(), body.Uvarint()
		if at, connected := m.env.findPeer(from); connected && !body.Failed() && db < ring.Databases {
			m.step(m.env.peers[at], msgs[i].Span, k, int(db), generation, body)
		}
	}
}

func (m *Machine) step(from *peer, connection ring.Span, k kind, db int, generation uint64, body *binread.Reader) {
	switch k {
	case msgAdverts:
		if adverts := readAdverts(body); !body.Failed() {
			for db := range adverts {
				if connection.HasDatabase(db) && m.env.cfg.Span.HasDatabase(db) {
					from.adverts[db] = adverts[db]
				}
			}
			m.env.touched |= m.active
		}
	case msgRequest:
		m.router.onRequest(from, db, generation, body)
	case msgResults:
		m.router.onResults(from.id, body)
	case msgApplied:
		m.router.onApplied(from.id, body)
	case msgWait:
		m.router.onWait(from.id, body)
	case msgTolerate:
		m.router.onTolerate(db, body)
	default:
		if g := m.groups[db]; g != nil && generation == m.env.modes[db].Generation {
			m.env.touch(db)
			stepGroup(g, from.id, k, body)
		}
	}
}

func stepGroup(g *group, from ring.NodeID, k kind, body *binread.Reader) {
	switch r := g.replica; {
	case k == msgDismiss:
		if index := body.Uvarint(); body.More() {
			g.onReplace(index, body.Uvarint())
		} else {
			g.onDismiss(index)
		}
	case r == nil:
	case k == msgNewTerm:
		r.onNewTerm(from, body.Uvarint(), body.Bool())
	case k == msgRaft:
		if m := new(pb.Message); proto.Unmarshal(body.Rest(), m) == nil && m.GetType() != pb.MsgSnap {
			r.step(from, m)
		}
	case k == msgWantRows:
		id, applied := body.Uvarint(), body.Uvarint()
		r.onWantRows(member{id, from}, applied)
	case k == msgChunk:
		r.onChunk(from, body)
	case k == msgChunked:
		id, wanted := body.Uvarint(), body.Uvarint()
		for _, s := range r.senders {
			if s.id == id {
				s.onAnswer(wanted)
			}
		}
	}
}

// Tick advances time.
func (m *Machine) Tick(now int64) {
	m.env.now = now
	m.forgetStateLost()
	m.router.tick()
	m.announce = m.announce || m.active != 0 && now >= m.refreshAt
	m.each(func(g *group) {
		g.review()
		if g.replica != nil {
			g.replica.tick()
		}
		g.disk.clean()
		m.release(g)
	})
}

// Outs returns the messages to send, valid until Reset.
func (m *Machine) Outs() []wire.Out { return m.env.out }

// Effects returns the other output since the last Reset.
func (m *Machine) Effects() *runner.Effects { return &m.env.effects }

// Reset empties Outs and Effects.
func (m *Machine) Reset() {
	e := m.env
	clear(e.out)
	e.out = e.out[:0]
	e.effects.Reset()
}

// BeginSync reports whether the driver must now start an fsync of the store, and call Synced when that has ended. It is
// called after a tick is stored.
func (m *Machine) BeginSync() bool { return m.env.fsyncs.begin() }

// Synced reports that the fsync has ended.
func (m *Machine) Synced(now int64) {
	e := m.env
	e.now, e.fsyncs.ended = now, e.fsyncs.begun
	for db, g := range m.groups {
		if g != nil && g.replica != nil && len(g.replica.unsynced) > 0 {
			e.touch(db)
		}
	}
}

// NextMap returns a ring map to propose, which names the generations that this node has started, or nil.
func (m *Machine) NextMap(now int64) *ring.Map {
	e := m.env
	if m.active == 0 || now < m.proposeAt {
		return nil
	}
	modes := e.modes
	for db, g := range m.groups {
		if g != nil && g.candidate() && g.fsync <= e.fsyncs.ended {
			modes[db].Generation = g.disk.generation
		}
	}
	if modes == e.modes {
		return nil
	}
	m.proposeAt = now + proposeEvery + e.jitter(proposeEvery)
	return e.ring.WithModes(modes)
}

// Recover starts a new generation of a database from this node's stored replica, or from no keys if it has none.
// Acknowledged writes that the replica lacks are lost.
func (m *Machine) Recover(now int64, db int) error {
	m.env.now = now
	if m.groups[db] == nil {
		return errors.New("the database is not strong")
	}
	m.env.touch(db)
	m.groups[db].repeats = 0
	return m.groups[db].recover()
}
