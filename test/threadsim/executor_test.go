package threadsim

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/ring"
)

// executor is one member of a node, with its store and its inputs.
type executor struct {
	*member.Member
	w     *world
	node  *node
	span  ring.Span
	store store

	inputs    []input
	busyUntil int64               // a slow command holds it up
	sessions  map[ring.NodeID]int // of the peers that it knows to be connected
	arrivals  map[route]int64     // of the last frame on each connection
	standing  member.Standing     // as last published
	removed   bool
}

// route is the connection of a span to a peer.
type route struct {
	to   ring.NodeID
	span ring.Span
}

// input is something that an executor handles in its first tick from a time on.
type input struct {
	at      int64
	peer    ring.NodeID // the sender of a frame, which is lost with its connection; otherwise 0
	handler func()
}

func (x *executor) post(at int64, handler func()) { x.inputs = append(x.inputs, input{at, 0, handler}) }

// mail passes something to another executor of the same node, which may take long to read it.
func (x *executor) mail(handler func()) { x.post(x.w.now+x.w.rand.Int64N(x.w.mailDelay), handler) }

func (x *executor) settings() member.Config {
	w := x.w
	return member.Config{
		Self: x.node.ID, Level: ring.LatestLevel, Settle: 500, AwayAfter: 5000, Random: w.rand.Uint64,
		Span: x.span, Siblings: x.node.standings, PassProposal: x.node.executors[0].takeProposal,
		Coord: coord.Config{
			Strict: true, Timeout: 1000, Hedge: 100, Silence: 700, SiblingMax: 100, MaxPending: 1000,
			Lease: 300, LeaseFrom: 1, LeaseKeys: 8, Entries: x.store,
		},
		Sync: antientropy.Config{Every: 200, Retry: 300, MaxEntries: 16, MaxBytes: 1 << 16, MaxInFlight: 4},
		Compare: antientropy.CompareConfig{
			Retry: 300, Timeout: 1500, TickRows: 50, MaxKeys: 50, MaxBytes: 1 << 12, Batch: 20, MaxRepairs: 50,
		},
		Handoff: handoff.HintConfig{
			Every: 200, Retry: 300, Timeout: 1000, Window: 8, TickRows: 8, MaxPasses: 2, MaxBytes: 1 << 20,
		},
		FullSync: handoff.FullSyncConfig{
			Retry: 300, Repeat: 1000, MaxSyncs: 1, MaxRows: 20, MaxBytes: 1 << 12, TickRows: 20,
		},
		GC: antientropy.GCConfig{Every: 200, Partitions: 2, Rows: 10},
		Retire: antientropy.RetireConfig{
			Incarnation: x.store.Incarnation(), Every: 500, After: 2000, Timeout: 1000, Rows: 20, Partitions: 2,
			Actors: 3,
		},
		Frames:    member.FramesConfig{Bytes: 1 << 16, Emit: x.emit},
		Leave:     handoff.LeaveConfig{Every: 100, Grace: 1000, TickRows: 20},
		Clock:     member.ClockConfig{Manual: true},
		Moves:     member.MovesConfig{Every: 100, Drain: 20, Announce: 50},
		Installed: x.installed, Removed: x.onRemoved, Failed: must,
		Malformed: func(_ ring.NodeID, err error) { must(err) },
	}
}

func (x *executor) installed(_, m *ring.Map) {
	x.w.decided(m)
	x.spread(m)
}

func (x *executor) onRemoved(m *ring.Map) {
	x.removed = true
	x.installed(nil, m)
}

func (x *executor) spread(m *ring.Map) {
	for _, other := range x.node.executors {
		if other != x {
			other.mail(func() { other.Adopt(x.w.now, m) })
		}
	}
}

func (x *executor) takeProposal(next *ring.Map) {
	x.mail(func() { x.ProposePassed(x.w.now, next) })
}

func (x *executor) hasHints() bool {
	hints, _ := x.store.HintStats()
	return hints > 0
}

// tick handles the inputs that are due and the timers, stores the changes, and then sends frames and results.
func (x *executor) tick() {
	now := x.w.now
	x.Coord.Uptime = now
	inputs := x.inputs
	x.inputs = nil
	for _, in := range inputs {
		if in.at <= now {
			in.handler()
		} else {
			x.inputs = append(x.inputs, in)
		}
	}
	x.Tick(now)
	x.standing = x.Standing(x.hasHints)
	if next, _ := x.NextMove(now, x.hasHints); next != nil {
		_ = x.Propose(now, next) // an error means that another change is in progress
	}
	x.Flush(now)
	must(x.store.EndTick())
	must(x.store.Sync())
	_, err := x.store.Maintain(100)
	must(err)
	for i := range x.Effects().Done {
		x.Split(&x.Effects().Done[i], x.w.clients.answer)
	}
	x.Transmit(x.Header(now))
	x.Reset()
}

// emit sends a frame to the executor at the other end of its connection, behind the earlier ones.
func (x *executor) emit(to ring.NodeID, span ring.Span, frame []byte) {
	w, peer := x.w, x.w.nodes[to]
	if x.sessions[to] == 0 || x.sessions[to] != w.sessions[pairOf(x.node.ID, to)] {
		return
	}
	span = cmp.Or(span, x.span)
	receiver := peer.executorOf(span.First())
	if len(peer.executors) > span.Of() {
		w.fail("node %d sends to node %d on no particular connection", x.node.ID, to)
	}
	at := max(x.arrivals[route{to, span}], w.now+w.rand.Int64N(w.latency))
	x.arrivals[route{to, span}] = at
	frame = bytes.Clone(frame)
	handler := func() { receiver.onFrame(x.node.ID, span, frame) }
	receiver.inputs = append(receiver.inputs, input{at, x.node.ID, handler})
}

func (x *executor) onFrame(from ring.NodeID, span ring.Span, frame []byte) {
	h, msgs, err := wire.DecodeFrame(frame)
	must(err)
	h = x.FromConnection(from, span, h, msgs)
	x.OnHeader(x.w.now, from, h, true)
	if x.Admit(x.w.now, from, h.Epoch, msgs) {
		x.Step(x.w.now, from, msgs)
	}
}

// reconnect loses the frames in flight from a peer, and reports a new session with it. Session 0 is none.
func (x *executor) reconnect(peer *node, session int) {
	x.inputs = slices.DeleteFunc(x.inputs, func(in input) bool { return in.peer == peer.ID })
	x.post(0, func() {
		if x.sessions[peer.ID] != 0 {
			x.Down(x.w.now, peer.ID)
		}
		x.sessions[peer.ID] = session
		if session != 0 {
			x.SetExecutors(peer.ID, len(peer.executors))
			x.Up(x.w.now, peer.ID, peer.executors[0].store.Incarnation(), ring.LatestLevel)
		}
	})
}
