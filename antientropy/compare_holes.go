package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// A store that has removed a corrupt block does not know which keys the block held. Every key in that hole that it has
// no row of is unreadable, until the hole is closed. A refill is an exchange that fetches those rows, tombstones
// included. The hole may be closed after refills from one owner without holes, or from all other owners. Each of them
// must have processed all that this replica had when the hole opened: a key that they lack was then never written, or
// its deletion was garbage-collected.

// Holes is the part of a store that knows of holes. A generation identifies all holes of the store.
type Holes interface {
	// Open returns the partitions that wait for a refill, in order.
	Open() (ps []ring.Partition, generation uint64)
	// Intact reports whether a walk of the partition skips no row.
	Intact(p ring.Partition) bool
	// Close durably makes the keys without a row absent. It fails if a hole has opened since that generation.
	Close(p ring.Partition, generation uint64) error
}

// refill is the state of the repair of one partition's holes.
type refill struct {
	partition  ring.Partition
	generation uint64
	had        causal.Clock  // the replica's clock, when the holes were open already
	done       []ring.NodeID // the owners that have no row that is unreadable here
	turn       int           // counts the attempts, so that the owners take turns
	tries      int           // consecutive attempts without progress
	due        int64
}

// refillEvery is the number of ms between two attempts at a refill that makes no progress. It doubles up to maxTries
// times.
const refillEvery = 250

// Refills tracks the partitions of a Comparer that have holes.
type Refills struct {
	// Holes must be set, along with Comparer.DurableAt, if the store can have any.
	Holes Holes

	list     []*refill
	givenUp  []ring.Partition
	doubtful []ring.Partition
}

// update brings the refills in line with the store's holes. owned returns a replica that may be refilled, or nil.
func (x *Refills) update(now int64, owned func(ring.Partition) *causal.Replica) {
	if x.Holes == nil {
		return
	}
	open, generation := x.Holes.Open()
	x.list = slices.DeleteFunc(x.list, func(f *refill) bool {
		return f.generation != generation || !slices.Contains(open, f.partition) || owned(f.partition) == nil
	})
	for _, p := range open {
		if rep := owned(p); rep != nil && x.of(p) == nil {
			x.list = append(x.list, &refill{partition: p, generation: generation, had: rep.Clock.Clone(), due: now})
		}
	}
}

// of returns the refill of a partition, or nil.
func (x *Refills) of(p ring.Partition) *refill {
	if i := slices.IndexFunc(x.list, func(f *refill) bool { return f.partition == p }); i >= 0 {
		return x.list[i]
	}
	return nil
}

// close closes the holes of a refill, and reports whether it could.
func (x *Refills) close(f *refill) bool {
	if x.Holes.Close(f.partition, f.generation) != nil {
		return false
	}
	x.list = slices.DeleteFunc(x.list, func(other *refill) bool { return other == f })
	return true
}

// closeAndReport is close after a refill or rescue. doubtful says that no source was both intact and up to date, so
// that keys may be lost.
func (x *Refills) closeAndReport(f *refill, doubtful bool) bool {
	closed := x.close(f)
	if closed && doubtful {
		x.doubtful = append(x.doubtful, f.partition)
	}
	return closed
}

// intact reports whether a walk of the partition skips no row.
func (x *Refills) intact(p ring.Partition) bool { return x.Holes == nil || x.Holes.Intact(p) }

// giveUp closes the holes of partition p, or of all if p < 0, as far as no other owner has rows to offer because all
// are lost. The keys in those holes are lost.
func (x *Refills) giveUp(p int, alone func(ring.Partition) bool) {
	for _, f := range slices.Clone(x.list) {
		if (p < 0 || f.partition == ring.Partition(p)) && alone(f.partition) && x.close(f) {
			x.givenUp = append(x.givenUp, f.partition)
		}
	}
}

// TakeGivenUp returns and clears the partitions whose holes giveUp has closed.
func (x *Refills) TakeGivenUp() []ring.Partition {
	ps := x.givenUp
	x.givenUp = nil
	return ps
}

// TakeDoubtful returns and clears the partitions whose holes were closed without an intact, up-to-date source.
func (x *Refills) TakeDoubtful() []ring.Partition {
	ps := x.doubtful
	x.doubtful = nil
	return ps
}

// tickRefills starts the next due refill, unless an exchange is running.
func (m *Comparer) tickRefills(now int64) {
	m.Refills.update(now, func(p ring.Partition) *causal.Replica {
		if m.replicaOf(p) == nil || m.isRetired(p) {
			return nil
		}
		return m.store.Replica(p)
	})
	for _, f := range m.Refills.list {
		if m.active != nil || now < f.due || m.store.Full() {
			continue
		}
		sources := slices.DeleteFunc(slices.Clone(m.ring.OwnersOf(f.partition)), func(id ring.NodeID) bool {
			theirs := m.DurableAt(f.partition, id)
			return !m.up[id] || slices.Contains(f.done, id) || theirs == nil || !theirs.Covers(&f.had)
		})
		if len(sources) == 0 {
			f.due = now + refillEvery
			continue
		}
		f.turn++
		m.active = newExchange(f.partition, sources[f.turn%len(sources)], now+m.drift)
		m.active.refill, m.active.peerIntact = f, true
		m.ask(now)
		return
	}
}

// endRefill handles the end of an exchange. answered says that the peer has answered all of its requests.
func (m *Comparer) endRefill(now int64, x *exchange, answered bool) {
	f, rep := x.refill, m.replicaOf(x.partition)
	f.due, f.tries = now+refillEvery<<f.tries, min(f.tries+1, maxTries)
	if x.repaired > 0 {
		f.due, f.tries = now, 0
	}
	if !answered || x.incomplete || rep == nil || !slices.Contains(m.Refills.list, f) {
		return
	}
	m.adoptWatermark(x, rep)
	f.done, f.due = append(f.done, x.peer), now
	waits := slices.ContainsFunc(m.ring.OwnersOf(f.partition), func(id ring.NodeID) bool {
		return id != m.cfg.Self && !m.ring.Lost(id) && !slices.Contains(f.done, id)
	})
	if (x.peerIntact || !waits) && !m.Refills.closeAndReport(f, !x.peerIntact) {
		f.done, f.due = nil, now+refillEvery
	}
}
