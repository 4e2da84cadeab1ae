package coord

import "shoal/internal/wire"

// Owners vote only on the rows that a transaction writes. Two transactions that watch the same keys and write different
// ones could both win, on coordinators that do not see each other: write skew (Berenson et al., "A Critique of ANSI SQL
// Isolation Levels", 1995). So a winner reads a majority again for the keys that it did not write. Each reads after a
// majority has its own rows, so at least one finds the other's, and replies Uncertain.

// noteWatched records the rows that a transaction has just read and not written. A row that has become unreadable is
// recorded as absent, so checkWatched will not find it unchanged.
func (e *Evaluator) noteWatched(p *operation) {
	g := p.group
	for i, wrote := range g.wrote {
		if wrote {
			continue
		}
		row, _ := e.rowAt(p.op, g, i)
		g.watched = append(g.watched, wire.KeyRow{Key: g.keys[i].Key, Row: detached(row)})
	}
}

// checkWatched is the result of a transaction that has won its vote and read its keys again.
func (e *Evaluator) checkWatched(p *operation) wire.Result {
	if p.read.inSync.count() <= len(p.owners)/2 {
		return status(wire.Uncertain)
	}
	for _, was := range p.group.watched {
		row, err := e.store.Look(p.op.Ref().WithKey(was.Key))
		if err != nil || !unchanged(row, was.Row, p.attempt.dot.Actor) {
			return status(wire.Uncertain)
		}
	}
	return p.result
}

// onlyCompares reports whether a transaction has won on a node that is no longer an owner. That node cannot store the
// answers, so it compares each one with the watched rows.
func (p *operation) onlyCompares(s Store) bool {
	return p.self < 0 && p.group != nil && p.group.won && s.Replica(p.op.Partition) != nil
}

// unchangedIn reports whether an owner's rows, one for each key, have nothing new for the watched keys.
func (p *operation) unchangedIn(rows []wire.KeyRow) bool {
	if len(rows) != len(p.group.wrote) {
		return false
	}
	was := p.group.watched
	for i, wrote := range p.group.wrote {
		if wrote {
			continue
		}
		if !unchanged(rows[i].Row, was[0].Row, p.attempt.dot.Actor) {
			return false
		}
		was = was[1:]
	}
	return true
}

// noteMissedWrites ends the tickets of a partition's missing keys if a read round has shown writes that the replica
// lacks. One of them may have created a watched key whose row is gone again, so that no row of the round shows it.
func (e *Evaluator) noteMissedWrites(p *operation) {
	partition := p.op.Partition
	own := &e.store.Replica(partition).Clock
	for _, c := range p.read.clocks {
		if p.read.answered.has(c.at) && !e.proposals.covers(partition, own, c.clock) {
			e.adoptions[partition]++
			return
		}
	}
}
