package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// part is a partition that has hints.
type part struct {
	partition ring.Partition
	due       int64 // when the next pass starts
	idle      uint  // passes since the last one that did something, at most maxIdleShift
	again     bool  // an owner connected during the pass, so another follows at once
	pass      *pass
	late      []owner // owners that had not answered when the last pass ended; the next uses their answers
	lacking   []int   // per owner, the hints that it lacked or may have lacked in the last pass
}

// clockWaitDivisor limits a pass's wait for clocks to a fraction of Timeout, so that a silent owner delays no others.
const clockWaitDivisor = 10

// pass is one scan of a partition's hints.
type pass struct {
	owners []owner
	until  int64 // how long to wait for the owners' clocks
	began  bool  // the scan has started; first and after hold its position
	first  bool
	after  wire.Ref
	ended  bool // all hints were examined
	open   int  // hints in flight
	did    bool // a hint was sent, merged or deleted
	again  bool // another pass should follow soon
}

// owner is the state of one owner during a pass.
type owner struct {
	node    ring.NodeID
	id      uint64        // of the open request for its clock; 0: none
	until   int64         // when that request times out
	clock   *causal.Clock // its durable clock, as reported on the current connection; nil: unknown
	skipped bool          // it is sent nothing in this pass
	lacks   int
}

func (x *part) owner(node ring.NodeID) *owner {
	if x.pass == nil {
		return nil
	}
	for i := range x.pass.owners {
		if x.pass.owners[i].node == node {
			return &x.pass.owners[i]
		}
	}
	return nil
}

// ownerReachable reports whether this node owns the partition or is connected to an owner.
func (m *Keeper) ownerReachable(p ring.Partition) bool {
	return slices.ContainsFunc(m.ring.OwnersOf(p), func(o ring.NodeID) bool { return o == m.cfg.Self || m.up[o] })
}

// begin starts the passes that are due, up to MaxPasses.
func (m *Keeper) begin(now int64) {
	for i := range m.parts {
		if m.passes >= m.cfg.MaxPasses {
			return
		}
		x := m.parts[(m.next+1+i)%len(m.parts)]
		if x.pass == nil && now >= x.due && m.ownerReachable(x.partition) {
			m.passes++
			x.again = false
			x.pass = &pass{until: now + m.cfg.Timeout/clockWaitDivisor, first: true}
			for _, node := range m.ring.OwnersOf(x.partition) {
				x.pass.owners = append(x.pass.owners, x.lateOf(now, node, !m.up[node]))
			}
			x.late = x.late[:0]
			for i := range x.pass.owners {
				if o := &x.pass.owners[i]; o.node != m.cfg.Self && !o.skipped && o.id == 0 && o.clock == nil {
					m.ask(now, x, o)
				}
			}
		}
	}
}

// lateOf returns an owner's initial state for a pass. It carries over the previous pass's request if the answer came
// late or may still come. Otherwise an owner that answers more slowly than a pass waits would never be heard.
func (x *part) lateOf(now int64, node ring.NodeID, skipped bool) owner {
	for _, o := range x.late {
		if o.node == node && !skipped && (o.clock != nil || o.id != 0 && now < o.until) {
			return owner{node: node, id: o.id, until: o.until, clock: o.clock}
		}
	}
	return owner{node: node, skipped: skipped}
}

// asked returns the owner that a request was sent to, in this pass or the previous one.
func (x *part) asked(node ring.NodeID, id uint64) *owner {
	if o := x.owner(node); o != nil && o.id == id {
		return o
	}
	i := slices.IndexFunc(x.late, func(o owner) bool { return o.node == node && o.id == id })
	if i < 0 {
		return nil
	}
	return &x.late[i]
}

// ask requests an owner's durable clock.
func (m *Keeper) ask(now int64, x *part, o *owner) {
	o.id, o.until = m.id(), now+m.cfg.Timeout
	m.send(o.node, wire.Message{Kind: wire.MsgDurable, ID: o.id, Partition: x.partition})
}

