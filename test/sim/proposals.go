package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// proposed learns of the versions that a coordinator sends to a vote before it stores them.
func (n *node) proposed(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	o, r := n.w.oracle, n.disk.live[ref.Partition]
	before := r.View(r.rows[string(ref.Key)])
	for _, dot := range dots {
		o.create(n.disk, r, n.opOf(ref.Key), string(ref.Key), dot, before, row.Flat())
		if f := o.byDot[dot]; f != nil {
			f.proposed = true
		}
	}
	if bug(StoredBeforeVote) {
		n.disk.Put(ref, row, dots)
	}
}

// noteStored records who stores a version first, and proves that a voided proposal is stored nowhere.
func (o *oracle) noteStored(d *disk, row causal.Row) {
	for i := range row.Versions {
		switch f := o.byDot[row.Versions[i].Dot]; {
		case f == nil:
		case f.voided:
			o.w.fail("voided and stored: node %d stores %s of op %d", d.node, o.name(f.dot), f.op.id)
		case !f.stored:
			f.stored, f.accepted = true, o.w.actors[f.dot.Actor].node != d.node
		}
	}
}

// marked is told of dots that a node processes without a version. A coordinator does that to its own dots to void a
// proposal that every owner has refused. The operation has then written nothing.
func (o *oracle) marked(d *disk, dots []causal.Dot) {
	for _, dot := range dots {
		if f := o.byDot[dot]; f != nil && !f.stored && o.w.actors[dot.Actor].node == d.node {
			f.voided = true
			f.op.facts = slices.DeleteFunc(f.op.facts, func(x *fact) bool { return x == f })
		}
	}
}
