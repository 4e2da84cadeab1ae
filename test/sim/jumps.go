package sim

// A clock that is set while its node runs. The node's own time goes on, and it knows at once that its clock has jumped,
// so it reaps nothing by it; but until it has compared its clock with the others' it coordinates with it, and its hlc
// and the ends of its versions may be an hour off. No check is weaker for that: causality never goes by a clock, and no
// promise is made for a version with an end but that it is not reaped before it.

const (
	hour    = 3_600_000
	noticed = 1000 // ms, at most, until a node has compared its clock
)

// skewed says whether a node's clock is so far off that it is to be passed over as coordinator.
func (n *node) skewed() bool { return n.wrongBy(n.drift) }

func (n *node) wrongBy(drift int64) bool {
	return n.offset+drift > skewBound || n.offset+drift < -skewBound
}

// jump sets a node's clock, while most are right, and plans that it is set right again.
func (w *World) jump(n *node) bool {
	to := int64(w.rand.between(-hour, hour))
	if w.rand.percent(30) {
		to = int64(w.rand.between(-3000, 3000))
	}
	if w.cfg.judges && !w.fairJump(n, to) {
		return false
	}
	wrong := 0
	for _, x := range w.nodes {
		if x == n && x.wrongBy(to) || x != n && x.skewed() {
			wrong++
		}
	}
	if wrong*2 >= len(w.nodes) {
		return false
	}
	w.stats.jumps++
	w.setClock(n, to)
	if w.rand.percent(70) {
		w.push(event{at: w.now + int64(w.rand.between(10, 3000)), kind: evClock, node: n.index})
	}
	return true
}

// latestClock is the most that a node's clock can show, unix ms.
func (w *World) latestClock() int64 {
	if w.cfg.jumps > 0 {
		return w.now + epochMs + skewBound + hour
	}
	return w.now + epochMs + skewBound
}

// fairJump reports whether members can tell who is wrong after a jump. They cannot near the bound, nor where clocks
// that are wrong in turn make a majority, since news of a clock takes time.
func (w *World) fairJump(n *node, to int64) bool {
	by := max(to, -to)
	return 2*(n.index+1) < len(w.nodes) && (by < 50 || by > 2*skewBound)
}

// shapeJudging: members judge their clocks themselves. Elsewhere the adversary dictates the verdict, and late: there
// clocks may be anywhere around the bound, and the members few.
func (c *Config) shapeJudging(r *random) {
	if c.judges = r.percent(40) && (c.jumps == 0 || c.moves == 0); c.judges {
		c.skew = min(c.skew, 100)
	}
}

func (n *node) clockJudged(off bool, far, live int) {
	n.w.trace(" node %d finds %d of %d clocks far: its own is off: %v", n.index, far, live, off)
}

func (w *World) setClock(n *node, drift int64) {
	if n.drift == drift {
		return
	}
	w.trace("CLOCK of node %d: %+d ms", n.index, n.offset+drift)
	n.drift = drift
	if n.up {
		n.drifted()
	}
	if n.up && !w.cfg.judges {
		n.judgeReaping()
		w.push(event{at: w.now + int64(w.rand.between(0, noticed)), kind: evJudge, node: n.index, life: n.life})
	}
}

// drifted tells the machines, as package node does.
func (n *node) drifted() {
	n.Drift(n.now(), n.wall()-n.now())
}

// judgeReaping says whether the node may decide what has expired.
func (n *node) judgeReaping() { n.SetClockUnsure(n.skewed() && !bug(GCBySkewedClock)) }

// bootClock is a new life's knowledge of its clock.
func (n *node) bootClock() {
	n.drifted()
	if n.w.cfg.judges {
		return
	}
	n.SetClockSkewed(n.now(), n.wrongBy(0))
	switch {
	case n.Clock.Skewed() != n.skewed():
		n.w.push(event{at: n.w.now + int64(n.w.rand.between(0, noticed)), kind: evJudge, node: n.index, life: n.life})
	case n.w.cfg.jumps > 0: // its clock is right, but it cannot know
		n.w.push(event{at: n.w.now + noticed/2, kind: evJudge, node: n.index, life: n.life})
	default:
		n.judgeReaping()
	}
}

// judgeClock ends the time in which a node does not know. Who is right again has missed what others coordinated.
func (n *node) judgeClock(now int64) {
	n.judgeReaping()
	if n.Clock.Skewed() == n.skewed() {
		return
	}
	n.w.trace(" node %d knows: its clock is off: %v", n.index, n.skewed())
	n.SetClockSkewed(now, n.skewed())
}

// outwait waits while a version of the key is about to end: nodes whose clocks differ may then answer differently.
func (w *World) outwait(key string) {
	for w.broken == nil && w.cfg.jumps > 0 && w.oracle.expiresSoon(key) {
		w.advance(w.now + 500)
	}
}

func (o *oracle) expiresSoon(key string) bool {
	for _, n := range o.w.ownersOf(key) {
		if r := n.disk.live[o.w.partition(key)]; r != nil {
			for _, v := range r.rows[key].Versions {
				if at := v.Expiry - o.w.now - epochMs; v.Expiry != 0 && at > -2000 && at < 10_000 {
					return true
				}
			}
		}
	}
	return false
}
