package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// An unreadable row is normally repaired only from an owner that has all of its writes. If the row held the last copy
// of a write, no owner can get that far, and their syncs from this replica never complete. A rescue breaks that cycle:
//
//  1. If there are holes, it compares the partition with each other owner, to learn the keys in them.
//  2. It asks each of those owners for its clock.
//  3. It fetches each row from an owner that lacks no write to it that another has. A row that this source cannot
//     read comes from the best of the remaining owners, and so on. Writes that no owner can read are lost.
//
// A hint or a retired replica may still deliver such a write, so all members must have been connected for a while.

// rescue is the state of one attempt. A blocked sync keeps asking, so a failed attempt is simply dropped.
type rescue struct {
	partition ring.Partition
	due       int64
	owners    []ring.NodeID // all others that are not lost
	answered  int           // how many of them step 2 is done with

	// wanted is a stack of the rows that no source has answered for. The last entry collects those that the current
	// exchange finds in the holes, or that its source refuses.
	wanted []wanted
	found  map[string]bool // all keys that were ever wanted

	holes      *refill       // nil if there are none
	compared   int           // how many of the owners step 1 is done with
	intact     []ring.NodeID // those of them whose scans skipped no row
	incomplete bool          // the holes must stay open, because some keys were left out
	lossless   bool          // an intact owner has all that the holes held
}

func (r *rescue) last() *wanted { return &r.wanted[len(r.wanted)-1] }

// listing reports whether the rescue is in step 1.
func (r *rescue) listing() bool { return r.holes != nil && r.compared < len(r.owners) }

// choosing reports whether the rescue is in step 2.
func (r *rescue) choosing() bool { return !r.listing() && r.answered < len(r.owners) }

// Rescue records that a peer's sync from this node is blocked by the unreadable rows of these keys, or by holes. They
// are rescued if they are still unreadable after CompareConfig.Retry.
func (m *Comparer) Rescue(now int64, p ring.Partition, keys []wire.KeyDigest) {
	running := m.active != nil && m.active.rescue != nil && m.active.partition == p
	queued := slices.ContainsFunc(m.rescues, func(r *rescue) bool { return r.partition == p })
	if running || queued || m.replicaOf(p) == nil || !m.allConnected() {
		return
	}
	keys = slices.Clone(keys[:min(len(keys), m.cfg.MaxRepairs)])
	m.rescues = append(m.rescues, &rescue{
		partition: p, due: now + m.cfg.Retry, wanted: []wanted{{keys: keys}}, found: map[string]bool{},
	})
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
	p, w := r.partition, r.last()
	w.keys = slices.DeleteFunc(w.keys, func(d wire.KeyDigest) bool {
		_, err := m.cfg.HeavyFrom.Read(m.store.Look(d.In(p)))
		return err == nil
	})
	for _, d := range w.keys {
		r.found[string(d.Key)] = true
	}
	r.holes = m.Refills.of(p)
	r.owners = slices.DeleteFunc(slices.Clone(m.ring.OwnersOf(p)), func(id ring.NodeID) bool {
		return id == m.cfg.Self || m.ring.Lost(id)
	})
	if len(r.owners) > 0 && !m.isRetired(p) && (len(w.keys) > 0 || r.holes != nil) {
		m.continueRescue(now, r)
	}
}

// continueRescue begins the next exchange of a rescue, or ends it.
func (m *Comparer) continueRescue(now int64, r *rescue) {
	m.active = nil
	p := r.partition
	switch {
	case m.replicaOf(p) == nil || r.holes != m.Refills.of(p):
	case r.listing():
		x := newExchange(p, r.owners[r.compared], now+m.drift)
		x.rescue, x.refill, x.found, x.peerIntact = r, r.holes, r.found, true
		m.active = x
		m.ask(now)
	case r.choosing():
		m.nextID++
		m.active = &exchange{
			partition: p, peer: r.owners[r.answered], rescue: r, id: m.nextID, deadline: now + m.cfg.Timeout,
		}
		m.send(m.active.peer, wire.Message{
			Kind: wire.MsgFetch, ID: m.nextID, Partition: p, Flags: wire.FlagLearner, Compare: &wire.Compare{},
		})
	case m.fetchWanted(now, r):
	case r.holes != nil && !r.incomplete:
		m.Refills.closeAndReport(r.holes, !r.lossless)
	}
}

// fetchWanted requests some of the wanted rows from their best source, and reports whether any were left.
func (m *Comparer) fetchWanted(now int64, r *rescue) bool {
	for len(r.wanted) > 0 {
		w := *r.last()
		r.wanted = r.wanted[:len(r.wanted)-1]
		if len(w.keys) == 0 {
			continue
		}
		i, best, rest := m.chooseSource(r.partition, w)
		if len(best) == 0 {
			r.incomplete = true
			continue
		}
		others := slices.Concat(w.sources[:i], w.sources[i+1:])
		r.wanted = append(r.wanted, wanted{rest, w.sources}, wanted{nil, others})
		m.active = &exchange{partition: r.partition, peer: w.sources[i].id, rescue: r, at: now + m.drift, fetch: best}
		m.ask(now)
		return true
	}
	return false
}

// onOwnerClock takes the answer to a request of step 2.
func (m *Comparer) onOwnerClock(now int64, x *exchange, clock *causal.Clock) {
	r, w := x.rescue, x.rescue.last()
	r.answered++
	w.sources = append(w.sources, source{x.peer, clock.Clone()})
	if slices.Contains(r.intact, x.peer) && clock.Covers(&r.holes.had) {
		r.lossless = true
	}
	m.continueRescue(now, r)
}

// onRescueRefused leaves a row that the source cannot read to the next one. After the last, the row is given up.
func (m *Comparer) onRescueRefused(now int64, rep *causal.Replica, d wire.KeyDigest) {
	if w := m.active.rescue.last(); len(w.sources) > 0 {
		w.keys = append(w.keys, d)
		return
	}
	m.repair(now, rep, &wire.KeyRow{Slot: d.Slot, Key: d.Key}, &rep.Clock, false, nil)
}

// finishRescueExchange handles the end of an exchange of step 1 or 3.
func (m *Comparer) finishRescueExchange(now int64, x *exchange) {
	r := x.rescue
	r.incomplete = r.incomplete || x.incomplete
	if x.refill != nil {
		r.compared++
		if x.peerIntact {
			r.intact = append(r.intact, x.peer)
		}
		// A peer's watermark is the only trace of the deletions that it has collected.
		m.adoptWatermark(x, m.replicaOf(x.partition))
	}
	m.continueRescue(now, r)
}