func (m *Keeper) onAdvert(now int64, from ring.NodeID, msg *wire.Message) {
	i, found := m.find(msg.Partition)
	if !found || msg.ID == 0 {
		return
	}
	x := m.parts[i]
	o := x.asked(from, msg.ID)
	if o == nil {
		return
	}
	o.id = 0
	heard := !msg.Has(wire.FlagRefused) && msg.Repair != nil && msg.Repair.Durable != nil
	if heard {
		clock := msg.Repair.Durable.Clone()
		o.clock = &clock
	}
	switch {
	case x.pass == nil:
		if heard {
			x.due = now
			m.begin(now)
		}
		return
	case !heard:
		o.skipped, x.pass.again = true, true
	default:
		x.again = x.again || x.pass.began // the owner has missed part of the scan
	}
	m.advance(now, x, m.rows)
}

func (m *Keeper) onAck(now int64, from ring.NodeID, msg *wire.Message) {
	if msg.ID&idBit == 0 { // meant for the coordinator
		return
	}
	i := slices.IndexFunc(m.inFlight, func(f flight) bool { return f.id == msg.ID && f.peer == from })
	if i < 0 {
		return
	}
	x := m.inFlight[i].part
	m.endFlight(i, !msg.Has(wire.FlagRefused))
	if x.pass != nil {
		m.advance(now, x, m.rows)
	}
}

// endFlight removes a flight. An owner that did not accept its hint is skipped for the rest of the pass.
func (m *Keeper) endFlight(i int, taken bool) {
	f := m.inFlight[i]
	m.inFlight = slices.Delete(m.inFlight, i, i+1)
	t := m.targetOf(f.peer)
	t.InFlight--
	if invariant.Enabled {
		invariant.Check(t.InFlight >= 0, "each hint in flight ends once")
	}
	if f.pass != f.part.pass {
		return
	}
	f.pass.open--
	if taken {
		m.Stats.Replayed++
		t.Replayed++
		return
	}
	m.Stats.Rejected++
	t.Rejected++
	f.pass.again = true
	if o := f.part.owner(f.peer); o != nil {
		o.skipped = true
	}
}

// advance continues a pass for about limit hints and returns the unused part of limit. It stops when an owner's window
// is full; that owner's acknowledgements resume it.
func (m *Keeper) advance(now int64, x *part, limit int) int {
	r := x.pass
	if !r.began {
		for i := range r.owners {
			switch o := &r.owners[i]; {
			case o.id == 0:
			case now < r.until:
				return limit
			default:
				r.again = true // the owner may still answer
			}
		}
		r.began = true
	}
	for limit > 0 && !r.ended {
		m.batch = m.batch[:0]
		done := m.store.Hints(x.partition, r.first, r.after, min(limit, m.cfg.Window),
			func(s ring.Slot, key []byte, row causal.Row) {
				m.batch = append(m.batch, hint{slot: s, key: slices.Clone(key), row: row})
			})
		for i := range m.batch {
			h := &m.batch[i]
			if !m.offer(now, x, h) {
				return 0
			}
			r.first, r.after = false, wire.Ref{Partition: x.partition, Slot: h.slot, Key: h.key}
			limit--
		}
		r.ended = done
	}
	if r.ended && r.open == 0 {
		m.end(now, x)
	}
	return limit
}

