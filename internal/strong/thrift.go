package strong

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/ring"
)

// A leader is thrifty: it sends entries and read rounds at once only to the followers that its majority needs. The
// others get them with the next tick, as one message, and so wake up and fsync far less often. To Raft that is a slow
// network, so no guarantee depends on the choice.
//
// Invariant: messages wait only while a majority keeps the pace without them. The leader looks again whenever something
// happens, and when an answer is overdue: see Machine.WakeAt.

// blockingLingers is the time, in ms, after a peer's blocking command for which its follower is not deferred.
const blockingLingers = 10_000

// WakeAt returns when the driver must run a tick, even if nothing else happens; 0: it need not. It is valid after
// Flush.
func (m *Machine) WakeAt() (at int64) {
	for _, due := range &m.env.wakeAt {
		at = earlier(at, due)
	}
	return at
}

// earlier returns the earlier of two times, of which 0 means never.
func earlier(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// findLane returns nil if the leader has sent a replica nothing on the current connection.
func (l *links) findLane(to uint64) *lane {
	for _, x := range l.lanes {
		if x.to == to {
			return x
		}
	}
	return nil
}

func (l *links) lane(to uint64) *lane {
	x := l.findLane(to)
	if x == nil {
		x = &lane{to: to}
		l.lanes = append(l.lanes, x)
	}
	return x
}

// withhold takes an append or a heartbeat that may wait. Otherwise it sends what must precede the message. The periodic
// heartbeats, which have no context, never wait.
func (l *links) withhold(m *pb.Message, size int) (taken bool) {
	x := l.lane(m.GetTo())
	if m.GetType() == pb.MsgHeartbeat {
		x.heartbeat = nil
		if x.deferred && len(m.Context) > 0 {
			x.heartbeat = m
		}
		return x.heartbeat != nil
	}
	x.offered = lastIndexOf(m)
	if x.deferred && x.join(m, size, l.cfg.Limits.Chunk) {
		return true
	}
	l.release(x)
	return false
}

// release sends the messages that wait in a lane.
func (l *links) release(x *lane) {
	if m, size := x.takeBatch(); m != nil {
		l.stats.Deferred += uint64(len(m.Entries))
		l.sendAppend(m, size)
	}
	if m := x.heartbeat; m != nil {
		x.heartbeat = nil
		l.emit(m, 0)
	}
}

// deferNone sends all that waits, and lets nothing wait from now on.
func (l *links) deferNone() {
	for _, x := range l.lanes {
		x.deferred = false
		l.release(x)
	}
}

// heldBack returns how many entries a replica lacks only because they were deferred.
func (l *links) heldBack(id uint64) uint64 {
	if x := l.findLane(id); x != nil {
		return x.heldBack()
	}
	return 0
}

// economize chooses the followers whose messages wait, and sends those of the others. It returns when the choice must
// be made again, or 0. The voters must not be changing.
func (l *links) economize() (wakeAt int64) {
	var few [8]*lane
	voters, majority := l.candidates(few[:0]), len(l.disk.state.conf.Voters)/2+1
	if len(voters) < majority {
		l.deferNone()
		return 0
	}
	appends := paceOf(voters, majority, func(x *lane) int64 { return x.appends.smoothed })
	heartbeats := paceOf(voters, majority, func(x *lane) int64 { return x.heartbeats.smoothed })
	prompt := slices.DeleteFunc(voters, func(x *lane) bool {
		behind := x.to != l.self && x.offered < l.disk.last
		return behind || !x.appends.keeps(l.now, appends) || !x.heartbeats.keeps(l.now, heartbeats)
	})
	if len(prompt) < majority {
		l.deferNone()
		return 0
	}
	needed := prompt[:majority]
	for _, x := range l.lanes {
		x.deferred = !slices.Contains(needed, x) && l.mayDefer(x.to)
		if !x.deferred {
			l.release(x)
		}
	}
	if !slices.ContainsFunc(l.lanes, (*lane).waiting) {
		return 0
	}
	for _, x := range needed {
		if x.appends.running() {
			wakeAt = earlier(wakeAt, x.appends.overdueAt(appends))
		}
		if x.heartbeats.running() {
			wakeAt = earlier(wakeAt, x.heartbeats.overdueAt(heartbeats))
		}
	}
	return wakeAt
}

// candidates appends the lanes of the voters that a majority may consist of: the leader's, and then those of the fit
// followers in the order in which they would campaign. So the first to campaign has the whole log, and wins.
func (l *links) candidates(list []*lane) []*lane {
	list = append(list, l.lane(l.self))
	for _, owner := range l.owners(l.disk.db) {
		a := l.advertOf(owner, l.disk.db)
		if a != nil && a.fit && l.disk.state.votes(a.replica) && l.responds(a.replica) {
			list = append(list, l.lane(a.replica))
		}
	}
	return list
}

// paceOf returns the time of the slowest among the fastest majority.
func paceOf(voters []*lane, majority int, timeOf func(*lane) int64) pace {
	var few [8]int64
	times := few[:0]
	for _, x := range voters {
		times = append(times, timeOf(x))
	}
	slices.Sort(times)
	return pace(times[majority-1])
}

// mayDefer reports whether nothing waits for a replica's log. A learner must catch up to be promoted.
func (l *links) mayDefer(id uint64) bool {
	return id != l.self && l.disk.state.votes(id) && !l.clientsWait(l.nodeOf(id))
}

// clientsWait reports whether a peer has clients that learn of writes from its own replica: those that cache keys, and
// those that are blocked.
func (l *links) clientsWait(node ring.NodeID) bool {
	at, connected := l.findPeer(node)
	return connected && l.now < l.peers[at].blockingUntil[l.disk.db] || l.caches(node, l.disk.db)
}
