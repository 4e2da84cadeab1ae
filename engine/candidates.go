package engine

import (
	"cmp"
	"slices"
	"strings"

	"shoal/internal/causal"
)

// deadRows tracks the candidates for garbage collection in one partition: rows that can be collected now or later. They
// are recorded when they are put, so finding them needs no scan.
//
// A row is due at time 0 if it holds a tombstone or no version, and otherwise when its first version expires. It is
// examined then, and waits for the dot that the caller of Dead names. An ordinary deletion waits for its own dot from
// the start. Most dead rows are therefore examined once or twice, regardless of how many there are and how long they
// wait.
//
// Invariant: every row that is ever due has a candidate that is waiting or is due no later than the row. If the
// candidate was dropped or never recorded, a walk over the partition will find the row instead: walkAt is no later than
// its due time, or missed has a dot no later than the one it waits for. The candidate of a row that has changed is
// discarded or recorded again. Flushed data that has not been swept is exempt, because the sweep records what remains.
type deadRows struct {
	rows   deadHeap // ordered by due time
	bytes  int
	walkAt int64 // unix ms; forever: no walk is needed
	upto   int64 // unix ms; rows due by then were examined and may wait indefinitely

	waits     []waitingRows
	waitBytes int
	missed    []causal.Dot // per actor, the lowest dot awaited by a row that is not in waits
}

// waitingRows holds the rows that wait for dots of one actor.
type waitingRows struct {
	actor causal.Actor
	rows  deadHeap // by seq
}

type deadRow struct {
	at   int64 // due time, or the seq that the row waits for
	name string
}

const deadRowSize = 24 // bytes, excluding the name

// deadLeast is the minimum budget for the candidates of a partition, in bytes.
const deadLeast = 16 << 10

func (d *deadRows) add(x deadRow) {
	d.rows.push(x)
	d.bytes += len(x.name) + deadRowSize
}

// shrink keeps the candidates that are due first.
func (d *deadRows) shrink(most int) {
	d.rows.sort()
	d.bytes = 0
	for i := range d.rows {
		d.bytes += len(d.rows[i].name) + deadRowSize
		if d.bytes > most {
			d.bytes -= len(d.rows[i].name) + deadRowSize
			d.walkAt = min(d.walkAt, d.rows[i].at)
			d.rows = slices.Clone(d.rows[:i])
			return
		}
	}
}

// wait parks a row until the caller knows that all owners have the dot.
func (d *deadRows) wait(name string, dot causal.Dot, most int) {
	i := slices.IndexFunc(d.waits, func(w waitingRows) bool { return w.actor == dot.Actor })
	if i < 0 { // an actor that has ended would keep its empty heap for good
		d.waits = slices.DeleteFunc(d.waits, func(w waitingRows) bool { return len(w.rows) == 0 })
		i, d.waits = len(d.waits), append(d.waits, waitingRows{actor: dot.Actor})
	}
	d.waits[i].rows.push(deadRow{int64(dot.Seq), name})
	d.waitBytes += len(name) + deadRowSize
	if d.waitBytes > most {
		d.halve()
	}
}

// halve drops, for each actor, the half of the waiting rows with the highest seqs.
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

// ready returns the heap that holds the next candidate to examine, or nil if there is none.
func (d *deadRows) ready(expired int64, stable causal.Frontier) (h *deadHeap, bytes *int) {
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

// next removes and returns the next candidate to examine. A row that died more than once may have several candidates;
// those with the same time are returned once.
func (d *deadRows) next(expired int64, stable causal.Frontier) (name string, ok bool) {
	h, bytes := d.ready(expired, stable)
	if h == nil {
		return "", false
	}
	x := h.pop()
	*bytes -= len(x.name) + deadRowSize
	for len(*h) > 0 && (*h)[0] == x {
		h.pop()
		*bytes -= len(x.name) + deadRowSize
	}
	return x.name, true
}

// needsWalk reports whether a row without a candidate may need to be examined.
func (d *deadRows) needsWalk(expired int64, stable causal.Frontier) bool {
	return d.walkAt <= expired || slices.ContainsFunc(d.missed, stable.Covers)
}

// forget records that candidates may be missing, which forces a walk.
func (d *deadRows) forget() { d.walkAt = 0 }

type deadHeap []deadRow

// sort sorts the heap and removes duplicates. A sorted slice is still a valid heap.
func (h *deadHeap) sort() {
	slices.SortFunc(*h, func(a, b deadRow) int {
		return cmp.Or(cmp.Compare(a.at, b.at), strings.Compare(a.name, b.name))
	})
	*h = slices.Compact(*h)
}

func (x deadRow) before(y deadRow) bool { return x.at < y.at || x.at == y.at && x.name < y.name }

// push and pop do not use container/heap, which would allocate for each element.
func (h *deadHeap) push(x deadRow) {
	*h = append(*h, x)
	rows, i := *h, len(*h)-1
	for ; i > 0 && x.before(rows[(i-1)/2]); i = (i - 1) / 2 {
		rows[i] = rows[(i-1)/2]
	}
	rows[i] = x
}

func (h *deadHeap) pop() deadRow {
	rows, n := *h, len(*h)-1
	first, last, i := rows[0], rows[n], 0
	for child := 1; child < n; child = 2*i + 1 {
		if child+1 < n && rows[child+1].before(rows[child]) {
			child++
		}
		if !rows[child].before(last) {
			break
		}
		rows[i], i = rows[child], child
	}
	rows[i] = last
	rows[n], *h = deadRow{}, rows[:n]
	return first
}

// noteDead records a candidate for a row that is due at the given time.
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

// noteDeleted records a candidate for a row that cannot be collected before all owners have a dot.
func (s *writer) noteDeleted(r *replica, name []byte, dot causal.Dot) {
	s.dying++
	r.dead.wait(string(name), dot, s.deadShare())
}

// deadShare returns the budget for the candidates of one partition, in bytes.
func (s *writer) deadShare() int {
	return max(deadLeast, int(s.opt.MemoryBytes/16)/max(1, len(s.replicas), s.others.partitions))
}

// candidateBytes returns the memory that the candidates of all partitions take.
func candidateBytes(all replicas) (n int64) {
	for _, r := range all.all() {
		n += int64(r.dead.bytes + r.dead.waitBytes)
	}
	return n
}
