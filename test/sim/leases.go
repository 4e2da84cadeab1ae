package sim

import (
	"slices"

	"shoal/coord"
	"shoal/ring"
)

// The oracle and sequence check reads under a lease like all others. This file also checks the invariants of leases
// directly, because a violation causes a wrong reply only if a client reads at the worst moment.

// shapeLeases gives first owners read leases in most worlds, with clock rates that differ by up to a tenth.
func (c *Config) shapeLeases(r *random) {
	if r.percent(75) {
		c.lease = int64(r.between(30, 200))
		if r.percent(50) {
			c.readers, c.every = r.between(40, 80), int64(r.between(30, 300))
		}
	}
}

// uptime returns the time of the clock that leases use, in ms.
func (n *node) uptime() int64 { return (n.w.now-n.slept)*n.rate/1000 + epochMs }

// drawReader draws the typical operation of a world with leases, a read, or returns nil.
func (w *World) drawReader(key string) *operation {
	if w.cfg.readers == 0 || key == lockKey || w.cfg.elements || !w.rand.percent(w.cfg.readers) {
		return nil
	}
	return w.newOp(opGet, key)
}

// nearest returns the node of a client that mostly reads: the first owner of one of its keys.
func (w *World) nearest(c *client) int {
	if w.cfg.sites > 0 {
		return w.nodeInSite(c.index)
	}
	if w.cfg.readers > 0 && len(c.keys) > 0 && w.rand.percent(w.cfg.readers) {
		if at := w.byID(w.newest().OwnersOf(w.partition(c.keys[0]))[0]); at >= 0 {
			return at
		}
	}
	return w.rand.below(len(w.nodes))
}

// forgets plants a bug: until its next tick, the node treats all leases that it has granted as expired.
func (n *node) forgets(b Bug) {
	if bug(b) {
		n.Coord.Uptime = n.uptime() + n.w.cfg.lease
	}
}

// checkLeases checks that the other owners honor the grants that this node relies on, and that no other node holds one
// of its leases.
func (w *World) checkLeases(n *node) {
	if w.cfg.lease == 0 || n.disk.ring == nil {
		return
	}
	leased := make([]ring.Partition, 0, 16)
	for p := range ring.Partition(w.cfg.q) {
		if n.Coord.Leases.Hold(p) {
			leased = append(leased, p)
		}
	}
	w.stats.leased += len(leased)
	for _, x := range w.nodes {
		if x == n || !x.up || x.disk.ring == nil || x.site() != n.site() {
			continue
		}
		x.Coord.Uptime = x.uptime()
		promised, binds := coord.LeaseState(x.Coord, n.Coord)
		if promised && !binds {
			w.fail("broken promise: node %d goes by what node %d has promised, which is over there", n.index, x.index)
		}
		if promised && len(leased) > 0 {
			w.checkRows(n, x, leased)
		}
		for _, p := range leased {
			if x.Coord.Leases.Hold(p) {
				w.fail("two leases: nodes %d and %d answer alone for partition %d", n.index, x.index, p)
			}
			owners := x.SiteMap().OwnersOf(p)
			if promised && slices.Contains(owners, x.id) && owners[0] != n.id && !x.Coord.Grants.Quiet(p, false) {
				w.fail("broken promise: node %d answers alone for partition %d, and node %d, by a newer map, "+
					"is not quiet",
					n.index, p, x.index)
			}
		}
	}
}

// checkRows checks that a node which has granted a lease withholds the writes that the lease holder lacks.
func (w *World) checkRows(n, x *node, leased []ring.Partition) {
	for _, key := range w.keys {
		p := w.partition(key)
		if !slices.Contains(leased, p) || x.disk.live[p] == nil || x.disk.live[p].Syncing ||
			x.Coord.Grants.Quiet(p, false) {
			continue
		}
		for _, v := range x.disk.live[p].rows[key].Versions {
			if n.disk.live[p].Clock.Contains(v.Dot) {
				continue
			}
			if n.Coord.Leases.Answer(refOf(p, key)) {
				w.fail("told behind a lease: node %d answers %s alone, and node %d tells of %s",
					n.index, key, x.index, w.oracle.name(v.Dot))
			}
		}
	}
}

// checkTold runs when the owners in a site have revealed the newest fact of a key. It checks that none of them would
// answer without that fact.
func (w *World) checkTold(f *fact, site int) {
	if w.cfg.lease == 0 || !w.cfg.quorumReads() || f.flush {
		return
	}
	for _, x := range w.nodes {
		if !x.up || w.now < x.frozen || x.disk.ring == nil || x.site() != site {
			continue
		}
		p, key := w.partition(f.key), []byte(f.key)
		x.Coord.Uptime = x.uptime()
		if !x.Coord.Leases.Answer(refOf(p, string(key))) {
			continue
		}
		w.stats.beside++
		if !x.disk.live[p].Clock.Contains(f.dot) {
			w.fail("told behind a lease: op %d was told of %s, and node %d would answer %s alone without it",
				f.op.id, w.oracle.name(f.dot), x.index, f.key)
		}
	}
}
