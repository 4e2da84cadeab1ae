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
		w.isolating = false
	}
}

// checkCertainty requires that a single fault leaves no blocking pop uncertain, and other writes only if it isolates a
// node.
func (w *world) checkCertainty(b *batch, op *operation) {
	pops := slices.ContainsFunc(b.operations, func(x *operation) bool { return x.commands[0][0] == "blpop" })
	require(!w.config.oneAtATime || op.status != wire.Uncertain || w.isolating && !pops, "after one fault, %v", op)
}
