package strong

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// A replica on a full disk stores no entries while the others are a majority. If they are not, the leader refuses
// writes, and the full replicas still store the few entries that reads depend on: those in flight, the first of a term,
// and expirations.

// reserveBytes bounds the entries that a replica stores while its disk is full.
const reserveBytes = 1 << 20

// StoredBytes estimates what a replica logs for the Blob of a wire.MsgStrong.
func StoredBytes(message []byte) int {
	switch {
	case len(message) == 0:
	case kind(message[0]) == msgRaft: // as entries, and again as rows
		return 2 * len(message)
	case kind(message[0]) == msgChunk:
		return len(message)
	}
	return 0
}

// lacksRoom reports whether full disks keep the connected voters from being a majority.
func (d *disk) lacksRoom() bool {
	full, able := 0, 0
	for _, m := range d.state.members {
		switch a := d.advertOf(m.node, d.db); {
		case !d.state.votes(m.id):
		case m.id == d.replica && d.health.DiskFull, a != nil && a.replica == m.id && a.full:
			full++
		case m.id == d.replica, a != nil && a.replica == m.id:
			able++
		}
	}
	return full > 0 && able <= len(d.state.conf.Voters)/2
}

// anyFull is a cheap check that is true whenever lacksRoom is.
func (d *disk) anyFull() bool {
	return d.health.DiskFull || slices.ContainsFunc(d.peers, func(p *peer) bool { return p.adverts[d.db].full })
}

// refusesWrites reports whether a leader has too little disk space in its group for the writes of clients.
func (d *disk) refusesWrites() bool { return d.anyFull() && (d.health.DiskFull || d.lacksRoom()) }

// hasRoomFor reports whether the replica may store entries, and charges them to its reserve if the disk is full.
func (r *replica) hasRoomFor(entries []*pb.Entry) bool {
	if !r.health.DiskFull {
		r.reserveUsed = 0
		return true
	}
	bytes := 0
	for _, e := range entries {
		if e.GetIndex() > r.disk.last || e.GetTerm() > r.disk.termOf(r.disk.last) {
			bytes += len(e.Data)
		}
	}
	if r.storage.joining || !r.disk.lacksRoom() || r.reserveUsed+bytes > reserveBytes && bytes > 0 {
		return false
	}
	r.reserveUsed += bytes
	return true
}

// replaceFullReplica has a full follower delete its replica if a new one would fit better. It cannot skip to the
// deletions in the log, and has no room for a snapshot beside its rows. Its node then rejoins as after the loss of its
// disk, so the other voters must be a majority that has all of its log.
func (s *steward) replaceFullReplica() {
	d := s.disk
	if !d.anyFull() || !d.state.confirmed || !s.settled() {
		return
	}
	own := uint64(s.store.Bytes(d.rows()))
	for _, m := range d.state.members {
		a := s.advertOf(m.node, d.db)
		if a == nil || !a.full || a.replica != m.id || a.bytes < uint64(s.cfg.Limits.Chunk) {
			continue
		}
		needsSnapshot, others := false, 0
		s.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
			if id == m.id {
				needsSnapshot = p.Next <= d.base || p.State == tracker.StateSnapshot
			} else if peer := s.advertOf(d.state.nodeOf(id), d.db); p.Match >= d.state.index &&
				(id == s.links.self && !s.health.DiskFull || peer != nil && !peer.full && s.links.responds(id)) {
				others++
			}
		})
		fits := own <= a.bytes-a.bytes/8 || needsSnapshot && own <= a.bytes+a.bytes/16
		if fits && others > len(d.state.conf.Voters)/2 {
			s.send(m.node, appendNumbers(newMessage(msgDismiss, d.db, a.generation, 0), d.state.index, m.id))
			return
		}
	}
}

// NoticeReplaced is the text of the Notice that a full node has deleted its replica.
const NoticeReplaced = "the disk is full: this node's replica is deleted, and will be copied from the leader again"

// onReplace deletes the replica at the request of replaceFullReplica. The other voters have the log up to index.
func (g *group) onReplace(index, replica uint64) {
	if r := g.live(); r != nil && r.id == replica && r.lead == nil && g.health.DiskFull && g.disk.last <= index {
		g.discard()
		g.warn(g.disk.db, NoticeReplaced)
	}
}
