package strongsim

import (
	"slices"

	"shoal/internal/wire"
)

// singleFaults kill no process. Three nodes that meet one of them at a time promise more than linearizability: see
// checkCertainty.
var singleFaults = []fault{
	{name: "cut link", inject: (*world).cutLink},
	{name: "reset link", inject: func(w *world, n *node) {
		if peer := pick(w.random, w.nodes...); peer != n {
			w.disconnect(w.linkOf(n, peer), within(5))
		}
	}},
	{name: "pause", inject: (*world).pause},
	{name: "isolation", inject: func(w *world, n *node) {
		w.isolating = true
		w.isolate(n)
	}},
	{name: "stalled disk", inject: (*world).stallOneDisk},
	{name: "full disks", inject: (*world).fillDisksAlone},
}

// Times in ms.
const (
	handoverTime = 2500 // for which a node with a stalled disk may keep a database that another node can lead
	catchUpTime  = 3000 // after the stall
)

// stallOneDisk stalls a disk for longer than any deadline, and checks that its node hands over.
func (w *world) stallOneDisk(n *node) {
	w.settle()
	w.stalling = true
	w.stallDisk(n, w.lasting(5000))
	w.hurry(60)
	if !w.runUntil(2000, 10, func() bool { return n.stalled }) {
		return // no client has written
	}
	w.runFor(handoverTime)
	for _, db := range w.databases {
		leader, _ := w.leader(db)
		require(leader != n, "node %d leads database %d with a stalled disk", n.id, db.number)
	}
	w.runFor(max(0, n.stalledUntil-w.now))
	limit := int64(catchUpTime)
	if w.config.limits.Entry == 1 { // each round trip carries one entry
		limit = settleTime
	}
	for _, db := range w.databases {
		caughtUp := func() bool {
			_, s := w.leader(db)
			return s.InSync == len(w.nodes)
		}
		require(w.runUntil(limit, 10, caughtUp), "node %d does not catch up after a stall", n.id)
	}
}

// injectSingleFaults lets the cluster recover from each fault before the next.
func (w *world) injectSingleFaults() {
	for range w.config.faultCount {
		w.hurry(60)
		w.runFor(w.random.ms(10, 40))
		n, f := pick(w.random, w.nodes...), pick(w.random, w.config.faults...)
		w.log("FAULT at node %d: %s", n.id, f.name)
		f.inject(w, n)
		w.runFor(max(0, w.faultsEnd-w.now) + w.config.timeout)
		w.isolating, w.stalling = false, false
	}
}

// checkCertainty requires that a single fault leaves no blocking pop uncertain, and other writes only if it isolates a
// node. A stalled disk fails no operation at all.
func (w *world) checkCertainty(b *batch, op *operation) {
	pops := slices.ContainsFunc(b.operations, func(x *operation) bool { return x.commands[0][0] == "blpop" })
	require(!w.config.oneAtATime || op.status != wire.Uncertain || w.isolating && !pops, "after one fault, %v", op)
	require(!w.stalling || op.answered(), "with one stalled disk, %v", op)
	w.checkFullDisks(b, op)
}
