package sim

import (
	"math"
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The methods in this file implement antientropy.GCStore.

func (d *disk) Durable(p ring.Partition) *causal.Clock {
	r := d.synced[p]
	if bug(GCByVolatileClock) {
		r = d.live[p]
	}
	if r == nil {
		return nil
	}
	return &r.Clock
}

func (d *disk) Collect(ref wire.Ref, left causal.Row, over causal.Vector) {
	d.w.oracle.collected(d, ref.Partition, string(ref.Key), left, over)
	d.do(change{
		kind: changeCollect, partition: ref.Partition, slot: ref.Slot, key: string(ref.Key), row: left, watermark: over,
	})
}

func (d *disk) Trim(p ring.Partition, to causal.Vector) {
	if bug(TrimAboveGaps) {
		to = causal.Vector{}
		for e := range d.live[p].Clock.Entries() {
			to = to.With(causal.Dot{Actor: e.Actor, Seq: d.synced[p].Clock.Max(e.Actor)})
		}
	}
	d.w.stats.trims++
	d.w.oracle.checkWatermark(d, p, to)
	d.do(change{kind: changeTrim, partition: p, watermark: to})
}

func (d *disk) Logged(p ring.Partition) int {
	if r := d.live[p]; r != nil {
		return len(r.log)
	}
	return 0
}

// deadWait is the condition under which Dead reports a row again.
type deadWait struct {
	dot causal.Dot // when all owners have it; zero: the row was to be collected
	at  int64      // or at this time, unix ms; 0: never
}

// Dead reports rows as the engine does, and never more often than it must.
func (d *disk) Dead(p ring.Partition, expired int64, stable causal.Frontier, _ int, fn antientropy.DeadRow) bool {
	r, endings := d.live[p], []string(nil)
	for _, key := range d.w.keys {
		row, ok := r.rows[key]
		if !ok || d.w.partition(key) != p {
			continue
		}
		if x, ok := r.shown[key]; ok && (x.dot.Seq == 0 || !stable.Covers(x.dot)) && (x.at == 0 || x.at > expired) {
			continue
		}
		if dot, ok := r.AwaitedDeletion(row); ok && !stable.Covers(dot) { // as in the engine
			r.shown[key] = deadWait{dot: dot}
			continue
		}
		row = r.View(row)
		if left, ok := shedByBug(row, expired); ok {
			d.Collect(refOf(p, key), left, nil)
			continue
		}
		if bug(GCByDots) {
			row.Vector = ownVector(row)
		}
		if bug(CountForgottenByGC) {
			row = withoutSeenCounts(row)
		}
		if bug(ExpiredRowDropped) {
			row = allMortal(row)
		}
		if bug(EvictionCollected) {
			row = evictionsAsDeletions(row)
		}
		if d.w.cfg.grown {
			row = row.ToLarge(1)
		}
		if row.GarbageAt() > expired {
			if bug(TTLVersionCollected) {
				endings = append(endings, key)
			}
			continue
		}
		row = row.Outline()
		if bug(ExtensionNotAwaited) {
			row = elementsAsStrings(row)
		}
		dot, until := fn(ring.SlotOf([]byte(key)), []byte(key), row)
		if until != 0 && bug(DeadRowNotRevisited) {
			until = math.MaxInt64
		}
		r.shown[key] = deadWait{dot, until}
	}
	for _, key := range endings {
		left := r.View(r.rows[key])
		left.Versions = slices.DeleteFunc(slices.Clone(left.Versions),
			func(v causal.Version) bool { return v.IsTTL() })
		if stable.Vector().CoversAll(left.Vector) && len(left.Versions) < len(r.View(r.rows[key]).Versions) {
			d.Collect(refOf(p, key), left, left.Vector)
		}
	}
	return false
}

// allMortal returns the row as if no string with a TTL had replaced a longer-lived version.
func allMortal(row causal.Row) causal.Row {
	row.Versions = slices.Clone(row.Versions)
	for i := range row.Versions {
		v := &row.Versions[i]
		v.Mortal = v.Mortal || v.Kind == causal.KindString && v.Expiry != 0
	}
	return row
}

// elementsAsStrings hides from the collector that a row is a collection.
func elementsAsStrings(row causal.Row) causal.Row {
	row.Versions = slices.Clone(row.Versions)
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind.Element() {
			v.Kind = causal.KindString
		}
	}
	return row
}

