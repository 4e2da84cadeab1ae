package causal

import "shoal/internal/btree"

// TouchMost is how many names Touch takes.
const TouchMost = btree.TouchMost

// Touch brings some elements towards the processor, all at once, for who is about to read or write them: their waits
// for memory overlap. It changes nothing and may be left out. moving: members of a sorted set are to change their
// ranks.
func (e *Elements) Touch(names [][]byte, moving bool) {
	if len(names) < 2 || !e.kind.hashed() { // what is done to a list or a stream is at its ends
		return
	}
	var r room
	heads := make([]uint64, 0, TouchMost)
	for _, name := range names {
		heads = append(heads, btree.Head(e.key(&r, name)))
	}
	if e.named.Touch(heads); e.kind != KindSortedSet || !moving {
		return
	}
	heads = heads[:0]
	for _, name := range names {
		if score, ok := e.Get(name); ok {
			heads = append(heads, btree.Head(rankKey(&r, nil, score)))
		}
	}
	e.ranked.Touch(heads)
}

// touchVersions is Elements.Touch for the first of some versions that are about to be put.
func touchVersions(e *Elements, versions []Version) {
	if len(versions) < 2 || !e.kind.hashed() {
		return
	}
	var r room
	names, ranks := make([][]byte, 0, TouchMost), make([]uint64, 0, TouchMost)
	for i := range min(len(versions), TouchMost) {
		if v := &versions[i]; v.Kind == e.kind {
			name, value := v.Element()
			names, ranks = append(names, name), append(ranks, btree.Head(rankKey(&r, nil, value)))
		}
	}
	e.Touch(names, true)
	e.ranked.Touch(ranks)
}
