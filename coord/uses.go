package coord

import (
	"bytes"
	"slices"

	"shoal/internal/runner"
	"shoal/internal/shipping"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The coordinator of a key decides whether it is evicted, so it must hear of every use. A quorum read asks it anyway.
// An owner that answers a read by itself, or a group after a barrier, which names no keys, tells it with MsgUsed. That
// travels in a frame that is sent anyway, or a little later. The keys of a check go with it, as MsgUses.

// reportsUseTo returns the node that must be told of a read that does not ask it, or 0.
func (m *Machine) reportsUseTo(op *wire.Op) ring.NodeID {
	if m.Eval.runner.Uses == nil || runner.IsNoUse(op) || m.ring.Level() < ring.Level4 {
		return 0
	}
	if to, _ := m.View.Preferred(op.Partition); to != m.cfg.Self {
		return to
	}
	return 0
}

// startReportedRead starts a read of one key, and reports it if it has changed the key's statistic. That happens at
// most once a second, or a few times in a thousand reads of a frequent key.
func (m *Machine) startReportedRead(op *wire.Op, o origin, to ring.NodeID) {
	ref := op.Ref()
	before := m.Eval.runner.Uses.Of(ref)
	m.startRead(op, o)
	if use := m.Eval.runner.Uses.Of(ref); use != before {
		m.reportUse(to, ref, use)
	}
}

// reportGroup reports the keys that a transaction or script has read at this owner alone.
func (m *Machine) reportGroup(op *wire.Op, g *group) {
	to := m.reportsUseTo(op)
	for i := 0; to != 0 && i < len(g.keys); i++ {
		ref := op.Ref().WithKey(bytes.Clone(g.keys[i].Key)) // the next script reuses its memory
		m.reportUse(to, ref, m.Eval.runner.Uses.Of(ref))
	}
}

// reportSentHome counts a read that runs in the home site as a use in this one too, because each site evicts alone. A
// write counts when its copy arrives.
func (m *Machine) reportSentHome(op *wire.Op) {
	if m.Eval.runner.Uses == nil || op.Code.Write() || runner.IsNoUse(op) {
		return
	}
	to, ok := m.View.Preferred(op.Partition)
	if !ok {
		return
	}
	keys := keysOf(op)
	for _, key := range keys.list {
		ref := keys.slot.WithKey(key)
		if to != m.cfg.Self {
			m.reportUse(to, ref, types.Use{})
		} else if m.store.Replica(ref.Partition) != nil {
			_, _ = m.store.Look(ref) // the lookup is the use, and repair finds a corrupt row
		}
	}
}

func (m *Machine) reportUse(to ring.NodeID, ref wire.Ref, use types.Use) {
	it := m.out.send(to, wire.MsgUsed, 0)
	it.Partition, it.Slot, it.Key = ref.Partition, ref.Slot, ref.Key
	if use.By == types.Rate {
		it.Digest = uint64(use.N)
	}
}

// onUsed counts a peer's read as a use. A frequency counter rises at least to the peer's.
func (m *Machine) onUsed(it *wire.Message) {
	uses, ref := m.Eval.runner.Uses, it.Ref()
	if uses == nil || m.store.Replica(ref.Partition) == nil {
		return
	}
	if _, err := m.store.Look(ref); err != nil { // the lookup is the use
		return
	}
	if own, rate := uses.Of(ref), int(uint8(it.Digest)); own.By == types.Rate && own.N < rate {
		uses.Set(ref, types.Use{By: types.Rate, N: rate})
	}
}

// sendUse adds a key to the peer's list of uses.
func (s *sender) sendUse(to ring.NodeID, ref wire.Ref) {
	o := s.box(to)
	if len(o.uses.open())+len(ref.Key) > s.cfg.BlockBytes {
		o.uses.close()
	}
	it := o.uses.message(o, wire.MsgUses)
	o.uses.bytes = shipping.Keys(o.uses.bytes).Add(ref)
	it.Blob = o.uses.open()
}

// onUses counts a peer's reads as uses.
func (m *Machine) onUses(keys shipping.Keys) {
	if m.Eval.runner.Uses == nil {
		return
	}
	refs := m.prefetch.refs[:0]
	for ref := range keys.All {
		if m.store.Replica(ref.Partition) != nil {
			refs = append(refs, ref)
		}
	}
	m.prefetch.refs = refs
	for window := range slices.Chunk(refs, prefetchWindow) {
		m.store.Touch(window)
		for _, ref := range window {
			_, _ = m.store.Look(ref) // the lookup is the use, and repair finds a corrupt row
		}
	}
}
