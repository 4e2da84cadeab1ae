package types

// listMove is LMOVE source destination LEFT|RIGHT LEFT|RIGHT.
func listMove(s *Space, args [][]byte) Reply {
	from, okFrom := sideOf(args[2])
	to, okTo := sideOf(args[3])
	if !okFrom || !okTo {
		return failure(errSyntax)
	}
	return s.moveItem(args[0], args[1], from, to)
}

// listRotate is RPOPLPUSH source destination.
func listRotate(s *Space, args [][]byte) Reply { return s.moveItem(args[0], args[1], right, left) }

// moveItem moves an item from an end of one list to an end of another, which may be the same list, and returns its
// value.
func (s *Space) moveItem(source, destination []byte, from, to side) Reply {
	if !s.Has(source, destination) {
		return failure(s.lack())
	}
	r := s.On(source, func(c *Call) {
		if l, ok := c.list(true); ok && l.len() > 0 {
			c.bulk(l.end(from).value)
		}
	})
	if r.Form != Bulk {
		return r
	}
	if string(source) == string(destination) {
		return s.On(source, func(c *Call) {
			l, _ := c.list(true)
			x := l.end(from)
			l.drop(x.name)
			l.push(to, x.value)
			c.event(ListEvents, popEvent(from))
			c.bulk(x.value)
		})
	}
	if refusal := s.On(destination, func(c *Call) { c.list(true) }); refusal.Form == Error {
		return refusal
	}
	s.On(destination, func(c *Call) {
		l, _ := c.list(true)
		l.push(to, r.Value)
	})
	s.On(source, func(c *Call) {
		l, _ := c.list(true)
		l.pop(from, 1)
	})
	return r
}

// listTake is LMPOP numkeys key [key ...] LEFT|RIGHT [COUNT n].
func listTake(s *Space, args [][]byte) Reply {
	t, errText := parseTake(args, "left", "right")
	if errText != "" {
		return failure(errText)
	}
	return s.firstOf(t.keys, t.fromList)
}

// fromList pops from one of the keys, and replies with the key and a list of items.
func (t *take) fromList(c *Call) {
	from := left
	if t.last {
		from = right
	}
	if l, ok := c.list(true); ok && l.len() > 0 {
		items := l.pop(from, t.count)
		b := appendArray(appendBulk(appendArray(nil, 2), c.Key), len(items))
		for _, x := range items {
			b = appendBulk(b, x.value)
		}
		c.Reply = Reply{Form: Raw, Value: b}
	}
}
