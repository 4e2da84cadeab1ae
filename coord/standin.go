package coord

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// A sloppy quorum counts places, not owners: a place is met by its owner's copy or by a hinted copy at the node that
// stands in for that owner. The coordinator is an owner and stores the write first, so one owner is always among the W.
// Nodes that stand in are asked only when no owner is left to ask.

// standin is a fallback of the partition that an operation has asked.
type standin struct {
	node  ring.NodeID
	place int // position of the owner that it stands in for; -1: it was asked what hints it has
	state standinState
}

type standinState uint8

const (
	standinAsked standinState = iota
	standinHolds              // it keeps the hint
	standinOut                // it refused, or its connection is gone, or it has answered a read
)

// met is the places that hold the write.
func (p *pending) met() set {
	s := p.acked
	for i := range p.standins {
		if p.standins[i].state == standinHolds {
			s.add(p.standins[i].place)
		}
	}
	return s
}

// open is the places that may still come to hold the write.
func (p *pending) open() set {
	s := p.asked
	if len(p.standins) == 0 {
		return s
	}
	for i := range p.standins {
		if p.standins[i].state == standinAsked {
			s.add(p.standins[i].place)
		}
	}
	return s &^ p.met()
}

// stands reports whether some node stands in for an owner, or is asked to.
func (p *pending) stands(place int) bool {
	return slices.ContainsFunc(p.standins, func(x standin) bool { return x.place == place && x.state != standinOut })
}

func (p *pending) standin(node ring.NodeID) *standin {
	for i := range p.standins {
		if p.standins[i].node == node {
			return &p.standins[i]
		}
	}
	return nil
}

// standIn asks up to n more fallbacks to keep the row as it is now, each for one owner that cannot be asked itself.
func (m *Machine) standIn(p *pending, n int) {
	if m.cfg.Strict || p.claim || m.View.hopes(p.owners) || m.View.comes(p) || m.replicaOf(p.op.Partition) == nil {
		return
	}
	if p.differs { // a hint is all that the key holds
		p.differs = false
	}
	row, err := m.Eval.rowOf(p)
	if err != nil {
		return
	}
	m.takesLong(p, p.copySize(row))
	place := 0
	for _, f := range m.View.fallbacksOf(p.op.Partition) {
		if !m.View.up[f] || !m.View.takes(f) || position(p.owners, f) >= 0 || p.standin(f) != nil {
			continue
		}
		for ; place < len(p.owners); place++ {
			if !p.acked.has(place) && !p.asked.has(place) && !p.stands(place) {
				break
			}
		}
		if n == 0 || place == len(p.owners) {
			return
		}
		if len(p.standins) == 0 {
			m.Stats.SloppyWrites++
			p.hedged = true // what it takes says nothing of owners
		}
		p.standins = append(p.standins, standin{node: f, place: place})
		it := m.out.sendCopy(p, f, p.id, row)
		if it.Kind = wire.ItemHint; p.group != nil {
			it.Kind = wire.ItemHintAll
		}
		n--
	}
}

// onStandin takes in the answer of a node that is no owner.
func (m *Machine) onStandin(now int64, p *pending, from ring.NodeID, it *wire.Item) {
	x := p.standin(from)
	if x == nil || x.state != standinAsked {
		return
	}
	switch {
	case (it.Kind == wire.ItemRow || it.Kind == wire.ItemRowAll) && p.phase == phaseRead:
		x.state = standinOut
		if !it.Has(wire.FlagSame|wire.FlagRefused) && !m.takeAnswer(p, it) {
			return
		}
		m.readProgress(now, p)
	case it.Kind == wire.ItemAck && p.phase == phaseWrite:
		if x.state = standinHolds; it.Has(wire.FlagRefused) {
			x.state = standinOut
		}
		m.writeProgress(p)
	}
}

// standinLost notes that the connection to a node is gone and reports whether the operation waits for it. A hint that
// it keeps is as good as an owner's copy.
func (p *pending) standinLost(node ring.NodeID) bool {
	x := p.standin(node)
	if x == nil || x.state != standinAsked {
		return false
	}
	x.state = standinOut
	return true
}

// askHints asks the first fallbacks that are up, where fewer than R owners have answered, what they keep of the key,
// and reports whether it asked any. What they answer is merged into the local row and counts for nothing else. It is
// waited for no longer than a hedge would be.
func (m *Machine) askHints(now int64, p *pending) bool {
	if m.cfg.Strict || p.whole == 0 || now >= p.deadline || len(p.standins) > 0 || !p.op.Code.Keyed() {
		return false
	}
	for _, f := range m.View.fallbacksOf(p.op.Partition) {
		if len(p.standins) == len(p.owners) {
			break
		}
		if m.View.up[f] && position(p.owners, f) < 0 {
			p.standins = append(p.standins, standin{node: f, place: -1})
			m.out.sendRead(p, f)
		}
	}
	p.hedgeAt, p.hedged = now+m.cfg.Hedge, true
	return len(p.standins) > 0
}

// waitsForHints reports whether a read has nothing left to wait for but what fallbacks keep.
func (p *pending) waitsForHints() bool {
	return p.phase == phaseRead && p.asked == 0 &&
		slices.ContainsFunc(p.standins, func(x standin) bool { return x.state == standinAsked })
}

func (p *pending) giveUpHints() {
	for i := range p.standins {
		p.standins[i].state = standinOut
	}
}
