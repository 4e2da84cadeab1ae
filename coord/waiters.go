package coord

import (
	"cmp"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Waiters matches blocked clients (BLPOP and similar commands) with the writes that unblock them.
//
// A client waits on its own node, which subscribes it to a queue on each key's coordinator. When the key has elements,
// that many clients at the front of the queue get a turn. Their commands then run, in that order, as if they had just
// arrived; a client that finds nothing keeps its position. So blocking adds no new kind of write: nothing is popped for
// a client that has left, and a duplicate or lost message costs only a lookup or a delay. Subscriptions are renewed
// when the coordinator changes, and periodically.
//
// It is a wire.Part, and is not safe for concurrent use.
type Waiters struct {
	self  ring.NodeID
	row   func(ref wire.Ref) (causal.Row, error)
	first func(ref wire.Ref) (coordinator ring.NodeID)
	ring  *ring.Map
	drift int64
	now   int64

	waiters []*waiter // of this node, by id
	last    uint64    // id
	subs    int       // of all waiters
	checked int64     // when the subscriptions were last checked
	renewed int64     // when all subscriptions were last renewed

	queues  map[string]*waitQueue // by key
	changed []*waitQueue
	stale   int64 // when the oldest outstanding turn expires; 0: there is none

	out   []wire.Out
	woken []*waiter // those that got a turn in this call; see beginWoken
	turns []Turn
}

// waiter is a blocked client of this node.
type waiter struct {
	id      uint64
	since   int64
	kind    causal.Kind
	rivals  string
	joint   bool // a run reads all keys, and so uses all turns
	subs    []subscription
	byKey   map[string]int // indexes of subs; nil for few keys
	running bool
	misses  int // runs that found nothing since the last check
}

// maxScannedKeys is the number of keys above which a waiter has an index of them.
const maxScannedKeys = 16

// find returns the first subscription to a key, or nil.
func (w *waiter) find(key []byte) *subscription {
	if w.byKey != nil {
		if i, ok := w.byKey[string(key)]; ok {
			return &w.subs[i]
		}
		return nil
	}
	for i := range w.subs {
		if string(w.subs[i].Key) == string(key) {
			return &w.subs[i]
		}
	}
	return nil
}

type subscription struct {
	wire.Ref
	at   ring.NodeID // the coordinator that has the client in its queue; 0: none
	turn bool        // the client has a turn on this key that no run has begun to use
	used bool        // the running command uses a turn on this key
}

// Turn tells a client to run its command on one of its keys.
type Turn struct {
	ID  uint64
	Key int // index into the keys that were given to Wait
}

// Times are in ms. After maxMisses runs that find nothing, a client waits until the next check: an owner with a full
// disk may keep a stale row for long.
const (
	checkEvery       = 500
	renewEvery       = 10_000
	maxSubscriptions = 1 << 17
	maxMisses        = 8
)

// NewWaiters makes a Waiters without a ring map. row returns a key's local row, and first the node that keeps the
// key's queue, or 0: see Election.Nearest.
func NewWaiters(self ring.NodeID, row func(wire.Ref) (causal.Row, error), first func(wire.Ref) ring.NodeID) *Waiters {
	return &Waiters{self: self, row: row, first: first, queues: map[string]*waitQueue{}}
}

// Install makes r the ring map.
func (m *Waiters) Install(r *ring.Map) {
	m.ring, m.checked = r, 0
	m.last = max(m.last, wire.FirstID(r.Span()))
	for _, w := range m.waiters {
		for i := range w.subs {
			w.subs[i].Partition = r.PartitionOfSlot(w.subs[i].Slot)
		}
	}
}

// Drift sets how many ms the wall clock is ahead of the now that Waiters is given.
func (m *Waiters) Drift(ms int64) { m.drift = ms }

// Wait queues a local client for keys and returns its ID, or 0 if too many are waiting.
func (m *Waiters) Wait(now int64, what types.Wait) (id uint64) {
	if m.ring == nil || m.subs+len(what.Keys) > maxSubscriptions {
		return 0
	}
	m.now = now
	m.last++
	w := &waiter{id: m.last, since: now + m.drift, kind: what.Kind, rivals: string(what.Rivals), joint: what.Joint}
	for _, key := range what.Keys {
		key = slices.Clone(key) // messages point to it until the tick ends, which may be after the client has left
		w.subs = append(w.subs, subscription{Ref: wire.RefOf(m.ring, key)})
	}
	if len(w.subs) > maxScannedKeys {
		w.byKey = make(map[string]int, len(w.subs))
		for i, key := range slices.Backward(what.Keys) {
			w.byKey[string(key)] = i
		}
	}
	m.subs += len(w.subs)
	m.waiters = append(m.waiters, w)
	for i := range w.subs {
		m.subscribe(w, &w.subs[i], false)
	}
	return w.id
}

// Keys counts the distinct keys that this node's clients wait for, and those of them that a consumer group waits for.
func (m *Waiters) Keys() (all, ofGroups int) {
	keys, groupKeys := map[string]bool{}, map[string]bool{}
	for _, w := range m.waiters {
		for i := range w.subs {
			key := string(w.subs[i].Key)
			keys[key] = true
			if w.rivals != "" {
				groupKeys[key] = true
			}
		}
	}
	return len(keys), len(groupKeys)
}

// Missed reports that a client's command found nothing on its turn, or was refused, and that the client keeps waiting.
// A turn that arrived while the command ran may be for a later write, so it gets a run of its own.
func (m *Waiters) Missed(now int64, id uint64, refused bool) {
	w := m.waiter(id)
	if w == nil || !w.running {
		return
	}
	m.now = now
	w.running = false
	w.misses++
	for i := range w.subs {
		p := &w.subs[i]
		if !p.used {
			continue
		}
		p.used = false
		if refused || w.misses > maxMisses && w.kind != causal.KindStream {
			p.turn = false
			m.unsubscribe(w, p) // until the next check
		} else {
			m.subscribe(w, p, !p.turn)
		}
	}
	m.begin(w)
}

// Leave reports that a client has stopped waiting.
func (m *Waiters) Leave(now int64, id uint64) {
	m.now = now
	if w := m.waiter(id); w != nil {
		for i := range w.subs {
			m.unsubscribe(w, &w.subs[i])
		}
		m.subs -= len(w.subs)
		m.waiters = slices.DeleteFunc(m.waiters, func(x *waiter) bool { return x == w })
	}
}

func (m *Waiters) waiter(id uint64) *waiter {
	byID := func(w *waiter, id uint64) int { return cmp.Compare(w.id, id) }
	i, found := slices.BinarySearchFunc(m.waiters, id, byID)
	if !found {
		return nil
	}
	return m.waiters[i]
}

// subscribe moves a subscription to the key's coordinator. With again it is sent even if it is there already.
func (m *Waiters) subscribe(w *waiter, p *subscription, again bool) {
	at := m.first(p.Ref)
	if at == p.at && !again {
		return
	}
	if at != p.at {
		m.unsubscribe(w, p)
		p.at = at
	}
	switch {
	case at == m.self:
		m.enqueue(p, queued{since: w.since, node: m.self, id: w.id, kind: w.kind, rivals: w.rivals})
	case at != 0:
		it := m.send(at, wire.MsgAwait, w.id, p)
		it.Digest, it.Blob = uint64(w.since)<<8|uint64(w.kind), []byte(w.rivals)
	}
}

func (m *Waiters) unsubscribe(w *waiter, p *subscription) {
	switch {
	case p.at == m.self:
		m.dequeue(m.self, w.id, string(p.Key))
	case p.at != 0:
		m.send(p.at, wire.MsgLeave, w.id, p)
	}
	p.at = 0
}

func (m *Waiters) send(to ring.NodeID, kind wire.Kind, id uint64, p *subscription) *wire.Message {
	msg := wire.Message{Kind: kind, ID: id, Partition: p.Partition, Slot: p.Slot, Key: p.Key}
	if m.ring.IsStandalone() { // the database decides the executor, and database 0 has keys in all partitions
		db, _ := ring.DatabaseOf(p.Key)
		msg.Span = ring.SpanAt(db, ring.Databases)
	}
	m.out = append(m.out, wire.Out{To: to, Msg: msg})
	return &m.out[len(m.out)-1].Msg
}

// enqueue adds a client to a queue on this node.
func (m *Waiters) enqueue(p *subscription, q queued) {
	l := m.queues[string(p.Key)]
	if l == nil {
		l = &waitQueue{Ref: p.WithKey(slices.Clone(p.Key))}
		m.queues[string(l.Key)] = l
	}
	l.join(q)
	m.touch(l)
}

func (m *Waiters) dequeue(node ring.NodeID, id uint64, key string) {
	if l := m.queues[key]; l != nil {
		l.leave(func(q queued) bool { return q.node == node && q.id == id })
		m.touch(l)
	}
}

func (m *Waiters) touch(l *waitQueue) {
	if !l.changed {
		l.changed = true
		m.changed = append(m.changed, l)
	}
}

func (m *Waiters) touchAll() {
	for _, key := range slices.Sorted(maps.Keys(m.queues)) {
		m.touch(m.queues[key])
	}
}

// Changed reports that a key's local row has changed. Call it for every write.
func (m *Waiters) Changed(key []byte) {
	if len(m.queues) == 0 {
		return
	}
	if l := m.queues[string(key)]; l != nil {
		m.touch(l)
	}
}

// Recheck reports that any row may have changed, and that queues may have to move.
func (m *Waiters) Recheck() {
	m.checked = 0
	m.touchAll()
}

// Settle gives out turns for the keys that have changed since the last call. Call it after rows are stored.
func (m *Waiters) Settle() {
	for _, l := range m.changed {
		l.changed = false
		if len(l.list) == 0 {
			delete(m.queues, string(l.Key))
			continue
		}
		var turns []queued
		called := false
		row, err := m.row(l.Ref)
		if err == nil {
			err = causal.Try(func() { turns, called = l.serve(m.now+m.drift, row.ReadableAt(m.now+m.drift)) })
		}
		if err != nil {
			continue // another owner has the row, and will coordinate
		}
		if called && m.stale == 0 {
			m.stale = m.now + turnTime
		}
		for _, q := range turns {
			if q.node == m.self {
				m.turn(q.id, l.Key)
				continue
			}
			m.send(q.node, wire.MsgTurn, q.id, &subscription{Ref: l.Ref})
		}
	}
	clear(m.changed)
	m.changed = m.changed[:0]
	m.beginWoken()
}

// turn gives a local client its turn on a key.
func (m *Waiters) turn(id uint64, key []byte) {
	w := m.waiter(id)
	if w == nil {
		return // it has left, and the queue will be told
	}
	if p := w.find(key); p != nil {
		p.turn = true
	}
	m.woken = append(m.woken, w)
}

// beginWoken follows all turns that are given together. So a transaction that fills several of a client's keys serves
// it from the one that it has named first.
func (m *Waiters) beginWoken() {
	for _, w := range m.woken {
		m.begin(w)
	}
	clear(m.woken)
	m.woken = m.woken[:0]
}

// begin lets a client's command run if it has a turn on any key.
func (m *Waiters) begin(w *waiter) {
	if w.running {
		return
	}
	for i := range w.subs {
		p := &w.subs[i]
		if !p.turn {
			continue
		}
		p.turn, p.used = false, true
		if !w.running {
			w.running = true
			m.turns = append(m.turns, Turn{w.id, i})
		}
		if !w.joint {
			return
		}
	}
}

// Turns returns the turns of local clients since the last call, in order.
func (m *Waiters) Turns() []Turn {
	turns := m.turns
	m.turns = nil
	return turns
}

// Up reports that a peer has connected.
func (m *Waiters) Up(now int64, peer ring.NodeID) { m.now, m.checked = now, 0 }

// Down reports that a peer has disconnected. Its clients leave the queues here, and ours the queues there.
func (m *Waiters) Down(now int64, peer ring.NodeID) {
	m.now, m.checked = now, 0
	for _, l := range m.queues { // order-free: the queues are independent
		l.leave(func(q queued) bool { return q.node == peer })
	}
	m.touchAll()
	for _, w := range m.waiters {
		for i := range w.subs {
			if p := &w.subs[i]; p.at == peer {
				p.at = 0
			}
		}
	}
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
}

// Step processes a peer's messages.
func (m *Waiters) Step(now int64, from ring.NodeID, items []wire.Message) {
	m.now = now
	for i := range items {
		it := &items[i]
		switch it.Kind {
		case wire.MsgAwait:
			p := &subscription{Ref: it.Ref()}
			m.enqueue(p, queued{
				since: int64(it.Digest >> 8), node: from, id: it.ID, kind: causal.Kind(it.Digest),
				rivals: string(it.Blob),
			})
		case wire.MsgLeave:
			m.dequeue(from, it.ID, string(it.Key))
		case wire.MsgTurn:
			m.turn(it.ID, it.Key)
		}
	}
	m.beginWoken()
}

// Tick expires turns, and moves subscriptions to the current coordinators.
func (m *Waiters) Tick(now int64) {
	m.now = now
	if m.stale != 0 && now >= m.stale {
		m.stale = 0
		m.touchAll()
	}
	if m.ring == nil || now-m.checked < checkEvery {
		return
	}
	m.checked = now
	again := now-m.renewed >= renewEvery
	if again {
		m.renewed = now
	}
	for _, w := range m.waiters {
		w.misses = 0
		for i := range w.subs {
			m.subscribe(w, &w.subs[i], again && !w.subs[i].turn && !w.subs[i].used)
		}
	}
}

// Outs returns the messages to send, valid until Reset.
func (m *Waiters) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *Waiters) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}
