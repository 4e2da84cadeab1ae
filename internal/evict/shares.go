package evict

import (
	"cmp"
	"math"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// holder is the part of a node's data that one evictor answers for.
type holder struct {
	evictor    ring.NodeID
	partitions []ring.Partition
	bytes      int64
	keys       int64       // that may be evicted
	tiers      []wire.Tier // of its last survey
}

// holdersOf groups replicas by their evictors, and omits those that have no key to evict.
func holdersOf(replicas []Replica) (holders []holder) {
	for _, r := range replicas {
		i := slices.IndexFunc(holders, func(h holder) bool { return h.evictor == r.Evictor })
		if i < 0 {
			i, holders = len(holders), append(holders, holder{evictor: r.Evictor})
		}
		holders[i].partitions = append(holders[i].partitions, r.Partition)
		holders[i].bytes += r.Bytes
		holders[i].keys += r.Keys
	}
	return slices.DeleteFunc(holders, func(h holder) bool { return h.keys <= 0 })
}

// inProportion divides bytes among holders by what they hold.
func inProportion(holders []holder, bytes int64) map[ring.NodeID]int64 {
	total := int64(0)
	for _, h := range holders {
		total += h.bytes
	}
	shares := map[ring.NodeID]int64{}
	for _, h := range holders {
		shares[h.evictor] = partOf(h.bytes, bytes, total)
	}
	return shares
}

// partOf returns the fraction n/of of x, rounded up. It is at most x.
func partOf(x, n, of int64) int64 {
	if n >= of {
		return x
	}
	return int64(math.Ceil(float64(x) * float64(n) / float64(of)))
}

// floorPart is the fraction of the surveyed bytes, beyond those to evict, that lies above the floor. An evictor finds
// victims among so many with few samples. The floor stops one whose share was overestimated before it reaches keys in
// use.
const floorPart = 4

// leastNeeded divides bytes among holders by where the keys with the highest scores are, and returns a score below
// which no key should be evicted. Keys of equal score share in proportion. So does everything if the surveys have found
// too little.
func leastNeeded(holders []holder, bytes int64) (shares map[ring.NodeID]int64, floor int64) {
	var all []wire.Tier
	total := int64(0)
	for _, h := range holders {
		all = append(all, h.tiers...)
		for _, t := range h.tiers {
			total += t.Bytes
		}
	}
	if total < bytes {
		return inProportion(holders, bytes), math.MinInt64
	}
	all = merged(all)
	last, above := tierAt(all, bytes)
	shares = map[ring.NodeID]int64{}
	for _, h := range holders {
		for _, t := range h.tiers {
			switch {
			case t.Score > last.Score:
				shares[h.evictor] += t.Bytes
			case t.Score == last.Score:
				shares[h.evictor] += partOf(t.Bytes, bytes-above, last.Bytes)
			}
		}
	}
	lowest, _ := tierAt(all, bytes+total/floorPart)
	return shares, lowest.Score
}

// merged sorts tiers by descending score, and joins those of equal score.
func merged(tiers []wire.Tier) []wire.Tier {
	slices.SortFunc(tiers, func(a, b wire.Tier) int { return cmp.Compare(b.Score, a.Score) })
	out := tiers[:0]
	for _, t := range tiers {
		if n := len(out); n > 0 && out[n-1].Score == t.Score {
			out[n-1].Bytes += t.Bytes
		} else {
			out = append(out, t)
		}
	}
	return out
}

// tierAt returns the tier in which the merged tiers reach so many bytes, and the bytes before it. Beyond the last there
// is an empty one with the lowest possible score.
func tierAt(tiers []wire.Tier, bytes int64) (_ wire.Tier, above int64) {
	for _, t := range tiers {
		if above+t.Bytes >= bytes {
			return t, above
		}
		above += t.Bytes
	}
	return wire.Tier{Score: math.MinInt64}, above
}
