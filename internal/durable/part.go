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
	out      []wire.Out
}

// Config is what a Part needs from its node.
type Config struct {
	Self  ring.NodeID
	Store Store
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
	m := &Part{self: cfg.Self, supports: cfg.Supports}
	m.Waits = Waits{cfg: cfg, nodes: map[ring.NodeID]*node{}, send: m.sendRequest}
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
		m.sendReport(now, peer, 0, r)
	}
}

// Down forgets a peer's requests and reports.
func (m *Part) Down(_ int64, peer ring.NodeID) {
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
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
				m.Waits.accept(now, from, msg.ID, r)
			}
		}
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
