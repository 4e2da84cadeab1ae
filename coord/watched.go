package coord

import "shoal/internal/wire"

// Owners vote on the rows that a transaction writes. Two that have watched the same keys and write different ones would
// so both win, at coordinators that do not see each other: write skew (Berenson et al., "A Critique of ANSI SQL
// Isolation Levels", 1995). Therefore one that has won reads a majority once more for the keys that it has not written.
// Each of the two reads after a majority has its rows, so at least one finds the other's, and answers Uncertain.

// noteUnwritten remembers the rows that a transaction has just been evaluated on and has left as they were.
func (e *Evaluator) noteUnwritten(p *pending) error {
	g := p.group
	for i, at := range g.copied {
		if at >= 0 {
			continue
		}
		row, err := e.rowIn(p.op, g, i)
		if err != nil {
			return err
		}
		g.unwritten = append(g.unwritten, wire.KeyRow{Key: g.keys[i].Key, Row: detached(row)})
	}
	return nil
}

// verdict is the result of a transaction that has won its vote, after owners have told their rows once more.
func (e *Evaluator) verdict(p *pending) wire.Result {
	if p.whole.count() <= len(p.owners)/2 {
		return status(wire.Uncertain)
	}
	for _, was := range p.group.unwritten {
		row, err := e.store.Look(p.op.Ref().Beside(was.Key))
		if err != nil || !untouched(row, was.Row, p.made.Actor) {
			return status(wire.Uncertain)
		}
	}
	return p.result
}

// onlyCompares reports whether a transaction has won at a node that has given its place away. That stores nothing of
// what owners tell it, and compares each answer instead.
func (p *pending) onlyCompares(s Store) bool {
	return p.self < 0 && p.group != nil && p.group.won && s.Replica(p.op.Partition) != nil
}

// untouchedIn reports whether an owner's rows of all keys hold nothing new of those that were left unwritten.
func (p *pending) untouchedIn(rows []wire.KeyRow) bool {
	if len(rows) != len(p.group.copied) {
		return false
	}
	was := p.group.unwritten
	for i, at := range p.group.copied {
		if at >= 0 {
			continue
		}
		if !untouched(rows[i].Row, was[0].Row, p.made.Actor) {
			return false
		}
		was = was[1:]
	}
	return true
}
