package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The methods in this file implement handoff.FullSyncStore.

// Range visits rows in order; see handoff.FullSyncStore.
func (d *disk) Range(
	p ring.Partition, first bool, after wire.Ref, limit, maxBytes int,
	fn func(ring.Slot, []byte, causal.Row, error),
) (bool, error) {
	d.ranges++
	if d.ranges%7 == 0 {
		return false, nil // it is getting ready
	}
	r := d.live[p]
	bytes, shown := 0, 0
	for _, key := range d.w.inOrder(p) {
		slot := ring.SlotOf([]byte(key))
		row, ok := r.rows[key]
		if !ok && !r.corrupted[key] || !first && !before(after.Slot, string(after.Key), slot, key) {
			continue
		}
		if shown >= limit || shown > 0 && bytes >= maxBytes {
			return false, nil
		}
		shown++
		if r.corrupted[key] {
			fn(slot, []byte(key), causal.Row{}, errCorrupt)
			continue
		}
		bytes += row.Size() + len(key)
		fn(slot, []byte(key), d.stored(r.View(row)), nil)
	}
	return true, nil
}

// inOrder lists the keys of a partition in cursor order, then by key.
func (w *World) inOrder(p ring.Partition) (out []string) {
	for _, key := range w.keys {
		if w.partition(key) == p {
			out = append(out, key)
		}
	}
	slices.SortFunc(out, func(a, b string) int {
		if before(ring.SlotOf([]byte(a)), a, ring.SlotOf([]byte(b)), b) {
			return -1
		}
		return 1
	})
	return out
}

func before(slotA ring.Slot, a string, slotB ring.Slot, b string) bool {
	x, y := ring.CursorOf(slotA, []byte(a)), ring.CursorOf(slotB, []byte(b))
	return x < y || x == y && a < b
}

// Adopt joins the clock, the flushes and the GC watermark.
func (d *disk) Adopt(p ring.Partition, clock, flushed *causal.Clock, watermark causal.Vector) {
	if last := d.lastClock[p]; bug(FullSyncByLastClock) && last != nil {
		clock = last
	}
	c, f := clock.Clone(), causal.Clock{}
	if flushed != nil {
		f = flushed.Clone()
	}
	d.do(change{kind: changeAdopt, partition: p, clock: &c, flushed: &f, watermark: slices.Clone(watermark)})
}

// FullSync durably marks a replica, so that it does not count as in sync after a restart.
func (d *disk) FullSync(p ring.Partition, on bool) error {
	d.do(change{kind: changeFullSync, partition: p, actor: d.w.newActorID(d.node), on: on})
	d.sync()
	d.suspect = true
	if on {
		d.w.stats.fullSyncs++
	}
	d.w.trace("  node %d: replica %d is in a full sync: %v", d.node, p, on)
	return nil
}

// Create creates replicas.
func (d *disk) Create(ps ...ring.Partition) error {
	for _, p := range ps {
		d.begin(p)
	}
	return nil
}

// age adds the ended actors of the world to a founder's clock. Their dots exist nowhere.
func (d *disk) age(p ring.Partition) {
	if d.w.cfg.endedActors == 0 || d.w.cfg.joins { // such joins need a cluster that was never written to
		return
	}
	var ended causal.Clock
	for i := range d.w.cfg.endedActors {
		ended.Add(causal.Dot{Actor: causal.Actor(1 + i), Seq: 1})
	}
	d.AdoptClock(p, &ended)
	d.sync()
}

// CreateSyncing creates replicas that need a full sync.
func (d *disk) CreateSyncing(ps ...ring.Partition) error {
	for _, p := range ps {
		if err := d.FullSync(p, true); err != nil {
			return err
		}
	}
	return nil
}

// SetLearner makes replicas learners, or promotes learners.
func (d *disk) SetLearner(g causal.Learner, ps ...ring.Partition) error {
	for _, p := range ps {
		if r := d.live[p]; bug(NotRetired) && r != nil && r.Learner == causal.NoLearner {
			continue
		}
		actor := causal.Actor(0) // it goes on
		if g == causal.NoLearner || d.live[p] == nil {
			actor = d.w.newActorID(d.node)
		}
		if g == causal.NoLearner {
			d.w.stats.taken++
		}
		if d.live[p] == nil || d.live[p].Learner == causal.NoLearner {
			d.hosted[p] = d.w.now
		}
		d.do(change{kind: changeLearner, partition: p, actor: actor, learner: g})
		d.w.trace("  node %d: replica %d: learner %d", d.node, p, g)
	}
	d.sync()
	return nil
}

// Drop deletes replicas.
func (d *disk) Drop(ps ...ring.Partition) (bool, error) {
	for _, p := range ps {
		d.w.stats.dropped++
		d.w.oracle.checkDropping(d, p)
		d.do(change{kind: changeDrop, partition: p})
		d.w.trace("  node %d: replica %d is deleted", d.node, p)
	}
	d.sync()
	return true, nil
}
