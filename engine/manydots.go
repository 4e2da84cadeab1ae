package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
)

// manyDots is the number of dots from which the write of a large collection logs only the newest of each actor. That
// is what log compaction would leave of them (see logcompact.go), and saves an index entry and a Pebble row for each.
const manyDots = 4096

// condense adds many dots of one row to the replica's clock, in the current tick, and returns those that need a log
// entry. The caller must put the row in the same log record.
func (t *tick) condense(r *replica, ref Ref, dots []causal.Dot) (newest []causal.Dot) {
	all := causal.ClockOf(dots)
	for e := range all.Entries() {
		newest = append(newest, causal.Dot{Actor: e.Actor, Seq: all.Max(e.Actor)})
	}
	r.Clock.Union(&all)
	t.b = format.AppendBlocked(t.b, format.EntryAdopt, ref.Partition, nil, all.Append(nil))
	return newest
}
