package types

import (
	"shoal/internal/causal"
)

// selection describes the members that ZRANGE and related commands select.
type selection struct {
	by   rangeKind
	down bool // the greatest first

	start, stop   int64 // by rank; negative: from the end
	scores        scoreRange
	names         lexRange
	offset, limit int64 // among the members in range; a negative limit: all
	withScores    bool
}

type rangeKind uint8

const (
	byAny rangeKind = iota // determined by the options
	byRank
	byScore
	byName
)

var anyRange = selection{by: byAny}

// sortedSetRange is ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]. The older commands
// have their kind of range and order in their names.
func sortedSetRange(s selection) func(*Call) {
	return func(c *Call) {
		s := s
		if errText := s.parse(c.Args, false); errText != "" {
			c.fail(errText)
			return
		}
		e, ok := c.read(causal.KindSortedSet)
		if !ok {
			return
		}
		if from, to, ok := s.ranks(e); ok {
			c.listing(Listing{of: e.big.Elements, names: true, values: s.withScores, from: from, to: to, down: s.down})
			return
		}
		c.Reply = members(s.of(e), s.withScores)
	}
}

// members returns the reply that lists members, optionally paired with their scores.
func members(list []ranked, withScores bool) Reply {
	size := 0
	for i := range list {
		size += len(list[i].member) + 32
	}
	b := make([]byte, 0, size+8)
	if withScores {
		b = appendPairs(b, len(list))
	} else {
		b = appendArray(b, len(list))
	}
	for i := range list {
		b = appendBulk(b, list[i].member)
		if withScores {
			b = appendDouble(b, list[i].score)
		}
	}
	return Reply{Form: Tree, Value: b}
}

// sortedSetRangeStore is ZRANGESTORE target source start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count].
func sortedSetRangeStore(s *Space, args [][]byte) Reply {
	var x selection
	if errText := x.parse(args[2:], true); errText != "" {
		return Reply{Form: Error, Err: errText}
	}
	if !s.Has(args[:2]...) {
		return Reply{Form: Error, Err: s.lack()}
	}
	var list []ranked
	r := s.On(args[1], func(c *Call) {
		if e, ok := c.read(causal.KindSortedSet); ok {
			list = x.of(e)
		}
	})
	if r.Form == Error {
		return r
	}
	return s.On(args[0], func(c *Call) { c.storeScores(list, "zrangestore") })
}

// parse reads the range and the options after it. With store, scores are implied and WITHSCORES is not allowed.
func (s *selection) parse(args [][]byte, store bool) (errText string) {
	s.limit = -1
	fixed := s.by != byAny
	for i := 2; i < len(args); i++ {
		switch arg := args[i]; {
		case !store && Is(arg, "withscores"):
			s.withScores = true
		case Is(arg, "limit") && i+2 < len(args):
			var ok1, ok2 bool
			s.offset, ok1 = ParseInt(args[i+1])
			s.limit, ok2 = ParseInt(args[i+2])
			if !ok1 || !ok2 {
				return errNotInteger
			}
			i += 2
		case !fixed && !s.down && Is(arg, "rev"):
			s.down = true
		case s.by == byAny && Is(arg, "bylex"):
			s.by = byName
		case s.by == byAny && Is(arg, "byscore"):
			s.by = byScore
		default:
			return errSyntax
		}
	}
	if s.by == byAny {
		s.by = byRank
	}
	switch {
	case s.limit != -1 && s.by == byRank:
		return errLimitRank
	case s.withScores && s.by == byName:
		return errScoresByName
	}
	return s.parseEnds(args[0], args[1])
}

// parseEnds parses the two ends of the range. In a descending range the greater end comes first, except for ranks.
func (s *selection) parseEnds(from, to []byte) (errText string) {
	if s.down && s.by != byRank {
		from, to = to, from
	}
	var ok, ok2 bool
	switch s.by {
	case byScore:
		if s.scores, ok = parseScoreRange(from, to); !ok {
			return errNotRange
		}
	case byName:
		if s.names, ok = parseLexRange(from, to); !ok {
			return errNotLexRange
		}
	default:
		s.start, ok = ParseInt(from)
		if s.stop, ok2 = ParseInt(to); !ok || !ok2 {
			return errNotInteger
		}
	}
	return ""
}

