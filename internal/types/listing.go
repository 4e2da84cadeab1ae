package types

import "shoal/internal/causal"

// Listing is a reply with elements of a large collection that has not been encoded yet. It holds an immutable snapshot
// of the collection. The connection can therefore stream it in pieces, at the client's speed and from any goroutine,
// while other commands run, even on the same key.
type Listing struct {
	of            *causal.Elements
	names, values bool  // which parts of an element to return
	from, to      int   // list indexes or sorted set ranks; other types return everything
	down          bool  // the greatest rank comes first
	now           int64 // hash fields that have expired by then are omitted
}

// asTree is the protocol version to use when the client's is unknown; it produces a Tree.
const asTree = 0

// listing replies with a Listing or with its encoding. A small part of a collection is always encoded at once, because
// a Listing would pin the whole collection in memory.
func (c *Call) listing(l Listing) {
	n, all := l.to-l.from, l.of.Len()
	c.Reply = (Reply{Form: Tree})
	if l.of.Kind() == causal.KindList {
		c.Reply.Form = Raw
	}
	if c.Streams && n >= all/4 {
		c.Reply.Listing = new(Listing)
		*c.Reply.Listing = l
		return
	}
	c.Reply.Value = l.Encode()
}

// Size estimates the length of the encoded reply.
func (l *Listing) Size() int {
	n := l.to - l.from
	return replySize(n, n*(l.of.Bytes()/max(1, l.of.Len())))
}

// Encode returns the Value that the reply would have had without Call.Streams.
func (l *Listing) Encode() []byte { return l.Append(make([]byte, 0, l.Size()), asTree, 0, nil) }

// replySize estimates the size of a reply, given the number of elements and their total size.
func replySize(elements, bytes int) int { return bytes + 16*(elements+1) }

// listAll is HGETALL, HKEYS, HVALS and SMEMBERS.
func (c *Call) listAll(k causal.Kind, names, values bool) {
	e, ok := c.read(k)
	if !ok {
		return
	}
	l := Listing{of: e.big.Elements, names: names, values: values, to: e.len(), now: c.Now}
	if e.large {
		c.listing(l)
		return
	}
	bytes := 0
	if e.len() > 0 { // otherwise the row may hold any amount of expired data
		bytes = c.Row.Bytes()
	}
	b := l.appendHead(make([]byte, 0, replySize(e.len(), bytes)), k, asTree)
	for name, value := range e.listed {
		b = l.appendElement(b, name, value)
	}
	c.tree(b)
}

// Memory estimates an upper bound on the bytes that the listing pins.
func (l *Listing) Memory() int { return l.of.Memory() }

// Append appends the reply in RESP version 2 or 3. If send is not nil, it receives the buffer whenever that reaches
// piece bytes, and the buffer is reused. Append returns the unsent remainder, and stops if send fails.
func (l *Listing) Append(b []byte, proto, piece int, send func([]byte) bool) []byte {
	b = l.appendHead(b, l.of.Kind(), proto)
	left := l.to - l.from
	more := func() bool {
		left--
		if len(b) >= piece && send != nil {
			if !send(b) {
				left = 0
			}
			b = b[:0]
		}
		return left > 0
	}
	switch kind := l.of.Kind(); {
	case left == 0:
	case kind == causal.KindList:
		l.of.Values(l.from)(func(value []byte) bool {
			b = appendBulk(b, value)
			return more()
		})
	case kind == causal.KindSortedSet:
		start := l.from
		if l.down {
			start = l.to
		}
		l.of.ByScore(start, l.down)(func(member []byte, score float64) bool {
			b = l.appendMember(b, member, score, proto)
			return more()
		})
	default:
		e := elements{kind: kind, large: true, big: openLarge(l.of, l.now)}
		e.listed(func(name, value []byte) bool {
			b = l.appendElement(b, name, value)
			return more()
		})
	}
	return b
}

func (l *Listing) appendHead(b []byte, k causal.Kind, proto int) []byte {
	switch n, pairs := l.to-l.from, l.names && l.values; {
	case pairs && proto == 2:
		return appendArray(b, 2*n)
	case pairs && k == causal.KindHash:
		return appendMap(b, n)
	case pairs && proto == asTree:
		return appendPairs(b, n)
	case k == causal.KindSet && proto != 2:
		return appendSet(b, n)
	default:
		return appendArray(b, n)
	}
}

func (l *Listing) appendElement(b, name, value []byte) []byte {
	if l.names {
		b = appendBulk(b, name)
	}
	if l.values {
		b = appendBulk(b, value)
	}
	return b
}

func (l *Listing) appendMember(b, member []byte, score float64, proto int) []byte {
	switch {
	case !l.values:
		return appendBulk(b, member)
	case proto == 2:
		var room [32]byte
		return appendBulk(appendBulk(b, member), AppendFloat(room[:0], score))
	case proto == 3:
		b = appendArray(b, 2)
	}
	return appendDouble(appendBulk(b, member), score)
}
