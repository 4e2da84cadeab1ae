package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// scanJob scans a partition for the highest sequence numbers of some actors in the rows' vectors.
type scanJob struct {
	from      ring.NodeID
	span      ring.Span // of its connection
	partition ring.Partition
	ids       []uint64
	high      []causal.Dot // one per surveyed actor, in the order of ids
	walk      Walk         // nil until the scan starts
}

// onActor handles a survey request by queueing a scan for the actor.
func (m *Retirer) onActor(from ring.NodeID, msg *wire.Message) {
	if m.ring == nil || int(msg.Partition) >= m.ring.Q {
		return
	}
	answer := wire.Message{Kind: wire.MsgActorKnown, ID: msg.ID, Partition: msg.Partition, ActorID: msg.ActorID}
	rep := m.replicaOf(msg.Partition)
	if rep != nil && (rep.ActorID == msg.ActorID || rep.Partial()) || m.ring.Epoch != msg.Digest ||
		!m.roll.matches(msg.Repair.Boots) {
		answer.Flags = wire.FlagRefused
		m.send(from, answer)
		return
	}
	if !slices.ContainsFunc(msg.Repair.Boots, func(b wire.Boot) bool { return b.Incarnation == msg.ActorID }) {
		m.fenced = append(m.fenced, msg.ActorID)
	} // otherwise the actor's process is still running and only took a new actor ID, so none of its dots are lost
	if m.hasUnstored(msg.Partition) {
		answer.Flags, answer.Clock = wire.FlagShared, &causal.Clock{}
		m.send(from, answer)
		return
	}
	j := m.jobOf(from, msg.Span, msg.Partition)
	j.ids, j.high = append(j.ids, msg.ID), append(j.high, causal.Dot{Actor: msg.ActorID})
}

// jobOf returns the scan that a peer's request joins: one for the same partition that has not started. A peer runs one
// survey at a time on each connection, so its other scans are dropped.
func (m *Retirer) jobOf(from ring.NodeID, span ring.Span, p ring.Partition) *scanJob {
	for _, j := range m.jobs {
		if j.from == from && j.partition == p && j.walk == nil && len(j.ids) < m.cfg.Actors {
			return j
		}
	}
	m.jobs = slices.DeleteFunc(m.jobs, func(j *scanJob) bool { return j.from == from && j.span == span })
	j := &scanJob{from: from, span: span, partition: p}
	m.jobs = append(m.jobs, j)
	return j
}

// scansForItself reports whether this node has yet to answer its own survey.
func (m *Retirer) scansForItself() bool {
	return slices.ContainsFunc(m.jobs, func(j *scanJob) bool { return j.from == m.cfg.Self })
}

// runScans continues the scans and answers those that finish.
func (m *Retirer) runScans() {
	for left := m.cfg.Rows; left > 0 && len(m.jobs) > 0; {
		j := m.jobs[0]
		rep := m.store.Replica(j.partition)
		done := rep == nil
		if !done {
			if j.walk == nil {
				j.walk = m.store.Walk(j.partition, false)
			}
			done = j.walk.Next(left, func(_ ring.Slot, _ []byte, row causal.Row, _ error) {
				left--
				j.see(row.Vector)
			})
			if !done {
				return
			}
		}
		m.jobs = slices.Delete(m.jobs, 0, 1)
		m.answer(j, rep)
		left--
	}
}

func (j *scanJob) see(v causal.Vector) {
	for i := range j.high {
		h := &j.high[i]
		h.Seq = max(h.Seq, v.Of(h.Actor))
	}
}

// answer reads the clock after the scan, so that it includes dots that arrived in the meantime.
func (m *Retirer) answer(j *scanJob, rep *causal.Replica) {
	if rep != nil {
		j.see(rep.Watermark)
	}
	for i, h := range j.high {
		answer := wire.Message{
			Kind: wire.MsgActorKnown, ID: j.ids[i], Partition: j.partition, ActorID: h.Actor, Clock: &causal.Clock{},
		}
		if rep != nil {
			dots := rep.Clock.Only(h.Actor)
			answer.Clock, answer.Digest = &dots, max(h.Seq, dots.Max(h.Actor), rep.Flushed.Max(h.Actor))
		}
		m.send(j.from, answer)
	}
}
