package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// decoder decodes frames into shared memory that is never reused. The items are valid until the next frame.
type decoder struct{ wire.Decoder }

func (d *decoder) decode(frame []byte) (wire.Header, []wire.Message, error) { return d.Decode(frame) }

// slab is memory for many frames, allocated at once and never reused.
type slab []byte

func (s *slab) clone(frame []byte) []byte {
	if len(*s) < len(frame) {
		*s = make([]byte, max(len(frame), 4<<10))
	}
	n := copy(*s, frame)
	frame, *s = (*s)[:n:n], (*s)[n:]
	return frame
}

// encodedMaps caches the encodings of ring maps, which never change and which every node sends.
type encodedMaps map[*ring.Map][]byte

func (c encodedMaps) encode(m *ring.Map) []byte {
	b := c[m]
	if b == nil {
		b = m.Append(nil)
		c[m] = b
	}
	return b
}

// link is a pair of nodes. A session is one connection between one boot of each. Frames that are in flight when it ends
// are lost, unless the receiver reads them before it notices.
type link struct {
	session int             // the newest
	cut     [2]int64        // no frame passes from the lower (higher) node before this time
	last    [2]int64        // arrival of the last frame in each direction: TCP keeps the order
	stall   [2]int64        // frames are held back until then
	broken  [2]bool         // a frame of this session was lost: nothing comes after it
	ended   [2]bool         // the lower (higher) node knows that the session is over
	planned bool            // a connect is planned
	boots   [2]causal.Actor // the incarnations of the lower and the higher node that this session is between
	ids     [2]ring.NodeID  // and their identities
	levels  [2]ring.Level   // and their feature levels
}

func (w *World) link(a, b int) (*link, int) {
	if a < b {
		return &w.links[a*len(w.nodes)+b], 0
	}
	return &w.links[b*len(w.nodes)+a], 1
}

// mayConnect schedules a connection between two nodes that know each other.
func (w *World) mayConnect(a, b *node) {
	if a == b || foreign(a, b) || !a.knows(b) && !b.knows(a) || !a.up || !b.up || a.disk.ring == nil ||
		b.disk.ring == nil {
		return
	}
	l, _ := w.link(a.index, b.index)
	if l.planned || a.session[b.index] == l.session && b.session[a.index] == l.session && l.session != 0 {
		return
	}
	if _, end := w.link(a.index, b.index); w.cfg.moves > 0 && !w.cfg.faults && l.session != 0 &&
		l.boots[end] == a.actor && l.boots[1-end] == b.actor && l.ended == [2]bool{} {
		return // it is being made
	}
	l.planned = true
	w.push(event{at: w.now + int64(w.rand.between(1, 150)), kind: evConnect, node: a.index, peer: b.index})
}

func (n *node) knows(o *node) bool {
	if !n.up || n.disk.ring == nil {
		return false
	}
	_, ok := n.disk.ring.Member(o.id)
	return ok
}

// connect creates a session. If the link is cut or a node is down, it is retried.
func (w *World) connect(a, b *node) {
	l, _ := w.link(a.index, b.index)
	l.planned = false
	if foreign(a, b) || !a.knows(b) && !b.knows(a) || !a.up || !b.up || a.disk.ring == nil || b.disk.ring == nil {
		return
	}
	if w.now < l.cut[0] || w.now < l.cut[1] || w.now < b.frozen {
		l.planned = true
		w.push(event{at: w.now + int64(w.rand.between(50, 300)), kind: evConnect, node: a.index, peer: b.index})
		return
	}
	if !a.knows(b) || !b.knows(a) { // one was down for long; nodes that do not know each other exchange only maps
		w.showMaps(a, b)
		w.showMaps(b, a)
		return
	}
	w.sessions++
	l.session = w.sessions
	_, end := w.link(a.index, b.index)
	l.boots[end], l.boots[1-end] = a.actor, b.actor
	l.ids[end], l.ids[1-end] = a.id, b.id
	l.levels[end], l.levels[1-end] = a.level, b.level
	l.broken, l.ended, l.stall = [2]bool{}, [2]bool{}, [2]int64{}
	for _, e := range [][2]*node{{a, b}, {b, a}} {
		w.push(event{
			at: w.now + w.rand.delay(w.cfg.latency), kind: evUp,
			node: e[0].index, bootID: e[0].bootID, peer: e[1].index, session: l.session,
		})
	}
	l.last = [2]int64{}
}

// showMaps gives a node's map to another that has an older one.
func (w *World) showMaps(from, to *node) {
	if m := from.disk.ring; m.Epoch > to.disk.ring.Epoch {
		w.stats.shown++
		to.adopt(m)
		to.take(input{kind: evWork})
	}
}

