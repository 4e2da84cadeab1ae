package coord

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Leases lets a partition's first owner skip quorum reads. The other owners grant it, for a short time, that they will
// reveal nothing it lacks (see Grants). This node holds the lease of a partition while
//
//   - it has a grant from every connected owner, and from enough that any quorum without it includes a grantor;
//   - and it has synced everything from each grantor, which has stored no foreign write since.
//
// A read-modify-write then needs no quorum read. Nor does a read, if R owners hold the row; otherwise the value could
// be lost with this node.
//
// A lease runs from the moment it was requested, by Uptime, for four fifths of the grant. So clock rates may differ by
// a tenth.
type Leases struct {
	*local
	view   *View
	out    *sender
	grants *Grants

	from        map[ring.NodeID]*lease
	byPartition [][]*lease // of the other owners; nil if this node needs no lease for the partition
	droppedAt   int64      // by Uptime; see drop. A grant from before a new ring map may be for other partitions
	windowStart int64      // when a renewal was last considered, by Uptime
	demand      int        // operations since then that gain from a lease
	rows        replicatedRows
	doubted     map[ring.Partition]int64 // since when; see doubt
}

// Others is what incremental syncs have shown about the other owners of this node's partitions.
type Others interface {
	// Complete is the start, in ms, of the latest completed sync from an in-sync replica of the peer; 0: never.
	Complete(p ring.Partition, peer ring.NodeID) int64
	// DurableAt is a lower bound of what the peer's replica holds durably; nil: unknown. It must not be modified.
	DurableAt(p ring.Partition, peer ring.NodeID) *causal.Clock
	// Hurry schedules the next sync soon.
	Hurry(now int64, p ring.Partition, peer ring.NodeID)
}

// lease is another owner's grant to this node.
type lease struct {
	peer  ring.NodeID
	up    bool
	parts []leasePart // one for each connection
	until int64       // by Uptime: the earliest of the parts
	since int64       // when a count was last new, by now; 0: not on this connection with this ring map
}

// leasePart is what one executor of an owner has granted.
type leasePart struct {
	until   int64        // by Uptime; 0: nothing
	foreign causal.Actor // its count of foreign writes; see wire.MsgLeased
}

// of is the grants for a partition, or nil if this node needs no lease for it.
func (ls *Leases) of(p ring.Partition) []*lease {
	if int(p) >= len(ls.byPartition) {
		return nil
	}
	return ls.byPartition[p]
}

// Hold reports whether this node holds the lease of a partition.
func (ls *Leases) Hold(p ring.Partition) bool {
	others, n := ls.of(p), 0
	if others == nil || len(ls.view.full) > 0 || ls.store.Full() || ls.view.skewed[ls.cfg.Self] || !ls.inSync(p) ||
		ls.grants.Quiet(p, false) || len(ls.doubted) > 0 && ls.inDoubt(p) {
		return false
	}
	for _, l := range others {
		switch {
		case ls.Uptime >= l.until && l.up || ls.Uptime < l.until && !ls.synced(p, l):
			return false
		case ls.Uptime < l.until:
			n++
		}
	}
	return n >= ls.grantsNeeded(len(others)+1)
}

// doubt suspends the lease of a partition until this node has synced from all other owners. One of them may have a
// write of this node that this node lacks, and grantors would reveal that.
func (ls *Leases) doubt(p ring.Partition) {
	if ls.doubted == nil {
		ls.doubted = map[ring.Partition]int64{}
	}
	ls.doubted[p] = ls.now
}

// inDoubt reports whether the lease of a partition is still suspended.
func (ls *Leases) inDoubt(p ring.Partition) bool {
	since, doubted := ls.doubted[p]
	unsynced := func(l *lease) bool { return ls.cfg.Others.Complete(p, l.peer) <= since }
	if doubted && slices.ContainsFunc(ls.of(p), unsynced) {
		return true
	}
	delete(ls.doubted, p)
	return false
}

// synced reports whether this node has everything that a grantor has.
func (ls *Leases) synced(p ring.Partition, l *lease) bool {
	return ls.cfg.Others.Complete(p, l.peer) > l.since
}

// grantsNeeded is how many grants a lease needs with n owners: enough that every quorum without this node includes a
// grantor, and that a node which takes over a position has heard from one.
func (ls *Leases) grantsNeeded(n int) int {
	r, w := ls.cfg.R.Of(n), ls.cfg.W.Of(n)
	return max(n-r, n-w, min(r, w)-1)
}

