package types

import (
	"bytes"
	"math"
)

// Error texts specific to lists.
const (
	errNoKey    = "ERR no such key"
	errIndex    = "ERR index out of range"
	errZeroRank = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use " +
		"negative to start from the end of the list"
	errNegativeLen = "ERR MAXLEN can't be negative"
	errNegative    = "ERR COUNT can't be negative"
)

// listPush is LPUSH and RPUSH. With there set it is LPUSHX and RPUSHX, which require an existing list.
func listPush(s side, there bool) func(*Call) {
	return func(c *Call) {
		l, ok := c.list(there)
		if !ok {
			return
		}
		if there && l.len() == 0 {
			c.int(0)
			return
		}
		l.push(s, c.Args...)
		c.int(int64(l.len()))
	}
}

// listPop is LPOP and RPOP key [count]. It replies with one item or, given a count, with an array.
func listPop(s side) func(*Call) {
	return func(c *Call) {
		n, counts := 1, len(c.Args) == 1
		switch {
		case len(c.Args) > 1:
			c.failArity()
			return
		case counts:
			x, ok := ParseInt(c.Args[0])
			if !ok || x < 0 {
				c.fail(errNotPositive)
				return
			}
			n = int(min(x, math.MaxInt32))
		}
		l, ok := c.list(true)
		if !ok {
			return
		}
		none := l.len() == 0
		items := l.pop(s, n)
		switch {
		case counts && none:
			c.Reply = Reply{Form: Tree, Value: nothing}
		case counts:
			c.bulks(items)
		case !none:
			c.bulk(items[0].value)
		}
	}
}

// listSet is LSET key index element.
func listSet(c *Call) {
	l, ok := c.list(true)
	if !ok {
		return
	}
	if l.len() == 0 {
		c.fail(errNoKey)
		return
	}
	index, ok := ParseInt(c.Args[0])
	if !ok {
		c.fail(errNotInteger)
		return
	}
	x := l.at(index)
	if x.name == nil {
		c.fail(errIndex)
		return
	}
	l.put(x.name, c.Args[1])
	l.close()
	c.event(ListEvents, "lset")
	c.Reply.Form = OK
}

// listInsert is LINSERT key BEFORE|AFTER pivot element.
func listInsert(c *Call) {
	behind := Is(c.Args[0], "after")
	if !behind && !Is(c.Args[0], "before") {
		c.fail(errSyntax)
		return
	}
	l, ok := c.list(true)
	if !ok {
		return
	}
	if l.len() == 0 {
		c.int(0)
		return
	}
	before, after, found := l.around(c.Args[1], behind)
	if !found {
		c.int(-1)
		return
	}
	l.insert(before, after, c.Args[2])
	l.close()
	c.event(ListEvents, "linsert")
	c.int(int64(l.len()))
}

// around returns the names of the neighbors of a new item that goes before, or after, the first item with this value.
func (l *list) around(value []byte, behind bool) (before, after []byte, found bool) {
	for x := range l.walk(false) {
		if found {
			return before, x.name, true
		}
		if found = bytes.Equal(x.value, value); found && !behind {
			return before, x.name, true
		}
		before = x.name
	}
	return before, nil, found
}

// listRemove is LREM key count element. It removes the first count matches, the last ones if count is negative, or all
// if it is 0.
func listRemove(c *Call) {
	n, ok := ParseInt(c.Args[0])
	if !ok {
		c.fail(errNotInteger)
		return
	}
	if n == math.MinInt64 {
		c.fail(errNotNegatable)
		return
	}
	l, ok := c.list(true)
	if !ok {
		return
	}
	most := n
	if most < 0 {
		most = -n
	}
	var gone []item
	for x := range l.walk(n < 0) {
		if bytes.Equal(x.value, c.Args[1]) {
			if gone = append(gone, x); int64(len(gone)) == most {
				break
			}
		}
	}
	if len(gone) > 0 {
		l.remove(gone, "lrem")
	}
	c.int(int64(len(gone)))
}

// listTrim is LTRIM key start stop.
func listTrim(c *Call) {
	start, stop, ok := c.indexes()
	if !ok {
		return
	}
	l, ok := c.list(true)
	if !ok {
		return
	}
	if l.len() > 0 {
		from, to := within(start, stop, l.len())
		l.remove(append(l.cut(0, from), l.cut(to, l.len())...), "ltrim")
	}
	c.Reply.Form = OK
}
