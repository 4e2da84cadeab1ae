package types

import (
	"bytes"
	"math"
)

func listLen(c *Call) {
	if l, ok := c.list(true); ok {
		c.int(int64(l.len()))
	}
}

// indexes reads the first two arguments, start and stop.
func (c *Call) indexes() (from, to int64, ok bool) {
	from, ok = ParseInt(c.Args[0])
	if ok {
		to, ok = ParseInt(c.Args[1])
	}
	if !ok {
		c.fail(errNotInteger)
	}
	return from, to, ok
}

// within turns start and stop, which may count from the end, into the bounds [from, to) of a slice of n.
func within(start, stop int64, n int) (from, to int) {
	if start < 0 {
		start = max(start+int64(n), 0)
	}
	if stop < 0 {
		stop += int64(n)
	}
	stop = min(stop, int64(n)-1)
	if start > stop {
		return 0, 0
	}
	return int(start), int(stop) + 1
}

// at returns the item at an index, which may count from the end. Its name is nil if there is none.
func (l *list) at(index int64) item {
	n := int64(l.len())
	if index < 0 {
		index += n
	}
	switch {
	case index < 0 || index >= n:
		return item{}
	case index == 0:
		return l.end(left)
	case index == n-1:
		return l.end(right)
	}
	return l.cut(int(index), int(index)+1)[0]
}

func listIndex(c *Call) {
	l, ok := c.list(true)
	if !ok || l.len() == 0 {
		return
	}
	index, ok := ParseInt(c.Args[0])
	if !ok {
		c.fail(errNotInteger)
		return
	}
	if x := l.at(index); x.name != nil {
		c.bulk(x.value)
	}
}

func listRange(c *Call) {
	start, stop, ok := c.indexes()
	if !ok {
		return
	}
	if l, ok := c.list(true); ok {
		from, to := within(start, stop, l.len())
		if l.large {
			c.listing(Listing{of: l.big.Elements, values: true, from: from, to: to})
			return
		}
		c.bulks(l.cut(from, to))
	}
}

// search holds the options of LPOS.
type search struct {
	rank   int64 // the first match to return; negative: counted from the end
	count  int64 // number of matches; 0: all; -1: one, returned as an integer instead of an array
	maxLen int64 // maximum number of comparisons; 0: no limit
}

func (c *Call) search() (s search, ok bool) {
	s = search{rank: 1, count: -1}
	for args := c.Args[1:]; len(args) > 0; args = args[2:] {
		if len(args) == 1 {
			c.fail(errSyntax)
			return s, false
		}
		n, isInt := ParseInt(args[1])
		positive := isInt && n >= 0
		switch {
		case Is(args[0], "rank") && !isInt:
			c.fail(errNotInteger)
		case Is(args[0], "rank") && n == 0:
			c.fail(errZeroRank)
		case Is(args[0], "rank") && n == math.MinInt64:
			c.fail(errNotNegatable)
		case Is(args[0], "rank"):
			s.rank = n
			continue
		case Is(args[0], "count") && positive:
			s.count = n
			continue
		case Is(args[0], "count"):
			c.fail(errNegative)
		case Is(args[0], "maxlen") && positive:
			s.maxLen = n
			continue
		case Is(args[0], "maxlen"):
			c.fail(errNegativeLen)
		default:
			c.fail(errSyntax)
		}
		return s, false
	}
	return s, true
}

// listPos is LPOS key element [RANK n] [COUNT n] [MAXLEN n].
func listPos(c *Call) {
	s, ok := c.search()
	if !ok {
		return
	}
	l, ok := c.list(true)
	if !ok {
		return
	}
	skip, i := s.rank-1, int64(-1)
	if s.rank < 0 {
		skip = -(s.rank + 1)
	}
	var found []int64
	for x := range l.walk(s.rank < 0) {
		i++
		if s.maxLen > 0 && i == s.maxLen || s.count != 0 && int64(len(found)) == max(s.count, 1) {
			break
		}
		if !bytes.Equal(x.value, c.Args[0]) {
			continue
		}
		if skip > 0 {
			skip--
			continue
		}
		if s.rank < 0 {
			found = append(found, int64(l.len())-1-i)
		} else {
			found = append(found, i)
		}
	}
	if s.count == -1 {
		if len(found) > 0 {
			c.int(found[0])
		}
		return
	}
	b := appendArray(nil, len(found))
	for _, i := range found {
		b = appendInt(b, i)
	}
	c.Reply = Reply{Form: Raw, Value: b}
}
