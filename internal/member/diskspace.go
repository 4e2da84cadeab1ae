package member

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// Disks knows how much room this member and its peers have, and derives two verdicts from that.
//
// Clients may add data only while a quorum of its owners has ample space. So when all disks fill together, they stop at
// their reserves, where the protocols run as usual and every other command works.
//
// A member that fills alone goes on into its reserve. It then abstains: it stores no copy and coordinates no write.
type Disks struct {
	Stall DiskStall // of its own disk

	self     ring.NodeID
	after    int64 // Config.SpaceAfter
	w        ring.Quorum
	sloppy   bool
	ringMap  func() *ring.Map
	isUp     func(ring.NodeID) bool
	own      wire.DiskSpace
	since    int64 // since when the disk has had more room than own says, Unix ms; 0: it has not
	abstains bool
	judgedAt int64
	peers    map[ring.NodeID]wire.DiskSpace // connected ones without ample space
	rooms    map[ring.NodeID]int64          // connected ones whose room for large writes is limited, in bytes
}

// update records the disk's state. That can change with every tick, so an improvement counts only after a while: each
// time the member stops abstaining, it syncs everything that others wrote in the meantime.
func (d *Disks) update(now int64, space wire.DiskSpace) {
	was := d.own
	switch {
	case space >= d.own:
		d.own, d.since = space, 0
	case d.since == 0 && d.after > 0:
		d.since = now
	case now-d.since >= d.after:
		d.own, d.since = space, 0
	}
	if d.own != wire.SpaceScarce {
		d.abstains = d.own > wire.SpaceScarce
	} else if was != d.own || now != d.judgedAt {
		d.abstains, d.judgedAt = d.dispensable(), now
	}
}

// dispensable reports whether each of this member's partitions has a write quorum and a majority without it.
func (d *Disks) dispensable() bool {
	r := d.ringMap()
	for p := 0; r != nil && p < r.Q; p++ {
		owners, able := r.OwnersOf(ring.Partition(p)), 0
		for _, o := range owners {
			if o != d.self && d.isUp(o) && d.peers[o] < wire.SpaceScarce {
				able++
			}
		}
		if slices.Contains(owners, d.self) && able < max(d.w.Of(len(owners)), len(owners)/2+1) {
			return false
		}
	}
	return true
}

// heard takes a peer's Header.State, or 0 if it has disconnected.
func (d *Disks) heard(peer ring.NodeID, state uint32) {
	if space := wire.DiskSpaceOf(state); space > wire.SpaceAmple {
		d.peers[peer] = space
	} else if len(d.peers) > 0 {
		delete(d.peers, peer)
	}
	if room, limited := wire.RoomOf(state); limited {
		d.rooms[peer] = room
	} else if len(d.rooms) > 0 {
		delete(d.rooms, peer)
	}
}

func (d *Disks) stateBits() uint32 {
	if d.abstains {
		return d.own.StateBits() | wire.StateDiskFull
	}
	return d.own.StateBits()
}

// Own returns how much room this member has.
func (d *Disks) Own() wire.DiskSpace { return d.own }

// AnyShort reports whether this member or a connected one lacks ample space.
func (d *Disks) AnyShort() bool { return d.own > wire.SpaceAmple || len(d.peers) > 0 }

// Shortage returns wire.SpaceAmple if clients may add data that the given nodes store: the owners of a partition in
// this site, or the voters of a strong database. Otherwise it returns the room of the one that would complete a quorum.
func (d *Disks) Shortage(owners []ring.NodeID, strong bool) wire.DiskSpace {
	r := d.ringMap()
	if r == nil || !d.AnyShort() {
		return wire.SpaceAmple
	}
	need := d.quorumOf(owners, strong)
	var buffer [8]wire.DiskSpace
	levels, short := buffer[:0], 0
	for _, o := range owners {
		if space, live := d.spaceOf(o); live {
			levels = append(levels, space)
		}
	}
	for _, space := range levels {
		if space > wire.SpaceAmple {
			short++
		}
	}
	if short == 0 {
		return wire.SpaceAmple
	}
	// Fallbacks stand in for absent owners, but not for a quorum of full ones, which deletions need.
	for i := 0; i < len(r.Members) && d.sloppy && !strong && short <= len(owners)-need; i++ {
		id := r.Members[i].ID
		space, live := d.spaceOf(id)
		if live && space == wire.SpaceAmple && !slices.Contains(owners, id) && r.Near(id, owners[0]) {
			levels = append(levels, space)
		}
	}
	if len(levels) < need {
		return wire.SpaceAmple // the write fails for lack of nodes, or rests on hints
	}
	slices.Sort(levels)
	return levels[need-1]
}

func (d *Disks) quorumOf(owners []ring.NodeID, strong bool) int {
	if strong {
		return len(owners)/2 + 1
	}
	return d.w.Of(len(owners))
}

// tooLarge reports whether so many of the given nodes lack room for that many bytes that a write would miss its quorum.
// They would abstain, and then take no deletions either.
func (d *Disks) tooLarge(owners []ring.NodeID, strong bool, bytes int64) bool {
	short, able := 0, 0
	for _, o := range owners {
		switch room, limited := d.rooms[o]; {
		case limited && room < bytes:
			short++
		case o == d.self || d.isUp(o):
			able++
		}
	}
	return short > 0 && able < d.quorumOf(owners, strong)
}

func (d *Disks) spaceOf(id ring.NodeID) (space wire.DiskSpace, live bool) {
	if id == d.self {
		return d.own, true
	}
	return d.peers[id], d.isUp(id)
}

// CheckDiskSpace records, at the start of each tick, how much room the disk has. If that changes what the member
// reports, it notifies the peers and returns true.
func (m *Member) CheckDiskSpace(now int64, space wire.DiskSpace) (changed bool) {
	d := &m.Disks
	if space == wire.SpaceAmple && d.own == wire.SpaceAmple {
		return false
	}
	was, abstained := d.own, d.abstains
	d.update(now, space)
	if changed = d.own != was || d.abstains != abstained; changed {
		resumes := abstained && !d.abstains || was >= wire.SpaceScarce && d.own < wire.SpaceScarce
		m.announceState(now, !resumes)
	}
	return changed
}

// Full reports whether the member abstains from writes for lack of disk space.
func (m *Member) Full() bool { return m.Disks.abstains }
