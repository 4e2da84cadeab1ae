package antientropy

import (
	"errors"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// job is a peer's request that requires a scan.
type job struct {
	from ring.NodeID
	span ring.Span // of its connection
	id   uint64
	*hashing
}

// suspicion lists keys whose rows may be lost here, judging by a peer's request.
type suspicion struct {
	partition ring.Partition
	peer      ring.NodeID
	keys      []wire.KeyDigest
	learner   bool // the peer is a learner: see OnCorruptRows
}

const maxSuspicions = 16 // in messages; this node's own comparisons find any excess

// isRetired reports whether this node holds a complete replica of a partition that it is no longer assigned.
func (m *Comparer) isRetired(p ring.Partition) bool {
	rep := m.store.Replica(p)
	return rep != nil && rep.Learner >= causal.LearnerReady && !m.ring.Assigned(p, m.cfg.Self)
}

// replicaOf returns the replica of a partition that this node owns or used to own. It returns nil if there is none or
// it is in a full sync, during which it takes no part in comparisons.
func (m *Comparer) replicaOf(p ring.Partition) *causal.Replica {
	if m.ring == nil || int(p) >= m.ring.Q {
		return nil
	}
	if m.isRetired(p) {
		return m.store.Replica(p)
	}
	if m.ring.Position(p, m.cfg.Self) < 0 {
		return nil
	}
	if rep := m.store.Replica(p); rep != nil && !rep.Syncing {
		return rep
	}
	return nil
}

// replicaFor returns the replica that answers a request, or nil. A last resort also accepts a partial one.
func (m *Comparer) replicaFor(request *wire.Message) *causal.Replica {
	if request.Has(wire.FlagLearner) {
		return m.store.Replica(request.Partition)
	}
	return m.replicaOf(request.Partition)
}

// onHashRequest starts the scan that a request needs. A peer has one request open on each connection.
func (m *Comparer) onHashRequest(from ring.NodeID, msg *wire.Message) {
	sum := msg.Kind == wire.MsgSums
	if !valid(msg.Compare.Leaves, sum) || m.ring == nil || int(msg.Partition) >= m.ring.Q {
		return
	}
	rep := m.replicaFor(msg)
	opens := sum && msg.Compare.Leaves[0].Depth == 0
	if rep == nil || opens && m.putsOff(from, msg.Partition) {
		m.refuseScan(from, msg.ID, msg.Partition)
		return
	}
	m.jobs = slices.DeleteFunc(m.jobs, func(j job) bool { return j.from == from && j.span == msg.Span })
	leaves := slices.Clone(msg.Compare.Leaves)
	slices.SortFunc(leaves, compareLeaves)
	h := m.hashing(from, msg.Partition, sum, false, leaves, msg.Compare.At, msg.Watermark.Join(rep.Watermark))
	h.tombstones, h.heavyByKey = msg.Has(wire.FlagTombstones), msg.Has(wire.FlagHeavyByKey)
	m.jobs = append(m.jobs, job{from: from, span: msg.Span, id: msg.ID, hashing: h})
}

// putsOff reports whether a retired replica must begin its next exchange later. It is deleted after retiredExchanges,
// so each must find this node done with the keys that the previous one has named, and with room for more. On a full
// disk this node fetches nothing, and holds nobody up.
func (m *Comparer) putsOff(peer ring.NodeID, p ring.Partition) bool {
	if m.ring.Position(p, peer) >= 0 || m.store.Full() {
		return false
	}
	x := m.active
	fetching := x != nil && x.of == nil && x.partition == p && x.peer == peer
	named := func(h suspicion) bool { return h.partition == p && h.peer == peer }
	return fetching || len(m.suspicions) >= maxSuspicions || slices.ContainsFunc(m.suspicions, named)
}

// refuseScan answers a request that this node does not scan for. No request may go unanswered: the peer runs one
// exchange at a time, and would compare nothing until its timeout.
func (m *Comparer) refuseScan(to ring.NodeID, id uint64, p ring.Partition) {
	m.send(to, wire.Message{
		Kind: wire.MsgHashed, ID: id, Partition: p, Flags: wire.FlagRefused, Compare: &wire.Compare{},
	})
}

func compareLeaves(a, b wire.Leaf) int {
	if a.Slot != b.Slot {
		return int(a.Slot) - int(b.Slot)
	}
	if a.Prefix < b.Prefix {
		return -1
	}
	return 1
}

func (m *Comparer) answer(j *job) {
	msg := wire.Message{
		Kind: wire.MsgHashed, ID: j.id, Partition: j.partition, Watermark: j.watermark,
		Compare: &wire.Compare{Digests: j.digests()},
	}
	if !j.overflow {
		msg.Flags = wire.FlagComplete
	}
	if j.tombstones && j.intact {
		msg.Flags |= wire.FlagIntact
	}
	m.send(j.from, msg)
}

// onFetch answers with as many of the requested rows as fit, and with the clock from before they were read. An
// unreadable row ends the answer; if it is the first, the request is refused. Without a replica, no row is sent.
func (m *Comparer) onFetch(now int64, from ring.NodeID, msg *wire.Message) {
	if m.ring == nil || int(msg.Partition) >= m.ring.Q {
		return
	}
	rep := m.replicaFor(msg)
	if rep == nil { // an owner may ask a retired replica that has just been deleted
		m.send(from, wire.Message{Kind: wire.MsgFetched, ID: msg.ID, Partition: msg.Partition, Clock: &causal.Clock{}})
		return
	}
	clock := rep.Clock.Clone() // before the first row is read
	answer := wire.Message{Kind: wire.MsgFetched, ID: msg.ID, Partition: msg.Partition, Clock: &clock}
	var suspect []wire.KeyDigest
	for i, bytes := 0, 0; i < len(msg.Compare.Digests) && (bytes < m.cfg.MaxBytes || i == 0); i++ {
		d := &msg.Compare.Digests[i]
		row, err := m.cfg.HeavyFrom.Read(m.store.Look(d.In(msg.Partition)))
		if err != nil && i > 0 {
			break // the peer requests it again, as the first key
		}
		if err != nil && msg.Has(wire.FlagLearner) && !errors.Is(err, causal.ErrUnreadable) {
			break // the row may be intact, so a last resort must not pass it over
		}
		key := slices.Clone(d.Key)
		if err != nil {
			m.Stats.Unreadable++
			answer.Flags, answer.Rows = wire.FlagRefused, []wire.KeyRow{{Slot: d.Slot, Key: key}}
			// A sole owner starts no comparisons, so this request is its only chance to learn that a retired replica
			// has no such row.
			if d.Digest != 0 || len(m.ring.OwnersOf(msg.Partition)) == 1 {
				suspect = append(suspect, wire.KeyDigest{Slot: d.Slot, Key: key})
			}
			break
		}
		answer.Rows = append(answer.Rows, wire.KeyRow{Slot: d.Slot, Key: key, Row: row})
		bytes += row.Size() + len(key)
		mine := max(1, ^d.Digest) // a heavy row is not hashed again: it differed a moment ago
		if !row.Large() {
			mine = Fingerprint(rep, key, row, now+m.drift, rep.Watermark)
		}
		if d.Digest != 0 && mine != d.Digest {
			suspect = append(suspect, wire.KeyDigest{Slot: d.Slot, Key: key, Digest: mine})
		}
	}
	if len(rep.Watermark) > 0 { // MsgFetched has no room for it: see adoptWatermark
		m.send(from, wire.Message{
			Kind: wire.MsgHashed, ID: msg.ID, Partition: msg.Partition, Watermark: rep.Watermark,
			Compare: &wire.Compare{},
		})
	}
	m.send(from, answer)
	if msg.Has(wire.FlagShared) && len(suspect) > 0 && len(m.suspicions) < maxSuspicions {
		m.suspicions = append(m.suspicions, suspicion{partition: msg.Partition, peer: from, keys: suspect})
	}
}
