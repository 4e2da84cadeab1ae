package sim

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// In worlds with Config.heavy, collections of a few elements are encoded, decoded, merged and hashed by jobs.

// startJob begins the member's next job. Most end in the next tick, and the others in a later one.
func (n *node) startJob() {
	if n.job != nil {
		return
	}
	n.inJob = true
	n.job = n.Jobs.Start()
	n.inJob = false
	if n.job != nil && n.w.rand.percent(70) {
		n.later(n.finishJob)
	}
}

// continueJob is called in every tick.
func (n *node) continueJob(now int64) {
	if n.job != nil && n.w.rand.percent(50) {
		n.finishJob(now)
	}
}

func (n *node) finishJob(now int64) {
	if run := n.job; run != nil {
		run()
		n.job, n.inJob = nil, true
		n.Jobs.Finish(now)
		n.inJob = false
	}
}

// deferHeavy leaves a frame with a heavy collection to a job, and reports whether it did.
func (n *node) deferHeavy(from ring.NodeID, in *input) bool {
	if _, heavy := n.Arrivals.Heavy(in.frame); !heavy {
		return false
	}
	peer, boot := in.peer, in.actor
	n.Arrivals.Receive(from, in.frame, func(now int64, msgs []wire.Message, err error) {
		if err != nil {
			n.w.fail("frame: node %d cannot decode a heavy frame of node %d: %v", n.index, peer, err)
		} else if !n.Fenced(from, boot) {
			n.traceItems(peer, msgs)
			n.Step(now, from, msgs)
		}
		if msgs[0].HasLargeRow() {
			clear(n.beforeJob)
		}
	})
	return true
}

// stored is a row as a scan passes it.
func (d *disk) stored(row causal.Row) causal.Row {
	row = d.lend(row)
	if d.w.cfg.heavy > 0 {
		return row.ToLarge(1)
	}
	return row
}

// staleRow plants PreparedMergeMissesWrites: until a heavy message is delivered, its job sees the row that it saw
// first.
func (n *node) staleRow(ref wire.Ref, row causal.Row) causal.Row {
	if !bug(PreparedMergeMissesWrites) || !n.inJob {
		return row
	}
	if _, ok := n.beforeJob[string(ref.Key)]; !ok {
		n.beforeJob[string(ref.Key)] = causal.Keep(row)
	}
	return n.beforeJob[string(ref.Key)]
}
