package executor

import (
	"slices"

	"shoal/engine"
	"shoal/internal/evict"
	"shoal/internal/member"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// evictor enforces maxmemory, as package evict decides. The executor's lock guards it.
type evictor struct {
	env
	member  *member.Member
	store   *store
	batches *batches
	clients Clients

	view    *policyView
	budget  evict.Budget
	victims *evict.Evictor
	gate    evict.Gate
	uses    runner.Uses // what the policy needs recorded; nil: nothing

	state    evict.State
	peers    map[ring.NodeID]evict.State // as their frames report; a zero State is omitted
	anyShort bool                        // this node or a peer is out of memory
	ordered  bool                        // this node has given itself a quota since its last deletions
	stirAt   int64                       // when the other executors may next be told that the node is over its limit
	rolesAt  int64                       // when the victims are next told which partitions this node coordinates
	evicted  uint64                      // keys

	otherSurveys func() []evict.Surveyed
}

func newEvictor(e env, m *member.Member, s *store, b *batches, clients Clients) evictor {
	view := &policyView{store: s, clients: clients, locateShard: m.LocateShard}
	view.marker.Rules = &types.Rules{}
	return evictor{
		env: e, member: m, store: s, batches: b, clients: clients, peers: map[ring.NodeID]evict.State{},
		view: view, victims: evict.NewEvictor(view, uint64(s.Incarnation())),
		otherSurveys: func() []evict.Surveyed { return e.board.surveysBeside(e.span) },
	}
}

// data returns this executor's part of the data.
func (x *evictor) data() int64 { return dataBytes(x.member, x.store) }

// measure returns the node's data, and tells the budget this executor's share. Without a limit, no other executor is
// asked.
func (x *evictor) measure() int64 {
	own := x.data()
	if x.board.alone() {
		return own
	}
	x.entry.data.Store(own)
	if limit, _, _ := x.clients.MaxMemory(); limit == 0 {
		return own
	}
	others, evictable := x.board.dataBeside(x.span)
	x.budget.Share = evict.Share{Executors: x.span.Of(), Others: evictable, Surveys: x.otherSurveys}
	return own + others
}

// stirEvery is the interval, in ms, at which an executor that sees the node above its limit wakes the idle ones.
const stirEvery = 5

func (x *evictor) stirOthers(now int64) {
	if now < x.stirAt {
		return
	}
	x.stirAt = now + stirEvery
	for e := range x.board.others(x.span) {
		e.mail.stir()
	}
}

// install takes a new ring map.
func (x *evictor) install(m *ring.Map) {
	x.view.install(m)
	x.gate.Ordered = m.RaftDatabases()
	x.budget.Compares = m.Level() >= ring.Level4
	x.applyStates(x.clock.Now()) // the owners may have changed
}

// configure applies maxmemory and its policy.
func (x *evictor) configure(now int64) {
	limit, policy, _ := x.clients.MaxMemory()
	x.budget.Configure(now, limit, policy.By != evict.Refuse, x.measure())
	x.victims.SetOrder(policy.By)
	x.victims.SetScale(scales[policy.By])
	x.trackUses(limit, policy)
}

// scales describes engine.Sampled.Idle for the orders that go by it.
var scales = map[evict.Order]evict.Scale{
	evict.LRU: {Mask: 1<<32 - 1, Per256: 1000},
	evict.LFU: {Mask: 1<<24 - 1, Per256: 60_000},
}

// evict starts the deletions that the quotas ask for. It must run before the tick is stored.
func (x *evictor) evict(now int64) {
	x.view.wall, x.ordered = now+x.member.Clock.Ahead(), false
	if d := x.victims.Choose(now); len(d.Ops) > 0 {
		x.start(now, d)
	}
}

func (x *evictor) start(now int64, d evict.Deletions) {
	results, before := make([]wire.Result, len(d.Ops)), x.data()
	token := x.batches.add(&batch{out: results, left: len(d.Ops), then: func() {
		x.evicted += uint64(x.victims.Finished(x.clock.Now(), &d, results))
	}})
	x.member.Exec(now, token, d.Ops)
	x.victims.Started(&d, before-x.data())
}

// checkLimit compares the data with maxmemory at the end of each tick. It reports whether the node's state has changed,
// which the peers must then be told.
func (x *evictor) checkLimit(now int64) (changed bool) {
	x.noteRoles(now)
	data := x.measure()
	x.budget.Observe(now, data)
	if x.budget.Over() {
		x.stirOthers(now)
	}
	x.divide(now)
	was := x.state
	if x.state = x.budget.State(now); x.state == was {
		return false
	}
	x.applyStates(now)
	nodeWasShort := x.board.anyShort()
	x.entry.evicts.Store(x.state.Evicts)
	x.entry.short.Store(x.state.Short)
	if x.state.Short && !nodeWasShort {
		limit, _, _ := x.clients.MaxMemory()
		x.log.Warn("this node holds more data than maxmemory and can evict nothing; refusing writes that may add data",
			"data", data, "maxmemory", limit)
	}
	return true
}

const rolesEvery = 250 // ms

// noteRoles tells the victims which partitions this node coordinates, if that is due.
func (x *evictor) noteRoles(now int64) {
	if x.uses == nil || now < x.rolesAt || x.member.Map() == nil {
		return
	}
	x.rolesAt = now + rolesEvery
	var own []ring.Partition
	for _, r := range x.member.Replicas(x.store.Partitions()) {
		if x.member.Coordinator(r.Shard) == x.self.ID {
			own = append(own, r.Shard)
		}
	}
	x.victims.Coordinates(now, own)
}

// divide sends quotas, if that is due. This node evicts in place of a coordinator that does not obey quotas, such as
// one of an earlier release.
func (x *evictor) divide(now int64) {
	if !x.budget.Due(now) || x.member.Map() == nil {
		return
	}
	ids := []ring.NodeID{x.self.ID}
	for _, peer := range x.member.Map().Members {
		if peer.ID == x.self.ID || !x.member.Connected(peer.ID) || !x.mayEvictHere(peer.ID) {
			continue
		}
		for _, span := range x.member.Coord.Spans.Of(peer.ID) {
			ids = append(ids, partnerID(peer.ID, span))
		}
	}
	var replicas []evict.Replica
	for _, r := range x.member.Replicas(x.store.Partitions()) {
		p, node := r.Shard, x.member.Coordinator(r.Shard)
		by := partnerID(node, x.member.Coord.Spans.At(node, x.member.SlotOfShard(p)))
		switch {
		case by == x.self.ID, x.peers[node].Evicts && slices.Contains(ids, by):
		case x.budget.Compares && !slices.Contains(ids, by) && x.view.isStrong(p):
			by = 0 // it has no leader, and a follower does not know which keys are read
		default:
			by = x.self.ID
		}
		replicas = append(replicas, evict.Replica{Partition: p, Evictor: by, Holding: x.view.Holding(p)})
	}
	grants := x.budget.Divide(now, ids, replicas)
	if !x.board.alone() {
		x.entry.surveyed.Store(new(x.budget.Surveyed()))
	}
	for _, g := range grants {
		if g.To == x.self.ID {
			x.setQuota(now, g.To, g.Quota)
			x.ordered = len(g.Partitions) > 0
		} else {
			x.sendTo(g.To, wire.MsgQuota, g.Encode())
		}
	}
}

// partnerID returns the ID by which package evict knows the executor at the other end of a connection. That of an
// undivided peer is the node's.
func partnerID(peer ring.NodeID, span ring.Span) ring.NodeID {
	return peer ^ ring.NodeID(span.Count)<<48 ^ ring.NodeID(span.Index)<<40
}

// sendTo sends a message to the executor that has a partnerID.
func (x *evictor) sendTo(partner ring.NodeID, kind wire.Kind, blob []byte) {
	if x.member.Map() == nil {
		return
	}
	for _, peer := range x.member.Map().Members {
		for _, span := range x.member.Coord.Spans.Of(peer.ID) {
			if partnerID(peer.ID, span) == partner {
				x.member.Send(peer.ID, wire.Message{Kind: kind, Span: span, Blob: blob})
			}
		}
	}
}

// mayEvictHere reports whether a peer can be the one that evicts from a replica of this node: it is in the same site,
// or it leads a strong database.
func (x *evictor) mayEvictHere(peer ring.NodeID) bool {
	m := x.member.Map()
	return m.Near(peer, x.self.ID) ||
		slices.ContainsFunc(m.RaftDatabases().List(), func(db int) bool { return x.member.Strong.Leader(db) == peer })
}

// answer sends the surveys that owners have asked for. It must run after the tick's results are delivered.
func (x *evictor) answer(now int64) {
	for _, a := range x.victims.Answers(now) {
		if a.To == x.self.ID {
			x.budget.OnSurvey(now, a.To, a.Survey)
			x.divide(now)
		} else {
			x.sendTo(a.To, wire.MsgSurvey, a.Encode())
		}
	}
}

func (x *evictor) setQuota(now int64, owner ring.NodeID, q wire.Quota) {
	x.victims.SetQuota(now, owner, q)
	x.gate.SetWindow(x.victims.Window())
}

// onFrame takes a peer's state, quota and survey from its frame.
func (x *evictor) onFrame(now int64, peer ring.NodeID, h wire.Header, msgs []wire.Message) {
	x.setPeerState(now, peer, evict.State{
		Evicts:   h.State&wire.StateEvicts != 0,
		Overfull: h.State&wire.StateOverfull != 0,
		Short:    h.State&wire.StateOutOfMemory != 0,
	})
	for i := range msgs {
		switch msgs[i].Kind {
		case wire.MsgQuota:
			if q, ok := wire.DecodeQuota(msgs[i].Blob); ok {
				x.setQuota(now, partnerID(peer, msgs[i].Span), q)
			}
		case wire.MsgSurvey:
			if s, ok := wire.DecodeSurvey(msgs[i].Blob); ok {
				x.budget.OnSurvey(now, partnerID(peer, msgs[i].Span), s)
			}
		}
	}
}

func (x *evictor) peerDown(now int64, peer ring.NodeID) {
	x.setPeerState(now, peer, evict.State{})
	for _, span := range x.member.Coord.Spans.Of(peer) {
		x.setQuota(now, partnerID(peer, span), wire.Quota{})
		x.budget.Forget(partnerID(peer, span))
	}
}

// busy reports whether the timers must fire often, because keys remain to be evicted or writes are held back. The
// same holds while another executor could end a shortage.
func (x *evictor) busy() bool {
	return x.victims.Busy() || x.budget.Over() && (x.state.Evicts || !x.board.alone()) || x.gate.Waiting()
}

// trackUses has the store record what the eviction policy needs: the last use of each key, its frequency, or nothing.
func (x *evictor) trackUses(limit int64, policy *evict.Policy) {
	switch {
	case policy.By == evict.LFU:
		x.store.SetAccessStat(engine.UseRate)
		x.uses = uses{x.store.Store, types.Rate}
	case policy.By == evict.LRU || limit > 0:
		x.store.SetAccessStat(engine.LastUse)
		x.uses = uses{x.store.Store, types.Idle}
	default:
		x.store.SetAccessStat(engine.NoAccessStat)
		x.uses = nil
	}
}
