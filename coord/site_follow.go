package coord

import (
	"bytes"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// follower keeps the order between a site's own commands and those that it sends to the home site, and handles
// phaseFollow. A request that goes home follows a wire.MsgFollows with the vectors of its keys' rows and the flushes of
// its partition, and so does its result. The receiver goes on once it has those writes. Their copies went ahead on the
// same connection, so it usually has; but a large copy is overtaken, and one may have been lost or left out. An owner
// that relays the request to its site's coordinator takes the same steps with that one.
//
// So the home site runs a command on its site's earlier writes, and that site has the command's writes when the client
// gets the reply. After a bounded wait, a request is refused, and a result is delivered without its writes.
type follower struct {
	*local
	view   *View
	out    *sender
	buffer *CausalBuffer

	announced map[followedMessage]*awaitedWrites // only those that were missing when they were announced
}

// keepsOrder reports whether an operation keeps its place among the commands of its client's site, wherever it runs.
// A read that goes home needs that too, unless all commands on its keys go there. Machine.sentHome marks such a read.
func keepsOrder(op *wire.Op) bool { return op.Code.Write() || op.AtHome }

// followedMessage identifies a forwarded operation or its result.
type followedMessage struct {
	from  ring.NodeID
	id    uint64
	flags wire.Flags
}

// awaitedWrites is the writes that a peer had to some keys of a slot.
type awaitedWrites struct {
	from  ring.NodeID
	slot  wire.Ref // without a key
	keys  []wire.KeyVector
	large bool // the rows should not be requested whole
	until int64

	flushed *causal.Clock // what the peer's flushes have dropped; nil once this node has them all

	unreadable bool // this node cannot store the writes to one of the keys, because its row is corrupt
}

// namedKeys is the keys that an operation names, in memory of their own.
type namedKeys struct {
	slot wire.Ref // without a key
	list [][]byte

	flushed  *causal.Clock    // see origin.flushed
	unstored []wire.KeyVector // writes that this node was told of, and passes on without having them
}

// vectorOf returns the writes to a key that this node has in a row, or relays.
func (k *namedKeys) vectorOf(key []byte, row causal.Row) causal.Vector {
	for _, u := range k.unstored {
		if bytes.Equal(u.Key, key) {
			return row.Vector.Join(u.Vector)
		}
	}
	return row.Vector
}

// maxFollowedKeys bounds the keys of one operation whose order is kept.
const maxFollowedKeys = 256

func keysOf(op *wire.Op) *namedKeys {
	keys := &namedKeys{slot: op.Ref().WithKey(nil)}
	types.NamedKeys(op.Code, op.Key, op.Args, func(key []byte, _ types.Code, _ [][]byte) {
		isKey := func(other []byte) bool { return bytes.Equal(other, key) }
		if len(keys.list) < maxFollowedKeys && ring.SlotOf(key) == op.Slot && !slices.ContainsFunc(keys.list, isKey) {
			keys.list = append(keys.list, bytes.Clone(key))
		}
	})
	return keys
}

// followedKeys returns the keys whose writes an operation waits for. A read leaves out those with a home rule, which
// no other site writes or reads by itself.
func (s *sites) followedKeys(op *wire.Op) *namedKeys {
	keys := keysOf(op)
	if !op.Code.Write() {
		keys.list = slices.DeleteFunc(keys.list, s.hasHomeRule)
	}
	return keys
}

// announce tells a peer which writes to some keys precede the next message with an ID. Flushes are among them, but
// leave no trace in a row. It returns the error of a corrupt row that this site writes by itself.
func (f *follower) announce(to ring.NodeID, id uint64, keys *namedKeys, flags wire.Flags) (corrupt error) {
	rep := f.storedReplica(keys.slot.Partition)
	if rep == nil {
		return nil
	}
	var list []wire.KeyVector
	size := 0
	for _, key := range keys.list {
		row, err := f.store.Look(keys.slot.WithKey(key))
		if err != nil && !f.sites.hasHomeRule(key) {
			corrupt = err
		}
		if vector := keys.vectorOf(key, row); len(vector) > 0 {
			list, size = append(list, wire.KeyVector{Key: key, Vector: vector}), size+row.Size()
		}
	}
	flushed := rep.Flushed.Clone()
	if keys.flushed != nil {
		flushed.Union(keys.flushed)
	}
	if list == nil && flushed.IsZero() {
		return corrupt
	}
	if size <= f.cfg.OfferBytes && f.isCongested(to, keys.slot.Partition) {
		f.offer(to, keys.slot, list)
	}
	it := f.out.send(to, wire.MsgFollows, id)
	it.Flags, it.Partition, it.Slot = flags, keys.slot.Partition, keys.slot.Slot
	it.Digest, it.Blob = uint64(size), wire.AppendKeyVectors(nil, list)
	if !flushed.IsZero() {
		it.Flags, it.Clock = flags|wire.FlagFlushed, new(flushed)
	}
	return corrupt
}

// isCongested reports whether a peer is an owner in another site, for which copies are left out now.
func (f *follower) isCongested(peer ring.NodeID, p ring.Partition) bool {
	if f.cfg.Congested == nil || !f.sites.isFar(peer) {
		return false
	}
	return f.cfg.Congested(peer) && slices.Contains(f.sites.whole.OwnersOf(p), peer)
}

// offer sends rows that the peer would probably ask for. On a congested link, that round trip may outlast its patience.
// Rows that only the home site uses are not worth the traffic.
func (f *follower) offer(to ring.NodeID, slot wire.Ref, keys []wire.KeyVector) {
	rep := f.replicaOf(slot.Partition)
	if rep == nil {
		return
	}
	for _, k := range keys {
		ref := slot.WithKey(k.Key)
		if row, err := f.store.Look(ref); err == nil && !row.Paged() && !f.sites.hasHomeRule(k.Key) {
			f.out.sendWhole(to, ref, rep.ActorID, row)
		}
	}
}

// onFollows requests the announced writes that are missing, and remembers them for their message.
func (f *follower) onFollows(from ring.NodeID, it *wire.Message) {
	keys, _ := wire.DecodeKeyVectors(it.Blob) // a malformed list counts as lost
	travel := f.cfg.Travel.Time(int(min(it.Digest, wire.MaxRow)))
	w := &awaitedWrites{
		from: from, slot: it.Ref().WithKey(nil), keys: keys, large: travel > 0, until: f.now + f.cfg.Timeout + travel,
	}
	if it.Has(wire.FlagFlushed) {
		w.flushed = it.Clock
	}
	if f.arrived(w) || len(f.announced) >= f.cfg.MaxPending {
		return
	}
	for i := range w.keys {
		w.keys[i].Key = bytes.Clone(w.keys[i].Key)
		if !w.large {
			ask := f.out.send(from, wire.MsgLacks, 0)
			ask.Partition, ask.Slot, ask.Key = w.slot.Partition, w.slot.Slot, w.keys[i].Key
		}
	}
	f.announced[followedMessage{from, it.ID, it.Flags & wire.FlagOfResult}] = w
}

// arrived removes the keys and the flushes that this node has, and reports whether nothing is left.
func (f *follower) arrived(w *awaitedWrites) bool {
	rep := f.storedReplica(w.slot.Partition)
	if w.flushed != nil && (rep == nil || rep.Flushed.Covers(w.flushed)) {
		w.flushed = nil
	}
	w.keys = slices.DeleteFunc(w.keys, func(k wire.KeyVector) bool {
		if rep == nil || rep.Clock.CoversVector(k.Vector) { // the row may be on disk
			return true
		}
		row, err := f.store.Look(w.slot.WithKey(k.Key))
		// A dot above a gap in the clock proves nothing: it may be that of another key of the same transaction.
		missing := func(d causal.Dot) bool { return !row.Vector.Covers(d) && rep.Clock.Base(d.Actor) < d.Seq }
		w.unreadable = w.unreadable || err != nil
		return err == nil && !slices.ContainsFunc(k.Vector, missing)
	})
	return len(w.keys) == 0 && w.flushed == nil
}

// canStore reports whether this node can store the awaited writes. Otherwise it only passes their copies on.
func (l *local) canStore(w *awaitedWrites) bool {
	return !w.unreadable && !l.store.Full() && l.replicaOf(w.slot.Partition) != nil
}

// cannotFollow reports whether this node serves no replica, or its disk is full and another owner's is not. A request
// from another site must then be sent to another owner, which can fetch the writes that it follows.
func (v *View) cannotFollow(p ring.Partition) bool {
	stores := func(id ring.NodeID) bool { return id != v.cfg.Self && v.up[id] && v.hasSpace(id) }
	return v.replicaOf(p) == nil || v.store.Full() && slices.ContainsFunc(v.ring.OwnersOf(p), stores)
}

// take returns the writes that a message must still wait for, or nil.
func (f *follower) take(from ring.NodeID, id uint64, flags wire.Flags) *awaitedWrites {
	if len(f.announced) == 0 {
		return nil
	}
	name := followedMessage{from, id, flags}
	w := f.announced[name]
	delete(f.announced, name)
	if w == nil || f.arrived(w) {
		return nil
	}
	w.until = max(w.until, f.now+f.cfg.Timeout) // a large message has taken its time
	return w
}

// holdResult keeps the result from an operation's target, and reports whether it must wait for announced writes.
func (f *follower) holdResult(p *operation, r *wire.Result) bool {
	p.result = *r
	p.result.Value = bytes.Clone(r.Value)
	p.far.awaited = f.take(p.forward.target, p.id, wire.FlagOfResult)
	return p.far.awaited != nil
}

// forget drops what matching messages would have waited for.
func (f *follower) forget(which func(w *awaitedWrites) bool) {
	matches := func(_ followedMessage, w *awaitedWrites) bool { return which(w) }
	maps.DeleteFunc(f.announced, matches) // order-free: each entry is judged alone
}

func (f *follower) start(p *operation) step {
	f.Stats.Followed++
	p.timer.hedged = true
	return f.progress(p)
}

func (f *follower) progress(p *operation) step {
	w := p.far.awaited
	if f.givesUp(p) || f.arrived(w) || !f.canStore(w) { // the confirmer asks the other owners for the rest
		return f.expire(p)
	}
	if (w.large || w.flushed != nil) && f.buffer.Fetch != nil {
		f.buffer.Fetch(f.now, w.slot.Partition, w.from)
	}
	f.out.prolong(p)
	return stepWait
}

// followPatience is for how many further Timeouts writes are awaited on a link that is slow, but not silent. It leaves
// a part of the sender's linkPatience for the command itself.
const followPatience = linkPatience - 2

// givesUp reports whether a wait is over. A request is refused early on a silent link, which does no harm. A result
// would succeed without its writes, so it waits until the link breaks.
func (f *follower) givesUp(p *operation) bool {
	w := p.far.awaited
	switch {
	case f.now >= w.until+followPatience*f.cfg.Timeout:
		return true
	case f.now < w.until || p.forward.target != 0:
		return false
	}
	return f.cfg.Heard == nil || !f.cfg.Heard(w.from)
}

func (f *follower) onReply(*operation, ring.NodeID, *wire.Message) step { return stepWait }

func (f *follower) hedge(*operation) {}

func (f *follower) onDown(p *operation, peer ring.NodeID) step {
	switch {
	case peer != p.far.awaited.from:
		return stepWait
	case p.origin.orphan && p.forward.target == 0: // no client waits, so it need not run at all
		return p.finish(status(wire.TryAgain))
	}
	return f.expire(p)
}

const errNotCrossed = "earlier writes to this command's keys have not reached the home site yet: see SITE STATUS " +
	"for the lag"

// expire ends the wait: a result is confirmed, and a request is coordinated or refused.
func (f *follower) expire(p *operation) step {
	w := p.far.awaited
	if p.origin.keys != nil {
		p.origin.keys.unstored = w.keys
	}
	switch {
	case p.forward.target != 0:
		return stepConfirm
	case f.view.cannotFollow(w.slot.Partition):
		return stepYield
	case !f.arrived(w) && f.canStore(w):
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errNotCrossed})
	}
	f.out.prolong(p)
	return stepCoordinate
}
