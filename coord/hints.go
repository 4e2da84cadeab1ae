package coord

import (
	"slices"

	"shoal/internal/wire"
)

// A sloppy quorum counts replica positions: a position holds a write if its owner does, or if a fallback has a hint for
// that owner. Fallbacks are asked only when no owner is left. The coordinator is an owner and stores the write first,
// so at least one owner is among the W.

// sendHints asks up to n more fallbacks to store the current rows, each for one owner that cannot be asked.
func (w *writer) sendHints(p *operation, n int) {
	q := &p.write
	if w.cfg.Strict || p.attempt.conditional || w.view.inGracePeriod(p.owners) || w.view.expectsTakeover(p) ||
		w.replicaOf(p.op.Partition) == nil {
		return
	}
	p.attempt.useFullState() // the fallback has no row to apply a delta to
	rows, err := w.eval.rowsToSend(p)
	if err != nil {
		return
	}
	w.out.extend(p, rows.size())
	at := 0
	for _, f := range w.view.fallbacksOf(p.op.Partition) {
		if !w.view.up[f] || !w.view.hasSpace(f) || slices.Contains(p.owners, f) || q.fallback(f) != nil {
			continue
		}
		for covered := q.held() | q.open(); at < len(p.owners) && covered.has(at); {
			at++
		}
		if n == 0 || at == len(p.owners) {
			return
		}
		if len(q.fallbacks) == 0 {
			w.Stats.SloppyWrites++
			p.timer.hedged = true
		}
		q.fallbacks = append(q.fallbacks, fallback{node: f, position: at})
		it := w.out.sendRows(f, p.id, p.op, rows)
		it.Kind = wire.MsgHint
		if rows.multi {
			it.Kind = wire.MsgHintAll
		}
		n--
	}
}

// askForHints asks the first connected fallbacks for their hints when fewer than R owners have answered, and reports
// whether it asked any. The operation waits for them no longer than Config.Hedge.
func (r *reader) askForHints(p *operation) bool {
	q := &p.read
	if r.cfg.Strict || q.inSync == 0 || r.now >= p.origin.deadline || len(q.fallbacks) > 0 || !p.op.Code.Keyed() {
		return false
	}
	for _, f := range r.view.fallbacksOf(p.op.Partition) {
		if len(q.fallbacks) < len(p.owners) && r.view.up[f] && !slices.Contains(p.owners, f) {
			q.fallbacks = append(q.fallbacks, fallback{node: f})
			r.out.sendRead(p, f)
		}
	}
	p.timer.hedgeAt, p.timer.hedged = r.now+r.cfg.Hedge, true
	return len(q.fallbacks) > 0
}
