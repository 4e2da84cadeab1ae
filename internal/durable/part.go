package durable

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// Part is a node's Waits and Responder, as a wire.Part.
type Part struct {
	Waits     Waits
	Responder Responder

	self     ring.NodeID
	supports func(peer ring.NodeID) bool
	spans    *wire.PeerSpans
	partial  map[ring.NodeID]*partialReport
	out      []wire.Out
}

// partialReport collects the answers of a divided peer's executors to one request.
type partialReport struct {
	id      uint64
	answers int
	report  wire.FsyncReport
}

// Config is what a Part needs from its node.
type Config struct {
	Self  ring.NodeID
	Store Store
	Spans *wire.PeerSpans // nil: all nodes have one executor
	// LostAt is the time of this boot if a power failure may have cost the node acknowledged writes, and otherwise 0.
	LostAt int64

	Ring     func() *ring.Map // nil until the node has one
	W        func() int
	Supports func(peer ring.NodeID) bool // the peer is connected and knows wire.MsgFsync
	InSync   func(p ring.Partition) bool
	CatchUp  func(now int64, p ring.Partition, from ring.NodeID) // starts an incremental sync
}

// New returns a Part without waits.
func New(cfg Config) *Part {
	if cfg.Spans == nil {
		cfg.Spans = new(wire.PeerSpans)
	}
	m := &Part{self: cfg.Self, supports: cfg.Supports, spans: cfg.Spans, partial: map[ring.NodeID]*partialReport{}}
	m.Waits = Waits{cfg: cfg, nodes: map[ring.NodeID]*node{}, send: m.sendRequest, lastID: wire.FirstID(cfg.Spans.Own)}
	m.Responder = Responder{cfg: cfg, send: m.sendReport}
	return m
}

func (m *Part) sendRequest(now int64, to ring.NodeID, id uint64, q wire.FsyncRequest) {
	if to == m.self {
		m.Responder.accept(now, to, id, q)
	} else {
		m.out = append(m.out, wire.Out{To: to, Msg: wire.Message{Kind: wire.MsgFsync, ID: id, Blob: q.Encode()}})
	}
}

func (m *Part) sendReport(now int64, to ring.NodeID, id uint64, r wire.FsyncReport) {
	if to == m.self {
		m.Waits.accept(now, to, id, r)
	} else {
		m.out = append(m.out, wire.Out{To: to, Msg: wire.Message{Kind: wire.MsgFsynced, ID: id, Blob: r.Encode()}})
	}
}

// Up tells the peer of a loss at once, because this node forgets it at its next restart.
func (m *Part) Up(now int64, peer ring.NodeID) {
	if r := m.Responder.report(now, nil); r.Lost && m.supports(peer) {
		for _, span := range m.spans.Of(peer) {
			msg := wire.Message{Kind: wire.MsgFsynced, Span: span, Blob: r.Encode()}
			m.out = append(m.out, wire.Out{To: peer, Msg: msg})
		}
	}
}

// Down forgets a peer's requests and reports.
func (m *Part) Down(_ int64, peer ring.NodeID) {
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
	delete(m.partial, peer)
	m.Responder.forget(peer)
	m.Waits.forget(peer)
}

// Step handles a peer's requests and reports. It ignores malformed ones, so that their sender is not confirmed.
func (m *Part) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		switch msg := &msgs[i]; msg.Kind {
		case wire.MsgFsync:
			if q, err := wire.DecodeFsyncRequest(msg.Blob); err == nil {
				m.Responder.accept(now, from, msg.ID, q)
			}
		case wire.MsgFsynced:
			if r, err := wire.DecodeFsyncReport(msg.Blob); err == nil {
				m.onReport(now, from, msg.ID, r)
			}
		}
	}
}

// onReport passes a peer's report on, once all its executors have given their part.
func (m *Part) onReport(now int64, from ring.NodeID, id uint64, r wire.FsyncReport) {
	if id == 0 || !m.spans.Divided(from) {
		m.Waits.accept(now, from, id, r)
		return
	}
	x := m.partial[from]
	switch {
	case x == nil || x.id < id:
		x = &partialReport{id: id, report: r}
		m.partial[from] = x
	case x.id == id:
		x.report.Partitions = append(x.report.Partitions, r.Partitions...)
	default:
		return
	}
	x.answers++
	if x.answers == len(m.spans.Of(from)) {
		m.Waits.accept(now, from, id, x.report)
	}
}

// Tick repeats the requests that are due.
func (m *Part) Tick(now int64) { m.Waits.advance(now) }

// Outs returns the messages to send.
func (m *Part) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *Part) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}