// disconnect lets one node notice, after some time, that its session is over.
func (w *World) disconnect(at, peer *node, within int) {
	if s := at.session[peer.index]; at.up && s != 0 {
		w.push(event{
			at: w.now + int64(w.rand.between(0, within)), kind: evDown,
			node: at.index, bootID: at.bootID, peer: peer.index, session: s,
		})
	}
}

func (w *World) onUp(n *node, e *event) {
	l, end := w.link(n.index, e.peer)
	if e.session != l.session || n.session[e.peer] == e.session || l.ended[end] {
		return
	}
	if n.session[e.peer] != 0 {
		n.take(input{kind: evDown, peer: e.peer})
	}
	n.session[e.peer] = e.session
	n.take(input{kind: evUp, peer: e.peer, id: l.ids[1-end], actor: l.boots[1-end], level: l.levels[1-end]})
	if peer := w.nodes[e.peer]; !peer.up || peer.actor != l.boots[1-end] {
		w.disconnect(n, peer, 1000) // it stopped before this end had the session, so no close was sent
	}
}

func (w *World) onDown(n *node, e *event) {
	if n.session[e.peer] != e.session {
		return
	}
	n.session[e.peer] = 0
	if l, end := w.link(n.index, e.peer); l.session == e.session {
		l.ended[end] = true
	}
	n.take(input{kind: evDown, peer: e.peer})
	// The other end notices, unless it already has a newer connection, and both reconnect.
	if peer := w.nodes[e.peer]; peer.session[n.index] <= e.session {
		w.disconnect(peer, n, 200)
	}
	w.mayConnect(n, w.nodes[e.peer])
}

// transmit sends a frame in the sender's session.
func (w *World) transmit(from *node, to int, frame []byte) {
	l, dir := w.link(from.index, to)
	s := from.session[to]
	w.stats.frames++
	if w.cfg.later && from.index == 0 {
		frame = laterFrame(frame)
	}
	if s != l.session || w.lose != nil && w.lose(from.index, to, frame) {
		return
	}
	e := event{kind: evFrame, actor: from.actor, node: to, peer: from.index, session: s, frame: frame, sent: w.now}
	if w.cfg.wild {
		if w.now < l.cut[dir] ||
			!w.healing && (w.rand.percent(w.cfg.loss) || w.cfg.lostWrites > 0 && w.losesWrite(frame)) {
			return
		}
		e.at = max(w.now, l.stall[dir]) + w.rand.delay(w.cfg.latency) + w.travels(frame) + w.cfg.between(from.index, to)
		if w.rand.percent(w.cfg.late) && !w.healing {
			e.at += int64(w.rand.between(300, 4000))
		}
		// The hint arrives after its value is gone.
		if w.cfg.hints && !w.healing && w.handsOver(frame) && w.rand.percent(40) {
			e.at += int64(w.rand.between(500, 6000))
		}
		w.push(e)
		if w.rand.percent(w.cfg.double) {
			e.at += w.rand.delay(10 * w.cfg.latency)
			e.doubled = true
			w.push(e)
		}
		return
	}
	if w.now < l.cut[dir] && !l.broken[dir] {
		l.broken[dir] = true
		w.disconnect(from, w.nodes[to], 1200)
		w.disconnect(w.nodes[to], from, 1200)
	}
	if l.broken[dir] {
		return
	}
	e.at = max(l.last[dir], l.stall[dir], w.now+w.rand.delay(w.cfg.latency)+w.cfg.between(from.index, to))
	if w.cfg.large(frame) { // others pass between its pieces
		e.at += w.travels(frame)
	} else {
		l.last[dir] = e.at
	}
	w.push(e)
}

// losesWrite drops frames that carry a copy of a write more often than others.
func (w *World) losesWrite(frame []byte) bool {
	if !w.rand.percent(w.cfg.lostWrites) {
		return false
	}
	_, msgs, err := w.inFlight.decode(frame)
	isCopy := func(msg wire.Message) bool { return msg.Kind == wire.MsgWrite || msg.Kind == wire.MsgEntries }
	return err == nil && slices.ContainsFunc(msgs, isCopy)
}

func (w *World) onFrame(n *node, e *event) {
	if n.session[e.peer] != e.session {
		l, end := w.link(n.index, e.peer)
		if e.session == l.session && n.up && !l.ended[end] {
			e.at = w.now + 1 // the handshake has not reached this end yet
			w.push(*e)
			return
		}
		if !n.up || !bug(OldSessions) {
			return
		}
	}
	if l, dir := w.link(e.peer, n.index); l.broken[dir] && l.session == e.session && w.cfg.large(e.frame) {
		return // in the middle of it
	}
	n.take(input{kind: evFrame, peer: e.peer, frame: e.frame, sent: e.sent, twice: e.doubled, actor: e.actor})
}
