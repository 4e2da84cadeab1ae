package strong

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/invariant"
	"shoal/ring"
)

// This file carries out what a replica's Raft node has decided: what to store, to send and to apply.

// heldResponses are Raft's messages that may be delivered when an fsync has ended.
type heldResponses struct {
	fsync    uint64
	messages []*pb.Message
}

// maxHeld bounds the responses that wait for one fsync, however long it stalls.
const maxHeld = 1024

// add holds a response. At the limit it drops the oldest, which Raft takes for a lost message. An acknowledgement
// covers the earlier ones.
func (h *heldResponses) add(m *pb.Message) {
	if len(h.messages) == maxHeld {
		h.messages = h.messages[1:]
	}
	h.messages = append(h.messages, m)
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
	if r.failure == errStuck {
		r.restart()
	}
	return advanced
}

// observe follows changes of the term, the vote and the leader.
func (r *replica) observe(ready *raft.Ready) {
	if hard := ready.HardState; hard != nil {
		if hard.GetVote() != 0 && (hard.GetVote() != r.vote || hard.GetTerm() != r.term) {
			r.election.postpone(r.env, r.times(r.disk.db)) // the candidate gets time to win
		}
		r.term, r.vote = hard.GetTerm(), hard.GetVote()
	}
	if ready.SoftState != nil {
		r.leader = ready.Lead
	}
	if r.lead != nil && (r.leader != r.id || r.lead.term != r.term) {
		r.resign()
		r.election.postpone(r.env, r.times(r.disk.db))
	}
	switch {
	case r.lead == nil && r.leader == r.id:
		r.lead = &leadership{env: r.env, disk: r.disk, node: r.node, term: r.term}
		r.steward = &steward{env: r.env, disk: r.disk, node: r.node, links: r.links, since: r.now}
		r.links.lanes = nil // a commit notice of an earlier term may have made one
		r.stats.Elections++
		r.notify(Notice{DB: r.disk.db, Text: "this node is now the leader"})
	case r.lead == nil && r.leader != 0 && r.election.campaignAt != 0 && r.links.responds(r.leader):
		r.election.heard(r.now)
	}
}

// persist stores a snapshot, entries and the hard state, and holds back the votes and acknowledgements that depend on
// them. Raft learns at once that the entries are stored, so committed ones are applied without waiting for this node's
// own fsync. A majority has them on disk, and the store's log keeps their rows behind them.
func (r *replica) persist(m *pb.Message) {
	d := r.disk
	if m.Snapshot != nil {
		r.abandonProposals()
		d.replace(header{generation: r.links.generation, replica: r.id, term: r.term, vote: r.vote}, r.receiver.state)
		r.storage.joining = false
		r.effects.Unsettled |= ring.OneDatabase(d.db)
		r.stats.SnapshotsReceived++
	}
	if invariant.Enabled {
		r.checkPersist(m.Entries)
	}
	if !r.storage.joining {
		d.commit = max(d.commit, m.GetCommit()) // it is saved with the next write
	}
	if !r.storage.joining && (m.Snapshot != nil || len(m.Entries) > 0 || d.term != r.term || d.vote != r.vote) {
		d.term, d.vote = r.term, r.vote
		d.append(m.Entries)
		d.prefetch(m.Entries)
		if r.lead != nil && len(m.Entries) > 0 {
			r.links.lane(r.id).appends.sent(r.now, d.last)
		}
		if size := entryBytes(m.Entries); size > 2*r.cfg.Limits.Entry {
			r.slowUntil = max(r.slowUntil, r.now+r.timeout(r.disk.db)+r.cfg.Travel.Time(size))
		}
		if fsync, n := r.fsyncs.request(), len(r.unsynced); n == 0 || r.unsynced[n-1].fsync != fsync {
			r.unsynced = append(r.unsynced, heldResponses{fsync: fsync})
		}
	}
	for _, response := range m.Responses {
		if n := len(r.unsynced); n == 0 || response.GetType() == pb.MsgStorageAppendResp {
			r.deliver(response)
		} else {
			r.unsynced[n-1].add(response)
		}
	}
}

// checkPersist asserts that storing entries and the hard state takes back nothing that this replica has promised. A
// second vote could give a term two leaders, and a committed entry may have been acknowledged to a client.
func (r *replica) checkPersist(entries []*pb.Entry) {
	d := r.disk
	if r.storage.joining {
		invariant.Check(len(entries) == 0, "a new replica gets a snapshot before any entry")
		return
	}
	invariant.Check(r.term >= d.term, "a replica's term never decreases")
	invariant.Check(r.term > d.term || d.vote == 0 || r.vote == d.vote, "a replica votes once in a term")
	if len(entries) > 0 {
		invariant.Check(entries[0].GetIndex() > d.commit, "a committed entry is never replaced")
		invariant.Check(entries[0].GetIndex() <= d.last+1, "the log has no gap")
	}
}

// releaseSynced delivers the responses whose fsync has ended.
//
// Invariant: no vote or acknowledgement counts before it is on disk, not even the leader's own. A power failure could
// otherwise remove a committed entry from a majority.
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
		r.links.timeAnswer(m)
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
	if r.stalled {
		return
	}
	r.applier.catchingUp = r.catchingUp()
	for _, e := range m.Entries {
		// The store cannot undo a write, so it gets none that another leader could replace.
		if invariant.Enabled {
			invariant.Check(e.GetIndex() <= r.disk.commit, "only committed entries are applied")
		}
		own := r.takeProposal(e)
		if e.GetType() == pb.EntryConfChangeV2 {
			r.failure = applyChange(r.node, &r.disk.state, e)
			if r.lead != nil {
				r.lead.cancelRounds()
			}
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
//
// Invariant: only an index and a term together identify an entry, because a later leader may fill the same index.
func (r *replica) takeProposal(e *pb.Entry) *proposal {
	for len(r.proposals) > 0 {
		p := r.proposals[0]
		if p.index > e.GetIndex() && p.term >= e.GetTerm() {
			break
		}
		r.proposals = slices.Delete(r.proposals, 0, 1)
		if p.index == e.GetIndex() && p.term == e.GetTerm() {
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
		if r.runner.Uses != nil {
			r.runner.Uses.Set(r.disk.ref([]byte(u.key)), u.use)
		}
	}
	r.effects.Events = append(r.effects.Events, p.events...)
	for _, x := range p.requests {
		r.release(x, p.index)
	}
}
