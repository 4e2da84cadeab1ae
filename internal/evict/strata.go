package evict

import (
	"slices"

	"shoal/ring"
)

// strata groups partitions so that each database is sampled, however few of the keys it has. The partitions of merging
// database 0 are one stratum, and each other partition is one of its own.
type strata struct {
	list []stratum
	keys []int64 // the running sum over list
}

type stratum struct {
	partitions []ring.Partition
	keys       []int64 // the running sum over partitions
}

func (s *stratum) add(p ring.Partition, keys int64) {
	s.partitions, s.keys = append(s.partitions, p), append(s.keys, last(s.keys)+keys)
}

// newStrata groups those partitions that have keys to evict.
func newStrata(partitions []ring.Partition, holding func(ring.Partition) Holding) (x strata) {
	var spread stratum
	for _, p := range partitions {
		switch h := holding(p); {
		case h.Keys <= 0:
		case h.Apart:
			x.add(stratum{[]ring.Partition{p}, []int64{h.Keys}})
		default:
			spread.add(p, h.Keys)
		}
	}
	if len(spread.keys) > 0 {
		x.add(spread)
	}
	return x
}

func (x *strata) add(s stratum) {
	x.list, x.keys = append(x.list, s), append(x.keys, last(x.keys)+last(s.keys))
}

// last returns the total of a running sum.
func last(sums []int64) int64 {
	if len(sums) == 0 {
		return 0
	}
	return sums[len(sums)-1]
}

// random is a generator of pseudo-random numbers (SplitMix64).
type random uint64

func (r *random) next() uint64 {
	*r += 0x9e3779b97f4a7c15
	z := uint64(*r)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// draw returns an index into a running sum, with a probability proportional to its summand.
func (r *random) draw(sums []int64) int {
	i, _ := slices.BinarySearch(sums, 1+int64(r.next()%uint64(last(sums))))
	return i
}
