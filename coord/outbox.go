package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// Outbox is the messages for one peer, in order.
type Outbox struct {
	To    ring.NodeID
	Items []wire.Message

	awaited bool // an operation waits for one of the messages, so the frame will not be delayed

	block, stored, digests, uses growingBlob // of MsgEntries, MsgStored, MsgChecked and MsgUses
}

func (o *Outbox) empty() {
	clear(o.Items)
	o.Items, o.awaited = o.Items[:0], false
	o.block.reset()
	o.stored.reset()
	o.digests.reset()
	o.uses.reset()
}

// add appends a message.
func (o *Outbox) add(kind wire.Kind, id uint64) *wire.Message {
	o.Items = slices.Grow(o.Items, 1)[:len(o.Items)+1] // the spare capacity is already cleared
	it := &o.Items[len(o.Items)-1]
	it.Kind, it.ID = kind, id
	return it
}

// Effects is what the caller must send once the store's tick has ended. The slices are reused after Reset.
type Effects struct {
	runner.Effects
	Peers []Outbox
	// LocksInUse are tokens for Machine.KeepLocks of the node's other executors.
	LocksInUse []uint64
}

// awaitedBy reports whether this tick has a message for a peer that cannot be delayed.
func (e *Effects) awaitedBy(peer ring.NodeID) bool {
	for i := range e.Peers {
		if o := &e.Peers[i]; o.To == peer {
			return o.awaited
		}
	}
	return false
}

// sender builds the effects of a tick. It does not choose recipients.
type sender struct {
	*local
	Effects
	results []wire.Result // that the messages in Peers point to

	prunedFor *ring.Map // the map as of the last reset

	unfinished *wire.Message // the last message of its outbox, while attach fills it

	large, flattened causal.Row // the last row with trees that this tick sent in full, and its Flat form
}

// fullState is a row's full state as it is sent. After a pause an owner finds many requests for one large collection,
// and flattens it once for all of them. A heavy one is flattened outside the tick.
func (s *sender) fullState(row causal.Row) causal.Row {
	if !row.HasTrees() || s.cfg.HeavyFrom.Heavy(row) {
		return row
	}
	if row.Elements != s.large.Elements || row.Text != s.large.Text || !causal.Same(row, s.large) {
		s.large, s.flattened = row, row.Flat()
	}
	return s.flattened
}

// reset empties the effects for the next tick.
func (s *sender) reset() {
	for i := range s.Peers {
		s.Peers[i].empty()
	}
	s.prune()
	s.Effects.Reset()
	s.LocksInUse = nil
	clear(s.results)
	s.large, s.flattened = causal.Row{}, causal.Row{}
	s.results = s.results[:0]
}

// prune frees the outboxes of nodes that a new ring map does not list. They must be empty.
func (s *sender) prune() {
	if s.prunedFor == s.ring {
		return
	}
	s.prunedFor = s.ring
	s.Peers = slices.DeleteFunc(s.Peers, func(o Outbox) bool { return !s.ring.Knows(o.To) })
}

// send appends a message to a peer's outbox and returns it for the caller to fill in.
func (s *sender) send(to ring.NodeID, kind wire.Kind, id uint64) *wire.Message {
	o := s.box(to)
	o.awaited = o.awaited || id != 0 && kind != wire.MsgLease && kind != wire.MsgLeased
	if !passesCopies(kind) {
		o.block.close()
	}
	return o.add(kind, id)
}

// box returns a peer's outbox.
func (s *sender) box(to ring.NodeID) *Outbox {
	for i := range s.Peers {
		if o := &s.Peers[i]; o.To == to {
			return o
		}
	}
	// A node has no connection to itself, so the message would be lost.
	if invariant.Enabled {
		invariant.Check(to != 0 && to != s.cfg.Self, "a message goes to a peer")
	}
	s.Peers = append(s.Peers, Outbox{To: to})
	return &s.Peers[len(s.Peers)-1]
}

// answer sends a message with a copy of a result, which is valid until the reset.
func (s *sender) answer(to ring.NodeID, kind wire.Kind, id uint64, r *wire.Result) *wire.Message {
	s.results = append(s.results, *r)
	it := s.send(to, kind, id)
	it.Result = &s.results[len(s.results)-1]
	return it
}

// announce tells a peer that the reply to its request is waiting for a transfer of that many bytes.
func (s *sender) announce(to ring.NodeID, reply wire.Kind, id uint64, bytes int) {
	c := wire.AnnounceLarge(reply, id, bytes)
	*s.send(to, c.Kind, c.ID) = c
}

// extend gives an operation the time to transfer that many bytes, and reports whether they need any. It tells the node
// that forwarded the request, so that its deadline never comes before this one. The operation is not hedged meanwhile,
// which would only slow the transfer.
func (s *sender) extend(p *operation, bytes int) bool {
	if s.cfg.Travel.Time(bytes) == 0 {
		return false
	}
	s.restartDeadline(&p.origin, bytes)
	p.timer.hedged, p.timer.hedgeAt = true, p.origin.deadline
	return true
}

