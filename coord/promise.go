package coord

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The other side of a lease: what an owner has promised the first owner of a partition. While the promise binds, this
// node tells nobody else anything that the first owner may lack. It stores what comes from others, and what it writes
// itself; then it is quiet about the whole partition until the promise is over: it acknowledges no copy, answers no
// question, and delivers no result. All of that waits, and nothing is refused. Nor does it renew the promise for a
// while.
//
// As long as the first owner coordinates, nothing comes from others, and nobody ever waits. When it has vanished
// without a word, the next one's first operations wait for what is left of the promise.
//
// Who knows nothing of what he may have promised is quiet for as long as a promise binds: a node that has just
// started, and one that has just taken a place, since the holders of the others may have had no time to hear of the
// map.

// promise is given to a peer for all partitions of which it is the first owner.
type promise struct {
	until   int64        // by Uptime
	rest    int64        // none is given before
	strange causal.Actor // how often something came that the peer may lack
	boot    causal.Actor // of the peer, when it was connected last
}

// Grants are what this node has promised those that answer alone.
type Grants struct {
	m      *Machine
	to     map[ring.NodeID]promise
	until  map[ring.Partition]silence
	all    int64            // ... of any
	coming []ring.Partition // this node has the place, and does not act for it yet
	lives  []causal.Actor   // by partition: the life of the first owner's replica, as its newest write has told
	later  []later
}

// silence is when a partition is spoken of again.
type silence struct {
	until int64 // by Uptime
	open  bool  // what its first owner has got may be told before: it is that one to whom this was promised
}

// later is an answer that waits until a promise is over.
type later struct {
	partition ring.Partition
	to        ring.NodeID // 0: a client of this node
	item      wire.Item   // an acknowledgement as it is, or a question that is to be answered then
	origin    origin
	result    wire.Result
	known     bool // to the partition's first owner
}

// promiseRests is for how many times the length of a promise none is given after one was in the way.
const promiseRests = 20

// onLease answers a peer that asks for promises.
func (ps *Grants) onLease(from ring.NodeID, it *wire.Item) {
	x := ps.to[from]
	if it.ID == 0 { // it makes no more use of it
		x.until = 0
		ps.to[from] = x
		return
	}
	if ps.m.cfg.Lease == 0 || ps.m.ring == nil || !ps.m.View.up[from] || ps.m.View.passedOver[from] ||
		!ps.m.View.takes(from) ||
		ps.m.Uptime < max(ps.all, x.rest) || len(ps.until)+len(ps.coming) > 0 {
		return
	}
	x.until = ps.m.Uptime + ps.m.cfg.Lease
	ps.to[from] = x
	yes := ps.m.out.send(from, wire.ItemLeased, it.ID)
	yes.Digest, yes.ActorID = uint64(ps.m.cfg.Lease), x.strange
}

// Took is told of all that the store is given of a key, whoever gives it, before anything is told of it. Without a key
// it is a flush.
func (m *Machine) Took(p ring.Partition, key []byte, dots []causal.Dot) {
	if m.cfg.Lease == 0 || m.ring == nil || int(p) >= m.ring.Q {
		return
	}
	first := m.ring.OwnersOf(p)[0]
	if first == m.cfg.Self {
		m.Leases.held.changed(m.Uptime, key)
		return
	}
	theirs := func(d causal.Dot) bool { return d.Actor == m.Grants.lives[p] }
	if len(dots) > 0 && !slices.ContainsFunc(dots, func(d causal.Dot) bool { return !theirs(d) }) {
		return
	}
	x := m.Grants.to[first]
	if x.strange++; m.Uptime < x.until && m.ring.Position(p, m.cfg.Self) >= 0 {
		m.Grants.beQuiet(p, silence{x.until, true})
		x.rest = x.until + promiseRests*m.cfg.Lease
	}
	m.Grants.to[first] = x
}

func (ps *Grants) beQuiet(p ring.Partition, x silence) {
	if was := ps.until[p]; ps.m.Uptime < was.until {
		x.until, x.open = max(x.until, was.until), x.open && was.open
	}
	ps.until[p] = x
}

// heardLife notes in which life a replica of a partition's first owner writes.
func (ps *Grants) heardLife(from ring.NodeID, p ring.Partition, life causal.Actor) {
	if int(p) < len(ps.lives) && ps.m.ring.OwnersOf(p)[0] == from {
		ps.lives[p] = life
	}
}

// Connected says with which boot of a peer a connection stands. What an earlier boot wrote the peer may have lost, and
// it may still come by a hint.
func (ps *Grants) Connected(peer ring.NodeID, boot causal.Actor) {
	if x := ps.to[peer]; x.boot != boot {
		x.boot = boot
		ps.to[peer] = x
		ps.forgetLives(peer)
	}
}

// forgetLives forgets what a peer's replicas were: some have another life by now, or will have.
func (ps *Grants) forgetLives(peer ring.NodeID) {
	for i := range ps.lives {
		if ps.m.ring.OwnersOf(ring.Partition(i))[0] == peer {
			ps.lives[i] = 0
		}
	}
}

