package causal

import "shoal/internal/btree"

// MaxPrefetch is the maximum number of names for Prefetch.
const MaxPrefetch = btree.MaxPrefetch

// Prefetch loads elements into the CPU cache when they are about to be read or written, so that their cache misses
// overlap. It is optional and changes nothing. moving means that members of a sorted set are about to change rank.
func (e *Elements) Prefetch(names [][]byte, moving bool) {
	if len(names) < 2 || !e.kind.hashed() { // lists and streams are accessed at their ends
		return
	}
	var r scratch
	heads := make([]uint64, 0, MaxPrefetch)
	for _, name := range names {
		heads = append(heads, btree.Head(e.key(&r, name)))
	}
	e.named.Prefetch(heads)
	if e.kind != KindSortedSet || !moving {
		return
	}
	heads = heads[:0]
	for _, name := range names {
		if score, ok := e.Get(name); ok {
			heads = append(heads, btree.Head(rankKey(&r, nil, score)))
		}
	}
	e.ranked.Prefetch(heads)
}

// touchVersions calls Prefetch for the first MaxPrefetch of the versions that are about to be put.
func (e *Elements) touchVersions(versions []Version) {
	if len(versions) < 2 || !e.kind.hashed() {
		return
	}
	var r scratch
	names, ranks := make([][]byte, 0, MaxPrefetch), make([]uint64, 0, MaxPrefetch)
	for i := range min(len(versions), MaxPrefetch) {
		if v := &versions[i]; v.Kind == e.kind {
			name, value := v.Element()
			names, ranks = append(names, name), append(ranks, btree.Head(rankKey(&r, nil, value)))
		}
	}
	e.Prefetch(names, true)
	e.ranked.Prefetch(ranks)
}

// Prefetch loads the last run of the newest actor, which Add usually extends, into the CPU cache. The caller must keep
// the result, or the compiler drops the read.
func (c *Clock) Prefetch() uint64 {
	if len(c.entries) == 0 {
		return 0
	}
	e := &c.entries[len(c.entries)-1]
	if len(e.Above) == 0 {
		return e.Base
	}
	return e.Above[len(e.Above)-1].To
}

// Prefetch is Clock.Prefetch for a vector.
func (v Vector) Prefetch() uint64 {
	if len(v) == 0 {
		return 0
	}
	return v[len(v)-1].Seq
}
