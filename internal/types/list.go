package types

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
)

// side is an end of a list.
type side int8

const (
	left  side = -1
	right side = 1
)

func sideOf(arg []byte) (s side, ok bool) {
	switch {
	case Is(arg, "left"):
		return left, true
	case Is(arg, "right"):
		return right, true
	}
	return 0, false
}

// list is a collection whose names are positions.
type list struct {
	*elements
	next int64 // time of the next position
}

// item is an element of a list.
type item struct{ name, value []byte }

// list opens the key's list. Set looks if the reply or effect depends on its contents.
func (c *Call) list(looks bool) (l list, ok bool) {
	open := c.open
	if looks {
		open = c.read
	}
	e, ok := open(causal.KindList)
	return list{e, int64(max(uint64(c.Wall())<<16, c.HLC+1))}, ok // as in version, which advances at least as fast
}

// end returns the item at one end. Its name is nil if the list is empty.
func (l *list) end(s side) (x item) {
	switch {
	case l.large && l.len() == 0:
		return x
	case l.large && s == left:
		x.name, x.value = l.big.At(0)
		return x
	case l.large:
		x.name, x.value = l.big.At(l.len() - 1)
		return x
	}
	for name, value := range l.all {
		if x.name == nil || bytes.Compare(name, x.name) == int(s) {
			x = item{name, value}
		}
	}
	return x
}

// items returns all items in order. If one actor pushed them all to one end they are already ordered, and sorting takes
// one pass.
func (l *list) items() []item {
	list := make([]item, 0, l.len())
	for name, value := range l.all {
		list = append(list, item{name, value})
	}
	slices.SortFunc(list, func(a, b item) int { return bytes.Compare(a.name, b.name) })
	return list
}

// walk yields the items in order, or from the last to the first.
func (l *list) walk(backward bool) func(yield func(item) bool) {
	return func(yield func(item) bool) {
		if !l.large {
			items := l.items()
			if backward {
				slices.Reverse(items)
			}
			for _, x := range items {
				if !yield(x) {
					return
				}
			}
			return
		}
		walk := l.big.From(0)
		if backward {
			walk = l.big.Down(l.len())
		}
		for name, value := range walk {
			if !yield(item{name, value}) {
				return
			}
		}
	}
}

// cut returns the items in the index range [from, to).
func (l *list) cut(from, to int) []item {
	if from >= to {
		return nil
	}
	if !l.large {
		return l.items()[from:to]
	}
	list := make([]item, 0, to-from)
	for name, value := range l.big.From(from) {
		if list = append(list, item{name, value}); len(list) == to-from {
			break
		}
	}
	return list
}

// insert puts a value between two neighbors, which are nil at the ends of the list, and returns the new item's name.
func (l *list) insert(before, after, value []byte) (name []byte) {
	name = between(before, after, l.call.Last.Actor, l.next)
	l.next++
	l.put(name, value)
	return name
}

func (l *list) push(s side, values ...[]byte) {
	at := l.end(s).name
	for _, value := range values {
		if s == left {
			at = l.insert(nil, at, value)
		} else {
			at = l.insert(at, nil, value)
		}
	}
	l.close()
	if s == left {
		l.call.event(ListEvents, "lpush")
	} else {
		l.call.event(ListEvents, "rpush")
	}
}

// pop takes up to n items from an end, the outermost first.
func (l *list) pop(s side, n int) []item {
	var out []item
	switch {
	case n <= 0 || l.len() == 0:
		return nil
	case n == 1:
		out = []item{l.end(s)}
	case s == left:
		out = l.cut(0, min(n, l.len()))
	default:
		out = l.cut(max(0, l.len()-n), l.len())
		slices.Reverse(out)
	}
	l.remove(out, popEvent(s))
	return out
}

func popEvent(s side) string {
	if s == left {
		return "lpop"
	}
	return "rpop"
}

// remove removes items, which must be in the list, and emits the event.
func (l *list) remove(items []item, event string) {
	for _, x := range items {
		l.drop(x.name)
	}
	l.close()
	l.call.event(ListEvents, event)
	if l.len() == 0 {
		l.call.event(GenericEvents, "del")
	}
}

// bulks replies with the values of the items.
func (c *Call) bulks(items []item) {
	b := appendArray(nil, len(items))
	for _, x := range items {
		b = appendBulk(b, x.value)
	}
	c.Reply = Reply{Form: Raw, Value: b}
}
