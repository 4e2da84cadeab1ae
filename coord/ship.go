package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/wire"
	"shoal/ring"
)

// The first copies of a small row travel as the log entry that the coordinator has just built, in one block per peer
// and tick. Package shipping says which message each stands for, and ship_receive.go has the other side.

// EntryStore is the part of a store that ships its log.
type EntryStore interface {
	// LastEntry returns the log entry of the Put that has just returned, if it can be shipped. It is valid until the
	// next write.
	LastEntry() (_ shipping.Entry, ok bool)
	// TouchCopies is Store.Touch for the rows of copies.
	TouchCopies(copies []shipping.Copy)
	// Append stores a copy as it is, if that is what merging it would store, and reports whether it did.
	Append(c *shipping.Copy) bool
}

// maxEchoed bounds the entry that answers a forwarded write, in bytes. Unlike a wire.MsgWritten, it repeats the value.
const maxEchoed = 1 << 10

// justStored returns the row that the last Put has stored, with its log entry if that can be shipped. The entry is
// valid until the next write, so the row must be sent at once.
func (l *local) justStored(row causal.Row) rowSet {
	rows := oneRow(row)
	if l.cfg.Entries == nil || row.HasTrees() || row.NeedsBurial() {
		return rows
	}
	var ok bool
	if l.lastEntry, ok = l.cfg.Entries.LastEntry(); ok && len(l.lastEntry.Bytes) <= l.cfg.BlockBytes/4 {
		rows.entry = &l.lastEntry
	}
	return rows
}

// sendCopy sends the first copy of a write. With id 0 the peer does not acknowledge it.
func (s *sender) sendCopy(to ring.NodeID, id uint64, op *wire.Op, rows *rowSet, f wire.Flags) {
	if rows.entry != nil && f&wire.FlagMayDepend == 0 && s.Levels.Supports(to, ring.Level4) {
		s.ship(to, id, f, rows.entry, nil)
	} else {
		s.sendRows(to, id, op, *rows).Flags = f
	}
}

// sendWritten answers a forwarded write with its result and its row, which must be in its wire form.
func (s *sender) sendWritten(op *wire.Op, o *origin, res *wire.Result, rows *rowSet, f wire.Flags) {
	if e := rows.entry; e != nil && len(e.Bytes)+len(res.Value)+len(res.Err) <= min(maxEchoed, s.cfg.BlockBytes/4) &&
		s.Levels.Supports(o.from, ring.Level4) {
		s.ship(o.from, o.reply, f, e, res)
		return
	}
	it, row := s.answer(o.from, wire.MsgWritten, o.reply, res), &rows.one
	it.ActorID, it.Row, it.Flags = s.store.Replica(op.Partition).ActorID, *row, f
	if row.Delta == nil && !row.Large() && len(row.Versions) == 1 && len(op.Args) > 0 &&
		aliases(row.Versions[0].Payload, op.Args[0]) {
		it.Flags |= wire.FlagShared // the peer has the value already
	}
}

// aliases reports whether two slices are the same memory.
func aliases(a, b []byte) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// ship adds a copy to the peer's open block.
func (s *sender) ship(to ring.NodeID, id uint64, f wire.Flags, e *shipping.Entry, res *wire.Result) {
	o := s.box(to)
	if len(o.block.open())+len(e.Bytes) > s.cfg.BlockBytes {
		o.block.close()
	}
	it := o.block.message(o, wire.MsgEntries)
	o.block.bytes = shipping.Append(o.block.bytes, id, f, e, res)
	it.Blob = o.block.open()
	it.Digest++
	if id != 0 {
		it.Flags, o.awaited = wire.FlagAwaited, true
	}
	s.Stats.Shipped++
}

// acknowledgeStored adds the ID of a copy to the peer's list of those that were stored without a remark.
func (s *sender) acknowledgeStored(to ring.NodeID, id uint64) {
	o := s.box(to)
	if len(o.stored.open()) > s.cfg.BlockBytes/2 {
		o.stored.close()
	}
	it := o.stored.message(o, wire.MsgStored)
	o.stored.bytes = shipping.IDs(o.stored.bytes).Add(id)
	it.Blob, o.awaited = o.stored.open(), true
}

// passesCopies reports whether a message says nothing about its sender's rows, so that later copies may overtake it.
func passesCopies(k wire.Kind) bool {
	return k == wire.MsgOp || k == wire.MsgResult || k == wire.MsgCheck || k == wire.MsgUsed || k == wire.MsgFollows
}

// growingBlob is the Blob of a message that stays open in its outbox, while later messages follow it.
type growingBlob struct {
	bytes []byte // of the tick's messages of this kind
	from  int    // where those of the open one begin
	place int    // 1 + its index in the outbox; 0: none is open
}

// keptBlobBytes bounds the capacity that a growingBlob keeps between ticks.
const keptBlobBytes = 256 << 10

func (b *growingBlob) open() []byte { return slices.Clip(b.bytes[b.from:]) }

func (b *growingBlob) close() { b.from, b.place = len(b.bytes), 0 }

// message returns the open message, which it begins if there is none.
func (b *growingBlob) message(o *Outbox, kind wire.Kind) *wire.Message {
	if b.place == 0 {
		o.add(kind, 0)
		b.place = len(o.Items)
	}
	return &o.Items[b.place-1]
}

func (b *growingBlob) reset() {
	if cap(b.bytes) > keptBlobBytes {
		b.bytes = nil
	}
	b.bytes, b.from, b.place = b.bytes[:0], 0, 0
}