// restartDeadline is extend for a request that need not have an operation yet.
func (s *sender) restartDeadline(o *origin, bytes int) {
	more := s.cfg.Travel.Time(bytes)
	until := s.now + s.cfg.Timeout + more
	if more == 0 || until <= o.deadline-o.untold {
		return
	}
	o.deadline = max(o.deadline, until)
	o.untold = o.deadline - until
	if o.from != 0 && !o.orphan {
		s.announce(o.from, wire.MsgResult, o.reply, bytes)
	}
}

// dropBox discards this tick's messages for a peer.
func (s *sender) dropBox(to ring.NodeID) {
	for i := range s.Peers {
		if o := &s.Peers[i]; o.To == to {
			o.empty()
		}
	}
}

// refuse tells the peer that forwarded a request that nothing was done, so that it may try another owner.
func (s *sender) refuse(o origin) {
	if !o.orphan {
		r := wire.Result{Status: wire.TryAgain, Err: "this owner cannot coordinate the request yet"}
		s.answer(o.from, wire.MsgResult, o.reply, &r).Flags = wire.FlagRefused
	}
}

// sendOp forwards a request. The requests in a frame share a deadline, so it is rounded down to a value that is the
// same for a whole tick.
func (s *sender) sendOp(id uint64, op *wire.Op, deadline int64, target ring.NodeID) *wire.Message {
	it := s.send(target, wire.MsgOp, id)
	it.Op, it.Deadline = op, deadline-deadline%max(1, s.cfg.Timeout/16)+s.drift
	if op.Watching && !op.Code.Write() {
		it.Flags = wire.FlagWatching
	}
	return it
}

// sendRead asks a node for its rows.
func (s *sender) sendRead(p *operation, to ring.NodeID) {
	it := s.send(to, wire.MsgRead, p.id)
	it.Partition, it.Slot, it.Digest = p.op.Partition, p.op.Slot, p.read.digest
	if p.group != nil {
		it.Kind, it.Rows = wire.MsgReadAll, p.group.keys
	} else {
		it.Key = p.op.Key
	}
	if p.mayHandOver(to) {
		it.Flags = wire.FlagHandedOver
	}
	if p.summarizes() && slices.Contains(p.owners, to) {
		it.Flags |= wire.FlagSummary
	}
	if runner.IsNoUse(p.op) {
		it.Flags |= wire.FlagNoTouch
	}
}

// mayHandOver reports whether an owner may answer a read request by offering to coordinate the read itself.
//
// A large collection under constant writes is never the same on two owners, so each read would transfer it. The
// coordinator of its writes does not have that problem: the others have what it sent them before its request.
func (p *operation) mayHandOver(owner ring.NodeID) bool {
	return !p.op.Code.Write() && !p.far.catchingUp && p.origin.from == 0 && !p.origin.handedOver &&
		slices.Contains(p.owners, owner)
}

// sendRows sends copies of rows. With id 0 the peer does not acknowledge them.
func (s *sender) sendRows(to ring.NodeID, id uint64, op *wire.Op, rows rowSet) *wire.Message {
	it := s.send(to, wire.MsgWriteAll, id)
	if !rows.multi {
		it.Kind, it.Slot, it.Key = wire.MsgWrite, op.Slot, op.Key
	}
	it.Partition, it.ActorID = op.Partition, s.store.Replica(op.Partition).ActorID
	s.attach(it, rows)
	return it
}

// attach puts rows into a message.
func (s *sender) attach(it *wire.Message, rows rowSet) {
	s.unfinished = it
	it.Row = s.fullState(rows.one)
	if rows.multi {
		it.Rows = rows.mapLarge(s.cfg.HeavyFrom.FlatIfLight).list
	}
	s.unfinished = nil
}

// dropUnfinished discards the message whose rows attach could not read. Without them it would report absent rows.
func (s *sender) dropUnfinished() {
	for i := range s.Peers {
		if o, last := &s.Peers[i], len(s.Peers[i].Items)-1; last >= 0 && &o.Items[last] == s.unfinished {
			o.Items = slices.Delete(o.Items, last, last+1)
		}
	}
	s.unfinished = nil
}

// sendRepairs sends what a read has merged to the owners that hold something else.
func (s *sender) sendRepairs(p *operation, owners ownerSet, id uint64, rows rowSet) {
	for i, owner := range p.owners {
		if owners.has(i) {
			s.sendRows(owner, id, p.op, p.outgoing(rows)).Flags = wire.FlagMayDepend | p.heavyFlag(&s.cfg, rows)
		}
	}
}

// copyFlags is the flags of the copies that a write round sends.
func (p *operation) copyFlags() (f wire.Flags) {
	if p.attempt.conditional && p.phase == phaseWrite {
		f = wire.FlagConditional
	}
	if p.phase == phaseWriteBack || p.found.diverged {
		f |= wire.FlagMayDepend
	}
	return f
}
