package strong

import (
	"errors"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/invariant"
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

	reserveUsed int // see hasRoomFor

	lead      *leadership // nil unless it leads
	steward   *steward    // likewise
	proposals []*proposal // of this term or an earlier one, whose outcome is unknown

	senders  []*sender
	receiver receiver

	stalled   bool // it applies no entries: see refresh.go
	askRowsAt int64

	failure error // it has lost state, and must stop
}

// newReplica starts the stored replica or, if joining is set, a new one. That stores nothing before its first snapshot,
// and is forgotten by a restart.
func newReplica(d *disk, joining bool) *replica {
	// It could vote twice in a term, or count toward a majority for entries that it no longer has.
	if invariant.Enabled {
		invariant.Check(joining || d.exists && !d.lost, "a replica that has lost state never uses its ID again")
	}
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
	r.election.heard(d.now)
	if !joining && len(d.state.conf.Voters) == 1 {
		r.election.start(d.now)
	}
	return r
}

// stop ends a replica's work. What it has proposed may still be committed by the others.
func (r *replica) stop() {
	r.resign()
	r.endTransfers(func(*sender) bool { return true })
	r.abandonProposals()
	r.receiver.abort()
}

// abandonProposals gives up on learning outcomes from the log, because this replica will not apply all its entries.
func (r *replica) abandonProposals() {
	r.forwarded.unwatch(r.disk.db)
	for _, p := range r.proposals {
		for _, x := range p.requests {
			r.abandon(x)
		}
	}
	r.proposals = nil
}

// step handles a message of another replica.
func (r *replica) step(from ring.NodeID, m *pb.Message) {
	kind, current := m.GetType(), m.GetTerm() >= r.term
	fromLeader := kind == pb.MsgApp || kind == pb.MsgHeartbeat || kind == pb.MsgSnap
	if m.GetTo() != r.id || r.failure != nil || r.storage.joining && !fromLeader {
		return
	}
	if current {
		r.failure = r.storage.findRollback(m)
	}
	if r.failure != nil {
		return
	}
	if r.lead != nil && m.GetTerm() == r.term && r.disk.acknowledgesUnknown(m) {
		r.steward.wantsEntry = true
		return
	}
	if len(m.Entries) > 0 && !r.hasRoomFor(m.Entries) {
		return
	}
	r.links.heard(m.GetFrom(), from)
	if fromLeader && current {
		r.election.heard(r.now)
	}
	if current {
		r.links.timeAnswer(m)
	}
	if kind == pb.MsgAppResp && current {
		r.links.answered(m)
	}
	if kind == pb.MsgApp && m.GetIndex() < r.disk.last {
		skipCommitted(m, r.node.BasicStatus().GetCommit())
	}
	_ = r.node.Step(m) // an error means that the sender is no member
}

// onNewTerm handles a msgNewTerm, as the leader or as the sender's relay.
func (r *replica) onNewTerm(from ring.NodeID, term uint64, relayed bool) {
	switch {
	case term != r.term || r.leader == 0:
	case r.lead != nil && relayed:
		r.steward.wantNewTerm(from)
	case r.lead != nil:
		r.steward.wantNewTerm(0)
	case !relayed:
		r.send(r.links.nodeOf(r.leader), newTermRequest(r.disk.db, r.links.generation, term, true))
	}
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
	times := r.times(r.disk.db)
	delay := int64(rank)*times.campaignStagger + r.jitter(times.campaignStagger/2)
	if !r.fit() {
		delay += times.unfitDelay
	}
	r.election.start(r.now + delay)
}

func (r *replica) fit() bool { return r.health.fit() && !r.disk.damaged }

// serving reports whether a leader may evaluate requests. Without a responding majority it does not, so that clients
// get a refusal that they can retry, instead of an uncertain result.
func (r *replica) serving() bool {
	s := &r.disk.state
	return r.lead != nil && r.lead.eval != nil && s.open && !r.steward.handingOver() &&
		r.links.majorityResponds(s.conf.Voters) && r.links.majorityResponds(s.conf.VotersOutgoing)
}

// catchingUp returns the index after which another replica needs this one's log.
func (r *replica) catchingUp() uint64 {
	if r.steward == nil {
		return math.MaxUint64
	}
	return r.steward.catchingUp()
}

func (r *replica) tick() {
	r.advance()
	r.links.tick()
	r.receiver.tick()
	r.tickRefresh()
	for _, s := range r.senders {
		s.tick()
	}
	r.election.tick(r.now)
	if r.disk.log.bytes > r.cfg.Limits.Log && !r.storage.joining {
		r.disk.trimIdle(r.catchingUp())
	}
	switch {
	case r.lead != nil:
		r.tickLeader()
	case r.election.expired(r.now, r.times(r.disk.db), r.tolerances[r.disk.db]):
		r.forgetLeader()
	case r.election.due(r.now) && len(r.unsynced) == 0: // or else the last campaign may still wait for the disk
		r.election.postpone(r.env, r.times(r.disk.db))
		if !r.storage.joining && r.disk.state.votes(r.id) && !r.health.Stopping {
			_ = r.node.Campaign()
		}
	}
}

func (r *replica) tickLeader() {
	r.endTransfers(func(s *sender) bool { return r.disk.state.nodeOf(s.to.id) == 0 }) // a removed replica is silent
	r.lead.tick(r.serving())
	if r.lead.eval != nil {
		r.disk.damaged = r.disk.damaged || r.lead.eval.corrupt != nil
		if r.disk.damaged && (r.steward.canSpareVoter() || r.steward.hasOnlyCopy()) {
			r.failure = errors.New("it has an unreadable row")
			return
		}
		r.steward.tick(r.fit(), r.lead.run != nil)
	}
	every := r.times(r.disk.db).heartbeatEvery
	if r.now/every != r.beatAt/every { // all groups beat in the same tick, and share frames
		r.beatAt = r.now
		r.node.Tick()
	}
}

// serve does a leader's work at the end of a tick.
func (r *replica) serve() {
	for r.lead != nil && r.lead.eval != nil && r.failure == nil {
		l := r.lead
		if l.run != nil && l.run.ended {
			l.adopt()
		}
		if r.serving() {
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

// economize has a leader choose the followers whose messages wait. It returns when it must do so again, or 0. A leader
// that may soon have a successor, or other voters, keeps all followers up to date.
func (r *replica) economize() (wakeAt int64) {
	if r.lead == nil {
		return 0
	}
	if !r.serving() || !r.fit() || !r.disk.state.confirmed || r.disk.state.index < r.steward.changing {
		r.links.deferNone()
		return 0
	}
	return r.links.economize()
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
	r.links.deferNone()
	r.lead, r.steward, r.links.pacers, r.links.lanes = nil, nil, nil, nil
	r.endTransfers(func(*sender) bool { return true })
}
