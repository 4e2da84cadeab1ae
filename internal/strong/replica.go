package strong

import (
	"errors"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/ring"
)

// replica is a live member of a Raft group, or one that waits to be added.
type replica struct {
	*env
	id      uint64
	disk    *disk
	storage *storage
	node    *raft.RawNode
	links   *links
	applier applier

	term, vote uint64
	leader     uint64 // 0: none
	election   electionTimer
	beatAt     int64
	unsynced   []heldResponses

	lead      *leadership // nil unless it leads
	steward   *steward    // likewise
	proposals []*proposal // of this term or an earlier one, whose outcome is unknown

	senders  []*sender
	receiver receiver

	damaged bool  // it has an unreadable row
	failure error // it has lost state, and must stop
}

// heldResponses are Raft's messages that may be delivered when an fsync has ended.
type heldResponses struct {
	fsync    uint64
	messages []*pb.Message
}

// newReplica starts the stored replica or, if joining is set, a new one. That stores nothing before its first snapshot,
// and is forgotten by a restart.
func newReplica(d *disk, joining bool) *replica {
	r := &replica{env: d.env, disk: d, storage: &storage{d, joining}, applier: applier{disk: d}}
	applied := uint64(0)
	if joining {
		r.id = d.newID()
	} else {
		r.id, r.term, r.vote, applied = d.replica, d.term, d.vote, d.state.index
	}
	r.links = &links{env: d.env, disk: d, self: r.id, generation: d.modes[d.db].Generation}
	r.receiver = receiver{disk: d, generation: r.links.generation}
	var err error
	if r.node, err = raft.NewRawNode(&raft.Config{
		ID: r.id, Storage: r.storage, Applied: applied, HeartbeatTick: 1, ElectionTick: quorumTicks,
		MaxSizePerMsg: uint64(d.cfg.Limits.Entry), MaxCommittedSizePerReady: math.MaxUint64,
		MaxInflightMsgs: 64, MaxInflightBytes: uint64(16 * d.cfg.Limits.Entry), Logger: raftLogger{},
		AsyncStorageWrites: true, PreVote: true, CheckQuorum: true, StepDownOnRemoval: true,
		DisableProposalForwarding: true,
	}); err != nil {
		panic(err) // the configuration is constant
	}
	if r.election.heard(d.now); !joining && len(d.state.conf.Voters) == 1 {
		r.election.start(d.now)
	}
	return r
}

// stop ends a replica's work. What it has proposed may still be committed by the others.
func (r *replica) stop() {
	r.resign()
	r.abandonProposals()
	r.receiver.abort()
}

func (r *replica) abandonProposals() {
	for _, p := range r.proposals {
		for _, x := range p.requests {
			r.abandon(x)
		}
	}
	r.proposals = nil
}

var errRolledBack = errors.New("the leader remembers entries that its log no longer has")

// step handles a message of another replica.
func (r *replica) step(from ring.NodeID, m *pb.Message) {
	kind, current := m.GetType(), m.GetTerm() >= r.term
	fromLeader := kind == pb.MsgApp || kind == pb.MsgHeartbeat || kind == pb.MsgSnap
	if m.GetTo() != r.id || r.failure != nil || r.storage.joining && !fromLeader {
		return
	}
	if _, last := r.storage.bounds(); kind == pb.MsgHeartbeat && current && m.GetCommit() > last {
		r.failure = errRolledBack
		return
	}
	if len(m.Entries) > 0 && r.health.DiskFull {
		return
	}
	if r.links.heard(m.GetFrom(), from); fromLeader && current {
		r.election.heard(r.now)
	}
	_ = r.node.Step(m) // an error means that the sender is no member
}

func (r *replica) down(node ring.NodeID) {
	if r.leader != 0 && r.links.nodeOf(r.leader) == node {
		r.forgetLeader()
	}
	for _, c := range r.links.contacts {
		if c.node == node && r.lead != nil {
			r.node.ReportUnreachable(c.id)
		}
	}
	r.links.down(node)
	r.endTransfers(func(s *sender) bool { return s.to.node == node })
	if r.receiver.from == node {
		r.receiver.abort()
	}
}

// forgetLeader lets the replica vote at once, and plans its own campaign.
func (r *replica) forgetLeader() {
	_ = r.node.ForgetLeader()
	owners := r.owners(r.disk.db)
	rank := slices.Index(owners, r.cfg.Self)
	if rank < 0 {
		rank = len(owners)
	}
	delay := int64(rank)*campaignStagger + r.jitter(campaignStagger/2)
	if !r.fit() {
		delay += unfitDelay
	}
	r.election.start(r.now + delay)
}

func (r *replica) fit() bool { return r.health.fit() && !r.damaged }

// serving reports whether a leader may evaluate requests. Without a responding majority it does not, so that clients
// get a refusal that they can retry, instead of an uncertain result.
func (r *replica) serving() bool {
	s := &r.disk.state
	return r.lead != nil && r.lead.eval != nil && s.open && !r.steward.handingOver() &&
		r.links.majorityResponds(s.conf.Voters) && r.links.majorityResponds(s.conf.VotersOutgoing)
}

