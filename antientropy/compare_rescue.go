package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// An unreadable row is normally repaired only from an owner that has all of its writes. If the row held the last copy
// of a write, no owner can get that far, and their syncs from this replica never complete. A rescue breaks that cycle.
// It takes the rows from an owner that has as much of this replica's clock as all other owners together. The rows that
// this source cannot read come from the best of the remaining owners. Writes that no owner can read are then lost.
//
// A hint or a retired replica may still deliver such a write, so all members must have been connected for a while.

// rescue is the state of one attempt. A blocked sync keeps asking, so a failed attempt is simply dropped.
type rescue struct {
	partition ring.Partition
	due       int64
	keys      []wire.KeyDigest // the unreadable rows that are known by name, and that no source has supplied yet
	had       causal.Clock     // the replica's clock when the attempt began
	owners    []ring.NodeID    // all others that are not lost and have not been a source yet
	clocks    []causal.Clock   // of the first owners, as far as they have answered
	doubtful  bool             // a source was behind the holes, or could not read all of its rows
}

// choosing reports whether the rescue still lacks the clock of an owner.
func (r *rescue) choosing() bool { return len(r.clocks) < len(r.owners) }

// takeSource removes and returns an owner that lacks no write of this replica that another has, or 0. Later writes do
// not matter, because an unreadable row accepts none.
func (r *rescue) takeSource() (source ring.NodeID, clock causal.Clock) {
	var all causal.Clock
	for i := range r.clocks {
		all.Union(&r.clocks[i])
	}
	obtainable := all.Common(&r.had)
	i := slices.IndexFunc(r.clocks, func(c causal.Clock) bool { return c.Covers(&obtainable) })
	if i < 0 {
		return 0, clock
	}
	source, clock = r.owners[i], r.clocks[i]
	r.owners, r.clocks = slices.Delete(r.owners, i, i+1), slices.Delete(r.clocks, i, i+1)
	return source, clock
}

// Rescue records that a peer's sync from this node is blocked by the unreadable rows of these keys, or by holes. They
// are rescued if they are still unreadable after CompareConfig.Retry.
func (m *Comparer) Rescue(now int64, p ring.Partition, keys []wire.KeyDigest) {
	queued := slices.ContainsFunc(m.rescues, func(r *rescue) bool { return r.partition == p })
	if queued || m.replicaOf(p) == nil || !m.allConnected() {
		return
	}
	keys = keys[:min(len(keys), m.cfg.MaxRepairs)]
	m.rescues = append(m.rescues, &rescue{partition: p, due: now + m.cfg.Retry, keys: keys})
}

// allConnected reports whether every other member is connected or lost.
func (m *Comparer) allConnected() bool {
	return !slices.ContainsFunc(m.ring.Members, func(x ring.Member) bool {
		return x.ID != m.cfg.Self && !m.up[x.ID] && !m.ring.Lost(x.ID)
	})
}

// tickRescues starts the next due rescue, unless an exchange is running.
func (m *Comparer) tickRescues(now int64) {
	if m.active != nil || len(m.rescues) == 0 || now < m.rescues[0].due || m.store.Full() {
		return
	}
	r := m.rescues[0]
	m.rescues = slices.Delete(m.rescues, 0, 1)
	p, rep := r.partition, m.replicaOf(r.partition)
	if rep == nil || m.isRetired(p) {
		return
	}
	r.keys = slices.DeleteFunc(r.keys, func(d wire.KeyDigest) bool {
		_, err := m.cfg.HeavyFrom.Read(m.store.Look(d.In(p)))
		return err == nil
	})
	r.had = rep.Clock.Clone()
	r.owners = slices.DeleteFunc(slices.Clone(m.ring.OwnersOf(p)), func(id ring.NodeID) bool {
		return id == m.cfg.Self || m.ring.Lost(id)
	})
	m.continueRescue(now, r)
}

// continueRescue asks the next owner for its clock, or else begins to fetch the rows from the next source.
func (m *Comparer) continueRescue(now int64, r *rescue) {
	m.active = nil
	p, f := r.partition, m.Refills.of(r.partition)
	if len(r.keys) == 0 && f == nil {
		return
	}
	if r.choosing() {
		m.nextID++
		m.active = &exchange{
			partition: p, peer: r.owners[len(r.clocks)], rescue: r, id: m.nextID, deadline: now + m.cfg.Timeout,
		}
		m.send(m.active.peer, wire.Message{
			Kind: wire.MsgFetch, ID: m.nextID, Partition: p, Flags: wire.FlagLearner, Compare: &wire.Compare{},
		})
		return
	}
	source, clock := r.takeSource()
	if source == 0 {
		return
	}
	x := newExchange(p, source, now+m.drift)
	x.rescue, x.fetch, x.refill, x.peerIntact = r, r.keys, f, true
	r.keys = nil
	if f == nil {
		x.split = nil // there is no hole to search
	} else if !clock.Covers(&f.had) {
		r.doubtful = true
	}
	m.active = x
	m.ask(now)
}

// onOwnerClock takes the answer to a request of continueRescue.
func (m *Comparer) onOwnerClock(now int64, r *rescue, clock *causal.Clock) {
	r.clocks = append(r.clocks, clock.Clone())
	m.continueRescue(now, r)
}

// finishRescue handles the end of the exchange with one source. It closes the holes if that source was intact or the
// last one, and turns to the next source for what is left.
func (m *Comparer) finishRescue(now int64, x *exchange) {
	r, rep := x.rescue, m.replicaOf(x.partition)
	if x.incomplete || rep == nil || x.refill != m.Refills.of(x.partition) {
		return
	}
	if f := x.refill; f != nil {
		m.adoptWatermark(x, rep)
		r.doubtful = r.doubtful || !x.peerIntact
		if x.peerIntact || len(r.owners) == 0 {
			m.Refills.closeAndReport(f, r.doubtful)
			return
		}
	}
	m.continueRescue(now, r)
}
