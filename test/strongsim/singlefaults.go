package strongsim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// singleFaults stop no process without a handover. Three nodes that meet one of them at a time promise more than
// linearizability: see checkCertainty and checkHandover.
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
	{name: "skewed clock", inject: (*world).skewOneClock},
	{name: "graceful restart", inject: (*world).restartAfterHandover},
	cutBeforeYield,
}

var cutBeforeYield = fault{name: "cut link to a returned owner", inject: (*world).cutLinkBeforeYield}

// Times in ms.
const (
	stallNoticedAfter = 1000 // of a running fsync
	handoverTime      = 2500 // for which an unfit node may keep a database that another node can lead
	catchUpTime       = 3000 // after a stall
	yieldAfter        = 5000 // of a leadership, an earlier owner takes over
)

// checkHandover requires that a node which has just become unfit soon leads no database.
func (w *world) checkHandover(n *node, why string) {
	w.runFor(handoverTime)
	for _, db := range w.databases {
		leader, _ := w.leader(db)
		require(leader != n, "node %d leads database %d with %s", n.id, db.number, why)
	}
	w.coverage["handovers checked"]++
}

// skewOneClock leaves it to the members to find out whose clock is wrong.
func (w *world) skewOneClock(n *node) {
	w.settle()
	w.hurry(60)
	w.setClock(n, pick[int64](w.random, -2, 2)*causal.SkewBound)
	w.checkHandover(n, "a skewed clock")
	w.setClock(n, 0)
	w.settle()
}

// restartAfterHandover stops a node once its member has handed over, and its own clients have their results.
func (w *world) restartAfterHandover(n *node) {
	w.settle()
	w.hurry(60)
	n.resign()
	w.checkHandover(n, "a pending stop")
	n.avoidedUntil = w.now + handoverTime
	done := func() bool { return len(n.batches) == 0 && n.member.HandOver() }
	require(w.runUntil(handoverTime, 10, done), "node %d does not finish its handover", n.id)
	w.crash(n, false)
	w.settle()
}

// cutLinkBeforeYield has the leader hand over for a moment, and cuts it off from its successor just before that returns
// the database. So the handover fails, while the former leader's requests need another.
func (w *world) cutLinkBeforeYield(*node) {
	w.settle()
	db := w.databases[0]
	first, _ := w.leader(db)
	w.setClock(first, 2*causal.SkewBound)
	handedOver := func() bool {
		leader, _ := w.leader(db)
		return leader != nil && leader != first
	}
	require(w.runUntil(handoverTime, 5, handedOver), "node %d leads with a skewed clock", first.id)
	w.setClock(first, 0)
	w.runFor(yieldAfter - w.random.ms(100, 300))
	if second, _ := w.leader(db); second != nil && second != first {
		w.hurry(60)
		w.cut(w.linkOf(first, second), w.lasting(2500), 0, 1)
	}
}

// stallOneDisk stalls a disk for longer than any deadline, and checks that its node hands over.
func (w *world) stallOneDisk(n *node) {
	w.settle()
	w.stalling = true
	w.stallDisk(n, w.lasting(5000))
	w.hurry(60)
	if !w.runUntil(2000, 10, func() bool { return n.fsyncRunningFor() >= stallNoticedAfter }) {
		return // no client has written
	}
	w.checkHandover(n, "a stalled disk")
	w.runFor(max(0, n.stalledUntil-w.now))
	limit := int64(catchUpTime)
	if limits := w.config.limits; limits.Entry == 1 || limits.Chunk == 50 { // each round trip carries one entry
		limit = settleTime
	}
	for _, db := range w.databases {
		caughtUp := func() bool {
			_, s := w.leader(db)
			return s.InSync == len(w.nodes)
		}
		require(w.runUntil(limit, 10, caughtUp), "node %d does not catch up after a stall", n.id)
	}
	w.settle() // the node stays unfit for a while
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

// checkCertainty requires that a single fault leaves no request with a blocking pop uncertain, and other writes only if
// it isolates a node. A stalled disk fails no operation at all.
func (w *world) checkCertainty(b *batch, op *operation) {
	request := b.operations
	if w.config.limits.Results < 1<<20 { // the leader may have answered the earlier operations, and returned the rest
		request = request[slices.Index(request, op):]
	}
	pops := slices.ContainsFunc(request, func(x *operation) bool { return x.commands[0][0] == "blpop" })
	require(!w.config.oneAtATime || op.status != wire.Uncertain || w.isolating && !pops, "after one fault, %v", op)
	require(!w.stalling || op.answered(), "with one stalled disk, %v", op)
	require(!w.preferring || op.answered(), "while the preferred node changes, %v", op)
	w.checkFullDisks(b, op)
}
