package strong

import (
	"errors"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/binread"
	"shoal/internal/causal"
	"shoal/ring"
)

// This file connects a replica's Raft node to the senders and the receiver of snapshots.

// startTransfer sends the applied rows in place of Raft's snapshot message.
func (r *replica) startTransfer(m *pb.Message) {
	if r.lead != nil && r.lead.term == m.GetTerm() {
		r.sendRows(member{m.GetTo(), r.links.nodeOf(m.GetTo())}, m)
	}
}

// sendRows starts a transfer of the applied rows, unless one to that replica is running.
func (r *replica) sendRows(to member, m *pb.Message) {
	if slices.ContainsFunc(r.senders, func(s *sender) bool { return s.to == to }) {
		return
	}
	if r.disk.stuck {
		r.node.ReportSnapshot(to.id, raft.SnapshotFailure)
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
		s.close()
		if r.lead != nil {
			r.node.ReportSnapshot(s.to.id, status)
		}
		r.disk.damaged = r.disk.damaged || errors.Is(s.err, causal.ErrUnreadable)
		return true
	})
}

// onChunk stores a chunk of a snapshot, and uses the snapshot after the last.
func (r *replica) onChunk(from ring.NodeID, body *binread.Reader) {
	m := r.receiver.take(from, r.id, body)
	if m == nil {
		return
	}
	r.advance()
	switch {
	case r.receiver.message != m: // the replica has restarted
	case m.GetTerm() == 0:
		r.refresh()
	default:
		r.step(from, m)
		r.advance()
	}
	r.receiver.abort() // if it was not used
}
