package sim

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// checkVersions checks that a dot always names the same value, and that every stored version was written by a
// coordinator.
func (o *oracle) checkVersions(d *disk, key string, row causal.Row) {
	for i := range row.Versions {
		v := &row.Versions[i]
		f := o.byDot[v.Dot]
		switch {
		case f == nil:
			o.w.fail("invention: node %d holds %s of key %s, which no coordinator wrote", d.node, o.name(v.Dot), key)
		case v.IsShed() && f.key == key && f.shedAt != 0:
		case f.key != key || f.kind != v.Kind || f.value != string(v.Payload) || f.hlc != v.HLC:
			o.w.fail("one dot, two values: node %d holds %s of key %s as %q, it was written as %q of key %s",
				d.node, o.name(v.Dot), key, v.Payload, f.value, f.key)
		}
	}
}

// checkRow checks each change of a row. A version is replaced only by one that had seen it, and is never a sibling of
// one that had seen it. A plain write replaces all earlier versions of its own actor, so plain writes have at most one
// sibling per coordinating actor.
func (o *oracle) checkRow(d *disk, r *replica, key string, before, after causal.Row) {
	for i := range before.Versions {
		dot := before.Versions[i].Dot
		f := o.byDot[dot]
		if f == nil || after.Find(dot) != nil || f.collected || f.forgotten || outdated(&before.Versions[i], after) {
			continue
		}
		if o.repairMayOmit(f, &before.Versions[i]) {
			continue
		}
		if !o.seenByOneOf(f, after) && !o.flushed(f) && !o.overruled(f) {
			o.w.fail("dropped unseen: node %d had %s of key %s (%s, op %d) and stores %s, where nothing had seen it",
				d.node, o.name(dot), key, f.value, f.op.id, o.names(after))
		}
	}
	if r.Learner == causal.LearnerRetired || r.Learner == causal.LearnerReady && o.behind(d, key) {
		// No read uses this replica, and it may lack a deletion that the owners have collected. Their clocks reject the
		// stale versions that it offers, and it takes a full sync before it serves again.
		return
	}
	for i := range after.Versions {
		f := o.byDot[after.Versions[i].Dot]
		if f == nil {
			continue
		}
		if o.seenByOneOf(f, after) && !(f.gone() && f.collected) && !o.flushed(f) { // the flush itself may come later
			o.w.fail("revived: node %d stores %s of key %s (%s) beside a version that had seen it: %s",
				d.node, o.name(f.dot), key, f.value, o.names(after))
		}
		o.checkCopies(d, f, after)
		o.checkStaysExpired(d, f, after)
		o.checkWhole(d, f, after)
		for j := range after.Versions[:i] {
			g := o.byDot[after.Versions[j].Dot]
			if g != nil && g.dot.Actor == f.dot.Actor && f.op.plain() && !after.Versions[i].IsTTL() &&
				!after.Versions[j].IsTTL() && !after.Versions[j].IsEviction() {
				o.w.fail("two siblings of one actor: node %d stores plain write %s beside %s: %s",
					d.node, o.name(f.dot), o.name(g.dot), o.names(after))
			}
		}
	}
}

// repairMayOmit reports whether a version has expired on all nodes, in a world with corruption. The repair of a corrupt
// row omits it, which removes it elsewhere too. Its holder may not have had the TTL version that ended an element.
func (o *oracle) repairMayOmit(f *fact, v *causal.Version) bool {
	past := func(end int64) bool { return end != 0 && end <= o.w.now+epochMs-2*skewBound }
	return o.w.cfg.corruptions > 0 && (past(v.Expiry) || f.kind.Element() && past(f.expiry))
}

// behind reports whether a disk's replica lacks a dot below another replica's GC watermark.
func (o *oracle) behind(d *disk, key string) bool {
	p := o.w.partition(key)
	return slices.ContainsFunc(o.w.nodes, func(n *node) bool {
		return n.disk.live[p] != nil && !d.live[p].Clock.CoversVector(n.disk.live[p].Watermark)
	})
}

// outdated reports whether v is a TTL version, and the row has a newer one.
func outdated(v *causal.Version, row causal.Row) bool {
	return v.IsTTL() && slices.ContainsFunc(row.Versions, func(x causal.Version) bool {
		return x.IsTTL() && x.HLC > v.HLC
	})
}

func (o *oracle) seenByOneOf(f *fact, row causal.Row) bool {
	for i := range row.Versions {
		if x := o.byDot[row.Versions[i].Dot]; x != nil && x.seen.has(f.n) {
			return true
		}
	}
	return false
}

// flushed reports whether any started flush had seen the fact. Its effect may travel in the vectors of rows.
func (o *oracle) flushed(f *fact) bool {
	return f.killed && slices.ContainsFunc(o.facts, func(x *fact) bool { return x.flush && x.seen.has(f.n) })
}

