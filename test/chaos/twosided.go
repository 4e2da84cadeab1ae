package main

import (
	"slices"
	"strconv"
)

// twoSided is what is known of the elements of collections that both sides of a cut change: what each had before, and
// what each side has made of it since. An element is a field of a hash, a member of a set or of a sorted set.
type twoSided map[string]*element

// element is one by its writes. What a side has not touched it has as it was before.
type element struct {
	before written
	now    [2]written
	plus   [2]int // what was added to its number, which counts from both sides
	unsure bool   // a write's outcome is unknown: it is not judged
}

// written is a write that gave an element a value. The zero value: there is no such element.
type written struct {
	id    int // of this write alone
	value string
}

func (t twoSided) at(name string) *element {
	e := t[name]
	if e == nil {
		e = &element{}
		t[name] = e
	}
	return e
}

// settle starts over with what the first side has, which nobody else has changed.
func (t twoSided) settle() {
	for _, e := range t {
		e.before = e.now[0]
		if e.plus[0] != 0 {
			e.before.value, e.plus = e.may()[0], [2]int{}
		}
		e.now = [2]written{e.before, e.before}
	}
}

// may is what an element may be when the sides have met again: values, "" where it may be gone. Of two that did not
// know of each other the newest is shown, which the clocks of two nodes decide: so it may be either.
func (e *element) may() []string {
	left, right := e.now[0], e.now[1]
	switch {
	case left == right || right == e.before: // whoever has changed it had seen what the other still has
		right = left
	case left == e.before, left == written{}:
		left = right
	case right == written{}:
		right = left
	}
	if sum := e.plus[0] + e.plus[1]; sum != 0 {
		number, _ := strconv.Atoi(left.value) // nothing else is added to
		return []string{strconv.Itoa(number + sum)}
	}
	return []string{left.value, right.value}
}

// wrong says what differs between elements as they read, by name, and what they may be.
func (t twoSided) wrong(got map[string]string) (bad findings) {
	for name, e := range t {
		if may := e.may(); !e.unsure && !slices.Contains(may, got[name]) {
			bad.add("%s is %q instead of %q", name, got[name], may)
		}
	}
	for name, value := range got {
		if t[name] == nil {
			bad.add("%s is %q, which nobody wrote", name, value)
		}
	}
	return bad
}

// jobs are those of a queue, by what became of them on each side.
type jobs map[string]*job

type job struct {
	side   int // that put it in; -1: it was there before the cut
	sure   bool
	popped [2]int // how often each side was given it
}

// wrong says what differs between a queue as it reads and what must be left. Of jobs that nobody has done as many may
// be missing as pops have failed: their answers may have been lost.
func (j jobs) wrong(got []string, failedPops int) (bad findings) {
	missing, at := 0, map[int]int{}
	for name, x := range j {
		there, done := slices.Contains(got, name), x.popped[0]+x.popped[1] > 0
		switch {
		case x.side >= 0 && x.popped[1-x.side] > 0:
			bad.add("%s was done on the side that cannot have seen it", name)
		case max(x.popped[0], x.popped[1]) > 1:
			bad.add("%s was done %d and %d times", name, x.popped[0], x.popped[1])
		case done && there:
			bad.add("%s was done and is there", name)
		case !done && !there && x.sure:
			missing++
			if missing > failedPops {
				bad.add("%s was neither done nor is it there", name)
			}
		}
	}
	for _, name := range got { // names of one side end with numbers that grow
		x := j[name]
		if x == nil {
			bad.add("%s is there, which nobody put in", name)
			continue
		}
		number, _ := strconv.Atoi(name[slices.Index([]byte(name), '-')+1:])
		if number <= at[x.side] {
			bad.add("%s stands behind %d of its side", name, at[x.side])
		}
		at[x.side] = number
	}
	return bad
}
