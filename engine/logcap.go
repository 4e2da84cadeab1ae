package engine

import (
	"cmp"
	"slices"

	"shoal/ring"
)

// logCap limits the replication log entries that checkpoints moved to Pebble (one Pebble row each) to
// Options.LogKeepBytes. Above the limit, the partitions with the most entries are trimmed to the gap-free prefix of
// their clocks, until a quarter of the budget is free. An owner that was unreachable for that long then needs a full
// sync.
type logCap struct {
	most  int64 // bytes; the limit that was last applied
	bytes int64 // of rows that checkpoints wrote
	dots  int64 // number of those rows
	due   bool  // a checkpoint has ended since the limit was last applied
}

const (
	leastLogKeep  = 64 << 20
	dotRowBytes   = 64 // assumed size of a dot's row until a checkpoint measures it
	diskShareKeep = 10 // of the disk, percent
)

// logKeepBytesOf returns the limit of a directory that exists.
func logKeepBytesOf(o *Options) int64 {
	if o.LogKeepBytes > 0 {
		return o.LogKeepBytes
	}
	usage, err := o.FS.GetDiskUsage(o.Dir)
	if err != nil {
		return leastLogKeep
	}
	return max(leastLogKeep, int64(usage.TotalBytes/100)*diskShareKeep)
}

// logKeepShare returns the store's limit: what the other stores leave, but at least an equal share.
func (s *checkpoints) logKeepShare() int64 {
	return max(s.logKeepBytes-s.others.logKept, s.logKeepBytes/int64(s.id.count))
}

// tendLogCap applies the limit after a checkpoint, and if other stores have taken back the room that the log uses. It
// may begin a tick.
func (s *checkpoints) tendLogCap() {
	most := s.logKeepShare()
	shrunk := most < s.cap.most && most < s.stats.logKeptBytes()
	if (s.cap.due || shrunk) && len(s.forgetting) == 0 {
		s.capLog()
	}
}

// dotRow returns the mean size of a dot's row.
func (c *logCap) dotRow() int64 {
	if c.dots == 0 {
		return dotRowBytes
	}
	return max(1, c.bytes/c.dots)
}

func (c *logCap) note(r *checkpoint) {
	if c.dots > 1<<40 { // newer checkpoints count more
		c.dots, c.bytes = c.dots/2, c.bytes/2
	}
	c.dots, c.bytes = c.dots+r.dots, c.bytes+r.dotBytes
	c.due = true
}

// kept returns how many of a partition's entries are only in Pebble. The dots of recycled segments must have been
// removed from its index.
func (r *replica) kept() int {
	n := r.logged.n
	for i := range r.dots {
		e := &r.dots[i]
		n -= len(e.dots) - e.after(r.Watermark.Of(e.actor))
	}
	return max(0, n)
}

// capLog trims the replication log if its entries in Pebble exceed the limit.
func (s *checkpoints) capLog() {
	type part struct {
		p    ring.Partition
		kept int
	}
	s.indexDots()
	s.cap.most, s.cap.due = s.logKeepShare(), false
	var parts []part
	total, row := int64(0), s.cap.dotRow()
	for p, r := range s.replicas.all() {
		// Skip a partition whose exact number will be known only after a compaction.
		if n := r.stored(); n > 0 && (r.compacted.known || n < compactFrom) {
			parts = append(parts, part{p, n})
			total += int64(n) * row
		}
	}
	s.stats.logRow.Store(row)
	s.stats.logKept.Store(total)
	if total <= s.cap.most {
		return
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Or(cmp.Compare(b.kept, a.kept), cmp.Compare(a.p, b.p)) })
	trimmed, entries := 0, 0
	for _, x := range parts {
		if total <= s.cap.most*3/4 {
			break
		}
		r := s.replicas.of(x.p)
		before := r.logged.n
		s.Trim(x.p, r.Clock.Bases())
		total -= int64(x.kept) * row
		trimmed, entries = trimmed+1, entries+before-r.logged.n
	}
	s.stats.logKept.Store(total)
	s.stats.logTrimmed.Add(int64(entries))
	s.log.Warn("the replication log reached its size limit and was trimmed; a replica "+
		"that lacks the trimmed entries will need a full sync",
		"partitions", trimmed, "entries", entries, "limit", s.cap.most)
}
