package node

import (
	"encoding/json"
	"net"

	"shoal/internal/catalog"
	"shoal/internal/causal"
	"shoal/internal/executor"
	"shoal/internal/member"
	"shoal/internal/process"
	"shoal/internal/snapshot/online"
	"shoal/internal/timeline"
	"shoal/internal/topkeys"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// peerHandler passes the transport's events and other nodes' requests to the parts that handle them.
type peerHandler struct {
	env
	executors    *executor.Set
	book         *addressBook
	members      *membership
	bootstrapper *bootstrapper
	prober       *prober
	restart      *restarter
	gossiper     *gossiper
	catalog      *catalog.Catalog
	config       *configuration
	reporter     *reporter
	courier      courier
	snapshots    *online.Owner
	settler      *settler
	conflicts    *conflictLog
	topKeys      *topkeys.Responder
	server       *resp.Server
	timeline     *timeline.Timeline
}

// identity returns what this node sends in a handshake.
func (h *peerHandler) identity() tcp.Identity {
	id := tcp.Identity{
		Node: h.self.ID, Incarnation: h.boot, Oldest: wire.OldestVersion, Version: wire.ProtocolVersion + h.opts.Ahead,
	}
	m := h.book.current.Load()
	if m != nil {
		id.Cluster = m.Cluster
	}
	id.Capabilities = tcp.CapLevel(member.Level(h.opts.FeatureLevel, m))
	return id
}

func (h *peerHandler) onUp(id tcp.Identity) {
	peer := id.Node
	h.log.Info("peer up", "peer", h.book.nameOf(peer))
	h.config.peers.peerUp()
	h.executors.PeerUp(id)
	h.prober.reconnected(peer)
	if !h.tasks.Stopping() {
		h.tasks.Spawn(func() { h.catalog.Compare(peer) })
	}
}

func (h *peerHandler) onDown(peer ring.NodeID, _ uint64, cause error) {
	if !h.tasks.Stopping() {
		h.log.Info("peer down", "peer", h.book.nameOf(peer), "cause", cause)
	}
	h.executors.PeerDown(peer)
	h.config.peers.hold.peerDown()
	process.Wake(h.book.recheck)
}

func (h *peerHandler) onGossip(c net.Conn) { h.gossiper.accept(c) }

// onRequest answers a request. Its sender has proven that it has the cluster secret, but need not be a member.
func (h *peerHandler) onRequest(from tcp.Identity, frame []byte) []byte {
	var q request
	if json.Unmarshal(frame, &q) != nil {
		q = request{}
	}
	var a reply
	if fault := causal.Try(func() { a = h.answer(from, q) }); fault != nil {
		a = declined(fault)
	}
	raw, err := json.Marshal(a)
	if err != nil {
		return nil
	}
	return raw
}

func (h *peerHandler) answer(from tcp.Identity, q request) reply {
	switch {
	case q.Forward != nil:
		return h.courier.forward(h.tasks.Ctx, q)
	case q.Bootstrap != nil && q.Bootstrap.Member.ID == from.Node:
		return h.bootstrapper.answer(*q.Bootstrap)
	case q.Join != nil && q.Join.Member.ID == from.Node:
		return h.members.admit(*q.Join, from.Level())
	case q.Probe != nil && q.Probe.Member.ID == from.Node:
		return h.prober.answer(from, *q.Probe)
	case q.Catalog != nil:
		return reply{Catalog: h.catalog.Answer(*q.Catalog)}
	case q.Config != nil:
		return reply{Config: h.config.peers.answer(from.Node, *q.Config)}
	case q.Clients != nil && q.Clients.To == h.self.ID:
		return reply{Clients: new(h.server.AnswerClientRequest(*q.Clients))}
	case q.Timeline != nil && q.Timeline.To == h.self.ID:
		return reply{Timeline: new(h.timeline.Answer(q.Timeline.Query))}
	case q.Timeline != nil:
		return reply{Timeline: &timeline.Report{Problem: "Another node answers at the member's address."}}
	case q.Holdings:
		return reply{Node: h.self.ID, Holdings: h.reporter.holdings(q.Vitals)}
	case q.Settle != nil:
		return reply{Node: h.self.ID, Settled: new(h.settler.take(*q.Settle))}
	case q.Forced != nil:
		return h.restart.answerForced(q.Forced)
	case q.Snapshot != nil:
		return reply{Snapshot: new(h.snapshots.Answer(h.tasks.Ctx, *q.Snapshot))}
	case q.ConflictLog != nil:
		return h.conflicts.answer(*q.ConflictLog)
	case q.TopKeys != nil:
		return reply{TopKeys: new(h.topKeys.Answer(h.tasks.Ctx, *q.TopKeys))}
	case q.Recover != nil:
		if err := h.executors.Recover(*q.Recover); err != nil {
			return reply{Refused: err.Error()}
		}
		return reply{Node: h.self.ID}
	case q.Init:
		return h.bootstrapper.bootstrapNow()
	}
	return reply{Refused: "the request is malformed, or unknown to this version"}
}
