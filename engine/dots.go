package engine

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// loggedDots buffers logged dots that are not in their partition's index yet. Adding to an index touches memory that
// the rest of a write does not. Dots are therefore collected in one list and indexed partition by partition, before an
// index is read or pruned, or when the list is full.
type loggedDots struct {
	list  []loggedDot
	order []uint32 // scratch: positions in list, by partition
	ends  []uint32 // scratch, by partition
}

type loggedDot struct {
	dot          causal.Dot
	segment, off uint32 // of the entry
	p            ring.Partition
}

// mostLogged bounds the list to half a megabyte, which is indexed in a fraction of a millisecond.
const mostLogged = 16 << 10

func (s *journal) logDot(p ring.Partition, d causal.Dot, segment, off uint32) {
	if len(s.logged.list) == mostLogged {
		s.indexDots()
	}
	s.logged.list = append(s.logged.list, loggedDot{d, segment, off, p})
}

// indexDots brings every index up to date. It preserves log order within a partition.
func (s *journal) indexDots() {
	l := &s.logged
	if len(l.list) == 0 {
		return
	}
	l.ends = append(l.ends[:0], make([]uint32, len(s.replicas))...)
	for i := range l.list {
		l.ends[l.list[i].p]++
	}
	at := uint32(0)
	for p, n := range l.ends {
		l.ends[p], at = at, at+n
	}
	l.order = slices.Grow(l.order[:0], len(l.list))[:len(l.list)]
	for i := range l.list {
		end := &l.ends[l.list[i].p]
		l.order[*end] = uint32(i)
		*end++
	}
	added := 0
	for _, i := range l.order {
		d := &l.list[i]
		// The dot may have been trimmed in the meantime.
		if r := s.replicas[d.p]; !r.Watermark.Covers(d.dot) && r.dots.add(d.dot, d.segment, d.off) {
			added++
		}
	}
	first := uint32(0)
	for p, end := range l.ends {
		if end > first {
			added -= s.replicas[p].dots.settle()
		}
		first = end
	}
	l.list = l.list[:0]
	s.countIndexed(added)
}

// countIndexed accounts for dots added to or removed from the indexes. They share the memory budget of the rows, as do
// the candidates for garbage collection.
func (s *journal) countIndexed(by int) {
	s.indexed += by
	s.rows.SetExternalBytes(int64(s.indexed)*dotAtSize + s.candidateBytes)
}

// dotIndex locates, by actor and seq, the entries in live segments that another owner may still request. While all
// owners are reachable, these are the writes of the last few seconds. Otherwise the index grows with the live log and
// counts against the memory budget of the rows. Dots arrive almost in order, so adding usually appends. Only a full
// sync delivers them in key order; such dots are merged in batches.
type dotIndex []actorDots

type actorDots struct {
	actor causal.Actor
	dots  []dotAt // by seq
	late  []dotAt // arrived out of order; merged by settle
}

type dotAt struct {
	seq          uint64
	segment, off uint32 // of the entry
}

const dotAtSize = 16 // bytes

func (x dotIndex) find(a causal.Actor) (int, bool) {
	if n := len(x); n > 0 && x[n-1].actor == a { // the newest actor is the last and the busiest
		return n - 1, true
	}
	return slices.BinarySearchFunc(x, a, func(e actorDots, a causal.Actor) int { return cmp.Compare(e.actor, a) })
}

func bySeq(d dotAt, seq uint64) int { return cmp.Compare(d.seq, seq) }

// add reports whether the dot was new.
func (x *dotIndex) add(d causal.Dot, segment, off uint32) bool {
	i, ok := x.find(d.Actor)
	if !ok {
		*x = slices.Insert(*x, i, actorDots{actor: d.Actor})
	}
	e := &(*x)[i]
	at := dotAt{d.Seq, segment, off}
	if n := len(e.dots); n == 0 || e.dots[n-1].seq < d.Seq {
		e.dots = append(e.dots, at)
		return true
	}
	j, found := slices.BinarySearchFunc(e.dots, d.Seq, bySeq)
	if found { // logged again: the newer entry lives longer
		e.dots[j] = at
		return false
	}
	e.late = append(e.late, at)
	return true
}