// checkDiscarded proves that VSET and VDEL remove only what the client's context had seen, or a TTL change of a value
// that the context had seen removed.
func (o *oracle) checkDiscarded(d *disk, f *fact, before, after causal.Row) {
	for i := range before.Versions {
		x := o.byDot[before.Versions[i].Dot]
		if x == nil || after.Find(x.dot) != nil || x.collected || x.forgotten {
			continue
		}
		if !f.seen.has(x.n) && !o.followsOverruling(f, x) {
			o.w.fail("unseen sibling removed: op %d on node %d removed %s (%s), which its context had not seen",
				f.op.id, d.node, o.name(x.dot), x.value)
		}
	}
}

// ended is called with every result that a client gets.
func (o *oracle) ended(op *operation) {
	r := &op.result
	if op.status == wire.OK || op.status == wire.Uncertain {
		for _, f := range op.facts {
			if op.status == wire.OK && !f.withdrawn {
				f.acked, f.ackedAt = true, o.w.now
				o.w.checkTold(f, o.w.coordinatedIn(f))
				o.checkCopyCount(f)
			}
		}
	} else if len(op.facts) > 0 {
		o.w.fail("written after a refusal: op %d wrote %s and was answered with status %d %s",
			op.id, o.name(op.facts[0].dot), op.status, r.Err)
	}
	if op.status != wire.OK || op.any || op.conditional() {
		return
	}
	o.w.noteSites(nil)
	if op.collection != nil {
		o.readElements(op)
		return
	}
	switch op.code {
	case opSet, opVSet, opIncrement, wire.OpFlush:
		if len(op.facts) == 0 {
			o.w.fail("acknowledged, not written: op %d wrote nothing and was answered OK", op.id)
		}
	case opDel, opVDel, opExpire, opPersist:
		if (r.Int > 0) != (len(op.facts) > 0) {
			o.w.fail("wrong count: op %d was answered %d and wrote %d versions", op.id, r.Int, len(op.facts))
		}
	case opGet, opVGet:
		if op.code == opVGet || !o.numbers[op.key] {
			o.read(op)
		}
	}
	if op.code == opVGet {
		op.seen = o.contextSeen(op.key, op.given, op.siblings)
	}
	if op.code == opVSet {
		op.afterwards.join(op.seen)
		for _, f := range op.facts {
			o.closure(f, &op.afterwards)
		}
	}
}

// shownBy lists the facts that a read returned. For GET that is the newest fact with the value, because a TTL change
// repeats the value.
func (o *oracle) shownBy(op *operation) (out []*fact) {
	if op.code == opVGet {
		for i := range op.siblings {
			out = append(out, o.byDot[op.siblings[i].Dot])
		}
	} else if op.result.Found() {
		var newest *fact
		for _, f := range o.byValue[string(op.result.Value)] {
			if f.key == op.key || newest == nil {
				newest = f
			}
		}
		out = append(out, newest)
	}
	return out
}

// read checks a read in worlds where every answered read had R owners: strict ones, and those without faults. It must
// return no value that an acknowledged write had replaced when it began ("stale"). It must not lack a value that was
// acknowledged by then ("missed") or, if R >= W, returned by then ("unshown"), unless it returns a write that had seen
// that value, or a deletion had seen it.
func (o *oracle) read(op *operation) {
	shown := o.shownBy(op)
	var closure set
	for _, f := range shown {
		if f == nil || f.key != op.key || f.gone() {
			o.w.fail("invention: read op %d of key %s shows %q, which nobody wrote", op.id, op.key, op.result.Value)
			return
		}
		o.closure(f, &closure)
	}
	if !o.w.cfg.quorumReads() {
		return
	}
	site := o.w.cfg.siteOf(op.node)
	for _, f := range o.facts {
		if f.key != op.key && !f.flush {
			continue
		}
		_, ifShown := o.w.promisedTo(site, f)
		acked := o.w.precedes(f, op)
		if !acked && !(ifShown && f.shown && f.shownAt < op.begun) {
			continue
		}
		if acked && (op.code == opVGet || len(o.byValue[string(op.result.Value)]) == 1) {
			for _, s := range shown {
				if f.seen.has(s.n) {
					o.w.fail(
						"stale read: op %d of key %s shows %s (%s), which %s of op %d had seen and was acknowledged",
						op.id, op.key, o.name(s.dot), s.value, o.name(f.dot), f.op.id)
				}
			}
		}
		spent := o.numbers[op.key] && f.collected // a SET that had not seen its TTL change has replaced the count
		missing := !f.gone() && !f.expires && !f.killed && !closure.has(f.n) && !o.overruled(f) && !spent
		if missing && (op.code == opVGet || len(shown) == 0) {
			what := "missed"
			if !acked {
				what = "unshown"
			}
			o.w.fail("%s: read op %d of key %s shows %d values and not %s (%s, op %d)",
				what, op.id, op.key, len(shown), o.name(f.dot), f.value, f.op.id)
		}
	}
	if op.atHome && o.w.cfg.faults { // its reply may not have waited for what it shows
		return
	}
	for _, f := range shown {
		if !f.shown && o.w.cfg.r >= o.w.cfg.w && (op.code == opVGet || len(o.byValue[f.value]) == 1) && o.exists(f) {
			f.shown, f.shownAt, f.shownIn = true, o.w.now, site
			if _, promised := o.w.promisedTo(site, f); promised && o.w.cfg.place != ring.AlwaysHome {
				o.w.checkTold(f, site)
			}
		}
	}
}

