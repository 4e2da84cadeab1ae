package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A replica on a full disk cannot catch up, yet only what it has missed can make room. So it skims the answers: it
// stores the flushes and the rows that shrink its own, as if they were copies in any order. It asks as if it had the
// rest too, to get past it, and therefore adopts no clock.

// skimming is the state of a sync that skips what it has no room for.
type skimming struct {
	skipped causal.Clock // dots that were listed, and perhaps not stored
	claims  bool         // the open request includes them
	removed bool         // something was stored since skipped was empty
}

// maxRemoval bounds the size of a row or delta that is stored on a full disk. The log takes all of it.
const maxRemoval = 1 << 20

// request returns the clock for a new request.
func (s *skimming) request(own *causal.Clock, full bool) causal.Clock {
	if !full {
		*s = skimming{}
	}
	clock := own.Clone()
	if s.claims = !s.skipped.IsZero(); s.claims {
		clock.Union(&s.skipped)
	}
	return clock
}

// skimmer handles the answers on a full disk.
type skimmer struct {
	store  Store
	every  int64       // Config.Every
	noRoom func() bool // Syncer.Exhausted
}

func (m *Syncer) newSkimmer() skimmer { return skimmer{m.store, m.cfg.Every, m.Exhausted} }

// exhausted reports whether not even removals can be stored.
func (m skimmer) exhausted() bool { return m.store.Full() && (m.noRoom == nil || m.noRoom()) }

// mustSkim reports whether an answer must not be applied in full.
func (m skimmer) mustSkim(e *peerSync, rep *causal.Replica, msg *wire.Message) bool {
	if e.skim.claims || m.exhausted() {
		return e.skim.claims || brings(rep, msg)
	}
	return m.store.Full() && slices.ContainsFunc(msg.Rows, func(r wire.KeyRow) bool {
		_, growth, ok := m.weigh(rep, msg.Partition, &r)
		return !ok || growth > 0
	})
}

// weigh merges a row without storing it, and returns by how many bytes the local one would grow.
func (m skimmer) weigh(rep *causal.Replica, p ring.Partition, r *wire.KeyRow) (a causal.Admitted, growth int, ok bool) {
	own, err := m.store.Look(r.In(p))
	if err != nil || r.Row.Size() > maxRemoval {
		return a, 0, false
	}
	err = causal.Try(func() {
		a = rep.Admit(own, r.Row)
		growth = a.Row.Bytes() - own.Bytes()
	})
	return a, growth, err == nil && !a.Lacks
}

// skim stores the removals of an answer, and plans the next request.
func (m skimmer) skim(now int64, e *peerSync, rep *causal.Replica, msg *wire.Message) {
	s, p := &e.skim, msg.Partition
	e.due = now + m.every<<maxIdleShift
	if m.exhausted() {
		return
	}
	for i := range msg.Rows {
		if a, growth, ok := m.weigh(rep, p, &msg.Rows[i]); ok && growth < 0 {
			m.store.Put(msg.Rows[i].In(p), a.Row, a.Fresh)
			s.removed = true
		}
	}
	for _, entry := range msg.Entries {
		s.skipped.Add(entry.Dot)
		if entry.Dropped != nil && !rep.Clock.Contains(entry.Dot) {
			m.store.Flush(p, entry.Dot, entry.Dropped)
			s.removed = true
		}
	}
	switch complete := msg.Has(wire.FlagComplete); {
	case !m.store.Full() || !complete && len(msg.Entries) > 0:
		e.due = now
	case !complete:
	case s.removed: // the skipped rows may be gone too, and then the replica can catch up
		*s = skimming{}
	default:
		s.skipped.Union(msg.Clock)
		e.due = now + m.every
	}
}
