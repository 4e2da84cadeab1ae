package sim

import (
	"slices"

	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A node's hints are the last entry of its state, after the replicas: a replica of no partition, of which only the rows
// are used. They are therefore rolled back with everything else when a tail is lost.

func newState(q int) state {
	s := make(state, q+1)
	s[q] = newReplica(0)
	return s
}

// hints returns the hints of a state, by key.
func (s state) hints() map[string]causal.Row { return s[len(s)-1].rows }

func (s state) applyHint(c *change) {
	if c.row.Empty() {
		delete(s.hints(), c.key)
		return
	}
	s.hints()[c.key] = c.row
}

// The following methods implement handoff.HintStore.

func (d *disk) Hint(ref wire.Ref) (causal.Row, error) {
	return d.lend(d.live.hints()[string(ref.Key)]), nil
}

func (d *disk) PutHint(ref wire.Ref, row causal.Row) {
	if bug(HintDroppedAtCap) && !row.Empty() {
		d.makeRoom(string(ref.Key))
	}
	d.w.oracle.putHint(d, string(ref.Key), d.live.hints()[string(ref.Key)], row)
	d.do(change{kind: changeHint, partition: ref.Partition, slot: ref.Slot, key: string(ref.Key), row: row})
}

// hinted lists the keys of a partition with hints, in order.
func (d *disk) hinted(p ring.Partition) (out []wire.Ref) {
	for key := range d.live.hints() { // order-free: sorted below
		if d.w.partition(key) == p {
			out = append(out, refOf(p, key))
		}
	}
	slices.SortFunc(out, compareRefs)
	return out
}

func compareRefs(a, b wire.Ref) int {
	if a.Slot != b.Slot {
		return int(a.Slot) - int(b.Slot)
	}
	return slices.Compare(a.Key, b.Key)
}

func (d *disk) Hints(
	p ring.Partition, first bool, after wire.Ref, limit int, fn func(ring.Slot, []byte, causal.Row),
) bool {
	for _, ref := range d.hinted(p) {
		if !first && compareRefs(ref, after) <= 0 {
			continue
		}
		if limit == 0 {
			return false
		}
		limit--
		fn(ref.Slot, ref.Key, d.lend(d.live.hints()[string(ref.Key)]))
	}
	return true
}

func (d *disk) HintStats() (count int, bytes int64) {
	if bug(HintDroppedAtCap) {
		return 0, 0
	}
	for key, row := range d.live.hints() { // order-free: a sum
		bytes += int64(row.Size() + len(key))
	}
	return len(d.live.hints()), bytes
}

func (d *disk) HintCount(p ring.Partition) int { return len(d.hinted(p)) }

func (d *disk) HintParts() (out []ring.Partition) {
	for p := range d.w.cfg.q {
		if d.HintCount(ring.Partition(p)) > 0 {
			out = append(out, ring.Partition(p))
		}
	}
	return out
}

// chooseVictim chooses the target of a fault in a world with hints. It prefers nodes that hold some.
func (w *World) chooseVictim(n *node) *node {
	if w.rand.percent(60) {
		return n
	}
	first := w.rand.below(len(w.nodes))
	for i := range w.nodes {
		if x := w.nodes[(first+i)%len(w.nodes)]; len(x.disk.live.hints()) > 0 {
			return x
		}
	}
	return n
}

// separateOwners disconnects the owners of a partition from each other, so that each can reach only fallbacks. Some are
// cut off from all nodes.
func (w *World) separateOwners() {
	until := w.now + int64(w.rand.between(300, 2500))
	owners := w.ownersOf(w.keys[w.rand.below(len(w.keys))])
	alone := w.rand.below(len(owners))
	w.stats.cuts++
	for i, a := range owners {
		for _, b := range w.nodes {
			if a == b || !slices.Contains(owners, b) && i != alone {
				continue
			}
			if slices.Contains(owners, b) || w.rand.percent(50) {
				w.trace("STRAND %d-%d until %d", a.index, b.index, until)
				l, dir := w.link(a.index, b.index)
				l.cut[dir], l.cut[1-dir] = max(l.cut[dir], until), max(l.cut[1-dir], until)
				w.disconnect(a, b, 300)
				w.disconnect(b, a, 300)
			}
		}
	}
}

// handsOver reports whether a frame has a hint for its owner.
func (w *World) handsOver(frame []byte) bool {
	_, msgs, err := w.inFlight.decode(frame)
	return err == nil && slices.ContainsFunc(msgs, func(msg wire.Message) bool {
		return msg.Kind == wire.MsgWrite && msg.ID&replayed != 0
	})
}

// hintsLeft is the number of hints anywhere.
func (w *World) hintsLeft() (n int) {
	for _, x := range w.nodes {
		n += len(x.disk.live.hints())
	}
	return n
}

// hintsOf is the number of nodes that keep a hint of a key, now or after a power cut.
func (w *World) hintsOf(key string) (n int) {
	for _, x := range w.nodes {
		_, now := x.disk.live.hints()[key]
		_, then := x.disk.synced.hints()[key]
		if now || then {
			n++
		}
	}
	return n
}

// putHint checks each change of a hint. A version may be replaced by one that had seen it. Otherwise it may be removed
// only if it would survive a power failure of any owner, because each durably has it or its replacement. An owner that
// had it and then lost or restored its disk counts too: the fallback may not know of that yet, and the adversary has
// counted the loss.
func (o *oracle) putHint(d *disk, key string, before, after causal.Row) {
	o.checkVersions(d, key, after)
	for i := range before.Versions {
		dot := before.Versions[i].Dot
		f := o.byDot[dot]
		if f == nil || after.Find(dot) != nil || f.collected || f.forgotten || o.seenByOneOf(f, after) || o.flushed(f) {
			continue
		}
		if o.holds(after, f) || o.removedWithoutTrace(f) { // a copy whose value was removed
			continue
		}
		if o.repairMayOmit(f, &before.Versions[i]) {
			continue
		}
		if !after.Empty() {
			o.w.fail(
				"hint dropped unseen: node %d kept %s of key %s (%s, op %d) and keeps %s, where nothing had seen it",
				d.node, o.name(dot), key, f.value, f.op.id, o.names(after))
			return
		}
		for _, n := range o.w.ownersInSite(key, o.w.cfg.siteOf(d.node)) {
			if r := n.disk.live[f.op.partition]; r == nil || r.Syncing { // it is not its place yet
				continue
			}
			if !o.reflects(n.disk.synced, f) && !f.broken.has(n.index) {
				o.w.fail("hint deleted early: node %d kept %s of key %s (%s, op %d) and deletes it, node %d does not "+
					"have it durably",
					d.node, o.name(dot), key, f.value, f.op.id, n.index)
				return
			}
		}
	}
	o.w.stats.hinted++
}

// checkCopyCount checks that an acknowledged write has W copies, including those lost in a counted crash. The copies
// are on owners, at least one, and in at most one hint for each other owner.
func (o *oracle) checkCopyCount(f *fact) {
	if f.collected || f.forgotten || f.flush || o.flushed(f.source()) || o.flushed(f) {
		return
	}
	var owners, hints int
	all := o.w.ownersOf(f.key)
	for _, n := range o.w.nodes {
		switch mine := slices.Contains(all, n); {
		case mine && o.reflects(n.disk.live, f):
			owners++
		case !mine && o.reflects(n.disk.live, f):
			hints++
		}
	}
	copies := owners + min(hints, len(o.w.newest().OwnersOf(o.w.partition(f.key)))-owners) // one may have lost its disk
	if o.w.cfg.moves > 0 {
		f.want = min(f.want, o.w.promised(f.op.partition)) // the list may have got shorter meanwhile
		copies = owners + hints
		owners = copies
	}
	if want := f.want; copies+f.lost < want || owners+f.lost == 0 {
		o.w.fail("acknowledged by too few: %s of key %s (%s, op %d) stands on %d owners and %d others, and was lost "+
			"by %d; W is %d",
			o.name(f.dot), f.key, f.value, f.op.id, owners, hints, f.lost, want)
	}
}

func (c *Config) handoff(self ring.NodeID) handoff.HintConfig {
	return handoff.HintConfig{
		Self: self, Every: c.hintLate, Retry: 300, Timeout: 800, Window: 2, TickRows: 4, MaxPasses: 2,
		MaxBytes: c.hintMax, Travel: c.travel(),
	}
}

func refOf(p ring.Partition, key string) wire.Ref {
	return wire.Ref{Partition: p, Slot: ring.SlotOf([]byte(key)), Key: []byte(key)}
}
