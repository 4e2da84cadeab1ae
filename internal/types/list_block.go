package types

// listBlockPop is one attempt of BLPOP or BRPOP key [key ...] timeout. It replies with the key and an item.
func listBlockPop(from side) func(s *Space, args [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		if _, errText := parseTimeout(args[len(args)-1]); errText != "" {
			return failure(errText)
		}
		return s.firstOf(args[:len(args)-1], func(c *Call) {
			if l, ok := c.list(true); ok && l.len() > 0 {
				b := appendBulk(appendArray(nil, 2), c.Key)
				c.Reply = Reply{Form: Raw, Value: appendBulk(b, l.pop(from, 1)[0].value)}
			}
		})
	}
}

// listBlockTake is BLMPOP timeout numkeys key [key ...] LEFT|RIGHT [COUNT n].
func listBlockTake(s *Space, args [][]byte) Reply {
	t, errText := parseTake(args[1:], "left", "right")
	if errText == "" {
		_, errText = parseTimeout(args[0])
	}
	if errText != "" {
		return failure(errText)
	}
	return s.firstOf(t.keys, t.fromList)
}

// listBlockMove is BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout, and BRPOPLPUSH without the sides.
func listBlockMove(s *Space, args [][]byte) Reply {
	from, to, okFrom, okTo := right, left, true, true
	if len(args) == 5 {
		from, okFrom = sideOf(args[2])
		to, okTo = sideOf(args[3])
	}
	if !okFrom || !okTo {
		return failure(errSyntax)
	}
	if _, errText := parseTimeout(args[len(args)-1]); errText != "" {
		return failure(errText)
	}
	return s.moveItem(args[0], args[1], from, to)
}
