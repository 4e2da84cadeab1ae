package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A replica that lags can hold a part of a transaction. An incomplete sync answer has the current rows of only some
// keys, and a copy can arrive before earlier ones, after a reconnection or beside a large message. Neither the read
// barrier nor a quorum read excludes that: they show that the rows are new enough, and these rows are too new.
//
// The vector of a row covers all dots of the transactions that it reflects (types.Space.Changes). So the rows of a
// group are free of partial transactions if every dot that their vectors cover has been processed, either here or by an
// owner whose rows of the same keys were merged. Any other such dot is a gap, and the group reads its keys from the
// other owners until it has none. Without faults, the local clock has every dot and no owner is asked.

// gapState is what a group knows about gaps.
type gapState struct {
	possible bool       // a row that it has loaded was ahead of the local clock
	sought   causal.Dot // the gap that the current read round is to fill
}

// loadRow is rowAt for a row that the group is evaluated on.
func (e *Evaluator) loadRow(op *wire.Op, g *group, i int) (causal.Row, error) {
	row, err := e.rowAt(op, g, i)
	g.gaps.possible = g.gaps.possible || !e.store.Replica(op.Partition).Clock.CoversVector(row.Vector)
	return row, err
}

// firstGap returns a gap in a group's rows, or the zero Dot if there is none. merged is the clocks of the owners whose
// rows were merged.
func (e *Evaluator) firstGap(p *operation, merged []*causal.Clock) (causal.Dot, error) {
	rows, err := e.rowsOf(p)
	if err != nil {
		return causal.Dot{}, err
	}
	processed := e.proposals.withProposed(p.op.Partition, &e.store.Replica(p.op.Partition).Clock)
	for _, c := range merged {
		processed.Union(c)
	}
	for i := range rows.list {
		for _, d := range rows.list[i].Row.Vector {
			if base := processed.Base(d.Actor); base < d.Seq {
				return causal.Dot{Actor: d.Actor, Seq: base + 1}, nil
			}
		}
	}
	return causal.Dot{}, nil
}

// needsClocks reports whether the operation will be evaluated on the rows of its read round. The round then asks each
// owner for its clock just before its rows.
func (p *operation) needsClocks() bool {
	return p.group != nil && !p.group.settled && !p.wrote() && !p.far.catchingUp
}

// mergedClocks is the clocks of the owners whose rows the round has merged.
func (r *readRound) mergedClocks() (list []*causal.Clock) {
	for _, c := range r.clocks {
		if r.answered.has(c.at) {
			list = append(list, c.clock)
		}
	}
	return list
}

// seeksGap keeps a round that has its quorum open, and reports whether it did. A round that is to fill a gap asks one
// owner after another while any remains: different owners may have different ones.
func (r *reader) seeksGap(p *operation) bool {
	if !p.needsClocks() || p.group.gaps.sought == (causal.Dot{}) {
		return false
	}
	if gap, err := r.eval.firstGap(p, p.read.mergedClocks()); err != nil || gap == (causal.Dot{}) {
		return false
	}
	r.askMore(p, 1-p.read.asked.count())
	return p.read.asked != 0
}

// fillGaps returns stepDecide if a group may use its rows, and otherwise what must happen first. read is how many of
// its keys the last read round asked for.
func (d *decider) fillGaps(p *operation, read int) step {
	g := p.group
	gap, err := d.eval.firstGap(p, p.read.mergedClocks())
	if err == nil && gap == (causal.Dot{}) && len(g.keys) > read { // the other clocks say nothing about the new keys
		gap, err = d.eval.firstGap(p, nil)
		g.gaps.sought = causal.Dot{}
	}
	switch {
	case err != nil:
		return d.corruptGroup(p, err)
	case gap == causal.Dot{}:
		return stepDecide
	case d.now >= p.origin.deadline:
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errCatchingUp})
	case gap != g.gaps.sought:
		g.gaps.sought = gap
		return stepReread
	}
	// No reachable owner has the write, but another owner may reach its coordinator. Failing that, the operation goes
	// on: the write may be lost for good, and most likely concerns other keys.
	if d.sites.others != nil && p.read.answered.count() == len(p.owners) { // it is another site's, and on its way
		return stepDecide
	}
	if _, ok := d.view.alternative(p.op, p.owners, 0); ok && !keepsOrder(p.op) && p.op.Lock == 0 &&
		(!p.origin.handedOver || p.mayHandBack()) {
		return stepYield
	}
	return stepDecide
}

// mayHandBack reports whether the node that handed a read over would coordinate it after a refusal, as an in-sync owner
// does. It may have handed the read over only because the rows are large, without looking for the gap.
func (p *operation) mayHandBack() bool {
	at := slices.Index(p.owners, p.origin.from)
	return at >= 0 && p.read.inSync.has(at) && !needsCoordinator(p.op)
}
