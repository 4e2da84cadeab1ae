package engine

import (
	"cmp"
	"container/heap"
	"slices"
	"strings"

	"shoal/internal/causal"
)

// deadRows are the rows of a partition that can be reaped now or at some time: candidates, noted when they are put, so
// that nobody has to look for them among the others.
//
// A row is due at 0 when it holds a tombstone or no version, else when the first of its versions expires. It is looked
// at then, and waits for the dot that the caller of Dead names. So most rows that die are looked at twice, however long
// they wait and however many there are.
//
// Of every row that is due at all there is a candidate, which is due no later or waits, or a walk over the partition
// will find it: walkAt is no later, or missed has a dot no later than the one it waits for. Then candidates were
// dropped, or never noted. A row that changed since is forgotten or noted again. What a flush dropped and no sweep has
// removed yet is out of this: the sweep notes what it leaves.
type deadRows struct {
	rows   deadHeap // by when they are due
	bytes  int
	walkAt int64 // unix ms; forever: no walk is needed
	upto   int64 // unix ms: what was due by then was looked at, and may wait for ever

	waits     []waitingRows
	waitBytes int
	missed    []causal.Dot // of each actor the first that a row waits for which is not among waits
}

// waitingRows wait for dots of one actor.
type waitingRows struct {
	actor causal.Actor
	rows  deadHeap // by seq
}

type deadRow struct {
	at   int64 // when it is due, or the seq that it waits for
	name string
}

const deadRowSize = 24 // bytes, beside the name

// deadLeast is how many bytes of candidates a partition may have at least.
const deadLeast = 16 << 10

func (d *deadRows) add(x deadRow) {
	heap.Push(&d.rows, x)
	d.bytes += len(x.name) + deadRowSize
}

// shrink keeps the candidates that are due first.
func (d *deadRows) shrink(most int) {
	d.rows.sort()
	d.bytes = 0
	for i := range d.rows {
		if d.bytes += len(d.rows[i].name) + deadRowSize; d.bytes > most {
			d.bytes -= len(d.rows[i].name) + deadRowSize
			d.walkAt = min(d.walkAt, d.rows[i].at)
			d.rows = slices.Clone(d.rows[:i])
			return
		}
	}
}

// wait keeps a row until the caller knows that all owners have a dot.
func (d *deadRows) wait(name string, dot causal.Dot, most int) {
	i := slices.IndexFunc(d.waits, func(w waitingRows) bool { return w.actor == dot.Actor })
	if i < 0 {
		i, d.waits = len(d.waits), append(d.waits, waitingRows{actor: dot.Actor})
	}
	heap.Push(&d.waits[i].rows, deadRow{int64(dot.Seq), name})
	if d.waitBytes += len(name) + deadRowSize; d.waitBytes > most {
		d.halve()
	}
}

// halve drops, of each actor, the half of the rows that wait longest.
func (d *deadRows) halve() {
	d.waitBytes = 0
	for i := range d.waits {
		w := &d.waits[i]
		w.rows.sort()
		if half := len(w.rows) / 2; len(w.rows) > 0 {
			d.miss(causal.Dot{Actor: w.actor, Seq: uint64(w.rows[half].at)})
			w.rows = slices.Clone(w.rows[:half])
		}
		for _, x := range w.rows {
			d.waitBytes += len(x.name) + deadRowSize
		}
	}
}

func (d *deadRows) miss(dot causal.Dot) {
	for i := range d.missed {
		if x := &d.missed[i]; x.Actor == dot.Actor {
			x.Seq = min(x.Seq, dot.Seq)
			return
		}
	}
	d.missed = append(d.missed, dot)
}

// ready is where the next candidate to look at stands, nil when there is none.
func (d *deadRows) ready(expired int64, stable causal.Vector) (h *deadHeap, bytes *int) {
	if len(d.rows) > 0 && d.rows[0].at <= expired {
		return &d.rows, &d.bytes
	}
	for i := range d.waits {
		if w := &d.waits[i]; len(w.rows) > 0 && uint64(w.rows[0].at) <= stable.Of(w.actor) {
			return &w.rows, &d.waitBytes
		}
	}
	return nil, nil
}

// next takes out the next candidate to look at. A row that died, lived and died again may have several: those of one
// time are one.
func (d *deadRows) next(expired int64, stable causal.Vector) (name string, ok bool) {
	h, bytes := d.ready(expired, stable)
	if h == nil {
		return "", false
	}
	x := heap.Pop(h).(deadRow)
	*bytes -= len(x.name) + deadRowSize
	for len(*h) > 0 && (*h)[0] == x {
		heap.Pop(h)
		*bytes -= len(x.name) + deadRowSize
	}
	return x.name, true
}

// needsWalk reports whether a row that has no candidate may have to be looked at.
func (d *deadRows) needsWalk(expired int64, stable causal.Vector) bool {
	return d.walkAt <= expired || slices.ContainsFunc(d.missed, stable.Covers)
}

// forget says that candidates may be missing.
func (d *deadRows) forget() { d.walkAt = 0 }

type deadHeap []deadRow

// sort sorts, which a heap may be, and makes one of those that are the same.
func (h *deadHeap) sort() {
	slices.SortFunc(*h, func(a, b deadRow) int {
		return cmp.Or(cmp.Compare(a.at, b.at), strings.Compare(a.name, b.name))
	})
	*h = slices.Compact(*h)
}

func (h deadHeap) Len() int { return len(h) }
func (h deadHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || h[i].at == h[j].at && h[i].name < h[j].name
}
func (h deadHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *deadHeap) Push(x any)   { *h = append(*h, x.(deadRow)) }
func (h *deadHeap) Pop() any {
	last := (*h)[len(*h)-1]
	(*h)[len(*h)-1] = deadRow{}
	*h = (*h)[:len(*h)-1]
	return last
}

// noteDead notes a row that will be due.
func (s *writer) noteDead(r *replica, name []byte, at int64) {
	d := &r.dead
	if at >= d.walkAt { // the walk will find it; forever is never earlier
		return
	}
	s.dying++
	d.add(deadRow{at, string(name)})
	if share := s.deadShare(); d.bytes > 2*share {
		d.shrink(share)
	}
}

// deadShare bounds the candidates of a partition, bytes.
func (s *writer) deadShare() int {
	return max(deadLeast, int(s.opt.MemoryBytes/16)/max(1, len(s.replicas)))
}
