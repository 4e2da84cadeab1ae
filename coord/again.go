package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// again repeats a write that only replaces, such as a plain SET, and was evaluated on this or another owner's row
// alone, when a copy met a value that it had not seen: that may have been acknowledged before the write began, by way
// of an owner that could not be reached. (Any W copies share an owner with the W of that one.) A quorum is read, and
// what is written then replaces the first attempt as well. What a copy still meets after that is really concurrent.
//
// The first attempt is a write: from here on no answer may say that there was none; see finish.
func (m *Machine) again(p *pending) {
	// the place went to another node, which may read what is here
	if (p.self < 0 || m.replicaOf(p.op.Partition) == nil) && !p.onlyCompares(m.store) {
		m.finish(p, status(wire.Uncertain))
		return
	}
	if !p.claim {
		m.Stats.Again++
	} else if p.group == nil || !p.group.won {
		m.Stats.Vetoes++
	}
	p.repeated, p.beside = true, false
	m.askAgain(p)
}

// askAgain reads a quorum once more.
func (m *Machine) askAgain(p *pending) {
	p.differs = false
	m.waiting.renew(p) // late answers to what was asked before are none to this
	p.asked, p.answered, p.refused, p.whole, p.must, p.standins = 0, 0, 0, 0, 0, p.standins[:0]
	if p.group != nil {
		m.askGroup(p)
		return
	}
	row, err := m.store.Look(p.op.Ref())
	if err != nil {
		m.finish(p, m.unreadable(err))
		return
	}
	m.ask(m.now, p, row.Digest())
}

// wrote reports whether the operation has a first attempt that may stand, whatever becomes of the second.
func (p *pending) wrote() bool { return p.made != causal.Dot{} }

// writeAgain makes the second attempt on the row that a quorum has told; at is by the wall clock. The reply stays that
// of the first.
func (m *Machine) writeAgain(at int64, p *pending, row causal.Row) {
	c, ok := m.Eval.repeat(at, p, row)
	switch {
	case !ok:
		m.finish(p, wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: uint8(quorum(m.cfg.W, p.owners))})
	case c != nil:
		m.Eval.keep(p.op, c)
		m.replicate(p, p.result, c.After)
	case p.moved: // the copies of the first attempt may be at nodes that are no owners any more
		m.takeOver(p, p.result)
	default:
		m.finish(p, p.result)
	}
}

// repeat evaluates the second attempt, nil when there is nothing to write. What somebody has seen and replaced is never
// written again: it would take effect twice. Where that one had not seen either what the write met, and may never do
// so, ok is false.
func (e *Evaluator) repeat(at int64, p *pending, row causal.Row) (_ *types.Call, ok bool) {
	c := e.run(at, p.op, causal.Row{}) // it looks at nothing, so this tells what it writes
	set, newest := c.After.Flat().Versions, causal.Dot{Actor: p.made.Actor, Seq: max(p.made.Seq, p.newest)}
	switch {
	case len(c.Dots) == 0: // this version of the program cannot run it
		return nil, false
	case c.Renews:
		if c.Row = row; !c.Renew(set, newest) {
			return nil, false
		}
		if len(c.Dots) > 0 {
			return c, true
		}
	case edited(row, set, newest):
		return nil, false
	case builtOn(row, p.made, newest):
		return nil, false
	case row.Find(p.made) != nil:
		c = e.run(at, p.op, row)
		c.Events = c.Events[:0]    // they were told
		res := wire.Reply(c.Reply) // a chain may go by chance, or by the time
		return c, len(c.Dots) > 0 && sameReply(&res, &p.result)
	}
	return nil, !conflicts(row, at)
}

// edited reports whether a first attempt, whose dots end with newest, has replaced its key by a collection, as RESTORE
// does, which was changed since: an element is gone, or its coordinator has written another.
func edited(row causal.Row, set []causal.Version, newest causal.Dot) bool {
	gone := 0
	for i := range set {
		if set[i].Kind.Element() {
			gone++
		}
	}
	if gone == 0 {
		return false
	}
	for _, v := range row.Flat().Versions {
		if v.Kind.Element() && v.Dot.Actor == newest.Actor {
			if v.Dot.Seq > newest.Seq {
				return true
			}
			gone--
		}
	}
	return gone > 0
}

// builtOn reports whether somebody may have seen a first attempt, whose dots end with newest, and changed the key
// without replacing it: INCR leaves a string in place, and EXPIRE elements. What has seen it has a larger clock.
func builtOn(row causal.Row, made, newest causal.Dot) bool {
	first := row.Find(made)
	return first != nil && slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		own := v.Dot.Actor == newest.Actor && v.Dot.Seq <= newest.Seq
		return (v.Kind == causal.KindCount || v.Ending()) && !own && v.HLC > first.HLC
	})
}

// conflicts reports whether several values stand beside each other, elements of a collection aside.
func conflicts(row causal.Row, at int64) bool {
	n := 0
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Live(at) && !v.Kind.Element() {
			n++
		}
	}
	return n > 1
}

// contested reports whether a row holds several values, live at a time, of one of the elements that a write has set:
// those versions of written that are not older than the dot from, and of its life.
func contested(row, written causal.Row, from causal.Dot, at int64) bool {
	written, _ = travels(written, false)
	var set []causal.Version
	for _, v := range written.Versions {
		if v.Kind.Element() && v.Dot.Actor == from.Actor && v.Dot.Seq >= from.Seq {
			set = append(set, v)
		}
	}
	return len(set) > 0 && row.Contested(set, at)
}
