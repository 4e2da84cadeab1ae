package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// While an owner is unreachable, the replication log in Pebble is compacted: of the entries that one actor wrote for
// one key, only the newest stays. Syncing that entry transfers the row, which includes the older writes, and the peer
// gets their dots with the clock at the end of its incremental sync. A partition is compacted whenever its entries have
// doubled.

const (
	compactFrom = 4 << 10 // entries of a partition

	// One compaction examines only the oldest entries, up to the first of these limits. Each remaining entry may become
	// a range in the clock of the peer that catches up, and that clock is sent with every sync request.
	compactEntries = 1 << 20
	compactKeys    = 16 << 10
	compactBytes   = 16 << 20 // of keys
)

// compacted estimates the number of a partition's entries in Pebble, from its first compaction after Open.
type compacted struct {
	known bool
	left  int // entries left by the last compaction
	since int // entries added by checkpoints since then
}

// compaction is the task of a checkpoint for one partition.
type compaction struct {
	p       ring.Partition
	entries int // estimate before the checkpoint; once done, after it
	done    bool
}

// stored returns an upper bound on the number of a partition's entries that are only in Pebble.
func (r *replica) stored() int {
	if c := r.compacted; c.known {
		return min(r.kept(), c.left+c.since)
	}
	return r.kept()
}

// dueCompactions lists the partitions whose entries have doubled.
func (s *checkpoints) dueCompactions() (due []compaction) {
	s.indexDots()
	for p, r := range s.replicas.all() {
		if r.logged.n < r.compacted.left { // it was trimmed
			r.compacted = compacted{}
		}
		if n := r.stored(); n >= max(compactFrom, 2*r.compacted.left) {
			due = append(due, compaction{p: p, entries: n})
		}
	}
	return due
}

// noteCompactions accounts for the entries that a checkpoint added and removed.
func (s *checkpoints) noteCompactions(r *checkpoint) {
	for p, n := range r.dotsOf {
		if n > 0 {
			s.replicas[p].compacted.since += n
		}
	}
	for _, c := range r.compactions {
		if c.done {
			s.replicas[c.p].compacted = compacted{known: true, left: c.entries}
		}
	}
}

// compact runs after a checkpoint is in Pebble, and does work in proportion to it. The remaining partitions stay due.
func (w *spiller) compact(r *checkpoint) {
	budget := 4*int(r.dots) + compactFrom
	for i := 0; i < len(r.compactions) && budget > 0; i++ {
		c := &r.compactions[i]
		c.entries, c.done = c.entries+r.dotsOf[c.p], true
		entries, all := w.oldEntries(c.p)
		budget -= len(entries)
		if all {
			c.entries = len(entries)
		}
		t, gone := w.sorted.NewTables(w.space.room, w.stop), 0
		var name []byte
		for _, e := range entries {
			if e.followed {
				name = format.AppendDot(name[:0], c.p, e.dot)
				t.Set(name, nil)
				gone++
			}
		}
		if t.Ingest() == nil { // on failure the entries stay, which is harmless
			c.entries = max(0, c.entries-gone)
		}
	}
}

type oldEntry struct {
	dot      causal.Dot
	followed bool // by a newer entry of the same actor and key
}

// oldEntries reads a partition's entries in order, up to the limits or to one that cannot be read.
func (w *spiller) oldEntries(p ring.Partition) (entries []oldEntry, all bool) {
	prefix := format.AppendSpace(nil, format.SpaceLog, p)
	it, err := w.sorted.Iter(prefix, format.After(prefix))
	if err != nil {
		return nil, false
	}
	defer func() { _ = it.Close() }() // every entry read was verified by its checksum
	type written struct {
		by  causal.Actor
		key string
	}
	newest, bytes := map[written]int{}, 0
	old := oldDots{p: p, lacks: &causal.Clock{}, it: it}
	d, ok, err := old.first()
	for ; ok; d, ok, err = old.next() {
		e, err := old.entry(d)
		if err != nil || len(entries) == compactEntries || len(newest) > compactKeys || bytes > compactBytes {
			return entries, false
		}
		if e.Dropped == nil {
			x := written{d.Actor, string(e.Key)}
			if at, found := newest[x]; found {
				entries[at].followed = true
			} else {
				bytes += len(e.Key)
			}
			newest[x] = len(entries)
		}
		if entries = append(entries, oldEntry{dot: d}); len(entries)%256 == 0 {
			w.pause()
		}
	}
	return entries, err == nil
}
