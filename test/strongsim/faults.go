package strongsim

import (
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/strong"
	"shoal/ring"
)

// fault is something that happens to a cluster, mostly to the given node, which runs.
type fault struct {
	name   string
	weight int // the most that a run may give it
	inject func(w *world, n *node)
}

func (f fault) String() string { return f.name }

var faults = []fault{
	{"kill", 3, func(w *world, n *node) { w.crash(n, false) }},
	{"power loss", 4, func(w *world, n *node) { w.crash(n, true) }},
	{"power loss on all nodes", 2, (*world).blackout},
	{"pause", 3, (*world).pause},
	{"graceful restart", 1, (*world).restartGracefully},
	{"disconnect", 2, func(w *world, n *node) { w.eachLink(n, 60, func(l *link) { w.disconnect(l, within(30)) }) }},
	{"isolation", 4, (*world).isolate},
	{"unnoticed reset", 4, (*world).resetUnnoticed},
	{"cut link", 3, (*world).cutLink},
	{"network partition", 2, (*world).partitionNetwork},
	{"slow fsyncs", 2, func(w *world, n *node) { n.slowUntil = w.now + w.duration() }},
	{"stalled disk", 2, func(w *world, n *node) { w.stallDisk(n, w.lasting(w.random.ms(300, 5000))) }},
	{"full disks", 2, func(w *world, n *node) { w.fillDisks(n, w.duration()) }},
	{"clock jump", 2, (*world).jumpClock},
	{"corrupt row", 1, (*world).corruptRow},
	{"lost partitions", 1, (*world).losePartitions},
	{"restored copy", 2, (*world).restoreCopy},
	{"restored one-node copy", 4, (*world).restoreOutgrownCopy},
	{"lost node", 1, (*world).loseNode},
	{"join", 2, (*world).join},
	{"leave", 2, (*world).leave},
	{"hasty recovery", 1, (*world).recoverHastily},
	{"mode change", 1, (*world).changeMode},
}

// injectFaults runs the cluster through its faults. They come at random times, or just after a change of leader or of
// voters, and are aimed at a leader half of the time.
func (w *world) injectFaults() {
	w.runFor(w.random.ms(0, 600))
	for range w.config.faultCount {
		if w.random.percent(40) {
			changes := w.changes
			w.runUntil(900, 2, func() bool { return w.changes != changes })
		} else {
			w.runFor(w.random.ms(0, pick(w.random, 50, 1200)))
		}
		if w.random.percent(75) {
			w.hurry(w.random.ms(20, 60))
		}
		w.runFor(w.random.ms(0, 25))
		running := w.running()
		if len(running) == 0 {
			continue
		}
		n, f := pick(w.random, running...), pick(w.random, w.config.faults...)
		if leader, _ := w.leader(pick(w.random, w.databases...)); leader != nil && w.random.percent(55) {
			n = leader
		}
		if x := pick(w.random, running...); w.random.percent(30) {
			x.backup = x.disk.clone()
		}
		w.log("FAULT at node %d: %s", n.id, f.name)
		f.inject(w, n)
	}
	w.runFor(w.random.ms(100, 1200))
}

// endFaults ends what would not end by itself.
func (w *world) endFaults() {
	w.log("FAULTS END")
	w.faulty = false
	w.runFor(max(0, w.faultsEnd-w.now))
	for _, db := range w.databases {
		w.setMode(db, ring.Strong)
	}
}

// duration draws how long a fault lasts.
func (w *world) duration() int64 { return w.lasting(w.random.ms(5, pick(w.random, 100, 900, 2500))) }

func (w *world) lasting(ms int64) int64 {
	w.faultsEnd = max(w.faultsEnd, w.now+ms)
	return ms
}

func (w *world) crash(n *node, powerLoss bool) {
	n.stop()
	if powerLoss {
		w.destroy(n, n.disk.losePower)
	}
	w.after(w.duration(), n.start)
}

func (w *world) blackout(*node) {
	for _, n := range w.running() {
		w.crash(n, true)
	}
}

func (w *world) pause(n *node) {
	duration := w.duration()
	n.pausedUntil = max(n.pausedUntil, w.now+duration)
	w.eachLink(n, 100, func(l *link) { w.cut(l, duration) })
}

func (w *world) restartGracefully(n *node) {
	n.resign()
	n.later(w.random.ms(10, 300), func() { w.crash(n, false) })
}

// eachLink calls f with a percentage of a node's links.
func (w *world) eachLink(n *node, percent int, f func(*link)) {
	for _, peer := range w.nodes {
		if peer != n && w.random.percent(percent) {
			f(w.linkOf(n, peer))
		}
	}
}

// isolate cuts a node off, in one or both directions.
func (w *world) isolate(n *node) {
	duration, directions := w.duration(), w.random.between(0, 4)
	w.eachLink(n, 100, func(l *link) {
		in, out := l.side(n), 1-l.side(n)
		w.cut(l, duration, [][]int{{in}, {out}, {in, out}}[min(directions, 2)]...)
	})
}

// resetUnnoticed ends a node's connections, which only its peers notice. A leader is then deposed before it knows.
// Clients avoid it meanwhile, because a write that it cannot commit would hold back its stale reads.
func (w *world) resetUnnoticed(n *node) {
	duration := w.lasting(w.random.ms(300, 900))
	w.eachLink(n, 100, func(l *link) {
		l.cutUntil = max(l.cutUntil, w.now+duration)
		w.disconnect(l, func(x *node) int { return map[bool]int{true: 1000, false: 5}[x == n] })
	})
	w.after(w.random.ms(50, 150), func() { w.hurry(100) })
	n.avoidedUntil = w.now + 400
	for range 6 {
		w.after(w.random.ms(150, 390), func() { w.probe(n) })
	}
}

