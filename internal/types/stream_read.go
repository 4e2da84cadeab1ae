package types

import "math"

func streamLen(c *Call) {
	if s, ok := c.stream(true); ok {
		c.int(int64(s.length()))
	}
}

// streamRange is XRANGE key start end [COUNT n]. XREVRANGE takes the end first, and returns the last entry first.
func streamRange(backwards bool) func(*Call) {
	return func(c *Call) {
		a, b := c.Args[0], c.Args[1]
		if backwards {
			a, b = b, a
		}
		from, to, errText := streamBounds(a, b)
		if errText != "" {
			c.fail(errText)
			return
		}
		most := int64(math.MaxInt64)
		for args := c.Args[2:]; len(args) > 0; args = args[2:] {
			if len(args) < 2 || !Is(args[0], "count") {
				c.fail(errSyntax)
				return
			}
			n, ok := ParseInt(args[1])
			if !ok {
				c.fail(errNotInteger)
				return
			}
			most = max(0, n)
		}
		s, ok := c.stream(true)
		if !ok {
			return
		}
		if most == 0 {
			c.tree(appendNullArray(nil))
			if !s.exists() {
				c.tree(appendArray(nil, 0))
			}
			return
		}
		var list []entry
		for x := range s.between(from, to, backwards) {
			if list = append(list, x); int64(len(list)) == most {
				break
			}
		}
		c.tree(appendEntries(nil, list))
	}
}

// streamBounds reads both ends of a range.
func streamBounds(a, b []byte) (from, to streamID, errText string) {
	if from, errText = streamBound(a, 0); errText == "" {
		to, errText = streamBound(b, math.MaxUint64)
	}
	return from, to, errText
}

// streamBound parses an end of a range: "-", "+", an ID whose sequence number is optional, or "(" and an exclusive ID.
func streamBound(arg []byte, seq uint64) (id streamID, errText string) {
	start := seq == 0
	switch {
	case string(arg) == "-":
		return streamID{}, ""
	case string(arg) == "+":
		return lastStreamID, ""
	case len(arg) == 0 || arg[0] != '(':
		id, ok := parseStreamID(arg, seq)
		if !ok {
			return id, errStreamID
		}
		return id, ""
	}
	id, ok := parseStreamID(arg[1:], seq)
	if !ok {
		return id, errStreamID
	}
	if start {
		if id, ok = id.next(); !ok {
			return id, "ERR invalid start ID for the interval"
		}
		return id, ""
	}
	if id, ok = id.previous(); !ok {
		return id, "ERR invalid end ID for the interval"
	}
	return id, ""
}
