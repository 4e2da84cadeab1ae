package strong

import (
	"bytes"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// lane is a leader's way to one replica, which may be its own. It times the replica's answers, and holds the messages
// that wait while the majority does not need them: see thrift.go.
type lane struct {
	to      uint64
	offered uint64 // the last index of Raft's latest append

	appends     stopwatch // numbered by their last index
	heartbeats  stopwatch // numbered by counting
	lastContext []byte    // of the newest heartbeat

	deferred  bool        // messages may wait for the next tick
	batch     *pb.Message // the waiting appends, joined
	joined    int         // their number
	bytes     int         // of their entries
	heartbeat *pb.Message // the newest waiting one, which confirms all earlier reads too
	released  int         // entries in the last batch, until the replica has answered all appends
}

// maxJoined bounds the appends in a batch, well below the number that Raft allows in flight.
const maxJoined = 16

func (x *lane) waiting() bool { return x.batch != nil || x.heartbeat != nil }

// join adds an append of the given size to the batch, if it continues that and both fit maxBytes. An append without
// entries, which brings the commit index, starts no batch.
func (x *lane) join(m *pb.Message, size, maxBytes int) bool {
	switch {
	case x.joined == maxJoined || x.bytes+size > maxBytes:
		return false
	case x.batch == nil && len(m.Entries) > 0:
		x.batch = m
		m.Entries = slices.Clip(m.Entries) // the array is Raft's
	case x.batch != nil && m.GetIndex() == lastIndexOf(x.batch):
		x.batch.Entries = append(x.batch.Entries, m.Entries...)
		x.batch.Commit = m.Commit
	default:
		return false
	}
	x.joined++
	x.bytes += size
	return true
}

// takeBatch returns the waiting appends as one, or nil, and the size of their entries.
func (x *lane) takeBatch() (m *pb.Message, size int) {
	m, size = x.batch, x.bytes
	if m != nil {
		x.released = len(m.Entries)
	}
	x.batch, x.joined, x.bytes = nil, 0, 0
	return m, size
}

// heldBack returns how many entries the replica lacks only because they were deferred.
func (x *lane) heldBack() uint64 { return uint64(x.released + len(x.batch.GetEntries())) }

// sent notes a message that leaves now.
func (x *lane) sent(now int64, m *pb.Message) {
	switch {
	case len(m.Entries) > 0:
		x.appends.sent(now, lastIndexOf(m))
	case m.GetType() == pb.MsgHeartbeat:
		x.heartbeats.sent(now, x.heartbeats.newest.number+1)
		x.lastContext = m.Context
	}
}

// answered notes a message of the replica.
func (x *lane) answered(now int64, m *pb.Message) {
	switch kind := m.GetType(); {
	case kind == pb.MsgAppResp && !m.GetReject():
		x.appends.answered(now, m.GetIndex())
		if !x.appends.running() {
			x.released = 0
		}
	case kind == pb.MsgHeartbeatResp && bytes.Equal(m.Context, x.lastContext):
		x.heartbeats.answered(now, x.heartbeats.newest.number)
	case kind == pb.MsgHeartbeatResp:
		x.heartbeats.answered(now, x.heartbeats.timed.number)
	}
}