// offer deletes a hint or sends it to the owners that lack it. It reports false if such an owner's window is full.
//
// Invariant: a hint is deleted only when the durable clock of every owner contains it. An acknowledgement is not
// enough: the hint counted toward W, and the owner may lose what it has not fsynced.
func (m *Keeper) offer(now int64, x *part, h *hint) bool {
	r, all := x.pass, true
	m.lack = m.lack[:0]
	for i := range r.owners {
		o := &r.owners[i]
		clock := o.clock
		if o.node == m.cfg.Self {
			clock = m.durable(x.partition)
		}
		if clock != nil && has(clock, h.row) {
			continue
		}
		all = false
		if o.node == m.cfg.Self || clock != nil && !o.skipped {
			m.lack = append(m.lack, o)
		}
	}
	if all || len(h.row.Versions) == 0 {
		if m.exhausted() { // a later pass deletes it
			return true
		}
		m.Stats.Deleted++
		r.did = true
		m.store.PutHint(wire.Ref{Partition: x.partition, Slot: h.slot, Key: h.key}, causal.Row{})
		return true
	}
	for _, o := range m.lack {
		if n := m.targetOf(o.node).InFlight; o.node != m.cfg.Self &&
			(n >= m.cfg.Window || n > 0 && m.cfg.Travel.Time(h.row.Size()) > 0) {
			return false // large hints go one at a time, so that they do not clog the connection
		}
	}
	for i := range r.owners {
		if o := &r.owners[i]; o.clock == nil || !has(o.clock, h.row) {
			o.lacks++
		}
	}
	for _, o := range m.lack {
		r.did, r.again = true, true
		if o.node == m.cfg.Self {
			m.mergeLocally(x.partition, h)
			continue
		}
		id := m.id()
		r.open++
		m.targetOf(o.node).InFlight++
		if invariant.Enabled {
			invariant.Check(m.targetOf(o.node).InFlight <= m.cfg.Window, "hints in flight fit the window")
		}
		m.inFlight = append(m.inFlight, flight{
			id: id, peer: o.node, part: x, pass: r, until: now + m.cfg.Timeout + m.cfg.Travel.Time(h.row.Size()),
		})
		m.send(o.node, wire.Message{
			Kind: wire.MsgWrite, ID: id, Partition: x.partition, Slot: h.slot, Key: h.key, Row: h.row,
		})
	}
	return true
}

// exhausted reports whether no hint can be deleted. A disk that is merely full may need that to get space back.
func (m *Keeper) exhausted() bool { return m.store.Full() && (m.Exhausted == nil || m.Exhausted()) }

// has reports whether the clock contains the dot of each version.
func has(clock *causal.Clock, row causal.Row) bool {
	return !slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return !clock.Contains(v.Dot) })
}

// mergeLocally merges a hint into the local row, for a partition that this node now owns.
func (m *Keeper) mergeLocally(p ring.Partition, h *hint) {
	rep := m.store.Replica(p)
	if rep == nil || rep.Syncing || m.store.Full() || has(&rep.Clock, h.row) {
		return
	}
	row, err := m.store.Row(wire.Ref{Partition: p, Slot: h.slot, Key: h.key})
	if err != nil {
		m.Stats.Unreadable++
		return
	}
	a := rep.Admit(row, h.row)
	if a.TwoValues {
		m.Stats.TwoValues++
	}
	if a.Changed || len(a.Fresh) > 0 {
		m.Stats.Own++
		m.store.Put(wire.Ref{Partition: p, Slot: h.slot, Key: h.key}, a.Row, a.Fresh)
	}
}

// end finishes a pass and schedules the next.
func (m *Keeper) end(now int64, x *part) {
	r := x.pass
	x.pass = nil
	m.passes--
	x.lacking = x.lacking[:0]
	for i := range r.owners {
		x.lacking = append(x.lacking, r.owners[i].lacks)
		if r.owners[i].id != 0 {
			x.late = append(x.late, r.owners[i])
		}
	}
	switch {
	case m.store.HintCount(x.partition) == 0:
		if i, found := m.find(x.partition); found {
			m.parts = slices.Delete(m.parts, i, i+1)
		}
	case x.again:
		x.due = now
	case r.again:
		x.due, x.idle = now+m.cfg.Retry, 0
	default:
		x.idle = min(x.idle+1, maxIdleShift)
		if r.did {
			x.idle = 0
		}
		x.due = now + m.cfg.Every<<x.idle
	}
}
