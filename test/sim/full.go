package sim

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// A disk without room. A node's log has some left for what was under way when the disk filled up; whatever goes on
// writing uses that up, and then nothing that the node does can end any more.

// lastRoom is how many changes of a disk still have room when it is full.
const lastRoom = 24

// room notes a change and proves that there was room for it. What a boot begins with has its own.
func (d *disk) room(kind changeKind) {
	if !d.full || kind == changeLife || kind == changeDamage || kind == changeTrim {
		return
	}
	d.left--
	if d.left < 0 {
		d.w.fail("no room: node %d goes on writing, and its disk is full", d.node)
	}
}

// Full reports whether the disk has no room at all.
func (d *disk) Full() bool { return d.full && !bug(FullDiskIgnored) }

// space is what the member is told.
func (d *disk) space() wire.DiskSpace {
	if d.Full() {
		return wire.SpaceExhausted
	}
	return d.short
}

// planFull plans when the next disk fills up. Where no client may notice one is full at a time, and nothing
// else is wrong.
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

// recovering reports whether a node has not yet pulled what it missed.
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
		n.take(input{kind: evWork}) // a tick begins with a look at the disk
	}
}

// refuseFull is what a full node once did: it refused clients' writes, and others' that were forwarded to it, for good.
func (n *node) refuseFull(msg *wire.Message, from int) {
	if !bug(FullDiskNoHandover) || !n.disk.full || msg.Kind != wire.MsgOp || !msg.Op.Code.Write() {
		return
	}
	n.Send(n.known[from], wire.Message{
		Kind: wire.MsgResult, ID: msg.ID, Result: &wire.Result{Status: wire.Failed, Err: "MISCONF"},
	})
	*msg = wire.Message{}
}
