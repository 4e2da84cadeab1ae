package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica with a corrupt row or a hole is no source of a full sync, and is normally repaired only from an owner that
// has caught up with it. If all other owners are in a full sync, each side would wait for the other forever. A rescue
// breaks that cycle. It asks those owners for their clocks, which no client's write changes during a full sync, and
// takes the unreadable rows from one that has merged the others, so that its clock covers theirs. Writes and deletions
// that no other owner has are then lost.

// rescue is the state of one attempt. A blocked full sync keeps asking, so a failed attempt is simply dropped.
type rescue struct {
	partition ring.Partition
	keys      []wire.KeyDigest // corrupt rows outside the holes
	owners    []ring.NodeID    // all others that are not lost
	clocks    []causal.Clock   // of the first owners, as far as they have answered
}

// choosing reports whether the rescue still lacks the clock of an owner.
func (r *rescue) choosing() bool { return len(r.clocks) < len(r.owners) }

// sources returns the owners that have processed all that the others have.
func (r *rescue) sources() (owners []ring.NodeID) {
	var all causal.Clock
	for i := range r.clocks {
		all.Union(&r.clocks[i])
	}
	for i := range r.clocks {
		if r.clocks[i].Covers(&all) {
			owners = append(owners, r.owners[i])
		}
	}
	return owners
}

// syncingOwners returns the other owners that are not lost, provided that all of them are in a full sync.
func (m *Comparer) syncingOwners(p ring.Partition) (owners []ring.NodeID) {
	for _, id := range m.ring.OwnersOf(p) {
		if id == m.cfg.Self || m.ring.Lost(id) {
			continue
		}
		if m.PeerSyncing == nil || !m.PeerSyncing(p, id) {
			return nil
		}
		owners = append(owners, id)
	}
	return owners
}

// Rescue records that a peer's full sync from this node is blocked by the corrupt rows of these keys, or by holes. It
// queues a rescue if all other owners are in a full sync.
func (m *Comparer) Rescue(p ring.Partition, keys []wire.KeyDigest) {
	running := m.active != nil && m.active.rescue != nil && m.active.partition == p
	queued := slices.ContainsFunc(m.rescues, func(r *rescue) bool { return r.partition == p })
	if running || queued || m.replicaOf(p) == nil || len(m.syncingOwners(p)) == 0 {
		return
	}
	m.rescues = append(m.rescues, &rescue{partition: p, keys: keys[:min(len(keys), m.cfg.MaxRepairs)]})
}

// tickRescues starts the next rescue, unless an exchange is running.
func (m *Comparer) tickRescues(now int64) {
	if m.active != nil || len(m.rescues) == 0 || m.store.Full() {
		return
	}
	r := m.rescues[0]
	m.rescues = slices.Delete(m.rescues, 0, 1)
	r.owners = m.syncingOwners(r.partition)
	m.continueRescue(now, r)
}

// continueRescue asks the next owner for its clock, or else begins to fetch the rows.
func (m *Comparer) continueRescue(now int64, r *rescue) {
	m.active = nil
	p := r.partition
	if len(r.owners) == 0 || m.ring.Position(p, m.cfg.Self) < 0 || !slices.Equal(r.owners, m.syncingOwners(p)) {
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
	sources, f := r.sources(), m.Refills.of(p)
	if f != nil {
		f.rescues++
	}
	if len(sources) == 0 {
		return
	}
	m.rescueTurns[p]++ // one of the sources may be corrupt too
	x := newExchange(p, sources[m.rescueTurns[p]%len(sources)], now+m.drift)
	x.rescue, x.fetch, x.refill, x.peerIntact = r, r.keys, f, true
	if f == nil {
		x.split = nil // there is no hole to search
	}
	m.active = x
	m.ask(now)
}

// onOwnerClock takes the answer to a request of continueRescue.
func (m *Comparer) onOwnerClock(now int64, r *rescue, clock *causal.Clock) {
	r.clocks = append(r.clocks, clock.Clone())
	m.continueRescue(now, r)
}
