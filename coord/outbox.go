package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Outbox is what one peer is to be sent, in order.
type Outbox struct {
	To    ring.NodeID
	Items []wire.Item

	awaited bool // somebody waits for one of the items, so that they will not be postponed
}

func (o *Outbox) empty() {
	clear(o.Items)
	o.Items, o.awaited = o.Items[:0], false
}

// Done is the result of one client operation: the Index-th of the batch named Token.
type Done struct {
	Token  uint64
	Index  int
	Result wire.Result
}

// Effects is what the caller must do after the store's tick has ended. The slices are reused by the next step.
type Effects struct {
	Peers  []Outbox
	Done   []Done
	Events []types.KeyEvent // of what this node coordinated, in order; see Notify
}

// awaitedBy reports whether the tick has something for a peer that cannot be postponed.
func (e *Effects) awaitedBy(peer ring.NodeID) bool {
	return slices.ContainsFunc(e.Peers, func(o Outbox) bool { return o.To == peer && o.awaited })
}

// sender puts the effects of a tick together. It chooses no receiver.
type sender struct {
	*local
	Effects
	results []wire.Result // of the items in Peers

	large, listed causal.Row // the last large collection that the tick has sent as a whole, and its Flat
}

// whole is all of a row as it travels. An owner that stood still finds many questions about one large collection, and
// lists its elements once for all of them.
func (s *sender) whole(row causal.Row) causal.Row {
	if !row.Large() {
		return row
	}
	if row.Elements != s.large.Elements || !causal.Same(row, s.large) {
		s.large, s.listed = row, row.Flat()
	}
	return s.listed
}

// reset empties the effects for the next tick.
func (s *sender) reset() {
	for i := range s.Peers {
		s.Peers[i].empty()
	}
	clear(s.Done)
	clear(s.Events)
	clear(s.results)
	s.large, s.listed = causal.Row{}, causal.Row{}
	s.Done, s.Events, s.results = s.Done[:0], s.Events[:0], s.results[:0]
}

// send appends an item to the peer's outbox and returns it to be filled in.
func (s *sender) send(to ring.NodeID, kind wire.Kind, id uint64) *wire.Item {
	i := slices.IndexFunc(s.Peers, func(o Outbox) bool { return o.To == to })
	if i < 0 {
		i = len(s.Peers)
		s.Peers = append(s.Peers, Outbox{To: to})
	}
	o := &s.Peers[i]
	o.awaited = o.awaited || id != 0 && kind != wire.ItemLease && kind != wire.ItemLeased
	o.Items = slices.Grow(o.Items, 1)[:len(o.Items)+1] // what lies beyond the length was cleared
	it := &o.Items[len(o.Items)-1]
	it.Kind, it.ID = kind, id
	return it
}

// answer appends an item with a result, which stays where it is until the Reset.
func (s *sender) answer(to ring.NodeID, kind wire.Kind, id uint64, r *wire.Result) *wire.Item {
	s.results = append(s.results, *r)
	it := s.send(to, kind, id)
	it.Result = &s.results[len(s.results)-1]
	return it
}

// announce tells a peer that the answer to its question waits for so many bytes.
func (s *sender) announce(to ring.NodeID, answer wire.Kind, id uint64, bytes int) {
	c := wire.Coming(answer, id, bytes)
	*s.send(to, c.Kind, c.ID) = c
}

// dropBox forgets what this tick has for a peer.
func (s *sender) dropBox(to ring.NodeID) {
	for i := range s.Peers {
		if o := &s.Peers[i]; o.To == to {
			o.empty()
		}
	}
}

// refuse tells the peer that forwarded an operation that nothing was done, and that another owner may do it.
func (s *sender) refuse(o origin) {
	if o.orphan {
		return
	}
	r := wire.Result{Status: wire.TryAgain, Err: "the owner asked cannot coordinate yet"}
	s.answer(o.from, wire.ItemResult, o.reply, &r).Flags = wire.FlagRefused
}

// sendOp forwards the operation. Operations of a frame share their deadline, so it is cut down to what the operations
// of one tick have in common.
func (s *sender) sendOp(p *pending, target ring.NodeID) *wire.Item {
	it := s.send(target, wire.ItemOp, p.id)
	it.Op, it.Deadline = p.op, s.wall(p.deadline-p.deadline%max(1, s.cfg.Timeout/16))
	return it
}

// sendRead asks a node what it holds.
func (s *sender) sendRead(p *pending, to ring.NodeID) {
	it := s.send(to, wire.ItemRead, p.id)
	it.Partition, it.Slot, it.Digest = p.op.Partition, p.op.Slot, p.digest
	if p.group != nil {
		it.Kind, it.Rows = wire.ItemReadAll, p.group.keys
	} else {
		it.Key = p.op.Key
	}
	if p.mayGoTo(to) {
		it.Flags = wire.FlagHandedOver
	}
	if p.brief() && position(p.owners, to) >= 0 {
		it.Flags |= wire.FlagSummary
	}
}

func (s *sender) sendRow(to ring.NodeID, id uint64, op *wire.Op, row causal.Row) *wire.Item {
	it := s.send(to, wire.ItemWrite, id)
	it.Partition, it.Slot, it.Key = op.Partition, op.Slot, op.Key
	it.ActorID, it.Row = s.store.Replica(op.Partition).ActorID, s.whole(row)
	return it
}

// sendCopy sends an operation's row, or those of its group.
func (s *sender) sendCopy(p *pending, to ring.NodeID, id uint64, row causal.Row) *wire.Item {
	row, rows := p.copies(row)
	if p.group == nil {
		return s.sendRow(to, id, p.op, row)
	}
	it := s.send(to, wire.ItemWriteAll, id)
	it.Partition, it.ActorID, it.Rows = p.op.Partition, s.store.Replica(p.op.Partition).ActorID, flat(rows)
	return it
}

// copies is what the operation sends of its row, or of those of its group.
func (p *pending) copies(row causal.Row) (_ causal.Row, rows []wire.KeyRow) {
	if p.group != nil {
		rows = p.group.copies
	}
	if p.brief() {
		return row.Reference(), references(rows)
	}
	return row, rows
}

// repair sends the row to owners that hold something else; id 0 when nobody waits for the acknowledgement.
func (s *sender) repair(p *pending, owners set, id uint64, row causal.Row) {
	for i, owner := range p.owners {
		if owners.has(i) {
			s.sendCopy(p, owner, id, row).Flags = wire.FlagPart | p.weight(&s.cfg, row)
		}
	}
}
