package coord

import (
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Waiters brings clients that wait for a key to get something (BLPOP and its kin) together with the writes that give it
// to them.
//
// A client waits at its own node, which asks the coordinator of each key for a place in the key's line. When the key
// has something, as many of those in front as it has elements are told that it is their turn. Then their commands run
// as if they had just come, in that order; who found nothing waits on at its place. So blocking adds nothing to what an
// operation may do: nothing is taken for a client that is gone, and a message too many or too few costs a look or a
// delay. Places are asked for again when another node coordinates, and every now and then in any case.
//
// It is a wire.Part, and not safe for concurrent use.
type Waiters struct {
	self  ring.NodeID
	row   func(ref wire.Ref) (causal.Row, error)
	first func(p ring.Partition) (coordinator ring.NodeID, ok bool)
	ring  *ring.Map
	drift int64
	now   int64

	waiters []*waiter // of this node, by id
	last    uint64    // id
	places  int       // of all of them
	looked  int64     // when their places were last looked at
	told    int64     // when all were last asked for again

	lines   map[string]*line // by key
	changed []*line
	stale   int64 // when somebody who was called may have lost that turn, 0: nobody was

	out   []wire.Out
	turns []Turn
}

// waiter is a client of this node.
type waiter struct {
	id      uint64
	since   int64
	kind    causal.Kind
	rivals  string
	places  []place
	running int // the place whose turn it is, -1: none
	misses  int // commands that found nothing since its places were last looked at
}

type place struct {
	wire.Ref
	at   ring.NodeID // the coordinator whose line it is in, 0: none
	turn bool        // the key has something
}

// Turn says that a client's command is to run on one of its keys.
type Turn struct {
	ID  uint64
	Key int // number among those that were given to Wait
}

// Times in ms; how many places the clients of a node may have together; and how many of a client's commands may find
// nothing before it waits a while: an owner whose disk is full may have an old row for long.
const (
	lookEvery = 500
	tellEvery = 10_000
	maxPlaces = 1 << 17
	maxMisses = 8
)

// NewWaiters makes one without a ring map. row is that of a key as this node holds it, and first the node that
// coordinates a partition as far as this one knows.
func NewWaiters(
	self ring.NodeID, row func(wire.Ref) (causal.Row, error),
	first func(ring.Partition) (ring.NodeID, bool),
) *Waiters {
	return &Waiters{self: self, row: row, first: first, lines: map[string]*line{}}
}

// Install makes r the ring map.
func (m *Waiters) Install(r *ring.Map) {
	m.ring, m.looked = r, 0
	for _, w := range m.waiters {
		for i := range w.places {
			w.places[i].Partition = r.PartitionOfSlot(w.places[i].Slot)
		}
	}
}

// Drift says by how many ms the wall clock is ahead of the time that steps are told.
func (m *Waiters) Drift(ms int64) { m.drift = ms }

// Wait gives a client of this node a place in the lines of keys, and a number; 0: too many wait.
func (m *Waiters) Wait(now int64, what types.Wait) (id uint64) {
	if m.ring == nil || m.places+len(what.Keys) > maxPlaces {
		return 0
	}
	m.now = now
	m.last++
	w := &waiter{id: m.last, since: now + m.drift, kind: what.Kind, rivals: string(what.Rivals), running: -1}
	for _, key := range what.Keys {
		key = slices.Clone(key) // items name it until the tick ends, which may be after the client has gone on
		w.places = append(w.places, place{Ref: wire.RefOf(m.ring, key)})
	}
	m.places += len(w.places)
	m.waiters = append(m.waiters, w)
	for i := range w.places {
		m.find(w, &w.places[i], false)
	}
	return w.id
}

// Missed says that the command of a client whose turn it was has found nothing, or was refused, and that the client
// waits on.
func (m *Waiters) Missed(now int64, id uint64, refused bool) {
	w := m.waiter(id)
	if w == nil || w.running < 0 {
		return
	}
	m.now = now
	p := &w.places[w.running]
	w.running, p.turn = -1, false
	if w.misses++; refused || w.misses > maxMisses && w.kind != causal.KindStream {
		m.quit(w, p) // until its places are looked at
	} else {
		m.find(w, p, true)
	}
	m.begin(w)
}

// Leave says that a client waits no more.
func (m *Waiters) Leave(now int64, id uint64) {
	m.now = now
	if w := m.waiter(id); w != nil {
		for i := range w.places {
			m.quit(w, &w.places[i])
		}
		m.places -= len(w.places)
		m.waiters = slices.DeleteFunc(m.waiters, func(x *waiter) bool { return x == w })
	}
}

func (m *Waiters) waiter(id uint64) *waiter {
	i, found := slices.BinarySearchFunc(m.waiters, id, func(w *waiter, id uint64) int {
		if w.id < id {
			return -1
		}
		return int(min(w.id-id, 1))
	})
	if !found {
		return nil
	}
	return m.waiters[i]
}

// find brings a place to the line at the key's coordinator. again: it asks for it also if that is where it is.
func (m *Waiters) find(w *waiter, p *place, again bool) {
	at, _ := m.first(p.Partition)
	if at == p.at && !again {
		return
	}
	if at != p.at {
		m.quit(w, p)
		p.at = at
	}
	switch {
	case at == m.self:
		m.joined(p, queued{since: w.since, node: m.self, id: w.id, kind: w.kind, rivals: w.rivals})
	case at != 0:
		it := m.send(at, wire.ItemAwait, w.id, p)
		it.Digest, it.Blob = uint64(w.since)<<8|uint64(w.kind), []byte(w.rivals)
	}
}

func (m *Waiters) quit(w *waiter, p *place) {
	switch {
	case p.at == m.self:
		m.left(m.self, w.id, string(p.Key))
	case p.at != 0:
		m.send(p.at, wire.ItemLeave, w.id, p)
	}
	p.at = 0
}

func (m *Waiters) send(to ring.NodeID, kind wire.Kind, id uint64, p *place) *wire.Item {
	m.out = append(m.out, wire.Out{
		To: to, Item: wire.Item{Kind: kind, ID: id, Partition: p.Partition, Slot: p.Slot, Key: p.Key},
	})
	return &m.out[len(m.out)-1].Item
}

// joined gives a client its place in a line here.
func (m *Waiters) joined(p *place, q queued) {
	l := m.lines[string(p.Key)]
	if l == nil {
		l = &line{Ref: p.Beside(slices.Clone(p.Key))}
		m.lines[string(l.Key)] = l
	}
	l.join(q)
	m.touch(l)
}

func (m *Waiters) left(node ring.NodeID, id uint64, key string) {
	if l := m.lines[key]; l != nil {
		l.leave(func(q queued) bool { return q.node == node && q.id == id })
		m.touch(l)
	}
}

func (m *Waiters) touch(l *line) {
	if !l.changed {
		l.changed = true
		m.changed = append(m.changed, l)
	}
}

func (m *Waiters) touchAll() {
	for _, key := range slices.Sorted(maps.Keys(m.lines)) {
		m.touch(m.lines[key])
	}
}

// Changed says that the row of a key has changed here. It is told of every write.
func (m *Waiters) Changed(key []byte) {
	if len(m.lines) == 0 {
		return
	}
	if l := m.lines[string(key)]; l != nil {
		m.touch(l)
	}
}

// Settle calls those whose turn it is after what has changed since it was called last. Call it when rows are stored.
func (m *Waiters) Settle() {
	for _, l := range m.changed {
		if l.changed = false; len(l.list) == 0 {
			delete(m.lines, string(l.Key))
			continue
		}
		row, err := m.row(l.Ref)
		if err != nil {
			continue // another owner has it, and will coordinate
		}
		turns, called := l.serve(m.now+m.drift, row.Steady(m.now+m.drift))
		if called && m.stale == 0 {
			m.stale = m.now + turnTime
		}
		for _, q := range turns {
			if q.node == m.self {
				m.turn(q.id, l.Key)
				continue
			}
			m.send(q.node, wire.ItemTurn, q.id, &place{Ref: l.Ref})
		}
	}
	clear(m.changed)
	m.changed = m.changed[:0]
}

// turn tells a client of this node.
func (m *Waiters) turn(id uint64, key []byte) {
	w := m.waiter(id)
	if w == nil {
		return // it has left, and the line hears of that
	}
	for i := range w.places {
		if string(w.places[i].Key) == string(key) {
			w.places[i].turn = true
			break
		}
	}
	m.begin(w)
}

// begin lets a client's command run if a key has something.
func (m *Waiters) begin(w *waiter) {
	if w.running >= 0 {
		return
	}
	if i := slices.IndexFunc(w.places, func(p place) bool { return p.turn }); i >= 0 {
		w.running = i
		m.turns = append(m.turns, Turn{w.id, i})
	}
}

// Turns are those of clients of this node, in order, since it was asked last.
func (m *Waiters) Turns() []Turn {
	turns := m.turns
	m.turns = nil
	return turns
}

// Up says that the connection to a peer stands.
func (m *Waiters) Up(now int64, peer ring.NodeID) { m.now, m.looked = now, 0 }

// Down says that the connection to a peer is gone: the peer's clients are in no line here, and ours in none there.
func (m *Waiters) Down(now int64, peer ring.NodeID) {
	m.now, m.looked = now, 0
	for _, l := range m.lines { // order-free: each by itself
		l.leave(func(q queued) bool { return q.node == peer })
	}
	m.touchAll()
	for _, w := range m.waiters {
		for i := range w.places {
			if p := &w.places[i]; p.at == peer {
				p.at = 0
			}
		}
	}
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
}

// Step takes in items of a peer.
func (m *Waiters) Step(now int64, from ring.NodeID, items []wire.Item) {
	m.now = now
	for i := range items {
		it := &items[i]
		switch it.Kind {
		case wire.ItemAwait:
			p := &place{Ref: it.Ref()}
			m.joined(p, queued{
				since: int64(it.Digest >> 8), node: from, id: it.ID, kind: causal.Kind(it.Digest),
				rivals: string(it.Blob),
			})
		case wire.ItemLeave:
			m.left(from, it.ID, string(it.Key))
		case wire.ItemTurn:
			m.turn(it.ID, it.Key)
		}
	}
}

// Tick moves places to where keys are coordinated now.
func (m *Waiters) Tick(now int64) {
	m.now = now
	if m.stale != 0 && now >= m.stale {
		m.stale = 0
		m.touchAll()
	}
	if m.ring == nil || now-m.looked < lookEvery {
		return
	}
	m.looked = now
	again := now-m.told >= tellEvery
	if again {
		m.told = now
	}
	for _, w := range m.waiters {
		w.misses = 0
		for i := range w.places {
			m.find(w, &w.places[i], again && !w.places[i].turn)
		}
	}
}

// Outs is what is to be sent, valid until Reset.
func (m *Waiters) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *Waiters) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}
