package strong

import (
	"bytes"
	"errors"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Raft assumes that no disk goes back in time, and never compares a leader's log with committed entries. If a node has
// not noticed its rollback, only the messages of other replicas can reveal it.

var errRolledBack = errors.New("the leader remembers entries that its log no longer has")

// ErrDiverged ends the notice of a replica that has committed entries which the leader lacks.
var ErrDiverged = errors.New("acknowledged writes are lost: the leader lacks committed entries, because a node has " +
	"started on an earlier state of its disk without --restored")

// findRollback returns an error if a message from the current leader proves that a replica has lost state. This one
// must then stop. If it has diverged, Raft would answer with its commit index, which the leader takes for a match.
func (s *storage) findRollback(m *pb.Message) error {
	if _, last := s.bounds(); m.GetType() == pb.MsgHeartbeat && m.GetCommit() > last {
		return errRolledBack
	}
	if !s.joining && s.disk.contradicts(m) {
		return ErrDiverged
	}
	return nil
}

// contradicts reports whether a leader's message differs from the committed entries.
func (d *disk) contradicts(m *pb.Message) bool {
	switch m.GetType() {
	case pb.MsgApp:
		return d.contradictsTerm(m.GetIndex(), m.GetLogTerm()) || slices.ContainsFunc(m.Entries, d.contradictsEntry)
	case pb.MsgSnap:
		at := m.GetSnapshot().GetMetadata()
		return d.contradictsTerm(at.GetIndex(), at.GetTerm())
	}
	return false
}

// contradictsTerm reports whether the entry of an index is committed, and certainly has another term.
func (d *disk) contradictsTerm(index, term uint64) bool {
	if index < d.base {
		return term > d.baseTerm
	}
	return d.isCommitted(index) && term != d.termOf(index)
}

// contradictsEntry reports whether another entry is committed at the index of e. It compares the data too, because a
// node that has forgotten its vote can give a term a second leader.
func (d *disk) contradictsEntry(e *pb.Entry) bool {
	index := e.GetIndex()
	if d.contradictsTerm(index, e.GetTerm()) {
		return true
	}
	if index <= d.base || !d.isCommitted(index) {
		return false
	}
	own, err := d.readEntry(index)
	return err == nil && !bytes.Equal(own.Data, e.Data)
}

func (d *disk) isCommitted(index uint64) bool { return index <= max(d.commit, d.state.index) }

// acknowledgesUnknown reports whether an answer to a leader names an entry beyond its log. The sender has diverged
// where no append has shown it yet, and must not count for the entries that are to come.
func (d *disk) acknowledgesUnknown(m *pb.Message) bool {
	return m.GetType() == pb.MsgAppResp && !m.GetReject() && m.GetIndex() > d.last
}
