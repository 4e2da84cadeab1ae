package sim

import (
	"fmt"
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// noteRetired records a retirement message: the actor's dots that it does not list exist nowhere.
func (o *oracle) noteRetired(msg *wire.Message) {
	for _, f := range o.facts {
		if f.dot.Actor == msg.ActorID && f.dot.Seq <= msg.Digest && !msg.Clock.Contains(f.dot) &&
			f.op.partition == msg.Partition && !f.void {
			f.void = true
			o.w.trace("  VOID %s of key %s (%s)", o.name(f.dot), f.key, f.value)
		}
	}
	o.w.trace("  RETIRE %s", o.name(causal.Dot{Actor: msg.ActorID, Seq: msg.Digest}))
}

// heldBack describes garbage that remains although all faults have ended, or returns "". Garbage is a tombstone, an
// expired version, a row without versions, a gap in a clock, a log entry, or a dot above a GC watermark. Versions that
// expire before soon (unix ms) count too.
func (o *oracle) heldBack(soon int64) string {
	for _, n := range o.w.nodes {
		for p, r := range n.disk.live[:o.w.cfg.q] {
			if r == nil {
				continue
			}
			at := fmt.Sprintf("node %d partition %d", n.index, p)
			for e := range r.Clock.Entries() {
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
				if row.HasEviction() {
					return fmt.Sprintf("%s has an eviction, key %s: %s", at, key, o.names(row))
				}
				if n.w.cfg.grown && row.ToLarge(1).Large() && (row.Visible(soon) != nil || n.skewed()) {
					continue // garbage beside the elements of a large collection goes with the next write
				}
				// It is kept until a time that this clock does not reach.
				if n.skewed() && r.shown[key].at != 0 {
					continue
				}
				if v := n.overdue(row, soon); v != nil {
					return fmt.Sprintf("%s has a tombstone or an expired version, key %s: %s", at, key, o.names(row))
				}
			}
			for e := range r.Clock.Entries() {
				if d := (causal.Dot{Actor: e.Actor, Seq: e.Base}); e.Base > 0 && !r.Watermark.Covers(d) {
					return fmt.Sprintf("%s has a watermark below %s", at, o.name(d))
				}
			}
			if len(r.log) > 0 {
				return fmt.Sprintf("%s has %d log entries, the first %s", at, len(r.log), o.name(r.log[0].Dot))
			}
		}
	}
	return ""
}

// overdue returns a version of a row that the node should have collected, or nil. A node with clock skew cannot tell
// which versions or elements have expired, so TTL versions stay with their elements.
func (n *node) overdue(row causal.Row, soon int64) *causal.Version {
	over := func(v causal.Version) bool {
		at := row.ExpiryOf(&v)
		return v.Kind == causal.KindTombstone || at != 0 && at < soon && !n.skewed()
	}
	live, counts, remembers, elements := false, false, false, false
	for _, v := range row.Versions {
		live = live || !over(v)
		counts = counts || v.Kind == causal.KindCount
		remembers = remembers || over(v) && v.Counts()
		elements = elements || v.Kind.Element() && !over(v)
	}
	if live && counts && remembers { // the next write to the key joins them all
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

// checkGC checks that the garbage of deletions, overwrites and old actors is collected within bounded time after the
// last fault, and that later messages do no harm.
func (w *World) checkGC() {
	w.awaitGC(w.now + epochMs)
	last := w.now
	for i := range w.heap.list {
		if e := &w.heap.list[i]; e.kind == evFrame {
			last = max(last, e.at)
		}
	}
	w.advance(last + 100)
	w.converge()
	w.sameSums()
	if off := func(n *node) bool { return n.drift != 0 }; w.broken == nil && slices.ContainsFunc(w.nodes, off) &&
		w.rand.percent(50) {
		for _, n := range w.nodes {
			w.setClock(n, 0)
		}
		w.awaitGC(w.now + epochMs) // including garbage on nodes that could not tell whether it had expired
		w.converge()
	}
}

// awaitGC waits until no garbage remains. begun is the current time, in unix ms.
func (w *World) awaitGC(begun int64) {
	patience := 45_000 * int64(max(1, w.cfg.sites)) // each actor needs a survey of its own
	for limit := w.now + patience; w.broken == nil; w.advance(w.now + 200) {
		soon := w.now + epochMs + 100_000
		if w.cfg.jumps > 0 { // a wrong clock may have set any expiry, even one after the limit
			soon = begun + 30_000
		}
		what := w.oracle.heldBack(soon)
		if what == "" {
			break
		}
		if w.now > limit {
			w.fail("held back: %d s after the replicas are equal %s", patience/1000, what)
		}
	}
}

// sameSums checks that owners with the same data soon report the same sum, which operators compare (CLUSTER DIGEST).
// Each omits what its GC watermark covers, and watermarks rise at different moments.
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
