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
	granted  bool                        // peers hold quotas of this node
	evicted  uint64                      // keys
}

func newEvictor(e env, m *member.Member, s *store, b *batches, clients Clients) evictor {
	view := &policyView{store: s, clients: clients, locateShard: m.LocateShard}
	view.marker.Rules = &types.Rules{}
	return evictor{
		env: e, member: m, store: s, batches: b, clients: clients, peers: map[ring.NodeID]evict.State{},
		view: view, victims: evict.NewEvictor(view, uint64(s.Incarnation())),
	}
}

func (x *evictor) data() int64 { return dataBytes(x.member, x.store) }

// install takes a new ring map.
func (x *evictor) install(m *ring.Map) {
	x.view.install(m)
	x.gate.Ordered = m.RaftDatabases()
}

// configure applies maxmemory and its policy.
func (x *evictor) configure(now int64) {
	limit, policy, _ := x.clients.MaxMemory()
	x.budget.Configure(now, limit, policy.By != evict.Refuse, x.data())
	x.victims.ForgetCandidates()
	x.trackUses(limit, policy)
}

// evict starts the deletions that make room for the tick's writes. It must run after them, and before the tick is
// stored.
func (x *evictor) evict(now int64) {
	x.view.wall = now + x.member.Clock.Ahead()
	ops, bytes := x.victims.Choose(now)
	if len(ops) == 0 {
		return
	}
	results, before, promised := make([]wire.Result, len(ops)), x.data(), int64(0)
	token := x.batches.add(&batch{out: results, left: len(ops), then: func() {
		x.evicted += uint64(x.victims.Finished(x.clock.Now(), results, promised))
	}})
	x.member.Exec(now, token, ops)
	promised = max(0, bytes-(before-x.data()))
	x.victims.Started(len(ops), promised)
}

// checkLimit compares the data with maxmemory at the end of each tick. It reports whether the node's state has changed,
// which the peers must then be told.
func (x *evictor) checkLimit(now int64) (changed bool) {
	if x.budget.Observe(now, x.data()) && x.member.Map() != nil {
		x.divide(now)
	}
	was := x.state
	if x.state = x.budget.State(now); x.state == was {
		return false
	}
	x.applyStates()
	if x.state.Short && !was.Short {
		limit, _, _ := x.clients.MaxMemory()
		x.log.Warn("this node holds more data than maxmemory and can evict nothing; refusing writes that may add data",
			"data", x.data(), "maxmemory", limit)
	}
	return true
}

// divide gives this node and each connected peer its quota. This node evicts in place of a coordinator that does not
// obey quotas, such as one of an earlier release.
func (x *evictor) divide(now int64) {
	nodes := []ring.NodeID{x.self.ID}
	for _, peer := range x.member.Map().Members {
		if peer.ID != x.self.ID && x.member.Connected(peer.ID) {
			nodes = append(nodes, peer.ID)
		}
	}
	var replicas []evict.Replica
	for _, r := range x.member.Replicas(x.store.Partitions()) {
		p, by := r.Shard, x.member.Coordinator(r.Shard)
		if !x.peers[by].Evicts || !slices.Contains(nodes, by) {
			by = x.self.ID
		}
		replicas = append(replicas, evict.Replica{Partition: p, Evictor: by, Holding: x.view.Holding(p)})
	}
	quotas := x.budget.Divide(now, nodes, replicas)
	x.setQuota(now, x.self.ID, quotas[0])
	grants := quotas[0].Window > 0
	for i := 1; i < len(nodes) && (grants || x.granted); i++ {
		x.member.Send(nodes[i], wire.Message{Kind: wire.MsgQuota, Blob: quotas[i].Encode()})
	}
	x.granted = grants
}

func (x *evictor) setQuota(now int64, owner ring.NodeID, q wire.Quota) {
	x.victims.SetQuota(now, owner, q)
	x.applyStates()
}

// onFrame takes a peer's state and quota from its frame.
func (x *evictor) onFrame(now int64, peer ring.NodeID, h wire.Header, msgs []wire.Message) {
	x.setPeerState(peer, evict.State{
		Evicts:   h.State&wire.StateEvicts != 0,
		Overfull: h.State&wire.StateOverfull != 0,
		Short:    h.State&wire.StateOutOfMemory != 0,
	})
	for i := range msgs {
		if msgs[i].Kind != wire.MsgQuota {
			continue
		}
		if q, ok := wire.DecodeQuota(msgs[i].Blob); ok {
			x.setQuota(now, peer, q)
		}
	}
}

func (x *evictor) peerDown(now int64, peer ring.NodeID) {
	x.setPeerState(peer, evict.State{})
	x.setQuota(now, peer, wire.Quota{})
}

func (x *evictor) setPeerState(peer ring.NodeID, s evict.State) {
	was := x.peers[peer]
	if s == was {
		return
	}
	x.peers[peer] = s
	if s == (evict.State{}) {
		delete(x.peers, peer)
	}
	if s.Evicts != was.Evicts {
		x.budget.Invalidate()
	}
	x.applyStates()
}

// applyStates makes writes wait or fail, as the states and quotas of all nodes require.
func (x *evictor) applyStates() {
	overfull, short := x.state.Overfull, x.state.Short
	for _, s := range x.peers {
		overfull, short = overfull || s.Overfull, short || s.Short
	}
	x.gate.Set(x.victims.Window(), overfull)
	x.anyShort = short
	x.clients.SetMemoryShort(short)
}

// stateBits returns this node's state for the header of its frames.
func (x *evictor) stateBits() (bits uint32) {
	if x.state.Evicts {
		bits |= wire.StateEvicts
	}
	if x.state.Overfull {
		bits |= wire.StateOverfull
	}
	if x.state.Short {
		bits |= wire.StateOutOfMemory
	}
	return bits
}

// busy reports whether the timers must fire often, because keys remain to be evicted or writes are held back.
func (x *evictor) busy() bool {
	return x.state.Evicts && (x.victims.Behind() || x.budget.Over()) || x.gate.Waiting()
}

// ownerIsShort reports whether an owner of a slot is out of memory.
func (x *evictor) ownerIsShort(slot ring.Slot) bool {
	m := x.member.Map()
	return m != nil && slices.ContainsFunc(m.OwnersOf(m.PartitionOfSlot(slot)), func(id ring.NodeID) bool {
		return x.peers[id].Short || id == x.self.ID && x.state.Short
	})
}

// refusesScriptWrite is ownerIsShort with a fast path for a cluster in which no node is short.
func (x *evictor) refusesScriptWrite(slot ring.Slot) bool {
	return x.anyShort && x.ownerIsShort(slot)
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

// OutOfMemory reports whether an owner of a stored key is out of memory.
func (x *Executor) OutOfMemory(key []byte) (short bool) {
	x.locked(func() { short = x.evictor.ownerIsShort(x.member.HomeSlot(key)) })
	return short
}
