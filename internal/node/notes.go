package node

import "shoal/handoff"

// notes are the states that the log tells of when they begin and when they are over: once for all partitions, and not
// each time that they come and go.
type notes struct {
	filling bool
	filled  handoff.FullSyncStats // when it began
	last    int64                 // when something was being filled last

	crowded bool  // a key has more values than Options.SiblingWarn
	counted int64 // when that was looked at
}

const filledAfter = 5_000 // ms without a replica that is being filled: that was all

// fills takes in how many replicas are being filled, and reports whether that has begun or is over.
func (x *notes) fills(now int64, filling int, stats handoff.FullSyncStats) (begun, over bool) {
	if filling > 0 {
		begun = !x.filling
		if begun {
			x.filling, x.filled = true, stats
		}
		x.last = now
		return begun, false
	}
	over = x.filling && now-x.last >= filledAfter
	x.filling = x.filling && !over
	return false, over
}

// note writes what has begun or is over. The lock is held.
func (n *Node) note(now int64) {
	n.noteSiblings(now)
	n.mu.losses.note(now, n.wall(), n.mu.FullSyncer.TakeLost)
	for _, key := range n.mu.Comparer.TakeResorted() {
		n.log.Error("a key was damaged on its only owner, and has an older value now, or none: write it again",
			"key", key[:min(len(key), keyShown)])
	}
	stats := n.mu.FullSyncer.Stats
	n.filled.Store(int64(stats.Rows))
	fills := n.mu.FullSyncer.Progress()
	filling := fills.Syncing - fills.Learners // a guest answers nobody, as before
	switch begun, over := n.mu.notes.fills(now, filling, stats); {
	case begun:
		n.log.Warn("replicas lack what the other owners have: they are filled from them, and answer no reads meanwhile",
			"now", filling, "replicas", len(n.store.Partitions()))
	case over:
		from := n.mu.notes.filled
		n.log.Info("the replicas are filled", "filled", stats.Ended-from.Ended, "rows", stats.Rows-from.Rows)
	}
}

const keyShown = 200 // bytes

const siblingsEvery = 1000 // ms

// noteSiblings tells when a key begins to have too many values.
func (n *Node) noteSiblings(now int64) {
	x := &n.mu.notes
	if now-x.counted < siblingsEvery {
		return
	}
	x.counted = now
	most := n.store.Stats().SiblingsMax
	was := x.crowded
	if x.crowded = most > int64(n.opts.SiblingWarn); x.crowded && !was {
		n.log.Warn("a key has many siblings: it is written with old contexts, or with none, and nobody joins its "+
			"values. SIBLINGS tells how many a key has; a plain SET replaces them",
			"values", most, "VSET is refused at", n.opts.SiblingMax)
	}
}