// use counts an operation that gains from a lease, and reports whether this node holds one. Leases are renewed as long
// as there are enough such operations.
func (ls *Leases) use(p ring.Partition) bool {
	others := ls.of(p)
	if others == nil {
		return false
	}
	ls.demand++
	if ls.Uptime >= ls.windowStart+ls.cfg.Lease/3 {
		if ls.demand >= ls.cfg.LeaseFrom {
			ls.request(uint64(ls.Uptime))
		}
		ls.windowStart, ls.demand = ls.Uptime, 0
	}
	if ls.Hold(p) {
		return true
	}
	for _, l := range others {
		if ls.Uptime < l.until && (!ls.synced(p, l) || len(ls.doubted) > 0 && ls.inDoubt(p)) {
			ls.cfg.Others.Hurry(ls.now, p, l.peer)
		}
	}
	return false
}

// request asks for grants from all peers that share a partition of which this node is the first owner. at is the
// current Uptime, or 0 to give the leases up.
func (ls *Leases) request(at uint64) {
	var peers []ring.NodeID
	for id, l := range ls.from { // order-free: sorted
		if l.up && slices.ContainsFunc(ls.byPartition, func(list []*lease) bool { return slices.Contains(list, l) }) {
			peers = append(peers, id)
		}
	}
	slices.Sort(peers)
	for _, id := range peers {
		ls.out.send(id, wire.MsgLease, at)
	}
}

// Resign gives up all leases before this node stops, so that no peer has to wait for them to expire.
func (ls *Leases) Resign() {
	ls.request(0)
	ls.drop()
}

// drop stops relying on all grants, including those that are still on their way.
func (ls *Leases) drop() {
	for id, l := range ls.from { // order-free: the entries are independent
		ls.connected(id, l.up)
	}
	ls.droppedAt, ls.byPartition = ls.Uptime, nil
}

// onLeased processes a grant.
func (ls *Leases) onLeased(from ring.NodeID, it *wire.Message) {
	l, requested := ls.from[from], int64(it.ID)
	until := requested + min(ls.cfg.Lease, int64(it.Digest))*4/5
	if l == nil || !l.up || requested <= ls.droppedAt {
		return
	}
	part := &l.parts[ls.Spans.Position(from, it.Span)]
	if until <= max(part.until, ls.Uptime) {
		return
	}
	if part.until == 0 || part.foreign != it.ActorID {
		part.foreign, l.since = it.ActorID, ls.now
	}
	// Invariant: a lease ends before its grant. It counts from the request, which precedes the grant however long the
	// messages took; counting from this reply would not be safe.
	part.until = until
	l.until = slices.MinFunc(l.parts, func(a, b leasePart) int { return cmp.Compare(a.until, b.until) }).until
	ls.rows.renew(until)
	if ls.rows.tags == nil {
		ls.rows.tags = make([]uint64, ls.cfg.LeaseKeys)
	}
}

// connected records that a peer has connected or disconnected. Either way this node stops relying on its grant.
func (ls *Leases) connected(peer ring.NodeID, up bool) {
	*ls.leaseOf(peer) = lease{peer: peer, up: up, parts: make([]leasePart, len(ls.Spans.Of(peer)))}
}

func (ls *Leases) leaseOf(peer ring.NodeID) *lease {
	l := ls.from[peer]
	if l == nil {
		l = &lease{peer: peer}
		ls.from[peer] = l
	}
	return l
}

// install drops all grants, and finds whom to ask by the current ring map.
func (ls *Leases) install() {
	if ls.cfg.Lease == 0 {
		return
	}
	ls.drop()
	ls.byPartition = make([][]*lease, ls.ring.Q)
	for p, end := ls.ring.Span().Partitions(ls.ring.Q); p < end; p++ {
		owners := ls.ring.OwnersOf(p)
		if owners[0] != ls.cfg.Self || quorum(ls.cfg.R, owners) == 1 { // with R = 1 reads are local anyway
			continue
		}
		for _, o := range owners[1:] {
			ls.byPartition[p] = append(ls.byPartition[p], ls.leaseOf(o))
		}
	}
}

// Answer reports whether this node would answer a read of a key under its lease.
func (ls *Leases) Answer(ref wire.Ref) bool {
	if !ls.Hold(ref.Partition) {
		return false
	}
	row, err := ls.store.Look(ref)
	return err == nil && ls.replicated(ref.Partition, ref.Key, &row)
}

// LeaseState reports whether the holder relies on a grant from the grantor, and whether that still binds the grantor.
// The simulator checks that the first implies the second.
func LeaseState(grantor, holder *Machine) (relies, binds bool) {
	l, g := holder.Leases.from[grantor.cfg.Self], &grantor.Grants
	return l != nil && holder.Uptime < l.until, grantor.Uptime < max(g.to[holder.cfg.Self].until, g.quietAll)
}
