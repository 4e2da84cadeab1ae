package types

import (
	"iter"
	"math"
	"slices"

	"shoal/internal/causal"
)

// HRANDFIELD, SRANDMEMBER, ZRANDMEMBER and SPOP choose elements at random.

// randomSource is a coordinator's random number generator: SplitMix64 (Steele, Lea, Flood: "Fast Splittable
// Pseudorandom Number Generators", 2014). It is seeded with the first dot that it is given.
type randomSource uint64

// below returns 0..n-1. n must be positive.
func (x *randomSource) below(n int, first causal.Dot) int {
	if *x == 0 {
		*x = randomSource(first.Actor) ^ randomSource(first.Seq)<<32
	}
	*x += 0x9e3779b97f4a7c15
	z := uint64(*x)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return int((z ^ z>>31) % uint64(n))
}

// random implements key [count [word]]. If the client passes the word, show appends the value after each name.
func (c *Call) random(k causal.Kind, word string, show func(b, value []byte) []byte) {
	if len(c.Args) == 0 {
		if e, ok := c.read(k); ok && e.len() > 0 {
			name, _ := drawer{e}.draw()
			c.bulk(name)
		}
		return
	}
	count, ok := ParseInt(c.Args[0])
	switch {
	case len(c.Args) > 1 && word == "":
		c.fail(errSyntax)
		return
	case !ok:
		c.fail(errNotInteger)
		return
	case count == math.MinInt64:
		c.fail(errNotNegatable)
		return
	case len(c.Args) > 2 || len(c.Args) == 2 && !Is(c.Args[1], word):
		c.fail(errSyntax)
		return
	case len(c.Args) == 1:
		show = nil
	case count < -math.MaxInt64/2 || count > math.MaxInt64/2:
		c.fail("ERR value is out of range")
		return
	}
	if e, ok := c.read(k); ok {
		c.replyRandom(e, count, show)
	}
}

// replyRandom replies with count distinct elements or, if count is negative, with that many that may repeat. It draws
// twice with the same random numbers: to measure the reply, and to build it.
func (c *Call) replyRandom(e *elements, count int64, show func(b, value []byte) []byte) {
	var scratch []byte
	sizeOf := func(name, value []byte) int {
		switch {
		case show == nil:
			return bulkSize(len(name))
		case len(value) > scoreBytes: // a hash value, which is measured without copying
			return bulkSize(len(name)) + bulkSize(len(value))
		}
		scratch = show(scratch[:0], value)
		return bulkSize(len(name)) + len(scratch)
	}
	n := int(min(count, int64(e.len())))
	draw := func(yield func(name, value []byte) bool) { c.some(e, n, yield) }
	switch {
	case e.len() == 0:
		n = 0
	case count < 0 && tooMany(e, -count, sizeOf):
		c.fail(ErrReplyTooLarge)
		return
	case count < 0:
		n = int(-count)
		draw = c.repeating(e, n)
	}
	size, before := 0, c.Rules.randomSource
	for name, value := range draw {
		size += sizeOf(name, value)
		if size > MaxReply {
			c.fail(ErrReplyTooLarge)
			return
		}
	}
	c.Rules.randomSource = before
	b := make([]byte, 0, maxArrayHeader+size)
	if show != nil {
		b = appendPairs(b, n)
	} else {
		b = appendArray(b, n)
	}
	for name, value := range draw {
		b = appendBulk(b, name)
		if show != nil {
			b = show(b, value)
		}
	}
	c.tree(b)
}

const scoreBytes = 8

// tooMany reports whether n elements of average size exceed MaxReply. If drawing them is cheaper than computing the
// average, it returns false and leaves the check to the draw.
func tooMany(e *elements, n int64, sizeOf func(name, value []byte) int) bool {
	switch {
	case n > int64(MaxReply/bulkSize(0)):
		return true
	case n < int64(e.len()):
		return false
	}
	total := int64(0)
	for name, value := range e.all {
		total += int64(sizeOf(name, value))
	}
	return n*total > MaxReply*int64(e.len())
}

// repeating yields n random elements, each drawn independently.
func (c *Call) repeating(e *elements, n int) iter.Seq2[[]byte, []byte] {
	draw := drawer{e}.draw
	if e.large && n > e.len() || (drawer{e}).mostlyExpired() { // one walk costs less than a search for each draw
		all := make([][2][]byte, 0, e.len())
		for name, value := range e.all {
			all = append(all, [2][]byte{name, value})
		}
		draw = func() (name, value []byte) {
			x := all[c.below(len(all))]
			return x[0], x[1]
		}
	}
	return func(yield func(name, value []byte) bool) {
		for i := 0; i < n && yield(draw()); i++ {
		}
	}
}

// drawer chooses among the elements of an open collection, and skips the expired fields of a large hash.
type drawer struct{ *elements }

// mostlyExpired reports whether a random index would usually be that of an expired field.
func (e drawer) mostlyExpired() bool { return e.big.expired > 3*e.len() }

// nth returns the element at index i. No element may have been dropped since the collection was opened. The expired
// fields of a large hash have an index too.
func (e drawer) nth(i int) (name, value []byte) {
	if !e.large && e.count < len(e.list) {
		for name, value = range e.all {
			i--
			if i < 0 {
				break
			}
		}
		return name, value
	}
	if !e.large {
		return e.list[i].name, e.list[i].value
	}
	for name, value = range e.big.From(i) {
		break
	}
	return name, value
}

// draw returns a random element of a collection that is not empty.
func (e drawer) draw() (name, value []byte) {
	if e.mostlyExpired() {
		e.call.some(e.elements, 1, func(n, v []byte) bool { name, value = n, v; return false })
		return name, value
	}
	for {
		if name, value = e.nth(e.call.below(e.len() + e.big.expired)); !isHidden(&e.big, name) {
			return name, value
		}
	}
}

// drawDistinct yields n distinct elements of a collection that has many more.
func (e drawer) drawDistinct(n int, yield func(name, value []byte) bool) {
	for seen := make(map[string]bool, n); len(seen) < n; {
		if name, value := e.draw(); !seen[string(name)] {
			seen[string(name)] = true
			if !yield(name, value) {
				return
			}
		}
	}
}

// some yields n distinct elements. For many it uses Knuth's selection sampling (The Art of Computer Programming, 3.4.2,
// S).
func (c *Call) some(e *elements, n int, yield func(name, value []byte) bool) {
	left := e.len()
	if n == left {
		e.listed(yield)
		return
	}
	if e.large && n < left/16 && !(drawer{e}).mostlyExpired() { // avoid visiting every element for a few
		if e.big.expired > 0 {
			drawer{e}.drawDistinct(n, yield)
			return
		}
		for _, i := range c.places(left, n) {
			if !yield(drawer{e}.nth(i)) {
				return
			}
		}
		return
	}
	for name, value := range e.all {
		if c.below(left) < n {
			n--
			if !yield(name, value) {
				return
			}
		}
		left--
	}
}

// places chooses n different numbers below most, in order, by Floyd's algorithm (Bentley and Floyd: "A sample of
// brilliance", Communications of the ACM, 1987).
func (c *Call) places(most, n int) []int {
	list, taken := make([]int, 0, n), make(map[int]bool, n)
	for last := most - n; last < most; last++ {
		x := c.below(last + 1)
		if taken[x] {
			x = last
		}
		taken[x] = true
		list = append(list, x)
	}
	slices.Sort(list)
	return list
}

func (c *Call) below(n int) int { return c.Rules.randomSource.below(n, c.Last) }