// exists reports whether any node has the fact. The adversary may take a value from all R owners while the
// reply of a read is in flight. That is no violation: the value was not promised until the reply arrived, so mayLose
// did not protect it.
func (o *oracle) exists(f *fact) bool { return o.existsElsewhere(nil, f) }

// reflects reports whether a state contains the fact, or a write that had seen it.
func (o *oracle) reflects(s state, f *fact) bool {
	if hint := s.hints()[f.key]; o.holds(hint, f) {
		return true
	}
	p := f.op.partition
	r := s[p]
	if r == nil {
		return false
	}
	for _, x := range o.flushes(r) {
		if x == f || x.seen.has(f.n) {
			return true
		}
	}
	if f.flush {
		return false
	}
	return o.holds(r.rows[f.key], f)
}

// holds reports whether the fact, or something that had seen it, is in a row.
func (o *oracle) holds(row causal.Row, f *fact) bool {
	row = row.Unpacked()
	for i := range row.Versions {
		if x := o.byDot[row.Versions[i].Dot]; x == f || x != nil && x.seen.has(f.n) ||
			x != nil && row.Vector.Covers(f.dot) &&
				(o.followsOverruling(x, f) || o.evicted(f) || o.expiredAway(f, row.Vector)) {
			return true
		}
	}
	return false
}

// mayLose limits the adversary. A node may be rolled back to a state only if each write that was or may still be
// acknowledged loses at most W-1 copies, or has a copy elsewhere. The same holds for each value that a quorum read has
// returned.
func (o *oracle) mayLose(at *node, left state) bool {
	for _, f := range o.facts {
		if f.collected && o.forgottenBy(at, left, f) && !o.processedElsewhere(at, f) {
			return false // a collected deletion survives only in GC watermarks and clocks
		}
		if f.collected || f.op.done && !f.acked && !f.shown || !o.takenFrom(at, left, f) {
			continue
		}
		allowed := 0
		if f.acked || !f.op.done {
			allowed = f.want - 1
			if o.w.cfg.moves > 0 {
				allowed = min(f.want, o.w.promised(f.op.partition)) - 1
			}
		}
		if o.w.cfg.moves > 0 && !o.existsElsewhere(at, f) {
			return false
		}
		spared := o.w.cfg.careful || o.w.cfg.moves > 0 && allowed == 0
		if f.lostIn[at.site()]+1 > allowed && (spared || !o.existsElsewhere(at, f)) {
			return false
		}
	}
	return true
}

func (o *oracle) takenFrom(at *node, left state, f *fact) bool {
	return o.reflects(at.disk.live, f) && !o.reflects(left, f)
}

// forgottenBy reports whether the rollback would take a node to before it had processed a fact.
func (o *oracle) forgottenBy(at *node, left state, f *fact) bool {
	p := f.op.partition
	now, then := at.disk.live[p], left[p]
	return f.gone() && now != nil && now.Clock.Contains(f.dot) && (then == nil || !then.Clock.Contains(f.dot))
}

func (o *oracle) processedElsewhere(at *node, f *fact) bool {
	return slices.ContainsFunc(o.w.nodes, func(n *node) bool {
		r := n.disk.live[f.op.partition]
		return n != at && r != nil && r.Clock.Contains(f.dot)
	})
}

// loses records a loss that mayLose has allowed.
func (o *oracle) loses(at *node, left state) {
	for _, f := range o.facts {
		if o.takenFrom(at, left, f) {
			f.lost++
			f.lostIn[at.site()]++
		}
		if o.reflects(at.disk.synced, f) && !o.reflects(left, f) {
			f.broken.add(at.index)
		}
	}
}

func (o *oracle) existsElsewhere(at *node, f *fact) bool {
	return slices.ContainsFunc(o.w.nodes, func(n *node) bool {
		return n != at && n.disk != nil && o.reflects(n.disk.live, f)
	})
}

