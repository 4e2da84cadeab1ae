package sim

import (
	"fmt"
	"slices"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// run runs a world: joins, load under faults, healing, convergence, and final reads through every node.
func (w *World) run() {
	if w.cfg.faults {
		w.push(event{at: int64(w.rand.between(1, 700)), kind: evFault})
	}
	for limit := int64(0); !w.joined(); limit += 100 {
		if limit == 5000 {
			w.heal() // joins need no luck, only a majority in the end
		}
		if limit > 60_000 {
			w.fail("join: the nodes have not joined within a minute")
		}
		w.advance(w.now + 100)
		if w.broken != nil {
			return
		}
	}
	w.advance(w.now + 200)
	for limit := w.now + 10_000; !w.cfg.faults && w.now < limit && !w.ready(); {
		w.advance(w.now + 50)
	}
	w.healing = false
	if w.cfg.caps {
		w.push(event{at: w.now, kind: evTrim})
	}
	if w.cfg.backups {
		w.push(event{at: w.now, kind: evBackup})
	}
	if w.cfg.vanish {
		w.push(event{at: w.now + int64(w.rand.between(1, 1000)), kind: evVanish})
	}
	if w.cfg.moves > 0 {
		w.push(event{at: w.now + int64(w.rand.between(1, w.cfg.moves)), kind: evChange})
	}
	w.planPreference()
	w.planSiteMove()
	w.loadEnds = w.now + w.cfg.load
	w.planFull()
	if w.cfg.renewals > 0 {
		w.renewActor()
	}
	for i, c := range w.clients {
		if len(c.keys) > 0 || w.pairs != nil {
			w.push(event{at: w.now + int64(w.rand.below(50)), kind: evClient, node: i})
		}
	}
	w.advance(w.loadEnds)
	w.heal()
	w.advance(w.now + 2*w.cfg.timeout)
	steady := !w.cfg.faults && !w.cfg.fulls && w.cfg.moves == 0 && w.cfg.sites == 0 && w.cfg.renewals == 0
	if n := w.finalStats().again; n > 0 && steady {
		w.fail("costly without a fault: %d SETs were written twice", n)
	}
	w.settleHome()
	w.settleMoves()
	w.converge()
	if w.workload != nil && w.broken == nil {
		w.cfg.latency = min(w.cfg.latency, 20) // slower links are a fault
		w.workload.settled()
		w.converge()
	}
	w.checkGC()
	for _, key := range w.keys {
		if !w.cfg.contexts && w.ownersOf(key)[0].disk.live[w.partition(key)].rows[key].LiveCount(w.now+epochMs) > 1 {
			w.stats.left++
		}
	}
	w.finalReads()
}

func (w *World) joined() bool {
	for _, n := range w.nodes[:w.cfg.start] {
		if n.disk.ring == nil || len(n.disk.ring.Members) != w.cfg.start {
			return false
		}
	}
	return true
}

// ready reports whether all nodes are connected with each other and in sync, and every partition has a coordinator.
func (w *World) ready() bool {
	for _, n := range w.nodes[:w.cfg.start] {
		for peer, s := range n.session[:w.cfg.start] {
			if s == 0 && peer != n.index {
				return false
			}
		}
		if !n.CaughtUp() || n.Returning() {
			return false
		}
	}
	for p := range ring.Partition(w.cfg.q) {
		if !slices.ContainsFunc(w.ownersOfPartition(p), func(n *node) bool { return n.Coord.Election.Leads(p) }) {
			return false
		}
	}
	return true
}

// heal ends all faults.
func (w *World) heal() {
	w.healing = true
	for i := range w.links {
		l := &w.links[i]
		l.cut, l.stall = [2]int64{}, [2]int64{}
	}
	for _, n := range w.nodes {
		w.setFull(n, false)
		if n.drift != 0 && w.rand.percent(50) {
			w.setClock(n, 0) // else it stays passed over
		}
		if !n.up {
			w.bootAgain(n)
		}
	}
}

// converge checks that after the last fault replicas become equal and in sync within bounded time (G6). They use only
// incremental syncs, and comparisons where rows have vanished.
func (w *World) converge() {
	limit := w.now + 20_000 + w.crossingTime()
	if w.cfg.caps || w.cfg.backups || w.cfg.disks {
		limit += 10 * w.cfg.every // until an infrequent sync finds the replicas that are behind
	}
	for w.broken == nil {
		w.advance(w.now + 200)
		why := w.whyNotConverged()
		if why == "" {
			break
		}
		if w.now > limit {
			w.fail("not equal: 20 s after the last fault %s", why)
		}
	}
	if w.broken == nil {
		w.oracle.settled()
	}
}

// whyNotConverged describes why the cluster has not converged, or returns "".
func (w *World) whyNotConverged() string {
	if !w.noneBehind() {
		return "a replica is behind another's watermark"
	}
	for _, n := range w.members() {
		switch {
		case w.now < n.frozen+settles:
			return fmt.Sprintf("node %d was just paused", n.index)
		case !n.CaughtUp() || n.Returning() || n.FullSyncer.Progress().Syncing > 0:
			return fmt.Sprintf("node %d is not in sync", n.index)
		case n.Coord.Pending() > 0:
			return fmt.Sprintf("an operation waits at node %d", n.index)
		}
	}
	switch {
	case w.cfg.corruptions > 0 && slices.ContainsFunc(w.keys, w.corrupted):
		return "a row is corrupt"
	case !w.oracle.equal() || w.oracle.partlyReplaced():
		return "replicas differ"
	case !w.sameFlushes():
		return "the flushes of replicas differ"
	case w.hintsLeft() > 0:
		return "hints are left"
	}
	return ""
}

// noneBehind reports whether every owner's clock covers the GC watermarks of the others.
func (w *World) noneBehind() bool {
	m := w.newest()
	for p := range m.Q {
		for _, a := range m.OwnersOf(ring.Partition(p)) {
			for _, b := range m.OwnersOf(ring.Partition(p)) {
				i, j := w.byID(a), w.byID(b)
				if i < 0 || j < 0 || w.nodes[i].disk.live[p] == nil || w.nodes[j].disk.live[p] == nil {
					return false
				}
				if !w.nodes[i].disk.live[p].Clock.CoversVector(w.nodes[j].disk.live[p].Watermark) {
					return false
				}
			}
		}
	}
	return true
}

// sameFlushes reports whether all owners have dropped the same dots. A home command waits for that, even if the rows
// are the same.
func (w *World) sameFlushes() bool {
	m := w.newest()
	for p := range m.Q {
		owners := m.OwnersOf(ring.Partition(p))
		first := w.nodes[w.byID(owners[0])].disk.live[p]
		for _, other := range owners[1:] {
			if !w.nodes[w.byID(other)].disk.live[p].Flushed.Equal(&first.Flushed) {
				return false
			}
		}
	}
	return true
}

// checkSameAnswers reads a key through every member.
func (w *World) checkSameAnswers(key string) {
	var first *node
	want := ""
	for _, n := range w.members() {
		r := w.askOp(n.index, w.look(key))
		switch got := string(r.result.Value) + r.result.Err; {
		case w.expiresByWrongClock(key, n):
		case first == nil:
			first, want = n, got
		case got != want:
			w.fail("different answers: GET %s is %q on node %d and %q on node %d", key, want, first.index, got, n.index)
		}
	}
}

// finalReads checks that every node returns the same values (G5), and that a healed cluster behaves like Redis again:
// through any nodes, a SET leaves one version and a DEL none.
func (w *World) finalReads() {
	w.ending, w.idleKey = true, nil
	w.cfg.latency = min(w.cfg.latency, 20) // slower links are a fault: a DEL takes six hops in sequence
	for _, key := range w.keys {
		w.waitPastExpiry(key)
		near := w.finalNodes()
		any := func() int { return near[w.rand.below(len(near))].index }
		w.checkSameAnswers(key)
		w.ask(any(), opSet, key)
		if r := w.ask(any(), opVGet, key); w.broken == nil && len(r.siblings) != 1 {
			w.fail("not one version: after a SET in a healed cluster key %s has %d", key, len(r.siblings))
		}
		w.ask(any(), opDel, key)
		if r := w.ask(any(), opGet, key); w.broken == nil && r.result.Found() {
			w.fail("not deleted: after a DEL in a healed cluster key %s is %q", key, r.result.Value)
		}
	}
}

// look returns the operation that reads a key.
func (w *World) look(key string) *operation {
	if w.cfg.elements {
		return w.showAll(key)
	}
	return w.newOp(opGet, key)
}

func (w *World) ask(at int, code types.Code, key string) *operation {
	return w.askOp(at, w.newOp(code, key))
}

// submit starts an operation that belongs to no client.
func (w *World) submit(n *node, op *operation) {
	op.node, op.begun = n.index, w.now
	w.trace("last look: node %d op %d %s key %s", n.index, op.id, codeName(op.code), op.key)
	n.take(input{kind: evClient, ops: []*operation{op}})
}

// askOp runs an operation to its end and proves that it ends without an error.
func (w *World) askOp(at int, op *operation) *operation {
	if w.broken != nil {
		return &operation{}
	}
	code := op.code
	w.submit(w.nodes[at], op)
	for limit := w.now + 5000; !op.done && w.now < limit && w.broken == nil; {
		w.advance(w.now + 5)
	}
	collection := code == opGet && strings.HasPrefix(op.result.Err, "WRONGTYPE ")
	if w.broken == nil && op.status != wire.OK && !collection || !op.done {
		w.fail("error after healing: op %d %s was answered with status %d %s",
			op.id, codeName(code), op.status, op.result.Err)
	}
	return op
}
