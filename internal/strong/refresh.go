package strong

import (
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica with an unreadable row has lost none of its log or its votes, so it need not leave its group, which two
// voters could not afford. It refreshes its rows instead: it stalls, that is, stops applying entries, and asks an
// intact replica for a snapshot. It goes on storing entries and voting meanwhile. It then applies its own log from the
// snapshot's index on.

// askRowsEvery is the number of ms between two requests for a refresh.
const askRowsEvery = 1000

// errStuck is the failure of a replica that cannot apply an entry before it is refreshed.
var errStuck = errors.New("an entry changes an unreadable row")

// mayRefresh reports whether other replicas exist that could refresh this one.
func (d *disk) mayRefresh() bool {
	return d.ring.Level() >= ring.Level4 && slices.ContainsFunc(d.state.members, func(m member) bool {
		return m.id != d.replica && d.state.votes(m.id)
	})
}

// rowSources returns the connected nodes whose replicas have not reported an unreadable row.
func (r *replica) rowSources() (nodes []ring.NodeID) {
	for _, m := range r.disk.state.members {
		if a := r.advertOf(m.node, r.disk.db); a != nil && a.replica == m.id && a.fit {
			nodes = append(nodes, m.node)
		}
	}
	return nodes
}

// tickRefresh stalls a damaged replica while it can be refreshed. A leader that can still apply entries hands over
// first.
func (r *replica) tickRefresh() {
	d := r.disk
	var sources []ring.NodeID
	if d.damaged && !r.storage.joining && d.mayRefresh() && (r.lead == nil || r.stalled) && !r.health.DiskFull {
		sources = r.rowSources()
	}
	switch {
	case len(sources) == 0 && r.stalled && !d.stuck:
		r.restart()
	case len(sources) > 0 && r.receiver.from == 0 && r.now >= r.askRowsAt:
		r.stalled, r.askRowsAt = true, r.now+askRowsEvery
		message := appendNumbers(newMessage(msgWantRows, d.db, r.links.generation, 0), r.id, d.state.index)
		r.send(sources[r.jitter(int64(len(sources)))], message)
	}
}

// onWantRows sends the applied rows to a stalled replica, unless that has applied more.
func (r *replica) onWantRows(to member, applied uint64) {
	if !r.storage.joining && !r.disk.damaged && r.disk.state.nodeOf(to.id) == to.node && r.disk.state.index >= applied {
		r.sendRows(to, &pb.Message{Type: pb.MsgSnap.Enum(), To: new(to.id)}) // without a term, it is not for Raft
	}
}

// refresh takes the rows that the receiver has stored, if the log leads on from them. Otherwise it asks again later.
func (r *replica) refresh() {
	d, s := r.disk, r.receiver.state
	if !r.stalled || s.index < d.state.index || s.index > d.last || d.termOf(s.index) != s.term {
		return
	}
	d.store.Together(func() {
		for index := d.state.index + 1; index <= s.index; index++ {
			d.logged(index).entry = nil
		}
		d.secondRows, d.filling, d.damaged, d.stuck = !d.secondRows, false, false, false
		d.state, d.commit = s, max(d.commit, s.index)
		d.save()
	})
	r.effects.Unsettled |= ring.OneDatabase(d.db)
	r.stats.SnapshotsReceived++
	r.notify(Notice{DB: d.db, Text: "replaced this node's corrupt rows with those of another replica"})
	r.restart()
}

// restart starts Raft again from the disk, so that it offers the entries that are not applied.
func (r *replica) restart() {
	r.stop()
	*r = *newReplica(r.disk, false)
	r.stalled = r.disk.stuck
	r.unsynced = []heldResponses{{fsync: r.fsyncs.request()}} // Raft takes all that is stored for durable
	r.touch(r.disk.db)
}

// OnCorrupt reports that the store has found an unreadable row in a partition, or has a hole in it. The row may have
// been replaced since, so a replica that cannot be refreshed waits until a command meets it.
func (m *Machine) OnCorrupt(p ring.Partition) {
	for _, g := range m.groups {
		switch {
		case g == nil || !g.disk.exists:
		case p == g.disk.rows() && g.disk.mayRefresh():
			g.disk.damaged = true
		case p == g.disk.logPartition() && !m.env.health.DiskFull:
			g.disk.storeAgain()
		}
	}
}

// storeAgain writes the header and the unapplied entries from memory. An applied entry is not needed: see
// storage.Entries.
func (d *disk) storeAgain() {
	d.store.Together(func() {
		for index := d.state.index + 1; index <= d.last; index++ {
			if e := d.logged(index).entry; e != nil {
				d.write(entryKey(index), appendEntry(nil, e))
			}
		}
		d.save()
	})
}

// CheckHeaders returns an error if the header of a stored replica is corrupt. Such a replica would be deleted. q is the
// number of partitions for merging databases.
func CheckHeaders(look func(wire.Ref) (causal.Row, error), q int) error {
	for db := range ring.Databases {
		if _, err := look(wire.Ref{Partition: logPartition(q, db), Key: headerKey}); err != nil {
			return fmt.Errorf("the state of strong database %d: %w", db, err)
		}
	}
	return nil
}

// UseHoles sets the function that makes the keys in a partition's holes absent, and reports whether it could. A
// recovery gives those keys up.
func (m *Machine) UseHoles(closeHoles func(ring.Partition) bool) { m.env.closeHoles = closeHoles }
