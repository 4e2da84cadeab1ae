package sim

import (
	"slices"

	"shoal/coord"
	"shoal/ring"
)

// Reads that ask nobody are judged like all others: by the oracle, and by sequence. Besides it is checked directly
// what they rest on, since an answer is wrong only if somebody asks at the worst moment.

// shapeLeases: first owners answer alone in most worlds, with clocks that run differently by up to a tenth.
func (c *Config) shapeLeases(r *random) {
	if r.percent(75) {
		c.lease = int64(r.between(30, 200))
		if r.percent(50) {
			c.readers, c.every = r.between(40, 80), int64(r.between(30, 300))
		}
	}
}

// uptime is what the clock of leases shows, ms.
func (n *node) uptime() int64 { return (n.w.now-n.slept)*n.rate/1000 + epochMs }

// drawReader is what clients do most where leases are to be of use: they read, and ask the node that may answer alone.
func (w *World) drawReader(key string) *operation {
	if w.cfg.readers == 0 || key == lockKey || w.cfg.elements || !w.rand.percent(w.cfg.readers) {
		return nil
	}
	return w.newOp(opGet, key)
}

// nearest is the node where a client that reads most is connected: the first owner of one of its keys.
func (w *World) nearest(c *client) int {
	if w.cfg.readers > 0 && len(c.keys) > 0 && w.rand.percent(w.cfg.readers) {
		if at := w.byID(w.newest().OwnersOf(w.partition(c.keys[0]))[0]); at >= 0 {
			return at
		}
	}
	return w.rand.below(len(w.nodes))
}

// forgets lets a node believe until its next tick that all it has promised is over, where that bug is planted.
func (n *node) forgets(b Bug) {
	if bug(b) {
		n.Coord.Uptime = n.uptime() + n.w.cfg.lease
	}
}

// checkLeases proves that what this node goes by binds the others, and that nobody else holds a lease that it holds.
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
		if x == n || !x.up || x.disk.ring == nil {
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
			owners := x.disk.ring.OwnersOf(p)
			if promised && slices.Contains(owners, x.id) && owners[0] != n.id && !x.Coord.Grants.Quiet(p, false) {
				w.fail("broken promise: node %d answers alone for partition %d, and node %d, by a newer map, "+
					"is not quiet",
					n.index, p, x.index)
			}
		}
	}
}

// checkRows proves that a node which has promised to be quiet is, where it has what the other one lacks.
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

// checkTold proves, when a client is told of a fact that is the newest of its key, that no node would answer without
// it.
func (w *World) checkTold(f *fact) {
	if w.cfg.lease == 0 || !w.cfg.quorumReads() || f.flush {
		return
	}
	for _, x := range w.nodes {
		if !x.up || w.now < x.frozen || x.disk.ring == nil {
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
