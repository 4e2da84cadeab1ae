package engine

// Touch prefetches the rows of a batch and the state of their replicas, so that the cache misses overlap. It is an
// optional optimization before calling Row or Put for many keys.
func (s *reader) Touch(refs []Ref) {
	s.prefetching.touchReplicas(s.replicas, refs)
	s.rows.Touch(refs)
}

// prefetching is the state of Touch.
type prefetching struct {
	// wrote says that a row was put since the last Touch. The next batch is then expected to write too.
	wrote bool
	sink  uint64 // keeps the compiler from eliminating the reads
}

// touchReplicas reads what operations use of their replicas. A batch is spread over hundreds of partitions, so each of
// its operations would otherwise wait for about eight cache misses, one after the other. The first pass loads the
// replicas, and the second what they point to.
func (x *prefetching) touchReplicas(all replicas, refs []Ref) {
	writes, sum := x.wrote, uint64(0)
	for i := range refs {
		r := all.of(refs[i].Partition)
		if r == nil {
			continue
		}
		sum += uint64(r.ActorID)
		if writes {
			sum += uint64(len(r.Watermark)) + r.touched + uint64(r.logged.n) + uint64(r.counts.data+r.counts.lasting)
		}
	}
	for i := 0; writes && i < len(refs); i++ {
		if r := all.of(refs[i].Partition); r != nil {
			sum += r.Clock.Prefetch() + r.logged.set.Prefetch() + r.Watermark.Prefetch()
		}
	}
	*x = prefetching{sink: sum}
}