func (w *world) cutLink(n *node) {
	if peer := pick(w.random, w.nodes...); peer != n {
		w.cut(w.linkOf(n, peer), max(w.duration(), w.duration()), 0, 1)
	}
}

func (w *world) partitionNetwork(n *node) {
	duration := w.duration()
	side := slices.DeleteFunc(slices.Clone(w.nodes), func(x *node) bool { return x != n && w.random.percent(65) })
	for _, a := range side {
		for _, b := range w.nodes {
			if !slices.Contains(side, b) {
				w.cut(w.linkOf(a, b), duration, 0, 1)
			}
		}
	}
}

// stallDisk lets no fsync of a node end for some time.
func (w *world) stallDisk(n *node, duration int64) {
	n.stalledUntil = max(n.stalledUntil, w.now+duration)
}

// jumpClock sets a clock wrong for a while. The members notice a large error by their frames.
func (w *world) jumpClock(n *node) {
	w.setClock(n, w.random.ms(-3*causal.SkewBound, 3*causal.SkewBound))
	w.after(w.duration(), func() { w.setClock(n, 0) })
}

// jitterClocks makes a clock jump by too little to count as skewed.
func (w *world) jitterClocks() {
	if n := pick(w.random, w.nodes...); w.faulty && max(n.clock, -n.clock) <= causal.SkewBound {
		w.setClock(n, w.random.ms(-200, 200))
	}
}

func (w *world) setClock(n *node, offset int64) {
	w.log("the clock of node %d is %d ms ahead", n.id, offset)
	n.clock, w.skew = offset, skew{min(w.skew.slowest, offset), max(w.skew.fastest, offset)}
}

// corruptRow makes a row unreadable: a key, or a part of the Raft state. Only one node has such rows at a time.
func (w *world) corruptRow(n *node) {
	ps := n.disk.partitionNumbers()
	if len(ps) == 0 || slices.ContainsFunc(w.nodes, func(x *node) bool { return x != n && x.disk.hasCorruptRow() }) {
		return
	}
	p := n.disk.partitions[pick(w.random, ps...)]
	if len(p.rows) == 0 {
		return
	}
	w.noteStateLoss(n)
	key := pick(w.random, p.keys()...)
	x := *p.rows[key]
	x.corrupt, p.rows[key], w.corrupted = true, &x, true
	w.log("row %q is corrupt", key)
}

// losePartitions restarts a node without some or all of its rows, as the engine does when it finds corrupt files.
func (w *world) losePartitions(n *node) {
	w.noteStateLoss(n)
	w.crash(n, true)
	all := w.random.percent(60)
	for _, p := range n.disk.partitionNumbers() {
		if all || w.random.percent(40) {
			n.disk.partitions[p] = &partition{causal.Replica{Syncing: true}, map[string]*storedRow{}}
		}
	}
	n.disk.sync(n.disk.written())
	w.destroy(n, func() {
		for _, p := range slices.Sorted(maps.Keys(n.disk.merging.replicas)) {
			if all || w.random.percent(40) {
				n.disk.merging.wipe(p)
			}
		}
	})
}

func (w *world) restoreCopy(n *node) {
	if n.backup == nil {
		n.backup = n.disk.clone()
		w.runFor(w.random.ms(20, 200))
	}
	if n.member != nil {
		w.restore(n, n.backup)
	}
}

// restore restarts a node on a copy of its disk. If the copy has the ring map of a cluster of one, the node looks for
// no other, and may not be discovered for a while.
func (w *world) restore(n *node, copied *disk) {
	m := copied.ring
	alone, outgrown := len(m.Members) == 1, m.Epoch < w.ring().Epoch
	if alone && outgrown && w.lacksGeneration(m) {
		return // it would start the first generation again, and so be a second cluster
	}
	w.noteStateLoss(n)
	w.crash(n, false)
	w.destroy(n, func() { n.disk = copied.clone() })
	n.disk.stateLost, n.disk.merging.tailMayBeLost, n.origin.RestoredAlone = true, true, alone
	if !alone {
		return
	}
	for db, x := range m.Modes() {
		n.disk.copied.Generations[db] = x.Generation
	}
	if outgrown {
		n.undiscoveredUntil = w.lasting(w.faultsEnd-w.now+w.random.ms(0, 1500)) + w.now
		w.coverage["outgrown copies"]++
	}
}

func (w *world) lacksGeneration(m *ring.Map) bool {
	return slices.ContainsFunc(w.databases, func(db *database) bool {
		x := m.Modes()[db.number]
		return x.Mode != ring.Merging && x.Generation == 0
	})
}

// restoreOutgrownCopy copies the only node of a cluster, grows the cluster to three nodes, and puts the copy back.
func (w *world) restoreOutgrownCopy(n *node) {
	if len(w.ring().Members) > 1 || !w.ring().Knows(n.id) {
		return
	}
	copied := n.disk.clone()
	w.join(n)
	w.join(n)
	w.runFor(w.random.ms(100, 2500))
	if n.member != nil {
		w.restore(n, copied)
	}
}

// recoverHastily recovers a database on any node that has a replica, although a majority may exist.
func (w *world) recoverHastily(n *node) {
	db := pick(w.random, w.databases...)
	if n.statuses[db.number].Role != strong.NoRole {
		w.recoverOn(n, db)
	}
}

// changeMode moves a database on through the modes, or directly between merging and strong.
func (w *world) changeMode(*node) {
	db := pick(w.random, w.databases...)
	w.setMode(db, pick(w.random, ring.Merging, ring.Merging, ring.BecomingMerging))
	w.after(w.duration(), func() {
		if w.faulty {
			w.setMode(db, pick(w.random, ring.Strong, ring.BecomingStrong))
		}
	})
}
