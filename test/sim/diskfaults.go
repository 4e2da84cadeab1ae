package sim

import (
	"fmt"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/ring"
)

// This file holds the faults after which a replica needs a full sync: a lost disk, a disk that is restored from a
// backup, and a log that is trimmed before other owners have its entries.

// diskFault destroys a disk or restores its backup, if mayLose allows that.
func (w *World) diskFault(n *node) bool {
	if !n.up {
		return false
	}
	if w.cfg.disks && (!w.cfg.backups || w.rand.percent(50)) {
		return w.loseDisk(n)
	}
	return w.cfg.backups && w.restore(n)
}

// loseDisk stops a machine and destroys its disk, including its identity. A new node with the same name and addresses
// asks a member to replace the old one.
func (w *World) loseDisk(n *node) bool {
	left := newState(w.cfg.q)
	if !w.canReplace(n) || !w.oracle.mayLose(n, left) || w.oracle.onlyFlush(n, left) {
		w.stats.refused++
		return false
	}
	w.oracle.loses(n, left)
	w.stats.disks++
	w.trace("DISK of node %d is lost", n.index)
	w.stop(n, left)
	w.renewIdentity(n)
	if w.cfg.moves > 0 && w.rand.percent(60) { // no node replaces it; the operator declares it lost
		n.disk.replaces = false
		n.member.Name = fmt.Sprintf("n%d-%d", n.index, w.stats.disks)
	}
	return true
}

func (w *World) renewIdentity(n *node) {
	n.id = ring.NodeID(w.rand.uint64() | 1)
	n.member.ID = n.id
	n.disk, n.backup, n.delivered, n.drained = w.newDisk(n.index), nil, nil, nil
	n.disk.replaces = true
}

// canReplace reports whether the other members can still decide a map: no other node waits to be replaced, and a
// majority of the newest map's members has that map, not counting this node. Larger losses need a forced map.
func (w *World) canReplace(n *node) bool {
	m, have := w.newest(), 0
	for _, x := range m.Members {
		if w.byID(x.ID) < 0 {
			return false
		}
	}
	for _, x := range w.nodes {
		if _, listed := m.Member(x.id); !listed &&
			(w.cfg.moves == 0 || x.disk.replaces && x.disk.ring == nil || x == n) {
			return false
		}
		if x != n && x.disk.ring != nil && x.disk.ring.Epoch == m.Epoch {
			have++
		}
	}
	return have > len(m.Members)/2
}

// onlyFlush reports whether only this node has a flush, and would lose it. The vectors of its rows may already have
// removed the flushed versions from some owners. Without the flush, only a comparison finds that the rest still hold
// them.
func (o *oracle) onlyFlush(at *node, left state) bool {
	return o.w.cfg.compares == 0 && slices.ContainsFunc(o.allFlushes, func(f *fact) bool {
		return o.takenFrom(at, left, f) && !o.existsElsewhere(at, f)
	})
}

// mapWith returns the map that a member proposes for a new node, or nil if it does not admit the node yet. A
// replacement waits until this member sees that the old node is gone.
func (w *World) mapWith(at, n *node) (*ring.Map, error) {
	if !n.disk.replaces {
		return at.disk.ring.WithMember(n.member)
	}
	old, ok := member.Namesake(at.disk.ring, n.member)
	found := member.Probe{Vacant: true} // the newcomer answers at that address
	if !ok || at.Roster.CheckGone(old, found) != nil {
		return nil, nil
	}
	return at.Roster.Successor(at.now(), at.Map(), member.JoinRequest{Member: n.member}, found)
}

// copyDisk takes a backup of some disk.
func (w *World) copyDisk() {
	if w.healing {
		return
	}
	w.push(event{at: w.now + int64(w.rand.between(100, 1500)), kind: evBackup})
	n := w.nodes[w.rand.below(len(w.nodes))]
	n.backup = n.disk.synced.clone()
	w.trace("BACKUP of node %d", n.index)
}

// restore rolls a disk's replicas back to its backup. The map and the acceptor's promises are stored elsewhere. The
// operator declares the restore, so the next boot assumes that acknowledged writes may be lost.
func (w *World) restore(n *node) bool {
	if n.backup == nil || !w.oracle.mayLose(n, n.backup) || w.oracle.onlyFlush(n, n.backup) {
		w.stats.refused++
		return false
	}
	left := n.backup.clone()
	w.oracle.loses(n, left)
	w.stats.restored++
	n.delivered = maps.Clone(left.hints())
	maps.DeleteFunc(n.delivered, func(key string, _ causal.Row) bool { return !n.disk.live.hints()[key].Empty() })
	n.drained = map[int]causal.Clock{}
	for p, r := range left[:w.cfg.q] {
		if r != nil && n.disk.live[p] == nil {
			n.drained[p] = r.Clock.Clone()
		}
	}
	w.trace("RESTORED backup of node %d", n.index)
	w.stop(n, left)
	n.lostTail = true
	return true
}

// trim simulates a log at its cap: a node drops entries that others may lack.
func (w *World) trim() {
	if w.healing {
		return
	}
	w.push(event{at: w.now + int64(w.rand.between(100, 3000)), kind: evTrim})
	n := w.nodes[w.rand.below(len(w.nodes))]
	p := ring.Partition(w.rand.below(w.cfg.q))
	if r := n.disk.live[p]; n.up && r != nil {
		w.trimAt(n, p, func(causal.Actor) bool { return w.rand.percent(70) })
	}
}

// trimAt trims up to the bases of the replica's own clock, for some of the actors.
func (w *World) trimAt(n *node, p ring.Partition, some func(causal.Actor) bool) {
	var to causal.Vector
	clock := &n.disk.live[p].Clock
	for e := range clock.Entries() {
		if e.Base > 0 && some(e.Actor) {
			to = to.With(causal.Dot{Actor: e.Actor, Seq: e.Base})
		}
	}
	w.stats.trims++
	w.trace("TRIM of node %d partition %d: %s", n.index, p, w.oracle.names(causal.Row{Vector: to}))
	n.disk.do(change{kind: changeTrim, partition: p, watermark: to})
	n.disk.endTick()
}
