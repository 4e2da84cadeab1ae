package types

import (
	"math"
	"math/big"

	"shoal/internal/causal"
	"shoal/internal/tally"
)

// zaddOptions holds the options of ZADD and related commands.
type zaddOptions struct {
	condition // nx: only new members; xx: only existing ones; gt, lt: only greater or only smaller scores
	ch        bool
	incr      bool
}

// sortedSetAdd is ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...].
func sortedSetAdd(c *Call) {
	var how zaddOptions
	args := c.Args
	for len(args) > 0 && how.take(args[0]) {
		args = args[1:]
	}
	c.addScores(how, args)
}

// take reads an option and reports whether the argument is one.
func (a *zaddOptions) take(arg []byte) bool {
	switch {
	case Is(arg, "nx"):
		a.nx = true
	case Is(arg, "xx"):
		a.xx = true
	case Is(arg, "gt"):
		a.gt = true
	case Is(arg, "lt"):
		a.lt = true
	case Is(arg, "ch"):
		a.ch = true
	case Is(arg, "incr"):
		a.incr = true
	default:
		return false
	}
	return true
}

func sortedSetIncrement(c *Call) {
	if new(zaddOptions).take(c.Args[0]) { // Redis would parse it as an option
		c.fail(errSyntax)
		return
	}
	c.addScores(zaddOptions{incr: true}, c.Args)
}

// addScores adds members, given as pairs of score and member. Without a condition or INCR, it does not set ReadsState.
func (c *Call) addScores(how zaddOptions, pairs [][]byte) {
	switch {
	case len(pairs) == 0 || len(pairs)%2 != 0:
		c.fail(errSyntax)
		return
	case how.nx && how.xx:
		c.fail(errXXvsNX)
		return
	case how.nx && (how.gt || how.lt) || how.gt && how.lt:
		c.fail(errGTvsLTvsNX)
		return
	case how.incr && len(pairs) > 2:
		c.fail(errOneIncrement)
		return
	}
	scores := make([]float64, len(pairs)/2)
	for i := range scores {
		score, ok := parseDouble(pairs[2*i])
		if !ok {
			c.fail(errNotFloat)
			return
		}
		scores[i] = score
	}
	c.ReadsState = how.incr || how.condition != condition{}
	e, ok := c.open(causal.KindSortedSet)
	if !ok {
		return
	}
	added, changed := int64(0), int64(0)
	for i, score := range scores {
		member := pairs[2*i+1]
		have, there := e.get(member)
		next, ok := how.next(scoreOf(have), there, score)
		if math.IsNaN(next) {
			c.fail(errNotScore)
			return
		}
		if how.incr && ok {
			c.double(next)
		}
		switch {
		case !ok || there && next == scoreOf(have) && c.ReadsState:
			continue
		case !there:
			added++
		case next != scoreOf(have):
			changed++
		}
		if how.incr && math.Abs(next) < exactScore && math.Abs(score) < exactScore {
			e.putSum(member, encodeScore(next), tally.OfFloat(big.NewFloat(score)))
		} else {
			e.put(member, encodeScore(next))
		}
	}
	if added+changed > 0 {
		e.close()
		c.Renews = !c.ReadsState
		c.event(SortedSetEvents, how.event())
	} else {
		c.ReadsState = true // one owner's row cannot prove that there is nothing to write
	}
	if how.ch {
		added += changed
	}
	if !how.incr {
		c.int(added)
	}
}

// exactScore is the magnitude up to which concurrent ZINCRBY increments are summed. Larger numbers are unlikely to be
// counters.
const exactScore = 1 << 53

func (a *zaddOptions) event() string {
	if a.incr {
		return "zincr"
	}
	return "zadd"
}

// next returns a member's new score, and whether to set it. have is its current score, if there is set.
func (a *zaddOptions) next(have float64, there bool, score float64) (next float64, ok bool) {
	if !there {
		return score, !a.xx
	}
	if a.incr && !a.nx {
		score += have
	}
	return score, !a.nx && !(a.gt && score <= have) && !(a.lt && score >= have)
}

func (c *Call) double(x float64) { c.tree(appendDouble(nil, x)) }

func sortedSetScore(c *Call) {
	if e, ok := c.read(causal.KindSortedSet); ok {
		if value, ok := e.get(c.Args[0]); ok {
			c.double(scoreOf(value))
		}
	}
}

func sortedSetScores(c *Call) {
	e, ok := c.read(causal.KindSortedSet)
	if !ok {
		return
	}
	b := appendArray(nil, len(c.Args))
	for _, member := range c.Args {
		if value, ok := e.get(member); ok {
			b = appendDouble(b, scoreOf(value))
		} else {
			b = appendNull(b)
		}
	}
	c.tree(b)
}

func sortedSetLen(c *Call) { c.countElements(causal.KindSortedSet) }

// sortedSetRank is ZRANK and, counted from the greatest, ZREVRANK.
func sortedSetRank(down bool) func(*Call) {
	return func(c *Call) {
		withScore := len(c.Args) > 1
		switch {
		case len(c.Args) > 2:
			c.failArity()
			return
		case withScore && !Is(c.Args[1], "withscore"):
			c.fail(errSyntax)
			return
		}
		e, ok := c.read(causal.KindSortedSet)
		if !ok {
			return
		}
		value, ok := e.get(c.Args[0])
		if !ok {
			if withScore {
				c.tree(appendNullArray(nil))
			}
			return
		}
		rank := e.rankOf(ranked{c.Args[0], scoreOf(value)})
		if down {
			rank = e.len() - 1 - rank
		}
		c.int(int64(rank))
		if withScore {
			c.tree(appendScore(appendInt(appendArray(nil, 2), int64(rank)), value))
		}
	}
}

func sortedSetRemove(c *Call) { c.dropElements(causal.KindSortedSet, SortedSetEvents, "zrem") }

func sortedSetRandom(c *Call) { c.random(causal.KindSortedSet, "withscores", appendScore) }

func appendScore(b, value []byte) []byte { return appendDouble(b, scoreOf(value)) }

func sortedSetScan(c *Call) {
	c.scan(causal.KindSortedSet, func(b, value []byte) []byte {
		return appendBulk(b, AppendFloat(nil, scoreOf(value)))
	})
}
