package sim

import (
	"encoding/binary"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file makes the simulated disk a coord.EntryStore, and holds the planted bugs of log shipping and of checks.

// lastPut is the arguments of the latest Put, and the row that it replaced.
type lastPut struct {
	ref           wire.Ref
	replaced, row causal.Row
	dots          []causal.Dot
	shippable     bool
}

// LastEntry builds the entry that the engine would have logged.
func (d *disk) LastEntry() (shipping.Entry, bool) {
	if !d.last.shippable {
		return shipping.Entry{}, false
	}
	return shipping.NewEntry(d.last.ref, d.last.replaced, d.last.row, d.last.dots), true
}

func (d *disk) TouchCopies([]shipping.Copy) {}

// Append applies the engine's conditions, and proves that a merge would have stored the same.
func (d *disk) Append(c *shipping.Copy) bool {
	r, key := d.live[c.Ref.Partition], string(c.Ref.Key)
	msg, err := c.Message(nil)
	if err != nil || r.corrupted[key] || !causal.Same(r.View(msg.Row), msg.Row) {
		return false
	}
	if shipping.BaseOfRow(c.Name(), r.rows[key]) != c.Base && !bug(EntryAppendedOverAnyRow) {
		return false
	}
	if slices.ContainsFunc(c.Dots(), r.Clock.Contains) && !bug(LateEntryAppended) {
		return false
	}
	if plantedBug() == NoBug {
		d.checkAppend(r, key, msg.Row, c.Dots())
	}
	d.Put(c.Ref, msg.Row, c.Dots())
	return true
}

func (d *disk) checkAppend(r *replica, key string, row causal.Row, dots []causal.Dot) {
	a := r.Admit(r.View(r.rows[key]), row)
	unlisted := func(x causal.Dot) bool { return !slices.Contains(dots, x) }
	if !causal.Same(a.Row, row) || a.Row.NeedsBurial() || a.Uncovered || slices.ContainsFunc(a.Fresh, unlisted) {
		d.w.fail("append: node %d appends %v with the dots %v to key %q, where a merge gives %+v",
			d.node, row, dots, key, a)
	}
}

// shipsWith reports whether nodes ship their logs and check their reads while a bug is planted. The other bugs are
// planted in the messages that those replace.
func shipsWith(b Bug) bool {
	return b == NoBug || b >= EntryAppendedOverAnyRow && b <= CheckNeverRefused ||
		b >= FarClockAdopted && b != GCIgnoresSite
}

// withoutBlocks returns a frame's messages as a release without blocks and checks would have sent them, as far as
// their kinds are concerned.
func withoutBlocks(msgs []wire.Message) []wire.Message {
	msgs = slices.Clone(shipping.Unpack(msgs))
	for i := range msgs {
		switch msgs[i].Kind {
		case wire.MsgCheck:
			msgs[i].Kind = wire.MsgRead
		case wire.MsgChecked:
			msgs[i].Kind = wire.MsgRow
		}
	}
	return msgs
}

// mangleCheck changes a check or its answer, which this node sends or receives, if a bug is planted.
func (n *node) mangleCheck(peer int, msg *wire.Message, outgoing bool) {
	if !bug(CheckNotCompared) && !bug(CheckNeverRefused) {
		return
	}
	asked, ownRequest := question{peer, msg.ID}, outgoing == (msg.Kind == wire.MsgCheck)
	switch {
	case bug(CheckNotCompared) != ownRequest:
	case msg.Kind == wire.MsgCheck:
		n.checked[asked] = slices.Clone(msg.Blob)
	case msg.Kind == wire.MsgChecked:
		msg.Blob = n.digests(n.checked[asked])
	}
}

// digests returns the digests of this node's clocks for the partitions of a check.
func (n *node) digests(partitions []byte) (blob []byte) {
	for p := range slices.Chunk(partitions, 2) {
		var digest uint64
		if r := n.disk.Replica(ring.Partition(binary.BigEndian.Uint16(p))); r != nil {
			digest = r.Clock.Digest()
		}
		blob = binary.BigEndian.AppendUint64(blob, digest)
	}
	return blob
}
