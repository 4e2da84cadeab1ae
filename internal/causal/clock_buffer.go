package causal

import "slices"

// Dots nearly always arrive in order, so a clock entry is a base and at most a few runs. A full sync, however, delivers
// rows in key order and therefore dots in random order. Halfway through, the clock has a run for every fourth key, and
// each insertion would move half of them. While an entry has at least manyRuns runs, new dots are therefore buffered in
// a short sorted list. The buffer is merged when its length reaches about the square root of the number of runs, or
// when the runs are read. The dot directly above a base is never buffered, so bases are always exact.

const manyRuns = 64

// isBuffered reports whether a dot is in the buffer.
func (c *Clock) isBuffered(d Dot) bool {
	_, found := slices.BinarySearchFunc(c.buffered, d, Dot.Compare)
	return found
}

// addBuffered buffers a dot of entry e, and reports whether it was new.
func (c *Clock) addBuffered(e *Entry, d Dot) bool {
	i, found := slices.BinarySearchFunc(c.buffered, d, Dot.Compare)
	if found || e.contains(d.Seq) {
		return false
	}
	c.buffered = slices.Insert(c.buffered, i, d)
	if n := len(c.buffered); n*n > 4*len(e.Above) {
		c.settle()
	}
	return true
}

// settle merges the buffered dots into the runs.
func (c *Clock) settle() {
	if len(c.buffered) == 0 {
		return
	}
	buffered := c.buffered
	c.buffered = nil
	for len(buffered) > 0 {
		in := Entry{Actor: buffered[0].Actor}
		for ; len(buffered) > 0 && buffered[0].Actor == in.Actor; buffered = buffered[1:] {
			in.Above = append(in.Above, Range{buffered[0].Seq, buffered[0].Seq}) // union joins neighbours
		}
		i, _ := c.find(in.Actor)
		c.entries[i].union(&in)
	}
}