func (r *replica) tick() {
	r.advance()
	r.links.releaseNotices()
	r.receiver.tick()
	switch {
	case r.lead != nil:
		r.tickLeader()
	case r.election.expired(r.now):
		r.forgetLeader()
	case r.election.due(r.now) && len(r.unsynced) == 0: // or else the last campaign may still wait for the disk
		if r.election.postpone(r.env); !r.storage.joining && r.disk.state.votes(r.id) && !r.health.Stopping {
			_ = r.node.Campaign()
		}
	}
}

func (r *replica) tickLeader() {
	r.lead.tick(r.serving())
	for _, s := range r.senders {
		s.tick()
	}
	if r.lead.eval != nil {
		r.damaged = r.damaged || r.lead.eval.corrupt != nil
		if r.damaged && r.steward.canSpareVoter() {
			r.failure = errors.New("it has an unreadable row")
			return
		}
		r.steward.tick(r.fit(), r.lead.run != nil)
	}
	if r.now/heartbeatEvery != r.beatAt/heartbeatEvery { // all groups beat in the same tick, and share frames
		r.beatAt = r.now
		r.node.Tick()
	}
}

// serve does a leader's work at the end of a tick.
func (r *replica) serve() {
	for r.lead != nil && r.lead.eval != nil && r.failure == nil {
		l := r.lead
		if r.serving() || l.run != nil {
			l.serve()
		}
		l.confirmReads()
		var p *proposal
		if !l.eval.open.empty() {
			p = l.propose(r.disk.last+1, r.steward.allHave())
		}
		if p != nil {
			r.proposals = append(r.proposals, p)
		} else if l.drained() && l.run == nil {
			r.steward.handOver()
		}
		if !r.advance() {
			return
		}
	}
}

// advance carries out what Raft has decided, and reports whether there was anything.
func (r *replica) advance() (advanced bool) {
	r.endTransfers(func(s *sender) bool { return s.ended })
	for r.releaseSynced(); r.failure == nil && r.node.HasReady(); advanced = true {
		ready := r.node.Ready()
		r.observe(&ready)
		for _, m := range ready.Messages {
			switch {
			case r.failure != nil:
			case m.GetTo() == raft.LocalAppendThread:
				r.persist(m)
			case m.GetTo() == raft.LocalApplyThread:
				r.apply(m)
			default:
				r.deliver(m)
			}
		}
		for _, read := range ready.ReadStates {
			if r.lead != nil {
				r.lead.confirmed(read.RequestCtx)
			}
		}
	}
	return advanced
}

// observe follows changes of the term, the vote and the leader.
func (r *replica) observe(ready *raft.Ready) {
	if hard := ready.HardState; hard != nil {
		if hard.GetVote() != 0 && (hard.GetVote() != r.vote || hard.GetTerm() != r.term) {
			r.election.postpone(r.env) // the candidate gets time to win
		}
		r.term, r.vote = hard.GetTerm(), hard.GetVote()
	}
	if ready.SoftState != nil {
		r.leader = ready.Lead
	}
	if r.lead != nil && (r.leader != r.id || r.lead.term != r.term) {
		r.resign()
		r.election.postpone(r.env)
	}
	switch {
	case r.lead == nil && r.leader == r.id:
		r.lead = &leadership{env: r.env, disk: r.disk, node: r.node, term: r.term}
		r.steward = &steward{env: r.env, disk: r.disk, node: r.node, links: r.links, since: r.now}
		r.stats.Elections++
		r.notify(Notice{DB: r.disk.db, Text: "this node is now the leader"})
	case r.lead == nil && r.leader != 0 && r.election.campaignAt != 0 && r.links.responds(r.leader):
		r.election.heard(r.now)
	}
}

// resign ends the leadership, if there is one. Proposed writes wait for the outcome of their entries.
func (r *replica) resign() {
	if r.lead == nil {
		return
	}
	r.lead.resign()
	for _, p := range r.proposals {
		p.requests = slices.DeleteFunc(p.requests, func(x *request) bool {
			if x.inDoubt {
				return false
			}
			r.giveBack(x)
			return true
		})
	}
	r.lead, r.steward = nil, nil
	r.endTransfers(func(*sender) bool { return true })
}

// persist stores a snapshot, entries and the hard state, and holds back the responses that depend on them.
func (r *replica) persist(m *pb.Message) {
	d := r.disk
	if m.Snapshot != nil {
		r.abandonProposals()
		d.replace(header{generation: r.links.generation, replica: r.id}, r.receiver.state)
		r.storage.joining = false
		r.effects.Unsettled |= ring.OneDatabase(d.db)
		r.stats.SnapshotsReceived++
	}
	if !r.storage.joining && (m.Snapshot != nil || len(m.Entries) > 0 || d.term != r.term || d.vote != r.vote) {
		d.term, d.vote, d.commit = r.term, r.vote, max(d.commit, m.GetCommit())
		d.append(m.Entries)
		r.unsynced = append(r.unsynced, heldResponses{r.fsyncs.request(), m.Responses})
		return
	}
	d.commit = max(d.commit, m.GetCommit()*bit(!r.storage.joining)) // it is saved with the next write
	if n := len(r.unsynced); n > 0 {
		r.unsynced[n-1].messages = append(r.unsynced[n-1].messages, m.Responses...)
		return
	}
	for _, response := range m.Responses {
		r.deliver(response)
	}
}

