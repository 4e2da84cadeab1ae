package sim

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// This file simulates full disks. A node's log has a reserve for the writes that were in progress when the disk filled
// up. A node that keeps writing uses up the reserve, and then cannot complete any tick.

// lastRoom is the number of changes that a full disk still accepts.
const lastRoom = 24

// room records a change, and checks that there was space for it. The first writes of a boot have their own reserve.
func (d *disk) room(kind changeKind) {
	if !d.full || kind == changeActor || kind == changeCorrupt || kind == changeTrim {
		return
	}
	d.left--
	if d.left < 0 {
		d.w.fail("no room: node %d goes on writing, and its disk is full", d.node)
	}
}

// Full reports whether the disk has no room at all.
func (d *disk) Full() bool { return d.full && !bug(FullDiskIgnored) }

// space returns the disk level that the member is told.
func (d *disk) space() wire.DiskSpace {
	if d.Full() {
		return wire.SpaceExhausted
	}
	return d.short
}

// planFull schedules the next full disk. In worlds where no client may notice, only one disk is full at a time, and
// there is no other fault.
func (w *World) planFull() {
	if w.cfg.fulls {
		w.push(event{at: w.now + int64(w.rand.between(20, 1500)), kind: evFull})
	}
}

func (w *World) fillUp() {
	if w.healing || w.now >= w.loadEnds {
		return
	}
	w.planFull()
	n := w.nodes[w.rand.below(len(w.nodes))]
	if n.disk.lacksSpace() {
		return
	}
	if !w.cfg.faults || w.cfg.sequence && !w.cfg.strict {
		for _, x := range w.nodes {
			if x.disk.lacksSpace() || x.Full() || x.recovering() || w.now < x.frozen+settles {
				return
			}
		}
	}
	w.stats.fulls++
	switch w.stats.fulls % 4 {
	case 0:
		w.setShort(n, wire.SpaceScarce)
	case 2:
		w.setShort(n, wire.SpaceForRemovals)
	default:
		w.setFull(n, true)
	}
	w.push(event{at: w.now + int64(w.rand.between(50, 3000)), kind: evRoom, node: n.index})
}

// recovering reports whether a node has not yet synced the writes that it missed.
func (n *node) recovering() bool {
	for p, r := range n.disk.live[:n.w.cfg.q] {
		if r != nil && !n.Syncer.Current(ring.Partition(p)) {
			return true
		}
	}
	return false
}

func (d *disk) lacksSpace() bool { return d.full || d.short > wire.SpaceAmple }

// setShort sets the level of a disk that still has its reserve.
func (w *World) setShort(n *node, level wire.DiskSpace) {
	if n.disk.short == level {
		return
	}
	w.trace("DISK of node %d has the level %d", n.index, level)
	n.disk.short = level
	if n.up {
		n.take(input{kind: evWork})
	}
}

func (w *World) setFull(n *node, full bool) {
	w.setShort(n, wire.SpaceAmple)
	if n.disk.full == full {
		return
	}
	w.trace("DISK of node %d is full: %v", n.index, full)
	n.disk.full, n.disk.left = full, lastRoom
	if n.up {
		n.take(input{kind: evWork}) // a tick begins by checking the disk
	}
}

// refuseFull plants FullDiskNoHandover: a full node fails the writes that it is sent, instead of handing them over.
func (n *node) refuseFull(msg *wire.Message, from int) {
	if !bug(FullDiskNoHandover) || !n.disk.full || msg.Kind != wire.MsgOp || !msg.Op.Code.Write() {
		return
	}
	n.Send(n.known[from], wire.Message{
		Kind: wire.MsgResult, ID: msg.ID, Result: &wire.Result{Status: wire.Failed, Err: "MISCONF"},
	})
	*msg = wire.Message{}
}
