package handoff

import (
	"errors"
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// onRequest answers with the next range of a replica, whatever its state. The clock, GC watermark and flushes are
// captured together, before the first row is read.
func (m *FullSyncer) onRequest(now int64, from ring.NodeID, msg *wire.Message) {
	answer := wire.Message{
		Kind: wire.MsgFullSynced, Flags: wire.FlagRefused, ID: msg.ID, Digest: msg.Digest, Partition: msg.Partition,
		Repair: &wire.Repair{},
	}
	if rep := m.replicaOf(msg.Partition); rep == nil && m.ring != nil {
		answer.Flags |= wire.FlagNoReplica
	} else if rep != nil && m.buildAnswer(now, rep, msg, &answer, m.inflow.Room(from, msg.Partition, &rep.Clock)) {
		answer.Flags &^= wire.FlagRefused
	}
	m.out = append(m.out, wire.Out{To: from, Msg: answer})
}

func (m *FullSyncer) replicaOf(p ring.Partition) *causal.Replica {
	if m.ring == nil || int(p) >= m.ring.Q {
		return nil
	}
	return m.store.Replica(p)
}

// buildAnswer adds a range to answer and reports whether all of it was readable. A range with a gap would make the
// requester drop rows that are still intact there. For room, see antientropy.Inflow.Room.
func (m *FullSyncer) buildAnswer(now int64, rep *causal.Replica, msg, answer *wire.Message, room int) bool {
	p := msg.Partition
	clock, flushed := rep.Clock.Clone(), rep.Flushed.Clone()
	answer.ActorID, answer.Clock, answer.Repair.Flushed, answer.Watermark = rep.ActorID, &clock, &flushed, rep.Watermark
	var corrupt []wire.KeyDigest
	var heavy []int // rows that are looked up afterwards, because those of Range cannot be kept without a copy
	add := func(slot ring.Slot, key []byte, row causal.Row, err error) {
		if row, err = m.cfg.HeavyFrom.Read(row, err); err != nil {
			corrupt = append(corrupt, wire.KeyDigest{Slot: slot, Key: slices.Clone(key)})
		}
		if row.Large() {
			heavy, row = append(heavy, len(answer.Rows)), causal.Row{}
		}
		answer.Rows = append(answer.Rows, wire.KeyRow{Slot: slot, Key: slices.Clone(key), Row: causal.Keep(row)})
	}
	after := wire.Ref{Partition: p, Slot: msg.Slot, Key: msg.Key}
	done, err := m.store.Range(p, msg.Digest == 0, after, m.cfg.MaxRows, m.cfg.MaxBytes, add)
	if n := len(answer.Rows); err == nil && !done && 0 < n && n < room {
		done, err = m.store.Range(p, false, answer.Rows[n-1].In(p), room-n, antientropy.MaxInflowBytes, add)
	}
	for _, i := range heavy {
		if r := &answer.Rows[i]; err == nil {
			r.Row, err = m.store.Look(r.In(p))
		}
	}
	if (len(corrupt) > 0 || errors.Is(err, causal.ErrHole)) && m.OnCorruptRows != nil {
		m.OnCorruptRows(now, p, corrupt)
	}
	if err != nil || len(corrupt) > 0 {
		m.Stats.Unreadable++
		answer.Rows, answer.Entries = nil, nil
		return false
	}
	if !done && len(answer.Rows) == 0 {
		return true // the store is still preparing the scan
	}
	if msg.Digest == 0 && !rep.Flushed.IsZero() {
		if err := m.flushes(p, answer); err != nil {
			m.Stats.Unreadable++
			answer.Rows, answer.Entries = nil, nil
			return false
		}
	}
	if done {
		answer.Flags |= wire.FlagComplete
	}
	if !rep.Partial() && m.syncer.InSync(p) {
		answer.Flags |= wire.FlagInSync
	}
	m.Stats.Served += uint64(len(answer.Rows))
	return true
}

// flushes adds the log's flush entries to answer. Flushed already holds the dots that they dropped, but other owners
// must be able to sync the entries from the new replica. There are few, since each is trimmed once all owners have it.
func (m *FullSyncer) flushes(p ring.Partition, answer *wire.Message) error {
	return m.store.Log(p, &noDots, func(e wire.LogEntry) bool {
		if e.Dropped != nil {
			answer.Entries = append(answer.Entries, e)
		}
		return true
	})
}

var noDots causal.Clock