// settle merges the dots that arrived out of order. It returns how many were duplicates.
func (x dotIndex) settle() (twice int) {
	for i := range x {
		if e := &x[i]; len(e.late) > 0 {
			twice += e.settle()
		}
	}
	return twice
}

func (e *actorDots) settle() (twice int) {
	late := e.late
	e.late = nil
	slices.SortStableFunc(late, func(a, b dotAt) int { return cmp.Compare(a.seq, b.seq) })
	n := 0
	for i := range late {
		if i+1 < len(late) && late[i+1].seq == late[i].seq { // the newer entry lives longer
			twice++
			continue
		}
		late[n] = late[i]
		n++
	}
	i, j := len(e.dots)-1, n-1
	e.dots = append(e.dots, late[:n]...)
	for k := len(e.dots) - 1; j >= 0; k-- { // merge backwards, in place
		if i >= 0 && e.dots[i].seq > late[j].seq {
			e.dots[k] = e.dots[i]
			i--
		} else {
			e.dots[k] = late[j]
			j--
		}
	}
	return twice
}

// size returns the number of dots in the index.
func (x dotIndex) size() (n int) {
	for i := range x {
		n += len(x[i].dots)
	}
	return n
}

// forget drops the dots of all segments up to through and returns how many there were.
func (x *dotIndex) forget(through uint32) (gone int) {
	kept := (*x)[:0]
	for _, e := range *x {
		had := len(e.dots)
		e.dots = slices.DeleteFunc(e.dots, func(d dotAt) bool { return d.segment <= through })
		gone += had - len(e.dots)
		if len(e.dots) == 0 {
			continue
		}
		if cap(e.dots) > 4*len(e.dots)+64 {
			e.dots = slices.Clone(e.dots)
		}
		kept = append(kept, e)
	}
	clear((*x)[len(kept):])
	*x = kept
	return gone
}

// cut drops the dots of an actor up to a seq, and returns how many.
func (x *dotIndex) cut(a causal.Actor, seq uint64) (gone int) {
	if i, ok := x.find(a); ok {
		e := &(*x)[i]
		gone = e.after(seq)
		if e.dots = e.dots[gone:]; len(e.dots) == 0 {
			*x = slices.Delete(*x, i, i+1)
		}
	}
	return gone
}

// after returns the index of the first dot above seq.
func (e *actorDots) after(seq uint64) int {
	i, found := slices.BinarySearchFunc(e.dots, seq, bySeq)
	if found {
		i++
	}
	return i
}

// dotCursor iterates over an index, skipping the dots that a clock contains.
type dotCursor struct {
	x         dotIndex
	lacks     *causal.Clock
	watermark causal.Vector // dots at or below it were trimmed
	through   uint32        // segments up to it were recycled
	i, j      int
}

// next returns the next dot that the clock lacks.
func (c *dotCursor) next() (d causal.Dot, at dotAt, ok bool) {
	for ; c.i < len(c.x); c.i, c.j = c.i+1, 0 {
		e := &c.x[c.i]
		if base := max(c.lacks.Base(e.actor), c.watermark.Of(e.actor)); c.j == 0 && base > 0 {
			c.j = e.after(base)
		}
		for ; c.j < len(e.dots); c.j++ {
			at = e.dots[c.j]
			d = causal.Dot{Actor: e.actor, Seq: at.seq}
			if to := c.lacks.Through(d); to > d.Seq {
				c.j = e.after(to) - 1
			} else if to == 0 && at.segment > c.through {
				c.j++
				return d, at, true
			}
		}
	}
	return d, at, false
}