// Quiet reports whether something may not be told of a partition at present. known: its first owner has got that.
func (ps *Grants) Quiet(p ring.Partition, known bool) bool {
	m := ps.m
	if m.cfg.Lease == 0 || m.ring == nil {
		return false
	}
	if m.Uptime < ps.all {
		return int(p) < m.ring.Q && len(m.ring.OwnersOf(p)) > 1 && m.ring.Position(p, m.cfg.Self) >= 0
	}
	if len(ps.until) > 0 {
		if x := ps.until[p]; m.Uptime < x.until && !(known && x.open) {
			return true
		}
	}
	return slices.Contains(ps.coming, p) && !m.View.selfFilling(p)
}

// postpone keeps an answer to a peer until a promise to somebody else is over, and reports whether it did. The item is
// an acknowledgement or a question.
func (ps *Grants) postpone(to ring.NodeID, p ring.Partition, it *wire.Item) bool {
	first := ps.m.ring != nil && int(p) < ps.m.ring.Q && ps.m.ring.OwnersOf(p)[0] == to
	if !ps.Quiet(p, first) {
		return false
	}
	ps.m.Stats.Later++
	x := *it
	x.Key, x.Rows = bytes.Clone(it.Key), slices.Clone(it.Rows)
	for i := range x.Rows {
		x.Rows[i].Key = bytes.Clone(x.Rows[i].Key)
	}
	ps.later = append(ps.later, later{partition: p, to: to, item: x, known: first})
	return true
}

// postponeResult is postpone for the result of an operation.
func (ps *Grants) postponeResult(o origin, r *wire.Result) bool {
	if !ps.Quiet(o.partition, o.known) || r.Status != wire.OK && r.Status != wire.Failed {
		return false
	}
	ps.m.Stats.Later++
	x := later{partition: o.partition, to: o.from, origin: o, result: *r, known: o.known}
	x.result.Value = bytes.Clone(r.Value)
	ps.later = append(ps.later, x)
	return true
}

// keepPromises tells what may be told by now.
func (ps *Grants) keepPromises() {
	if ps.m.cfg.Lease == 0 {
		return
	}
	for p, x := range ps.until { // order-free: each by itself
		if ps.m.Uptime >= x.until {
			delete(ps.until, p)
		}
	}
	ps.coming = slices.DeleteFunc(ps.coming, func(p ring.Partition) bool {
		acts := !ps.m.View.selfFilling(p)
		if acts {
			ps.beQuiet(p, silence{until: ps.m.Uptime + ps.m.cfg.Lease})
		}
		return acts
	})
	list := ps.later
	ps.later = nil
	for i := range list {
		switch x := &list[i]; {
		case ps.Quiet(x.partition, x.known):
			ps.later = append(ps.later, *x)
		case x.item.Kind == wire.ItemInvalid:
			ps.m.deliver(x.origin, x.result)
		case x.item.Kind == wire.ItemRead:
			ps.m.owner.onRead(x.to, &x.item)
		case x.item.Kind == wire.ItemReadAll:
			ps.m.owner.onReadAll(x.to, &x.item)
		default:
			ps.m.out.send(x.to, x.item.Kind, x.item.ID).Flags = x.item.Flags
		}
	}
}

// dropLater forgets what a peer was to be told: the connection is gone.
func (ps *Grants) dropLater(peer ring.NodeID) {
	ps.later = slices.DeleteFunc(ps.later, func(x later) bool { return x.to == peer })
}

// None says that this node, which has just got its first ring map, cannot have promised anything before: it is a
// founder.
func (ps *Grants) None() { ps.all = 0 }

// install keeps promises to who is not the first owner any more, by the map that replaces was.
func (ps *Grants) install(was *ring.Map) {
	if ps.m.cfg.Lease == 0 {
		return
	}
	if was == nil { // this node has just started, or has come into the cluster
		ps.all = ps.m.Uptime + ps.m.cfg.Lease
	}
	lives := ps.lives
	ps.lives, ps.coming = make([]causal.Actor, ps.m.ring.Q), ps.coming[:0]
	for i := range ps.m.ring.Q {
		p := ring.Partition(i)
		if ps.m.ring.Position(p, ps.m.cfg.Self) < 0 {
			continue
		}
		if ps.m.View.selfFilling(p) {
			ps.coming = append(ps.coming, p)
		} else if was != nil && was.Position(p, ps.m.cfg.Self) < 0 {
			ps.beQuiet(p, silence{until: ps.m.Uptime + ps.m.cfg.Lease})
		}
		if was == nil {
			continue
		}
		if before := was.OwnersOf(p)[0]; before == ps.m.ring.OwnersOf(p)[0] {
			copy(ps.lives[i:i+1], lives[min(i, len(lives)):])
		} else if x := ps.to[before]; ps.m.Uptime < x.until {
			ps.beQuiet(p, silence{until: x.until})
		}
	}
}
