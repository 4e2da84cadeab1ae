package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// deadWalk is a walk started by Dead. The store runs one at a time, because a walk takes memory.
type deadWalk struct {
	p       ring.Partition
	walk    *Walk    // nil: none
	found   [][]byte // names of rows that are due and have not been examined
	over    bool     // the walk has reached the end
	skipped int      // calls for other partitions that it blocked since it last advanced
}

// walkedPerLook is how many rows a walk passes for each row that may be examined. A partition may have several times
// more expiring rows than it can track, and must still collect them as fast as they are written.
const walkedPerLook = 4

// maxSkippedWalks is how many calls an idle walk may block before it is abandoned.
const maxSkippedWalks = 1024

// deadBatch holds candidates whose rows are prefetched together.
type deadBatch struct {
	names [][]byte
	buf   []byte
}

const deadBatchRows, deadBatchBytes = 32, 16 << 10

// take removes up to n candidates that are ready, and returns their names, which are valid until the next call.
func (b *deadBatch) take(d *deadRows, expired int64, stable causal.Frontier, n int) [][]byte {
	b.names, b.buf = b.names[:0], b.buf[:0]
	for len(b.names) < n && len(b.buf) < deadBatchBytes {
		name, ok := d.next(expired, stable)
		if !ok {
			break
		}
		b.buf = append(b.buf, name...)
		b.names = append(b.names, b.buf[len(b.buf)-len(name):])
	}
	return b.names
}

// showRow receives a dead row and returns what the row must wait for; see Dead.
type showRow = func(slot ring.Slot, key []byte, row causal.Row) (waitsFor causal.Dot, until int64)

// Dead calls fn with rows that have something to garbage-collect (causal.Row.GarbageAt) at time expired (unix ms). A
// row is passed when it first becomes due, after it is rewritten, when stable covers the dot that fn returned for it,
// and when expired reaches the time that fn returned. If fn returns neither, the caller must collect the row. The
// first pass of an ordinary deletion may be put off until stable covers its dot (causal.Replica.AwaitedDeletion).
//
// Dead examines up to limit rows and reports whether more remain. fn must not write. The row excludes flushed data and
// is valid until Recycle; its key is valid during the call. The cost is proportional to the number of dead rows, but
// after Open, or when very many rows are dead or expiring, Dead may walk the whole partition. With a Loader, rows that
// are not in memory are passed by a later call, in addition to its limit.
func (s *collector) Dead(p ring.Partition, expired int64, stable causal.Frontier, limit int, fn showRow) (more bool) {
	r := s.replicas.of(p)
	if r == nil || s.writable() != nil {
		return false
	}
	d := &r.dead
	d.upto = max(d.upto, expired)
	cold := &r.coldDead
	if len(cold.names) > 0 && cold.wait.Pending() {
		return true
	}
	for _, name := range cold.names {
		s.showDead(r, name, expired, fn)
	}
	cold.names = nil
	defer s.loader.prefetchDue(r, expired+deadAhead, limit) // so that a steady stream of expiries lets a call finish
	goesOn := s.deadWalk.walk != nil && s.deadWalk.p == p
	if (goesOn || d.needsWalk(expired, stable)) && s.walkDead(p, r, expired, limit, fn) {
		return true
	}
	for limit > 0 {
		names := s.deadBatch.take(d, expired, stable, min(limit, deadBatchRows))
		if len(names) == 0 {
			break
		}
		for _, name := range names {
			s.rows.Toucher.Add(r.rows, name)
		}
		s.rows.Toucher.Load()
		for _, name := range names {
			if !s.loader.postpone(r, name) {
				s.showDead(r, name, expired, fn)
			}
		}
		limit -= len(names)
	}
	h, _ := d.ready(expired, stable)
	return h != nil || len(cold.names) > 0
}

// Waiting returns how many tracked rows of the partition are waiting for garbage collection.
func (s *collector) Waiting(p ring.Partition) (n int) {
	if r := s.replicas.of(p); r != nil {
		for i := range r.dead.waits {
			n += len(r.dead.waits[i].rows)
		}
		n += len(r.dead.missed)
	}
	return n
}

// Recheck makes Dead report all dead rows of the partition again.
func (s *collector) Recheck(p ring.Partition) {
	if r := s.replicas.of(p); r != nil {
		r.dead.forget()
	}
}

// DeadOrExpiring returns how many dead or expiring rows have been recorded as candidates since Open.
func (s *collector) DeadOrExpiring() uint64 { return s.dying }

// showDead passes a row to fn if it is dead, and otherwise records when it will be.
func (s *collector) showDead(r *replica, name []byte, expired int64, fn showRow) {
	rec, err := s.rows.Find(r.rows, name)
	if err != nil || !rec.Present() { // an unreadable row cannot be collected
		return
	}
	row, err := s.rows.Decode(&s.arena, rec.Value())
	if err != nil {
		return
	}
	ref, ok := format.ParseRowInto(s.scratch.key[:0], name)
	if !ok {
		return
	}
	s.scratch.key = ref.Key
	if row, err = r.view(row); err != nil {
		return
	}
	if at := row.GarbageAt(); at > expired {
		s.noteDead(r, name, at)
		return
	}
	dot, until := fn(ref.Slot, ref.Key, row.Outline())
	if dot != (causal.Dot{}) {
		r.dead.wait(string(name), dot, s.deadShare())
	}
	if until != 0 {
		s.noteDead(r, name, until)
	}
}

// walkDead starts or continues the walk over a partition. It returns false, having done nothing, if another partition's
// walk is in progress; a later call then gets its turn.
func (s *collector) walkDead(p ring.Partition, r *replica, expired int64, limit int, fn showRow) bool {
	w := &s.deadWalk
	if w.walk != nil && w.p != p {
		w.skipped++
		if w.skipped < maxSkippedWalks {
			return false
		}
		if other := s.replicas.of(w.p); other != nil {
			other.dead.forget()
		}
		w.walk = nil
	}
	if w.walk == nil {
		*w = deadWalk{p: p, walk: s.Walk(p, false).AsStored()}
		r.dead = deadRows{walkAt: forever, upto: r.dead.upto}
	}
	w.skipped = 0
	if len(w.found) == 0 {
		w.over = w.walk.Next(walkedPerLook*limit, func(row Row) {
			if row.Err == nil {
				s.noteWalked(r, Ref{Partition: p, Slot: row.Slot, Key: row.Key}, row.State.GarbageAt(), expired)
			}
		})
	}
	for ; limit > 0 && len(w.found) > 0; limit-- {
		if !s.loader.postpone(r, w.found[0]) {
			s.showDead(r, w.found[0], expired, fn)
		}
		w.found = w.found[1:]
	}
	if w.over && len(w.found) == 0 {
		w.walk = nil
	}
	return true
}

// noteWalked records a row that the walk has passed. Only a row that is due is read again: loading the others would
// displace the rows in use from memory. If one has changed meanwhile, that write has recorded it.
func (s *collector) noteWalked(r *replica, ref Ref, at, expired int64) {
	switch {
	case at <= expired:
		s.deadWalk.found = append(s.deadWalk.found, format.AppendRow(nil, ref))
	case at < r.dead.walkAt:
		s.noteDead(r, format.AppendRow(nil, ref), at)
	}
}
