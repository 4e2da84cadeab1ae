package coord

import (
	"slices"

	"shoal/causal"
	"shoal/wire"
)

// again repeats a write that only replaces, such as a plain SET, and was evaluated on this or another owner's row
// alone, when a copy met a value that it had not seen: that may have been acknowledged before the write began, by way
// of an owner that could not be reached. (Any W copies share an owner with the W of that one.) A quorum is read, and
// what is written then replaces the first attempt as well. What a copy still meets after that is really concurrent.
//
// The first attempt is a write: from here on no answer may say that there was none; see finish.
func (m *Machine) again(p *pending) {
	if p.self < 0 || m.replicaOf(p.op.Partition) == nil { // the place went to another node, which may read what is here
		m.finish(p, status(wire.Uncertain))
		return
	}
	if p.claim {
		m.Stats.Vetoes++
	} else {
		m.Stats.Again++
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
	row, err := m.store.Look(p.op.Partition, p.op.Slot, p.op.Key)
	if err != nil {
		m.finish(p, m.unreadable(err))
		return
	}
	m.ask(m.now, p, row.Digest())
}

// wrote reports whether the operation has a first attempt that may stand, whatever becomes of the second.
func (p *pending) wrote() bool { return p.made != causal.Dot{} }

// stands reports whether a row still holds the first attempt, when the second has made after of it. In a large
// collection that is not looked for: the second replaces it there.
func stands(row, after causal.Container, made causal.Dot) bool {
	if !row.Large() {
		return row.Find(made) != nil
	}
	d, ok := after.Difference()
	return ok && slices.ContainsFunc(d.Delta.Gone, func(t causal.Touched) bool { return t.Dot == made })
}

// conflicts reports whether several values stand beside each other, elements of a collection aside.
func conflicts(row causal.Container, at int64) bool {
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
func contested(row, written causal.Container, from causal.Dot, at int64) bool {
	written, _ = travels(written, false)
	var set []causal.Version
	for _, v := range written.Versions {
		if v.Kind.Element() && v.Dot.Actor == from.Actor && v.Dot.Seq >= from.Seq {
			set = append(set, v)
		}
	}
	return len(set) > 0 && row.Contested(set, at)
}
