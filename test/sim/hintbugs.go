package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The planted bugs of sloppy quorums and hints.

const replayed = 1 << 63 // ids of hints that are handed over

// mangleHintsOut changes the messages that a node sends, if a bug is planted.
func (n *node) mangleHintsOut(peer int, msgs []wire.Message) []wire.Message {
	switch {
	case bug(HintDeletedOnAck):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgWrite && msg.ID&replayed != 0 {
				n.asked[question{peer, msg.ID}] = msg.Ref()
			}
		}
	case bug(HintCountedTwice):
		return slices.DeleteFunc(msgs, func(msg wire.Message) bool {
			if msg.Kind != wire.MsgHint {
				return false
			}
			first := len(n.standIns[msg.ID]) == 0
			n.standIns[msg.ID] = append(n.standIns[msg.ID], peer)
			return !first
		})
	case bug(HintsAlone):
		for i := range msgs {
			if msg := &msgs[i]; msg.Kind == wire.MsgHint {
				row := n.disk.live[msg.Partition].rows[string(msg.Key)]
				row.Versions = slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool {
					return slices.Contains(n.fresh, v.Dot)
				})
				n.disk.do(change{kind: changePut, partition: msg.Partition, key: string(msg.Key), row: row})
			}
		}
	}
	return msgs
}

// mangleHintsIn changes the messages that a node receives, if a bug is planted.
func (n *node) mangleHintsIn(peer int, msg *wire.Message) {
	switch {
	case bug(HintDeletedOnAck) && msg.Kind == wire.MsgAck && !msg.Has(wire.FlagRefused):
		if x, ok := n.asked[question{peer, msg.ID}]; ok && msg.ID&replayed != 0 {
			n.disk.PutHint(x, causal.Row{})
		}
	case bug(HintDeletedAfterOne) && msg.Kind == wire.MsgAdvert && msg.Repair != nil && !msg.Has(wire.FlagRefused):
		for _, ref := range n.disk.hinted(msg.Partition) {
			row := n.disk.live.hints()[string(ref.Key)]
			lacks := slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
				return !msg.Repair.Durable.Contains(v.Dot)
			})
			if !lacks {
				n.disk.PutHint(ref, causal.Row{})
			}
		}
	case bug(HintCountedTwice) && msg.Kind == wire.MsgAck:
		if list := n.standIns[msg.ID]; slices.Contains(list, peer) {
			for _, other := range list {
				if other != peer {
					n.Coord.Step(n.now(), n.w.nodes[other].id, []wire.Message{*msg})
				}
			}
		}
	case bug(HintMergedRaw) && msg.Kind == wire.MsgWrite && msg.ID&replayed != 0:
		n.mergeRaw(msg.Ref(), msg.Row)
	}
}

// makeRoom drops old hints for a new one.
func (d *disk) makeRoom(key string) {
	bytes := int64(0)
	for _, old := range d.w.keys {
		if row, ok := d.live.hints()[old]; ok && old != key {
			bytes += int64(row.Size() + len(old))
			if bytes > d.w.cfg.hintMax {
				d.PutHint(wire.Ref{Partition: d.w.partition(old), Key: []byte(old)}, causal.Row{})
			}
		}
	}
}

// hostsHints returns a map under which every member stores hints.
func hostsHints(m *ring.Map) *ring.Map {
	all := *m
	all.Members = slices.Clone(m.Members)
	for i := range all.Members {
		all.Members[i].State = ring.Staying
	}
	return &all
}
