package strongsim

import (
	"slices"
	"strings"

	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// fillDisks leaves no room on a node's disk, on a majority of the disks, or on all, and returns their number. Disks
// that only refuse new data make no difference to a strong database.
func (w *world) fillDisks(n *node, duration int64) int {
	others := slices.DeleteFunc(slices.Clone(w.nodes), func(x *node) bool { return x == n })
	more := pick(w.random, 0, 0, len(w.nodes)/2, len(others))
	w.coverage[map[bool]string{true: "one full disk", false: "a majority of full disks"}[more == 0]]++
	for _, x := range append(others[:more], n) {
		d := x.disk
		w.log("the disk of node %d is full", x.id)
		d.full = true
		w.after(duration, func() { d.full = false })
	}
	return more + 1
}

func (d *disk) space() wire.DiskSpace {
	if d.full {
		return wire.SpaceExhausted
	}
	return wire.SpaceAmple
}

// fillDisksAlone fills disks for longer than any deadline, under load. See checkFullDisks.
func (w *world) fillDisksAlone(n *node) {
	w.settle()
	w.filling = true
	w.hurry(60)
	w.runFor(20)
	if w.fillDisks(n, w.lasting(w.config.timeout+1500)) == 1 {
		w.checkHandover(n, "a full disk")
	}
	w.runFor(w.faultsEnd - w.now)
	w.settle()
	w.filling = false
}

// checkFullDisks requires that full disks fail no read, and that a write either succeeds or is refused.
func (w *world) checkFullDisks(b *batch, op *operation) {
	if !w.filling || op.answered() {
		return
	}
	writes := b.encoded[slices.Index(b.operations, op)].Code.Write()
	require(writes && op.status == wire.NoReplicas, "with full disks, %v", op)
}

func (d *disk) Bytes(p ring.Partition) (n int64) {
	for _, x := range d.partitions[p].rows {
		n += int64(x.row.Bytes())
	}
	return n
}

// notice logs an event. A replica that is replaced is as if lost, should another one be lost before it is back.
func (n *node) notice(x strong.Notice) {
	n.w.log("node %d, database %d: %s (%d)", n.id, x.DB, x.Text, x.Node)
	diverged := strings.HasSuffix(x.Text, strong.ErrDiverged.Error())
	require(!diverged || n.w.rolledBack, "node %d reports a rollback that has not happened", n.id)
	if x.Text == strong.NoticeReplaced {
		n.w.coverage["full replicas replaced"]++
		if !n.w.config.oneAtATime { // or else it is back before the next fault
			n.w.noteStateLoss(n)
		}
	}
}