func (d *disk) Waiting(p ring.Partition) (n int) {
	for _, x := range d.live[p].shown { // order-free: a count
		if x.dot.Seq > 0 {
			n++
		}
	}
	return n
}

func (d *disk) Recheck(p ring.Partition) { clear(d.live[p].shown) }

func (d *disk) DeadOrExpiring() uint64 { return 0 }

// collected checks that only tombstones and versions that have expired by every clock are garbage-collected.
func (o *oracle) collected(d *disk, p ring.Partition, key string, left causal.Row, over causal.Vector) {
	r := d.live[p]
	row := r.View(r.rows[key])
	if len(over) == 0 && !left.Empty() {
		o.shed(d, key, row, left)
		return
	}
	if row = row.Unpacked(); len(over) == 0 && len(row.Versions) > 0 {
		o.forgotten(d, key, row)
		return
	}
	o.checkWatermark(d, p, over.Join(row.Vector))
	o.w.stats.collected++
	if o.w.verbose != nil {
		o.w.trace("  COLLECT key %s on node %d: %s leaves %s", key, d.node, o.names(row), o.names(left))
	}
	for i := range row.Versions {
		v := &row.Versions[i]
		if left.Find(v.Dot) != nil {
			continue
		}
		if row.Live(v, o.w.now+epochMs-skewBound) {
			o.w.fail("collected alive: node %d collects %s of key %s (%s)", d.node, o.name(v.Dot), key, v.Payload)
		}
		if f := o.byDot[v.Dot]; f != nil {
			o.collect(f)
			o.noteExpiredAndCollected(d, f, v)
		}
	}
	o.collectLapsed(key, row, left)
}

// forgotten checks a mortal row that is collected while an owner may lack it: no version that it replaced may still be
// live.
func (o *oracle) forgotten(d *disk, key string, row causal.Row) {
	o.w.stats.forgotten++
	o.w.trace("  FORGET key %s on node %d: %s", key, d.node, o.names(row))
	var seen set
	for i := range row.Versions {
		if f := o.byDot[row.Versions[i].Dot]; f != nil {
			o.closure(f, &seen)
		}
	}
	seen.each(func(i int) {
		x := o.facts[i]
		x.forgotten = x.forgotten || x.key == key
		if x.key == key && !x.gone() && !x.collected && !x.void && !o.flushed(x) &&
			(x.expiry == 0 || x.expiry > o.w.now+epochMs-skewBound) {
			o.w.fail("forgotten too early: node %d forgets %s of key %s, which had seen %s (%s)",
				d.node, o.names(row), key, o.name(x.dot), x.value)
		}
	})
}

// skewBound is the largest error of a clock that counts as correct, in ms.
const skewBound = 500

// checkWatermark checks that a GC watermark rises only over dots that every owner holds durably.
func (o *oracle) checkWatermark(d *disk, p ring.Partition, over causal.Vector) {
	if o.w.cfg.disks || o.w.cfg.backups {
		return // an owner may have reported more than its disk still has; it takes a full sync
	}
	for _, n := range o.w.ownersOfPartition(p) {
		if r := n.disk.live[p]; o.w.cfg.moves > 0 && (r == nil || r.Syncing) {
			continue
		}
		if s := n.disk.synced[p]; s == nil || !s.Clock.CoversVector(over) {
			o.w.fail("forgotten too early: the watermark of node %d rises over %s, which node %d does not hold durably",
				d.node, o.names(causal.Row{Vector: over}), n.index)
			return
		}
	}
}
