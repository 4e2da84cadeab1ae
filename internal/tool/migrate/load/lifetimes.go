package load

import "math/bits"

// clockMargin is how far, in ms, the cluster's clocks may be ahead of the importer's.
const clockMargin = 60_000

// lifetimes counts keys by when they expire, in memory that does not grow with their number. All times are Unix times
// in ms.
type lifetimes struct {
	from int64
	// counts has, for each database, at index i the keys that expire at least 2^i ms after from, but not twice as late.
	counts map[int]*[63]int64
}

func newLifetimes(from int64) lifetimes { return lifetimes{from: from, counts: map[int]*[63]int64{}} }

func (l lifetimes) add(db int, deadline int64) {
	if deadline <= l.from {
		return
	}
	if l.counts[db] == nil {
		l.counts[db] = new([63]int64)
	}
	l.counts[db][bits.Len64(uint64(deadline-l.from))-1]++
}

// alive returns how many keys of a database cannot have expired by now. It may leave out those that expire soon.
func (l lifetimes) alive(db int, now int64) (keys int64) {
	if l.counts[db] == nil {
		return 0
	}
	for i, count := range l.counts[db] {
		if int64(1)<<i > now+clockMargin-l.from {
			keys += count
		}
	}
	return keys
}