// of returns the selected members in order.
func (s *selection) of(e *elements) []ranked {
	if from, to, ok := s.ranks(e); ok {
		return e.byRank(from, to, s.down)
	}
	from, to := s.limits(e.len())
	return window(e.ranked(s.fits()), from, to, s.down)
}

// limits returns the half-open window to select among the members in range, given the size of the set.
func (s *selection) limits(members int) (from, to int) {
	n := int64(members)
	first, end := s.offset, n
	switch {
	case s.by == byRank:
		first, end = places(s.start, s.stop, n)
	case s.offset < 0:
		return 0, 0
	case s.limit >= 0 && s.limit <= n:
		end = min(min(first, n)+s.limit, n)
	}
	if first >= end {
		return 0, 0
	}
	return int(first), int(end)
}

// ranks returns the ranks of the selected members. ok is as for span.
func (s *selection) ranks(e *elements) (from, to int, ok bool) {
	low, high, ok := s.span(e)
	from, to = s.limits(e.len())
	from, to = min(from, high-low), min(to, high-low)
	if s.down {
		return high - to, high - from, ok
	}
	return low + from, low + to, ok
}

// span returns the ranks [low, high) of the members in range. ok is false if finding them requires a full scan.
func (s *selection) span(e *elements) (low, high int, ok bool) {
	if !e.large {
		return 0, 0, false
	}
	switch s.by {
	case byScore:
		low = e.big.Rank(func(_ []byte, score float64) bool { return s.scores.min.before(score) })
		high = e.big.Rank(func(_ []byte, score float64) bool { return !s.scores.max.behind(score) })
	case byName: // Redis defines this only for members with equal scores
		if first, last := e.byRank(0, 1, false), e.byRank(e.len()-1, e.len(), false); first[0].score != last[0].score {
			return 0, 0, false
		}
		low = e.big.Rank(func(member []byte, _ float64) bool { return s.names.min.before(member) })
		high = e.big.Rank(func(member []byte, _ float64) bool { return !s.names.max.behind(member) })
	default:
		high = e.len()
	}
	return low, max(low, high), true
}

// places converts an inclusive range of ranks, where negative ones count from the end, to [from, to).
func places(start, stop, n int64) (from, to int64) {
	if start < 0 {
		start = max(0, n+start)
	}
	if stop < 0 {
		stop += n
	}
	return start, min(stop, n-1) + 1
}

// fits returns a filter for the members within the range, or nil if all are.
func (s *selection) fits() func(member []byte, score float64) bool {
	switch s.by {
	case byScore:
		return func(_ []byte, score float64) bool { return s.scores.has(score) }
	case byName:
		return func(member []byte, _ float64) bool { return s.names.has(member) }
	}
	return nil
}

// sortedSetCount is ZCOUNT and ZLEXCOUNT.
func sortedSetCount(by rangeKind) func(*Call) {
	return func(c *Call) {
		s := selection{by: by}
		if errText := s.parseEnds(c.Args[0], c.Args[1]); errText != "" {
			c.fail(errText)
			return
		}
		e, ok := c.read(causal.KindSortedSet)
		if !ok {
			return
		}
		if low, high, ok := s.span(e); ok {
			c.int(int64(high - low))
			return
		}
		n, fits := int64(0), s.fits()
		for member, value := range e.all {
			if fits(member, scoreOf(value)) {
				n++
			}
		}
		c.int(n)
	}
}

// sortedSetRemoveRange is ZREMRANGEBYRANK, ZREMRANGEBYSCORE and ZREMRANGEBYLEX.
func sortedSetRemoveRange(by rangeKind, event string) func(*Call) {
	return func(c *Call) {
		s := selection{by: by, limit: -1}
		if errText := s.parseEnds(c.Args[0], c.Args[1]); errText != "" {
			c.fail(errText)
			return
		}
		e, ok := c.read(causal.KindSortedSet)
		if !ok {
			return
		}
		gone := s.of(e)
		for i := range gone {
			e.drop(gone[i].member)
		}
		if len(gone) > 0 {
			e.closeAfterRemoval(SortedSetEvents, event)
		}
		c.int(int64(len(gone)))
	}
}
