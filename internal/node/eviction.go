package node

import (
	"slices"

	"shoal/engine"
	"shoal/internal/evict"
	"shoal/internal/member"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// evictor enforces maxmemory, as package evict decides. The executor's lock guards it, except settings.
type evictor struct {
	env
	member   *member.Member
	store    *store
	batches  *batches
	settings *resp.Settings
	execute  func(now int64, token uint64, ops []wire.Op) // starts operations of clients

	view    *policyView
	budget  evict.Budget
	victims *evict.Evictor
	gate    evict.Gate

	state   evict.State
	peers   map[ring.NodeID]evict.State // as their frames report; a zero State is omitted
	granted bool                        // peers hold quotas of this node
	evicted uint64                      // keys
}

func newEvictor(e env, s *store, b *batches, settings *resp.Settings) evictor {
	view := &policyView{store: s, settings: settings, marker: types.Call{Rules: &types.Rules{}}}
	return evictor{
		env: e, store: s, batches: b, settings: settings, peers: map[ring.NodeID]evict.State{},
		view: view, victims: evict.NewEvictor(view, e.boot),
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
	evicts := x.settings.MemoryPolicy.Load().By != resp.Refuse
	x.budget.Configure(now, x.settings.MaxMemory.Load(), evicts, x.data())
	x.victims.ForgetCandidates()
	x.trackUses()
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
		x.evicted += uint64(x.victims.Finished(x.clock.now(), results, promised))
	}})
	startOps(x.member, x.batches, now, token, ops, false)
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
		x.log.Warn("this node holds more data than maxmemory and can evict nothing; refusing writes that may add data",
			"data", x.data(), "maxmemory", x.settings.MaxMemory.Load())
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
	for _, r := range keyReplicas(x.member, x.store) {
		p, by := r.number, x.coordinatorOf(r.number)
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

// coordinatorOf returns the node that sees every use of a replica's keys: for a strong database, its leader.
func (x *evictor) coordinatorOf(number ring.Partition) ring.NodeID {
	if db := int(number) - x.member.Map().Q; db >= 0 {
		return x.member.Strong.Leader(db)
	}
	nearest, _ := x.member.Coord.Election.Nearest(number)
	return nearest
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
	x.settings.MemoryShort.Store(short)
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

// admit starts a client's batch, or holds it back for release.
func (x *evictor) admit(now int64, v *batch, ops []wire.Op) {
	token := x.batches.add(v)
	if weight, ok := x.gate.Enter(now, token, ops); ok {
		v.weight = weight
		x.execute(now, token, ops)
	}
}

// release starts the writes that need not be held back any longer, and reports whether there were any.
func (x *evictor) release() (started bool) {
	x.gate.Finish(x.batches.finishedWeight)
	x.batches.finishedWeight = 0
	for x.gate.Waiting() {
		now := x.clock.now()
		p, ok := x.gate.Next(now)
		if !ok {
			break
		}
		results := make([]wire.Result, len(p.Ops))
		x.execute(now, x.batches.add(&batch{out: results, left: len(p.Ops), weight: p.Weight, then: func() {
			for i := range results {
				x.batches.put(p.Token, p.First+i, &results[i])
			}
		}}), p.Ops)
		started = true
	}
	return started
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
	return x.settings.MemoryShort.Load() && x.ownerIsShort(slot)
}

// trackUses has the store record what the eviction policy needs: the last use of each key, its frequency, or nothing.
func (x *evictor) trackUses() {
	var tracker runner.Uses
	switch by := x.settings.MemoryPolicy.Load().By; {
	case by == resp.LFU:
		x.store.SetAccessStat(engine.UseRate)
		tracker = uses{x.store.Store, types.Rate}
	case by == resp.LRU || x.settings.MaxMemory.Load() > 0:
		x.store.SetAccessStat(engine.LastUse)
		tracker = uses{x.store.Store, types.Idle}
	default:
		x.store.SetAccessStat(engine.NoAccessStat)
	}
	x.member.Coord.Eval.TrackUses(tracker)
	x.member.Strong.TrackUses(tracker)
}

// memoryLimiter is the RESP server's access to the evictor.
type memoryLimiter struct{ exec *executor }

// outOfMemory reports whether an owner of a stored key is out of memory.
func (l memoryLimiter) outOfMemory(key []byte) (short bool) {
	slot := ring.SlotOf(key)
	l.exec.locked(func() {
		if db, _ := ring.DatabaseOf(key); l.exec.member.Map().RaftDatabases().Has(db) {
			slot = ring.SlotOfDatabase(db)
		}
		short = l.exec.evictor.ownerIsShort(slot)
	})
	return short
}

// settingsChanged applies a new maxmemory or policy.
func (l memoryLimiter) settingsChanged() { l.exec.tick(l.exec.evictor.configure) }