// decided proves that there is one map per epoch.
func (o *oracle) decided(epoch uint64, raw []byte, node int) {
	if was, ok := o.maps[epoch]; ok && !bytes.Equal(was, raw) {
		o.w.fail("two maps for one epoch: node %d has another map of epoch %d", node, epoch)
	}
	o.maps[epoch] = raw
}

// equal reports whether all owners hold the same versions of every key (tombstones leave at different moments): G6.
func (o *oracle) equal() bool {
	for _, key := range o.w.keys {
		var first []liveVersion
		for i, n := range o.w.ownersOf(key) {
			here := o.live(n, key)
			if i == 0 {
				first = here
			} else if !slices.Equal(first, here) {
				return false
			}
		}
		if o.w.cfg.compares > 0 && !o.sameVectors(key) || o.w.cfg.counts && !o.sameCounts(key) {
			return false
		}
	}
	return true
}

// partlyReplaced reports whether only some owners still hold a version that an acknowledged write has seen. equal
// overlooks those that are not live, such as the record of a TTL change on a value that has expired.
func (o *oracle) partlyReplaced() bool {
	for _, key := range o.w.keys {
		owners, holders := o.w.ownersOf(key), map[*fact]int{}
		for _, n := range owners {
			if r := n.disk.live[o.w.partition(key)]; r != nil {
				for _, v := range r.View(r.rows[key]).Versions {
					holders[o.byDot[v.Dot]]++
				}
			}
		}
		for x, count := range holders {
			if x != nil && count < len(owners) && !x.gone() && !o.over(x) && o.seenByAcknowledged(x) {
				return true
			}
		}
	}
	return false
}

func (o *oracle) seenByAcknowledged(x *fact) bool {
	return slices.ContainsFunc(o.facts, func(f *fact) bool { return f.acked && f.key == x.key && f.seen.has(x.n) })
}

// liveVersion is a version with its expiry. For an element, a TTL version may set that.
type liveVersion struct {
	dot  causal.Dot
	ends int64
}

func (o *oracle) live(n *node, key string) (out []liveVersion) {
	r := n.disk.live[o.w.partition(key)]
	if r == nil {
		return nil
	}
	row := r.View(r.rows[key])
	for i := range row.Versions {
		if v := &row.Versions[i]; row.Live(v, o.w.now+epochMs-2*skewBound) {
			out = append(out, liveVersion{v.Dot, row.ExpiryOf(v)})
		}
	}
	return out
}

// settled runs once replicas are equal after the last fault. It checks that every acknowledged write exists or was
// replaced by one that had seen it (G1), and that no version is live that an acknowledged write had seen (G2).
func (o *oracle) settled() {
	if o.w.cfg.counts {
		o.checkCounts()
	}
	if o.w.cfg.elements {
		o.checkElements()
	}
	for _, f := range o.facts {
		if !f.acked {
			continue
		}
		if f.flush {
			for _, x := range o.facts {
				if f.seen.has(x.n) || x.origin != nil && f.dropped.Contains(x.origin.dot) {
					o.checkDead(x, f)
				}
			}
			continue
		}
		// All owners have the same values by now, but one may still lack both a value and the tombstone over it.
		owners := o.w.ownersOf(f.key)
		n, kept := owners[0], slices.ContainsFunc(owners, func(x *node) bool { return o.reflects(x.disk.live, f) })
		if !f.gone() && !f.collected && !f.forgotten && !o.over(f) && !kept && !o.flushed(f) && !o.overruled(f) {
			o.w.fail("LOST: %s of key %s (%s, op %d) was acknowledged; the owners hold %s",
				o.name(f.dot), f.key, f.value, f.op.id, o.names(n.disk.live[f.op.partition].rows[f.key]))
		}
		f.seen.each(func(i int) {
			if o.facts[i].key == f.key {
				o.checkDead(o.facts[i], f)
			}
		})
	}
}

// over reports whether a fact's version has expired by every clock. It is live nowhere, so replicas count as equal
// whether they hold it or its replacement: see live.
func (o *oracle) over(f *fact) bool {
	return f.expiry != 0 && f.expiry <= o.w.now+epochMs-2*skewBound
}

func (o *oracle) checkDead(x, by *fact) {
	if x.flush || x.gone() || o.over(x) {
		return
	}
	if x.dead {
		return
	}
	x.dead = true // once is enough
	for _, n := range o.w.ownersOf(x.key) {
		if r := n.disk.live[x.op.partition]; r.View(r.rows[x.key]).Find(x.dot) != nil {
			o.w.fail("RESURRECTED: %s of key %s (%s) lives on node %d although acknowledged %s of op %d had seen it",
				o.name(x.dot), x.key, x.value, n.index, o.name(by.dot), by.op.id)
		}
	}
}