func (r *replica) releaseSynced() {
	for len(r.unsynced) > 0 && r.unsynced[0].fsync <= r.fsyncs.ended {
		for _, m := range r.unsynced[0].messages {
			r.deliver(m)
		}
		r.unsynced = slices.Delete(r.unsynced, 0, 1)
	}
}

func (r *replica) deliver(m *pb.Message) {
	switch {
	case m.GetTo() == r.id:
		_ = r.node.Step(m)
	case m.GetType() == pb.MsgSnap:
		r.startTransfer(m)
	case m.GetType() == pb.MsgApp && len(m.Entries) == 0 && r.disk.state.confirmed:
		r.links.postpone(m)
	default:
		r.links.transmit(m)
	}
}

func (r *replica) apply(m *pb.Message) {
	if r.applier.catchingUp = math.MaxUint64; r.steward != nil {
		r.applier.catchingUp = r.steward.catchingUp()
	}
	for _, e := range m.Entries {
		own := r.takeProposal(e)
		if own != nil {
			r.applier.writers = own.writers
		}
		if e.GetType() == pb.EntryConfChangeV2 {
			r.failure = applyChange(r.node, &r.disk.state, e)
		}
		if r.failure == nil {
			r.failure = r.applier.apply(e)
		}
		if own != nil {
			r.committed(own)
		}
		if r.failure != nil {
			return
		}
		if l := r.lead; l != nil && l.eval == nil && e.GetTerm() == l.term {
			l.eval = newEvaluator(r.disk)
		}
	}
	for _, response := range m.Responses {
		r.deliver(response)
	}
}

// takeProposal returns the proposal of a committed entry, or nil. It returns the requests of the proposals that the
// entry rules out: those at its index, and those of earlier terms.
func (r *replica) takeProposal(e *pb.Entry) *proposal {
	for len(r.proposals) > 0 {
		p := r.proposals[0]
		if p.index > e.GetIndex() && p.term >= e.GetTerm() {
			break
		}
		if r.proposals = slices.Delete(r.proposals, 0, 1); p.index == e.GetIndex() && p.term == e.GetTerm() {
			return p
		}
		for _, x := range p.requests {
			r.giveBack(x)
		}
	}
	return nil
}

// committed releases what has waited for an entry of this replica.
func (r *replica) committed(p *proposal) {
	if r.lead != nil && r.lead.term == p.term {
		r.lead.applied(p)
	}
	for _, u := range p.uses {
		if r.uses != nil {
			r.uses.Set(r.disk.ref([]byte(u.key)), u.use)
		}
	}
	r.effects.Events = append(r.effects.Events, p.events...)
	for _, x := range p.requests {
		r.settle(x)
	}
}

// startTransfer sends the applied rows in place of Raft's snapshot message.
func (r *replica) startTransfer(m *pb.Message) {
	to := member{m.GetTo(), r.links.nodeOf(m.GetTo())}
	if r.lead == nil || r.lead.term != m.GetTerm() ||
		slices.ContainsFunc(r.senders, func(s *sender) bool { return s.to == to }) {
		return
	}
	rows, err := r.store.Snapshot(r.disk.rows())
	if err != nil {
		r.node.ReportSnapshot(to.id, raft.SnapshotFailure)
		return
	}
	m.Snapshot, _ = r.storage.Snapshot() // entries may have been applied since Raft asked
	r.senders = append(r.senders, newSender(r.env, r.disk.db, r.links.generation, to, rows, marshal(nil, m)))
}

// endTransfers ends some of the transfers, and tells Raft how they went.
func (r *replica) endTransfers(which func(*sender) bool) {
	r.senders = slices.DeleteFunc(r.senders, func(s *sender) bool {
		if !which(s) {
			return false
		}
		status := raft.SnapshotFailure
		if s.complete {
			status = raft.SnapshotFinish
			r.stats.SnapshotsSent++
		}
		if s.close(); r.lead != nil {
			r.node.ReportSnapshot(s.to.id, status)
		}
		r.damaged = r.damaged || s.err != nil
		return true
	})
}

// onChunk stores a chunk of a snapshot, and passes the snapshot to Raft after the last.
func (r *replica) onChunk(from ring.NodeID, body *reader) {
	if m := r.receiver.take(from, r.id, body); m != nil {
		r.advance()
		r.step(from, m)
		r.advance()
		r.receiver.abort() // if Raft has not used it
	}
}
