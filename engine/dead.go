package engine

import (
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// deadWalk is a walk of Dead, one at a time for the whole store, because a walk keeps memory alive.
type deadWalk struct {
	p       ring.Partition
	walk    *Walk    // nil: none
	found   [][]byte // names of rows that are due at some time, not looked at yet
	over    bool     // it has come to the end
	skipped int      // calls for other partitions that wanted one since it went on
}

// walkedPerLook is how many rows a walk passes where one would be looked at. A partition may have several times as many
// rows that expire as it may note, and must still be rid of them as fast as they are written.
const walkedPerLook = 4

// deadPatience is how many calls a walk may hold up that does not go on.
const deadPatience = 1024

// showRow says until when a dead row is to be left alone; see Dead.
type showRow = func(slot ring.Slot, key []byte, row causal.Row) (waitsFor causal.Dot, until int64)

// Dead calls fn with rows that can be reaped of something (causal.Row.Due) at expired (unix ms): with each when
// that has come to be, when it was written since, when stable covers the dot that fn answered, which the row waits for,
// and when expired reaches the time that it answered. Who answers neither reaps the row. Up to limit rows are looked
// at; more says that there are others. fn must not write; the row is as it counts, valid until Recycle, its key during
// the call. It costs what has died, but after Open, or when very much is dead or expires, it may walk over the
// partition.
func (s *reaper) Dead(p ring.Partition, expired int64, stable causal.Vector, limit int, fn showRow) (more bool) {
	r := s.replicas.of(p)
	if r == nil || s.writable() != nil {
		return false
	}
	d := &r.dead
	d.upto = max(d.upto, expired)
	goesOn := s.deadWalk.walk != nil && s.deadWalk.p == p
	if (goesOn || d.needsWalk(expired, stable)) && s.walkDead(p, r, expired, limit, fn) {
		return true
	}
	for ; limit > 0; limit-- {
		name, ok := d.next(expired, stable)
		if !ok {
			return false
		}
		s.showDead(r, []byte(name), expired, fn)
	}
	h, _ := d.ready(expired, stable)
	return h != nil
}

// Waiting is how many rows of the partition wait to be reaped, as far as they are noted.
func (s *reaper) Waiting(p ring.Partition) (n int) {
	if r := s.replicas.of(p); r != nil {
		for i := range r.dead.waits {
			n += len(r.dead.waits[i].rows)
		}
		n += len(r.dead.missed)
	}
	return n
}

// Recheck lets Dead show all dead rows of the partition again.
func (s *reaper) Recheck(p ring.Partition) {
	if r := s.replicas.of(p); r != nil {
		r.dead.forget()
	}
}

// Dying counts the rows that were noted because they are dead or will expire, since Open.
func (s *reaper) Dying() uint64 { return s.dying }

// showDead shows a row if it is dead, and else notes when it will be.
func (s *reaper) showDead(r *replica, name []byte, expired int64, fn showRow) {
	rec, err := s.rows.Find(r.rows, name)
	if err != nil || !rec.Present() { // what cannot be read cannot be reaped
		return
	}
	row, err := s.rows.Decode(&s.arena, rec.Value())
	if err != nil {
		return
	}
	ref, ok := format.ParseRow(name)
	if !ok {
		return
	}
	row = r.View(row)
	if at := row.Due(); at > expired {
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

// walkDead goes on with the walk over a partition, or begins it. It answers whether it did anything: not when another
// partition's walk is under way; this one's turn comes later then.
func (s *reaper) walkDead(p ring.Partition, r *replica, expired int64, limit int, fn showRow) bool {
	w := &s.deadWalk
	if w.walk != nil && w.p != p {
		if w.skipped++; w.skipped < deadPatience {
			return false
		}
		if other := s.replicas.of(w.p); other != nil {
			other.dead.forget()
		}
		w.walk = nil
	}
	if w.walk == nil {
		*w = deadWalk{p: p, walk: s.Walk(p, false)}
		w.walk.asKept = true
		r.dead = deadRows{walkAt: forever, upto: r.dead.upto}
	}
	w.skipped = 0
	if len(w.found) == 0 {
		w.over = w.walk.Next(walkedPerLook*limit, func(row Row) { // as it was when the walk began
			if row.Err == nil && row.Container.Due() < forever {
				w.found = append(w.found, format.AppendRow(nil, Ref{Partition: p, Slot: row.Slot, Key: row.Key}))
			}
		})
	}
	for ; limit > 0 && len(w.found) > 0; limit-- {
		s.showDead(r, w.found[0], expired, fn)
		w.found = w.found[1:]
	}
	if w.over && len(w.found) == 0 {
		w.walk = nil
	}
	return true
}
