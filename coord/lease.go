package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Operations that ask nobody. The other owners of a partition promise its first owner, for a moment at a time, to tell
// nobody anything that it has not got (see promise.go). This node holds a lease of the partition while
//
//   - it has such a promise of every owner that it is connected with, and of so many that each quorum without it has
//     one of them;
//   - and it has pulled from each of these all that it had, and nothing strange came to them since: nothing but from
//     here.
//
// Then a read needs no quorum, if R owners hold the row: else what is shown might be gone with this node. Nor does a
// write that looks at the row.
//
// A lease is counted from the moment when it was asked for, by a clock that goes on while the machine is suspended,
// and for four fifths of the time that the promise binds. So clocks may run differently by a tenth.

// Others is what pulls have told of the other owners of this node's partitions.
type Others interface {
	// Complete is when, ms, a whole replica of the peer was asked for what this node's replica lacked, and all of it
	// came: the latest such time, 0: never.
	Complete(p ring.Partition, peer ring.NodeID) int64
	// DurableAt is what the peer's replica holds at least; nil: not known. It must not be changed.
	DurableAt(p ring.Partition, peer ring.NodeID) *causal.Clock
	// Hurry lets the next pull come soon.
	Hurry(now int64, p ring.Partition, peer ring.NodeID)
}

// lease is what another owner has promised this one.
type lease struct {
	peer  ring.NodeID
	up    bool
	until int64        // by Uptime
	life  causal.Actor // see wire.ItemLeased
	since int64        // when it was told first, by the time of steps; 0: not in this connection, nor by this ring map
}

// Leases are what this node may answer alone.
type Leases struct {
	m      *Machine
	of     map[ring.NodeID]*lease
	others [][]*lease // by partition; nil: this node is not its first owner
	mapped int64      // when the ring map came, by Uptime: what was promised before may have been promised to another
	asked  int64      // when it was last considered to ask, by Uptime
	count  int        // operations since then that gain by a lease
	held   rowsHeld
}

// led is what the other owners of a partition have promised, nil when there are no leases of it.
func (ls *Leases) led(p ring.Partition) []*lease {
	if int(p) >= len(ls.others) {
		return nil
	}
	return ls.others[p]
}

// Hold reports whether this node holds a lease of a partition.
func (ls *Leases) Hold(p ring.Partition) bool {
	m, others, n := ls.m, ls.led(p), 0
	if others == nil || len(m.View.full) > 0 || m.store.Full() || m.View.passedOver[m.cfg.Self] || !m.whole(p) ||
		m.Grants.Quiet(p, false) {
		return false
	}
	for _, l := range others {
		switch {
		case m.Uptime >= l.until && l.up || m.Uptime < l.until && !ls.pulled(p, l):
			return false
		case m.Uptime < l.until:
			n++
		}
	}
	return n >= ls.promisesNeeded(len(others)+1)
}

// pulled reports whether all is here that another owner has.
func (ls *Leases) pulled(p ring.Partition, l *lease) bool {
	return ls.m.cfg.Others.Complete(p, l.peer) > l.since
}

// promisesNeeded is of how many others a lease needs promises, where there are n owners: so many that every quorum
// without this node has one of them, and that a newcomer which acts for a place has heard one.
func (ls *Leases) promisesNeeded(n int) int {
	r, w := max(1, min(ls.m.cfg.R, n)), max(1, min(ls.m.cfg.W, n))
	return max(n-r, n-w, min(r, w)-1)
}

// leads notes an operation that gains by a lease, and reports whether there is one. Leases are asked for as long as
// there are enough such operations.
func (ls *Leases) leads(p ring.Partition) bool {
	others := ls.led(p)
	if others == nil {
		return false
	}
	if ls.count++; ls.m.Uptime >= ls.asked+ls.m.cfg.Lease/3 {
		if ls.count >= ls.m.cfg.LeaseFrom {
			ls.ask(uint64(ls.m.Uptime))
		}
		ls.asked, ls.count = ls.m.Uptime, 0
	}
	if ls.Hold(p) {
		return true
	}
	for _, l := range others {
		if ls.m.Uptime < l.until && !ls.pulled(p, l) {
			ls.m.cfg.Others.Hurry(ls.m.now, p, l.peer)
		}
	}
	return false
}

// ask asks all for promises who own something of which this node is the first owner. at is its time, or 0: see Resign.
func (ls *Leases) ask(at uint64) {
	var peers []ring.NodeID
	for id, l := range ls.of { // order-free: sorted
		if l.up && slices.ContainsFunc(ls.others, func(list []*lease) bool { return slices.Contains(list, l) }) {
			peers = append(peers, id)
		}
	}
	slices.Sort(peers)
	for _, id := range peers {
		ls.m.out.send(id, wire.ItemLease, at)
	}
}

// Resign tells the others that this node, which is about to stop, answers nothing alone any more: nobody need wait for
// that.
func (ls *Leases) Resign() {
	ls.ask(0)
	ls.others = nil
}

// onLeased takes in a promise.
func (ls *Leases) onLeased(from ring.NodeID, it *wire.Item) {
	l, asked := ls.of[from], int64(it.ID)
	until := asked + min(ls.m.cfg.Lease, int64(it.Digest))*4/5
	if l == nil || !l.up || asked <= ls.mapped || until <= max(l.until, ls.m.Uptime) {
		return
	}
	if l.since == 0 || l.life != it.ActorID {
		l.life, l.since = it.ActorID, ls.m.now
	}
	l.until = until
	ls.held.goOn(until)
	if ls.held.tags == nil {
		ls.held.tags = make([]uint64, ls.m.cfg.LeaseKeys)
	}
}

// connected notes that the connection to a peer stands, or is gone: a promise ends with it, as far as this node makes
// use of it.
func (ls *Leases) connected(peer ring.NodeID, up bool) { *ls.leaseOf(peer) = lease{peer: peer, up: up} }

func (ls *Leases) leaseOf(peer ring.NodeID) *lease {
	l := ls.of[peer]
	if l == nil {
		l = &lease{peer: peer}
		ls.of[peer] = l
	}
	return l
}

// install finds out whom to ask by a new ring map.
func (ls *Leases) install() {
	if ls.m.cfg.Lease == 0 {
		return
	}
	for id, l := range ls.of { // order-free: each by itself
		ls.connected(id, l.up)
	}
	ls.mapped, ls.others = ls.m.Uptime, make([][]*lease, ls.m.ring.Q)
	for p := range ls.others {
		owners := ls.m.ring.OwnersOf(ring.Partition(p))
		if owners[0] != ls.m.cfg.Self || quorum(ls.m.cfg.R, owners) == 1 { // who asks nobody anyway needs no lease
			continue
		}
		for _, o := range owners[1:] {
			ls.others[p] = append(ls.others[p], ls.leaseOf(o))
		}
	}
}

// Answer reports whether this node would answer a read of a key without asking anybody.
func (ls *Leases) Answer(ref wire.Ref) bool {
	if !ls.Hold(ref.Partition) {
		return false
	}
	row, err := ls.m.store.Look(ref)
	return err == nil && ls.heldByR(ref.Partition, ref.Key, &row)
}

// Promised reports whether a node goes by what another one has promised it, and whether that still binds the other one.
func Promised(by, to *Machine) (goes, binds bool) {
	l, x := to.Leases.of[by.cfg.Self], &by.Grants
	return l != nil && to.Uptime < l.until, by.Uptime < max(x.to[to.cfg.Self].until, x.all)
}
