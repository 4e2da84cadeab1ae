package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// While an owner is away the log's entries in Pebble are compacted: of those that one life wrote to one key only the
// newest stays. It brings the row, which has taken in the older ones; whoever has processed it has them, too, and gets
// their dots with the clock at the end of its pull. A partition is compacted whenever its entries have doubled.

const (
	compactFrom = 4 << 10 // entries of a partition

	// One compaction looks at the oldest entries only, up to any of these. Each entry that stays may be a range in the
	// clock of who catches up, which travels with every pull.
	compactEntries = 1 << 20
	compactKeys    = 16 << 10
	compactBytes   = 16 << 20 // of keys
)

// compacted is what is known of a partition's entries in Pebble, from its first compaction since Open on.
type compacted struct {
	known bool
	left  int // by the last one
	since int // added by checkpoints
}

// compaction is the task of a checkpoint for one partition.
type compaction struct {
	p       ring.Partition
	entries int // about, before the checkpoint; when done, after it
	done    bool
}

// stored is how many entries a partition has in Pebble alone, at most.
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

// noteCompactions takes in what a checkpoint has added and removed.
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

// compact follows a checkpoint that is in Pebble, with work in proportion to the checkpoint's. The rest stays due.
func (w *spiller) compact(r *checkpoint) {
	budget := 4*int(r.dots) + compactFrom
	for i := 0; i < len(r.compactions) && budget > 0; i++ {
		c := &r.compactions[i]
		c.entries, c.done = c.entries+r.dotsOf[c.p], true
		entries, all := w.oldEntries(c.p)
		if budget -= len(entries); all {
			c.entries = len(entries)
		}
		t, gone := w.sorted.NewTables(w.wal.RoomFor, w.stop), 0
		var name []byte
		for _, e := range entries {
			if e.followed {
				name = format.AppendDot(name[:0], c.p, e.dot)
				t.Set(name, nil)
				gone++
			}
		}
		if t.Ingest() == nil { // else they stay, which does no harm
			c.entries = max(0, c.entries-gone)
		}
	}
}

type oldEntry struct {
	dot      causal.Dot
	followed bool // by an entry of the same life and key
}

// oldEntries reads a partition's entries in order, up to the limits or to one that cannot be read.
func (w *spiller) oldEntries(p ring.Partition) (entries []oldEntry, all bool) {
	prefix := format.AppendSpace(nil, format.SpaceLog, p)
	it, err := w.sorted.Iter(prefix, format.After(prefix))
	if err != nil {
		return nil, false
	}
	defer func() { _ = it.Close() }() // what was read has its seals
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
