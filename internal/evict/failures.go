package evict

import "shoal/ring"

// Times in ms.
const (
	avoidAfter = silentAfter // of nothing but failures; a failover is shorter
	avoidFor   = 3000
)

// failures holds the partitions whose last deletion failed, as it does on the minority side of a network partition.
// Their keys cannot be used either, so they would soon be all the victims, and nothing would be freed.
type failures map[ring.Partition]failure

type failure struct{ first, last int64 }

// note records that a deletion has failed.
func (f failures) note(startedAt, now int64, p ring.Partition) {
	x, known := f[p]
	if !known || startedAt-x.last > 2*avoidFor {
		x.first = startedAt
	}
	x.last = now
	f[p] = x
}

// avoids reports whether a partition is left alone for now.
func (f failures) avoids(now int64, p ring.Partition) bool {
	x, known := f[p]
	return known && x.last-x.first >= avoidAfter && now-x.last < avoidFor
}
