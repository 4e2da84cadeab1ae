package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// In some worlds rows vanish or are corrupted without their replica noticing. No clock shows that, so only a comparison
// of replicas can find it.
//
// The adversary avoids losses that no protocol could repair. A vanished row counts as one of the W-1 copies that a
// write may lose. A row vanishes only if all owners hold it durably, and the replica's current actor has not written to
// it, because that actor's next vector would cover the lost versions. No client writes to the key until the row is
// restored: a sibling that arrived before the comparison would raise the row's vector over the lost versions, as if
// they were superseded.

// idleKey is a key that clients leave alone.
type idleKey struct {
	key      string
	since    int64
	vanished bool
}

// settleTime is the time, in ms, after which an idle key gets no more writes, because deadlines and clock skew have
// passed.
const settleTime = 2500

func (w *World) isIdle(key string) bool { return w.idleKey != nil && w.idleKey.key == key }

// vanish schedules, injects and monitors one vanished row at a time.
func (w *World) vanish() {
	if w.ending {
		return
	}
	w.push(event{at: w.now + int64(w.rand.between(20, 200)), kind: evVanish})
	x := w.idleKey
	switch {
	case x == nil && w.now < w.loadEnds:
		w.idleKey = &idleKey{key: w.keys[w.rand.below(len(w.keys))], since: w.now}
	case x == nil:
	case x.vanished && w.oracle.keyEqual(x.key) && !w.corrupted(x.key) && w.onDisks(x.key):
		w.trace("key %s is back", x.key)
		w.idleKey = nil
	case !x.vanished && w.now > x.since+settleTime && w.rand.percent(60):
		if w.now > x.since+3*settleTime && w.now > w.loadEnds {
			w.idleKey = nil
			return
		}
		owners := w.ownersOf(x.key)
		x.vanished = w.vanishAt(owners[w.rand.below(len(owners))], x.key)
	}
}

func (w *World) vanishAt(n *node, key string) bool {
	p := w.partition(key)
	if !n.up || !w.mayVanish(n, p, key) {
		return false
	}
	r := n.disk.live[p]
	row := r.rows[key]
	c := change{kind: changeCollect, partition: p, key: key}
	switch w.rand.below(4) {
	case 0:
		c.kind = changeCorrupt
	case 1:
		if v := ownVector(row); len(v) < len(row.Vector) {
			c.kind, c.row = changePut, causal.Row{Versions: row.Versions, Vector: v}
		}
	}
	if c.kind != changePut {
		left := n.disk.live.clone()
		delete(left[p].rows, key)
		if !w.oracle.mayLose(n, left) {
			return false
		}
		w.oracle.loses(n, left)
	}
	w.trace("VANISH key %s on node %d (%d): %s", key, n.index, c.kind, w.oracle.names(row))
	w.stats.vanished++
	n.disk.do(c)
	n.disk.sync()
	return true
}

func (w *World) mayVanish(n *node, p ring.Partition, key string) bool {
	r := n.disk.live[p]
	row := r.View(r.rows[key])
	if w.hintsOf(key) > 0 { // hints are applied by clocks, which do not show the loss
		return false
	}
	values := 0
	for i := range row.Versions {
		if row.Versions[i].Expiry != 0 {
			return false // it would expire, which would hide the loss
		}
		if row.Versions[i].Kind != causal.KindTombstone {
			values++
		}
	}
	if values == 0 || row.Vector.Of(r.ActorID) != 0 || !w.oracle.keyEqual(key) {
		return false
	}
	for _, f := range w.oracle.facts {
		if f.key != key {
			continue
		}
		for _, o := range w.ownersOf(key) {
			if s := o.disk.synced[p]; s == nil || !s.Clock.Contains(f.dot) {
				return false
			}
		}
	}
	return true
}

// corrupt makes a row unreadable, even if its key is being written. A corrupt row is never used, so it does no harm
// until it is repaired. It counts as one of the W-1 copies that a write may lose.
func (w *World) corrupt(n *node) bool {
	if !n.up {
		return false
	}
	first := w.rand.below(len(w.keys))
	i := slices.IndexFunc(w.keys, func(key string) bool { return key >= w.keys[first] && w.mayCorrupt(n, key) })
	if i < 0 {
		return false
	}
	key, p := w.keys[i], w.partition(w.keys[i])
	r := n.disk.live[p]
	left := n.disk.live.clone()
	delete(left[p].rows, key)
	if !w.oracle.mayLose(n, left) {
		w.stats.refused++
		return false
	}
	for _, f := range w.oracle.facts {
		if w.oracle.takenFrom(n, left, f) {
			f.broken.add(n.index) // it may report that it has the fact until the row is repaired
		}
	}
	w.oracle.loses(n, left)
	w.trace("CORRUPT key %s on node %d: %s", key, n.index, w.oracle.names(r.rows[key]))
	w.stats.corrupted++
	n.disk.do(change{kind: changeCorrupt, partition: p, key: key})
	n.disk.sync() // no power cut mends it
	return true
}

