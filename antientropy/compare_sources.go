package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// source is an owner from which a rescue can fetch rows.
type source struct {
	id    ring.NodeID
	clock causal.Clock
}

// wanted is a set of unreadable rows, with the owners that have not refused them.
type wanted struct {
	keys    []wire.KeyDigest
	sources []source
}

// chooseSource returns the index of a source, and splits the keys into those for which it is the best one and the rest.
// It is the best if it lacks no write to the key that both this replica and another source have processed. Later writes
// do not matter: they still arrive by sync. best is empty if the sources have yet to sync with each other.
func (m *Comparer) chooseSource(p ring.Partition, w wanted) (index int, best, rest []wire.KeyDigest) {
	var all causal.Clock
	for i := range w.sources {
		all.Union(&w.sources[i].clock)
	}
	obtainable := all.Common(&m.store.Replica(p).Clock)
	for i := range w.sources {
		behind, known := m.keysBehind(p, &w.sources[i].clock, &obtainable)
		isBest := func(d wire.KeyDigest) bool { return !behind[string(d.Key)] }
		if !known || !slices.ContainsFunc(w.keys, isBest) {
			continue
		}
		for _, d := range w.keys {
			if isBest(d) {
				best = append(best, d)
			} else {
				rest = append(rest, d)
			}
		}
		return i, best, rest
	}
	return 0, nil, w.keys
}

// keysBehind returns the keys of those dots that a clock lacks. known is false if the log does not name them all.
func (m *Comparer) keysBehind(p ring.Partition, theirs, dots *causal.Clock) (keys map[string]bool, known bool) {
	named, left := theirs.Clone(), maxMissing
	keys = map[string]bool{}
	// The entries before an error are valid, and may be enough.
	_ = m.store.Log(p, theirs, func(e wire.LogEntry) bool {
		if e.Dropped == nil && dots.Contains(e.Dot) { // a flush affects every key
			named.Add(e.Dot)
			keys[string(e.Key)] = true
		}
		left--
		return left > 0
	})
	return keys, named.Covers(dots)
}
