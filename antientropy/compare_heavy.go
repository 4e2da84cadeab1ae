package antientropy

import (
	"cmp"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// Hashing or restoring a collection reads all its elements. For a heavy one a job does that, while the scan or the
// exchange waits.

// ownerIsAhead reports whether an exchange is that of a retired replica with an owner that has taken writes since. It
// then compares heavy collections by their keys alone. Both sides would otherwise hash and fetch every busy collection
// in each exchange, which stalls the clients and restores nothing: see settled.
func (m *Comparer) ownerIsAhead(x *exchange) bool {
	return x.of != nil && x.of.retired && m.ahead(x.partition, x.peer) > 0
}

// awaitsOwner reports whether the owner's durable clock is too old to show that it is ahead. An exchange that meets a
// heavy collection is then put off. That ends after Retry, because a corrupt row may hold the owner back.
func (m *Comparer) awaitsOwner(now int64, x *exchange) bool {
	if x.of == nil || !x.of.retired || m.DurableAt == nil || now >= x.of.since+m.cfg.Retry || m.ownerIsAhead(x) {
		return false
	}
	theirs := m.DurableAt(x.partition, x.peer)
	return theirs == nil || !theirs.Covers(&m.store.Replica(x.partition).Clock)
}

// presumesNewer reports whether a key that differs counts as written since this replica retired, and is not fetched. It
// is a heavy collection on only one side, or the owner runs a release that hashes the elements anyway.
func (h *hashing) presumesNewer(ours, theirs wire.KeyDigest) bool {
	heavy := keyDigest(ours.Key)
	return h.heavyByKey && theirs.Digest != 0 && (ours.Digest == heavy || theirs.Digest == heavy)
}

// hashHeavy starts the job that hashes the next heavy row of a scan.
func (m *Comparer) hashHeavy(h *hashing, rep *causal.Replica) {
	if h.waiting || h.done || len(h.heavy) == 0 || m.Jobs.Full() {
		return
	}
	d := h.heavy[0]
	row, err := m.cfg.HeavyFrom.Read(m.store.Look(d.In(h.partition)))
	row, rep, h.waiting = causal.Keep(row), rep.Snapshot(), true
	m.Jobs.Add(wire.Job{
		Peer: h.peer,
		Run:  func() { d.Digest = h.fingerprint(rep, d.Key, row) },
		Done: func(_ int64, failed error) bool {
			err := cmp.Or(err, failed)
			h.add(d.Slot, d.Key, d.Digest, err)
			if err != nil {
				m.Stats.Unreadable++
			}
			h.heavy, h.waiting = h.heavy[1:], false
			return false
		},
	})
}

// restoreHeavy leaves fetched rows to a job if some are heavy, and reports whether it did. The memory of such a message
// outlasts the tick: see member.Arrivals.
func (m *Comparer) restoreHeavy(now int64, fetched *wire.Message) bool {
	x, msg := m.active, *fetched
	rep := m.replicaOf(x.partition)
	if rep == nil || !msg.HasLargeRow() {
		return false
	}
	settled, snapshot := m.settled(x.partition, rep, msg.Clock), rep.Snapshot()
	var list []*restoration
	planned := map[string]*restoration{}
	for i := range msg.Rows {
		if r := &msg.Rows[i]; r.Row.Large() && settled(r.Key) {
			row, err := m.cfg.HeavyFrom.Read(m.store.Look(r.In(x.partition)))
			list = append(list, m.restoration(now, snapshot, r, causal.Keep(row), err, msg.Clock))
			planned[string(r.Key)] = list[len(list)-1]
		}
	}
	if len(list) == 0 {
		return false
	}
	x.id = 0 // a duplicate of the answer is ignored
	m.Jobs.Add(wire.Job{
		Peer: x.peer,
		Run: func() {
			for _, r := range list {
				r.compute()
				if r.Changed && !r.Row.NeedsBurial() {
					r.Row = r.Row.ToLarge(1)
				}
				r.fresh = causal.ClockOf(r.Fresh)
			}
		},
		Done: func(now int64, err error) bool {
			if m.active == x && err != nil { // the next exchange finds the local row unreadable
				m.abandon(now)
			} else if m.active == x {
				m.mergeFetched(now, &msg, planned)
			}
			return false
		},
	})
	return true
}
