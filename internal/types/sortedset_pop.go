package types

import "shoal/internal/causal"

// sortedSetPop is ZPOPMIN and ZPOPMAX key [count]. With a count, the RESP3 reply consists of pairs.
func sortedSetPop(greatest bool) func(*Call) {
	return func(c *Call) {
		count, pairs := int64(1), len(c.Args) > 0
		if len(c.Args) > 1 {
			c.fail(errSyntax)
			return
		}
		if pairs {
			var ok bool
			if count, ok = ParseInt(c.Args[0]); !ok || count < 0 {
				c.fail(errNotPositive)
				return
			}
		}
		list, ok := c.popScores(greatest, count)
		switch {
		case !ok:
		case pairs:
			c.Reply = members(list, true)
		default:
			b := appendArray(nil, 2*len(list))
			for i := range list {
				b = appendDouble(appendBulk(b, list[i].member), list[i].score)
			}
			c.tree(b)
		}
	}
}

// popScores removes and returns up to count members with the highest or lowest scores, the most extreme first. If the
// key has another type, it replies WRONGTYPE and ok is false.
func (c *Call) popScores(greatest bool, count int64) (list []ranked, ok bool) {
	e, ok := c.read(causal.KindSortedSet)
	if !ok {
		return nil, false
	}
	n := int(min(count, int64(e.len())))
	if greatest {
		list = e.byRank(e.len()-n, e.len(), true)
	} else {
		list = e.byRank(0, n, false)
	}
	for i := range list {
		e.drop(list[i].member)
	}
	switch {
	case len(list) == 0:
	case greatest:
		e.closeAfterRemoval(SortedSetEvents, "zpopmax")
	default:
		e.closeAfterRemoval(SortedSetEvents, "zpopmin")
	}
	return list, true
}

// sortedSetTake is ZMPOP numkeys key [key ...] MIN | MAX [COUNT count].
func sortedSetTake(s *Space, args [][]byte) Reply {
	t, errText := parseTake(args, "min", "max")
	if errText != "" {
		return failure(errText)
	}
	return s.firstOf(t.keys, t.fromSortedSet)
}

// fromSortedSet pops from one of the keys, and replies with the key and a list of pairs, even in RESP2.
func (t *take) fromSortedSet(c *Call) {
	list, ok := c.popScores(t.last, int64(t.count))
	if !ok || len(list) == 0 {
		return
	}
	b := appendArray(appendBulk(appendArray(nil, 2), c.Key), len(list))
	for i := range list {
		b = appendDouble(appendBulk(appendArray(b, 2), list[i].member), list[i].score)
	}
	c.Reply = Reply{Form: Tree, Value: b}
}
