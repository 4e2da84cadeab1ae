package causal

import "slices"

// Dots nearly always come in order, and a clock is then a base or a few runs. A replica that is filled takes its rows
// in the order of the keys, so that their dots come in none: in the middle of it the clock has a run for every fourth
// key, and to insert one moves half of them. So while an entry has many runs, its new dots wait in a short sorted list,
// and are brought into the runs together, when they are about as many as the square root of these or when anybody looks
// at the runs. The next dot above a base never waits: a base is always right.

const manyRuns = 64

// isLate reports whether a dot waits.
func (c *Clock) isLate(d Dot) bool {
	_, found := slices.BinarySearchFunc(c.late, d, Dot.Compare)
	return found
}

// addLate lets a dot of an entry wait, and reports whether it was new.
func (c *Clock) addLate(e *Entry, d Dot) bool {
	i, found := slices.BinarySearchFunc(c.late, d, Dot.Compare)
	if found || e.contains(d.Seq) {
		return false
	}
	c.late = slices.Insert(c.late, i, d)
	if n := len(c.late); n*n > 4*len(e.Above) {
		c.settle()
	}
	return true
}

// settle brings the dots that wait into the runs.
func (c *Clock) settle() {
	if len(c.late) == 0 {
		return
	}
	late := c.late
	c.late = nil
	for len(late) > 0 {
		in := Entry{Actor: late[0].Actor}
		for ; len(late) > 0 && late[0].Actor == in.Actor; late = late[1:] {
			in.Above = append(in.Above, Range{late[0].Seq, late[0].Seq}) // union joins neighbours
		}
		i, _ := c.find(in.Actor)
		c.entries[i].union(&in)
	}
}
