package coord

import (
	"bytes"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A write to a large collection travels as the difference that it made (causal.Delta). An owner that lacks something of
// what it follows, because it was away, pulls that, and if it does not come soon asks the coordinator for all of the
// row. Until then it holds this difference and those that follow: a large row takes its time, and what is written
// meanwhile would overtake it for ever. The writes are acknowledged when they are stored.

// heldWrites are the differences that wait, by key.
type heldWrites struct {
	keys  map[string]*held
	bytes int
}

type held struct {
	writes []heldWrite
	asked  int64 // when, ms, the whole row was asked for last
	pulls  int64 // until when it is not asked for, since a pull may bring what lacks; 0: that is over
	pulled int64 // when a pull was asked for last: the answer to an older one may have been made too early
}

type heldWrite struct {
	from ring.NodeID
	came int64
	it   wire.Item // without memory of its frame. Digest: the operation of this node that it answers, 0: none
	size int
}

// heldMost bounds what waits, bytes; heldFor is for how many ms a write waits, and askAgain after how many a row is
// asked for once more. What is dropped comes by a pull.
const (
	heldMost = 16 << 20
	heldFor  = 10_000
	askAgain = 1000
)

// hold keeps a difference that came too early, and reports whether it did.
func (r *responder) hold(from ring.NodeID, it *wire.Item, row causal.Row) bool {
	d := it.Row.Delta
	if d == nil {
		return false
	}
	h := r.held.keys[string(it.Key)]
	if h == nil && row.Vector.CoversAll(d.From) {
		return false
	}
	if r.held.bytes+len(it.Key)+it.Row.Size() > heldMost {
		r.acknowledge(from, it, wire.FlagRefused)
		return true
	}
	if h == nil {
		h = &held{asked: r.now - askAgain}
		r.held.keys[string(it.Key)] = h
		if r.parts.Fetch != nil && !r.store.Full() {
			r.parts.Fetch(r.now, it.Partition, from)
			h.pulled = r.now
			if h.pulls = r.now + r.cfg.pullsFor(); r.cfg.isHeavy(row) {
				h.pulls = r.now + heldFor/2
			}
		}
	}
	b := it.Row.Append(nil)
	w := heldWrite{from, r.now, *it, len(b)}
	w.it.Key = bytes.Clone(it.Key)
	w.it.Row, _ = causal.DecodeRow(b) // it was just encoded
	h.writes = append(h.writes, w)
	r.held.bytes += len(b)
	if r.release(it.Key); h.pulls == 0 {
		r.askForAll(h)
	}
	return true
}

// askForAll asks for the row that held writes follow, unless that was done a moment ago.
func (r *responder) askForAll(h *held) {
	if len(h.writes) == 0 || r.now-h.asked < askAgain {
		return
	}
	w := &h.writes[len(h.writes)-1]
	h.asked = r.now
	ask := r.out.send(w.from, wire.ItemLacks, 0)
	ask.Partition, ask.Slot, ask.Key = w.it.Partition, w.it.Slot, w.it.Key
}

// releasePulled stores what waited for something that a pull has brought, and ends the waiting for pulls that is over.
func (r *responder) releasePulled() {
	if len(r.held.keys) == 0 {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(r.held.keys)) {
		h := r.held.keys[key]
		switch r.release([]byte(key)); {
		case h == nil || h.pulls == 0 || len(h.writes) == 0:
		case r.now >= h.pulls:
			h.pulls = 0
			r.askForAll(h)
		case r.now-h.pulled >= r.cfg.pullsFor()/4:
			h.pulled = r.now
			r.parts.Fetch(r.now, h.writes[0].it.Partition, h.writes[0].from)
		}
	}
}

// release stores what was held of a key, as far as nothing is missing before it.
func (r *responder) release(key []byte) {
	if len(r.held.keys) == 0 {
		return
	}
	h := r.held.keys[string(key)]
	if h == nil {
		return
	}
	for len(h.writes) > 0 {
		w := &h.writes[0]
		rep, p := r.replicaOf(w.it.Partition), r.forwarded.find(w.it.Digest)
		switch {
		case rep == nil && p != nil:
			r.released(p, &w.it, nil)
		case rep == nil || r.store.Full() && p == nil:
			r.acknowledge(w.from, &w.it, wire.FlagRefused)
		default:
			row, err := r.store.Look(w.it.Ref())
			if err != nil || !row.Vector.CoversAll(w.it.Row.Delta.From) {
				return
			}
			if row = r.takeCopy(w.from, &w.it, rep, row); p != nil {
				r.released(p, &w.it, &row)
			}
		}
		r.held.bytes -= w.size
		h.writes = h.writes[1:]
	}
	delete(r.held.keys, string(key))
}

// awaited reports whether a client waits until a write that is held can be stored. Then there is room for what it
// follows on a disk that has filled up meanwhile; see lastCopy.
func (x *heldWrites) awaited(key []byte) bool {
	h := x.keys[string(key)]
	return h != nil && slices.ContainsFunc(h.writes, func(w heldWrite) bool { return w.it.Digest != 0 })
}

// dropHeld forgets writes that wait.
func (r *responder) dropHeld(which func(*heldWrite) bool) {
	for key, h := range r.held.keys { // order-free: nothing comes of it but less
		h.writes = slices.DeleteFunc(h.writes, func(w heldWrite) bool {
			gone := which(&w)
			if gone {
				r.held.bytes -= w.size
			}
			return gone
		})
		if len(h.writes) == 0 {
			delete(r.held.keys, key)
		}
	}
}

// lacks answers a write of several keys of which one is a difference that came too early.
func (r *responder) lacks(from ring.NodeID, it *wire.Item) {
	if it.ID != 0 {
		r.acknowledge(from, it, wire.FlagRefused|wire.FlagLacks)
		return
	}
	if it.Has(wire.FlagConditional) || refers(it) { // they would be taken without a vote, or some without the others
		return
	}
	for i := range it.Rows { // nobody waits for them to come together
		x := &it.Rows[i]
		r.onWrite(from, &wire.Item{
			Kind: wire.ItemWrite, Partition: it.Partition, Slot: x.Slot, Key: x.Key, ActorID: it.ActorID, Row: x.Row,
		})
	}
}

// onLacks sends all of a row to an owner that has asked for it.
func (r *responder) onLacks(from ring.NodeID, it *wire.Item) {
	rep := r.replicaOf(it.Partition)
	if rep == nil {
		return
	}
	row, err := r.store.Row(it.Ref())
	if err != nil {
		r.Stats.Unreadable++
		return
	}
	whole := r.out.send(from, wire.ItemWrite, 0)
	whole.Partition, whole.Slot, whole.Key, whole.ActorID, whole.Row = it.Partition, it.Slot, it.Key, rep.ActorID, row
}
