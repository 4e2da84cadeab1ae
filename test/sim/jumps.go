package sim

// This file sets clocks while their nodes run. A node's monotonic time continues, and it detects the jump at once, so
// it collects nothing by that clock. Until it has compared its clock with the others, it still coordinates, so its HLC
// and the expiries of its versions may be an hour off. That weakens no check: causality never depends on a clock, and
// the only guarantee for a version with a TTL is that it is not collected before it expires.

const (
	hour    = 3_600_000
	noticed = 1000 // ms, at most, until a node has compared its clock
)

// skewed reports whether a node's clock is so far off that it must not coordinate.
func (n *node) skewed() bool { return n.wrongBy(n.drift) }

func (n *node) wrongBy(drift int64) bool {
	return n.offset+drift > skewBound || n.offset+drift < -skewBound
}

// jump sets a node's clock, if most clocks are right, and schedules its correction.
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

// latestClock returns the latest time that any node's clock can show, in unix ms.
func (w *World) latestClock() int64 {
	if w.cfg.jumps > 0 {
		return w.now + epochMs + skewBound + hour
	}
	return w.now + epochMs + skewBound
}

// fairJump reports whether members can tell whose clock is wrong after a jump. They cannot near the bound, or if clocks
// that are wrong in turn form a majority, because reports of a clock take time.
func (w *World) fairJump(n *node, to int64) bool {
	by := max(to, -to)
	return 2*(n.index+1) < len(w.nodes) && (by < 50 || by > 2*skewBound)
}

// shapeJudging lets members detect clock skew themselves. In other worlds the adversary dictates the verdict, with a
// delay, so clocks may be anywhere around the bound, and members may be few.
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
		n.judgeExpiry()
		w.push(event{at: w.now + int64(w.rand.between(0, noticed)), kind: evJudge, node: n.index, bootID: n.bootID})
	}
}

// drifted reports a clock jump to the state machines, as the executor does.
func (n *node) drifted() {
	n.Drift(n.now(), n.wall()-n.now())
}

// judgeExpiry tells the node whether it may decide which versions have expired.
func (n *node) judgeExpiry() { n.SetClockUnsure(n.skewed() && !bug(GCBySkewedClock)) }

// bootClock sets what a node knows about its clock after a boot.
func (n *node) bootClock() {
	n.drifted()
	if n.w.cfg.judges {
		return
	}
	n.SetClockSkewed(n.now(), n.wrongBy(0))
	switch {
	case n.Clock.Skewed() != n.skewed():
		n.w.push(event{
			at: n.w.now + int64(n.w.rand.between(0, noticed)), kind: evJudge, node: n.index, bootID: n.bootID,
		})
	case n.w.cfg.jumps > 0: // its clock is right, but it cannot know
		n.w.push(event{at: n.w.now + noticed/2, kind: evJudge, node: n.index, bootID: n.bootID})
	default:
		n.judgeExpiry()
	}
}

// judgeClock tells a node whether its clock is skewed. A node whose clock is right again has missed the writes that
// others coordinated.
func (n *node) judgeClock(now int64) {
	n.judgeExpiry()
	if n.Clock.Skewed() == n.skewed() {
		return
	}
	n.w.trace(" node %d knows: its clock is off: %v", n.index, n.skewed())
	n.SetClockSkewed(now, n.skewed())
}

// waitPastExpiry waits while a version of the key is about to expire, because nodes with different clocks may then
// answer differently.
func (w *World) waitPastExpiry(key string) {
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

// expiresByWrongClock reports whether a key has a TTL, and all its owners in a node's site have skewed clocks. One of
// them then coordinates all the same, as after the loss of the others, because local commands stay in their site.
func (w *World) expiresByWrongClock(key string, at *node) bool {
	if w.cfg.sites == 0 {
		return false
	}
	hasTTL := false
	for _, n := range w.ownersInSite(key, at.site()) {
		if !n.skewed() {
			return false
		}
		if r := n.disk.live[w.partition(key)]; r != nil {
			hasTTL = hasTTL || r.rows[key].ExpiresAt() != 0
		}
	}
	return hasTTL
}