// mayCorrupt reports whether a row may be corrupted. A version that no other owner has processed, or can read, cannot
// be repaired, and the loss of one with a TTL would soon be hidden by its expiry.
func (w *World) mayCorrupt(n *node, key string) bool {
	p := w.partition(key)
	r, owners := n.disk.live[p], w.ownersOf(key)
	if r == nil || r.corrupted[key] || len(owners) < 2 {
		return false
	}
	row := r.rows[key]
	if len(row.Versions) == 0 ||
		slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return v.Expiry != 0 }) {
		return false
	}
	if !slices.ContainsFunc(owners, func(o *node) bool {
		other := o.disk.live[p]
		return o != n && other != nil && !other.corrupted[key] && causal.Same(other.rows[key], row)
	}) {
		return false
	}
	for _, f := range w.oracle.facts {
		if f.op.partition != p || f.key != key && !f.flush || !r.Clock.Contains(f.dot) {
			continue
		}
		for _, o := range owners {
			if s := o.disk.synced[p]; s == nil || !s.Clock.Contains(f.dot) {
				return false
			}
		}
	}
	return true
}

// corrupted reports whether any owner's row of a key is unreadable. Such a row has no value, so it may look equal to
// the others.
func (w *World) corrupted(key string) bool {
	return slices.ContainsFunc(w.ownersOf(key), func(n *node) bool {
		return n.disk.live[w.partition(key)].corrupted[key]
	})
}

// onDisks reports whether every owner's row of a key is durable. A restored row that a power failure takes before its
// fsync has vanished again, which no clock shows.
func (w *World) onDisks(key string) bool {
	p := w.partition(key)
	return !slices.ContainsFunc(w.ownersOf(key), func(n *node) bool {
		live, synced := n.disk.live[p], n.disk.synced[p]
		return live == nil || synced == nil || !causal.Same(live.rows[key], synced.rows[key])
	})
}

// keyEqual reports whether all owners hold the same versions and vector of a key.
func (o *oracle) keyEqual(key string) bool {
	owners := o.w.ownersOf(key)
	for _, n := range owners {
		if !slices.Equal(o.live(n, key), o.live(owners[0], key)) {
			return false
		}
	}
	return o.sameVectors(key)
}

// sameVectors compares the vectors of rows with a value, except for the entries that flushes and GC watermarks cover.
func (o *oracle) sameVectors(key string) bool {
	p := o.w.partition(key)
	var watermark, first causal.Vector
	owners := o.w.ownersOf(key)
	for _, n := range owners {
		if r := n.disk.live[p]; r != nil {
			watermark = watermark.Join(r.Watermark)
		}
	}
	for i, n := range owners {
		r := n.disk.live[p]
		if r == nil {
			return false
		}
		row, values := r.View(r.rows[key]), 0
		for k := range row.Versions {
			if v := &row.Versions[k]; v.Kind != causal.KindTombstone && v.Expiry == 0 {
				values++
			}
		}
		if values == 0 {
			return true // the versions are equal, so no owner has a value
		}
		vector := slices.DeleteFunc(slices.Clone(row.Vector.Dots()), func(d causal.Dot) bool {
			return watermark.Covers(d) || r.Flushed.Base(d.Actor) >= d.Seq
		})
		if i == 0 {
			first = vector
		} else if !slices.Equal(first, vector) {
			return false
		}
	}
	return true
}

// checkRestored checks a version that returns to a row although the clock had its dot. No write that this replica has
// processed may have superseded it.
func (o *oracle) checkRestored(d *disk, r *replica, key string, before, after causal.Row, dots []causal.Dot) {
	for i := range after.Versions {
		dot := after.Versions[i].Dot
		f := o.byDot[dot]
		if f == nil || f.gone() || before.Find(dot) != nil || slices.Contains(dots, dot) {
			continue
		}
		// Each node collects the replacement of a mortal version by its own clock, and then reports it as a dot without
		// a row. By then no read returns the version.
		if f.forgotten && !after.Versions[i].Live(o.w.now+epochMs-skewBound) {
			continue
		}
		// A later write may have seen it only through a flush that has yet to arrive. The source then holds both.
		unflushed := o.flushed(f) && !r.Flushed.Contains(dot)
		for _, g := range o.facts {
			if unflushed && after.Find(g.dot) != nil {
				continue
			}
			// The dot of a voided proposal is in the clocks, but its version was stored nowhere and replaced nothing.
			if g.seen.has(f.n) && (g.key == key || g.flush) && !g.void && !g.voided && r.Clock.Contains(g.dot) {
				o.w.fail("revived: node %d puts back %s of key %s (%s), and had processed %s, which had seen it: %s",
					d.node, o.name(dot), key, f.value, o.name(g.dot), o.names(after))
			}
		}
	}
}
