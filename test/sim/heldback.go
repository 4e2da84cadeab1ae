package sim

import (
	"fmt"
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// closed notes what a closing says of dots: those that it does not list exist nowhere.
func (o *oracle) closed(msg *wire.Message) {
	for _, f := range o.facts {
		if f.dot.Actor == msg.ActorID && f.dot.Seq <= msg.Digest && !msg.Clock.Contains(f.dot) &&
			f.op.partition == msg.Partition && !f.void {
			f.void = true
			o.w.trace("  VOID %s of key %s (%s)", o.name(f.dot), f.key, f.value)
		}
	}
	o.w.trace("  CLOSE %s", o.name(causal.Dot{Actor: msg.ActorID, Seq: msg.Digest}))
}

// heldBack says what still waits to be forgotten although nothing is wrong any more; "" when nothing does: no
// tombstone, nothing expired, no row without a version, no hole in a clock, no log entry, nothing above a horizon. soon
// (unix ms): what expires before is waited for.
func (o *oracle) heldBack(soon int64) string {
	for _, n := range o.w.nodes {
		for p, r := range n.disk.live[:o.w.cfg.q] {
			if r == nil {
				continue
			}
			at := fmt.Sprintf("node %d partition %d", n.index, p)
			for _, e := range r.Clock.Entries() {
				if len(e.Above) > 0 {
					return fmt.Sprintf("%s has a hole below %s",
						at, o.name(causal.Dot{Actor: e.Actor, Seq: e.Above[0].From}))
				}
			}
			for _, key := range o.w.keys {
				row, ok := r.rows[key]
				row = r.View(row)
				if ok && len(row.Versions) == 0 {
					return fmt.Sprintf("%s has a row without a version, key %s: %s", at, key, o.names(row))
				}
				if n.w.cfg.grown && row.ToLarge(1).Large() && (row.Visible(soon) != nil || n.skewed()) {
					continue // what is over beside the elements of a large collection goes with the next write
				}
				// it is left alone until a time that does not come by this clock
				if n.skewed() && r.shown[key].at != 0 {
					continue
				}
				if v := n.overdue(row, soon); v != nil {
					return fmt.Sprintf("%s has a tombstone or an expired version, key %s: %s", at, key, o.names(row))
				}
			}
			for _, e := range r.Clock.Entries() {
				if d := (causal.Dot{Actor: e.Actor, Seq: e.Base}); e.Base > 0 && !r.Watermark.Covers(d) {
					return fmt.Sprintf("%s has a horizon below %s", at, o.name(d))
				}
			}
			if len(r.log) > 0 {
				return fmt.Sprintf("%s has %d log entries, the first %s", at, len(r.log), o.name(r.log[0].Dot))
			}
		}
	}
	return ""
}

// overdue is a version of a row that the node should have forgotten, nil when there is none. A node whose clock is off
// does not know what has expired, nor which elements: what says when they end stays with them.
func (n *node) overdue(row causal.Row, soon int64) *causal.Version {
	over := func(v causal.Version) bool {
		at := row.ExpiryOf(&v)
		return v.Kind == causal.KindTombstone || at != 0 && at < soon && !n.skewed()
	}
	lives, counts, remembers, elements := false, false, false, false
	for _, v := range row.Versions {
		lives = lives || !over(v)
		counts = counts || v.Kind == causal.KindCount
		remembers = remembers || over(v) && v.Counts()
		elements = elements || v.Kind.Element() && !over(v)
	}
	if lives && counts && remembers { // the next write to the key joins them all
		return nil
	}
	keepsTTL := elements || n.awaitsDeadline(causal.NewestTTL(row.Versions), soon)
	for i := range row.Versions {
		if v := &row.Versions[i]; over(*v) && !(keepsTTL && v.IsTTL()) {
			return v
		}
	}
	return nil
}

// awaitsDeadline reports whether a row's newest TTL version, if any, would still cover a new element at the time soon.
// The row's TTL versions then stay without any element. A node with a skewed clock cannot tell that a deadline passed.
func (n *node) awaitsDeadline(ttl *causal.Version, soon int64) bool {
	return ttl != nil && ttl.Reach() == causal.ReachOpen && ttl.Expiry != causal.Never &&
		(ttl.Expiry >= soon || n.skewed())
}

// forget proves that what deletes, writes and ended lives leave behind is forgotten within bounded time after the last
// fault, and that what arrives later than that does no harm.
func (w *World) forget() {
	w.forgetAll(w.now + epochMs)
	last := w.now
	for i := range w.heap.list {
		if e := &w.heap.list[i]; e.kind == evFrame {
			last = max(last, e.at)
		}
	}
	w.advance(last + 100)
	w.rest()
	w.sameSums()
	if off := func(n *node) bool { return n.drift != 0 }; w.broken == nil && slices.ContainsFunc(w.nodes, off) &&
		w.rand.percent(50) {
		for _, n := range w.nodes {
			w.setClock(n, 0)
		}
		w.forgetAll(w.now + epochMs) // also what those kept that could not know whether it was over
		w.rest()
	}
}

// forgetAll waits until nothing is held back. begun (unix ms) is now.
func (w *World) forgetAll(begun int64) {
	for limit := w.now + 45_000; w.broken == nil; w.advance(w.now + 200) {
		soon := w.now + epochMs + 100_000
		if w.cfg.jumps > 0 { // a wrong clock may have made a version end at any time, also after the limit
			soon = begun + 30_000
		}
		what := w.oracle.heldBack(soon)
		if what == "" {
			break
		}
		if w.now > limit {
			w.fail("held back: 45 s after the replicas are equal %s", what)
		}
	}
}

// sameSums proves that owners which hold the same say the same sum before long: what operators compare (CLUSTER
// DIGEST). Each leaves out what its horizon covers, and horizons rise at different moments.
func (w *World) sameSums() {
	for limit := w.now + 20_000; w.broken == nil; w.advance(w.now + 200) {
		what := w.otherSums()
		if what == "" {
			return
		}
		if w.now > limit {
			w.fail("different sums: 20 s after the replicas are equal those %s", what)
		}
	}
}

func (w *World) otherSums() string {
	for p := range w.cfg.q {
		var first *antientropy.Sum
		for i, n := range w.ownersOfPartition(ring.Partition(p)) {
			s := antientropy.NewSum(n.disk, ring.Partition(p), w.now+epochMs)
			for !s.Next(10) {
			}
			if i == 0 {
				first = s
			} else if s.Keys != first.Keys || s.Hash != first.Hash {
				return fmt.Sprintf("of partition %d on nodes %d and %d",
					p, w.ownersOfPartition(ring.Partition(p))[0].index, n.index)
			}
		}
	}
	return ""
}
