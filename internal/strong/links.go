package strong

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"shoal/ring"
)

// links carries a replica's Raft messages, and knows which other replicas respond.
type links struct {
	*env
	disk       *disk
	self       uint64
	generation uint64
	contacts   []contact     // the replicas that were heard on the current connections; one for each node
	notices    []*pb.Message // postponed: see postpone
	pacers     []pacer
	lanes      []*lane // of a leader
}

type contact struct {
	member
	heardAt int64
}

func (l *links) heard(id uint64, node ring.NodeID) {
	c := contact{member{id, node}, l.now}
	if i := slices.IndexFunc(l.contacts, func(c contact) bool { return c.node == node }); i >= 0 {
		l.contacts[i] = c
	} else {
		l.contacts = append(l.contacts, c)
	}
}

func (l *links) down(node ring.NodeID) {
	l.lanes = slices.DeleteFunc(l.lanes, func(x *lane) bool { return l.nodeOf(x.to) == node })
	l.pacers = slices.DeleteFunc(l.pacers, func(p pacer) bool { return l.nodeOf(p.to) == node })
	l.contacts = slices.DeleteFunc(l.contacts, func(c contact) bool { return c.node == node })
}

// nodeOf returns the node of a replica, or 0. A replica that is behind may hear of one that it has not applied yet.
func (l *links) nodeOf(id uint64) ring.NodeID {
	for _, c := range l.contacts {
		if c.id == id {
			return c.node
		}
	}
	if id == l.self {
		return l.cfg.Self
	}
	return l.disk.state.nodeOf(id)
}

func (l *links) responds(id uint64) bool {
	silence := l.times(l.disk.db).silence
	return id == l.self ||
		slices.ContainsFunc(l.contacts, func(c contact) bool { return c.id == id && l.now-c.heardAt < silence })
}

// majorityResponds is true for an empty list of voters.
func (l *links) majorityResponds(voters []uint64) bool {
	n := 0
	for _, id := range voters {
		n += int(bit(l.responds(id)))
	}
	return len(voters) == 0 || n > len(voters)/2
}

func marshal(b []byte, m proto.Message) []byte {
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		panic(err) // Raft's messages have no field that can be invalid
	}
	return b
}

func (l *links) transmit(m *pb.Message) {
	switch size := entryBytes(m.Entries); m.GetType() {
	case pb.MsgApp:
		l.dropNotice(m.GetTo())
		if !l.withhold(m, size) {
			l.sendAppend(m, size)
		}
	case pb.MsgHeartbeat:
		if !l.withhold(m, size) {
			l.emit(m, size)
		}
	default:
		l.emit(m, size)
	}
}

// sendAppend sends an append whose entries have the given size, as soon as it cannot overtake another.
func (l *links) sendAppend(m *pb.Message, size int) {
	if l.pace(m, size) {
		l.emit(m, size)
	}
}

func (l *links) emit(m *pb.Message, size int) {
	if x := l.findLane(m.GetTo()); x != nil {
		x.sent(l.now, m)
	}
	l.send(l.nodeOf(m.GetTo()), marshal(newMessage(msgRaft, l.disk.db, l.generation, size+entryOverhead), m))
}

// postpone keeps an append without entries until the next tick. Under load the next entry replaces it, which halves the
// messages.
func (l *links) postpone(m *pb.Message) {
	l.dropNotice(m.GetTo())
	l.notices = append(l.notices, m)
}

func (l *links) dropNotice(to uint64) {
	l.notices = slices.DeleteFunc(l.notices, func(m *pb.Message) bool { return m.GetTo() == to })
}

// tick sends what has waited long enough.
func (l *links) tick() {
	for i := range l.pacers {
		l.follow(&l.pacers[i].transit, l.nodeOf(l.pacers[i].to))
	}
	l.endPacing(func(p *pacer) bool { return l.now >= p.transit.until })
	l.sendNotices(func(ring.NodeID) bool { return true })
	for _, x := range l.lanes {
		l.release(x)
	}
}

// waiting reports whether the next tick has messages to send.
func (l *links) waiting() bool {
	return len(l.notices) > 0 || slices.ContainsFunc(l.lanes, (*lane).waiting)
}

// timeAnswer notes a message of the current term from another replica, or from this one's disk.
func (l *links) timeAnswer(m *pb.Message) {
	if x := l.findLane(m.GetFrom()); x != nil {
		x.answered(l.now, m)
	}
}

// sendNotices sends the postponed appends for some nodes.
func (l *links) sendNotices(wanted func(ring.NodeID) bool) {
	for i := 0; i < len(l.notices); {
		if m := l.notices[i]; wanted(l.nodeOf(m.GetTo())) {
			l.transmit(m) // it leaves the list
		} else {
			i++
		}
	}
}
