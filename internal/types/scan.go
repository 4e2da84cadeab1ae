package types

import (
	"math/bits"
	"slices"
	"strconv"

	"shoal/internal/causal"
)

// HSCAN, SSCAN and ZSCAN iterate over a collection in the order of a hash of the names (causal.PositionOf). A cursor is
// a position in that order, which is fixed and the same on every node. An element that exists throughout a scan is
// therefore returned, despite other writes or a failover. Scans keep no state on the server.

const defaultScanCount = 10 // approximate number of elements that a call without COUNT returns

var argsScan = []Argument{argKey, integer("cursor"),
	{Name: "pattern", Kind: "pattern", Token: "MATCH", Flags: []string{"optional"}},
	{Name: "count", Kind: "integer", Token: "COUNT", Flags: []string{"optional"}}}

var argsHashScan = append(slices.Clip(argsScan), optional(Token("novalues", "NOVALUES")))

// NOSCORES is Valkey's. It needs no Command.Variant, because an earlier release refuses it.
var argsSortedSetScan = append(slices.Clip(argsScan), optional(Token("noscores", "NOSCORES")))

const errNoValues = "ERR NOVALUES option can only be used in HSCAN"

// scan implements key cursor [MATCH pattern] [COUNT count] [NOVALUES | NOSCORES]. show, if not nil, appends the value
// after a name. As in Redis, a small collection is returned in one call.
func (c *Call) scan(k causal.Kind, show func(b, value []byte) []byte) {
	from, ok := ParseCursor(c.Args[0])
	if !ok {
		c.fail(ErrCursor)
		return
	}
	e, ok := c.read(k)
	if !ok {
		return
	}
	if e.len() == 0 {
		c.tree(appendArray(appendBulk(appendArray(nil, 2), "0"), 0))
		return
	}
	o, errText := parseScanOptions(c.Args[1:], k)
	if errText != "" {
		c.fail(errText)
		return
	}
	to := causal.PositionEnd
	if e.big.expired > maxListpackFields || !e.compact(&DefaultSettings) {
		to = scanEnd(from, o.count, e.len()+e.big.expired)
	} else {
		from = 0
	}
	var found []byte
	n := 0
	for name, value := range e.between(from, to) {
		if o.pattern != nil && !Match(o.pattern, name) {
			continue
		}
		found = appendBulk(found, name)
		n++
		if show != nil && !o.noValues {
			found = show(found, value)
			n++
		}
	}
	b := appendBulk(appendArray(nil, 2), strconv.FormatUint(to%causal.PositionEnd, 10))
	c.tree(append(appendArray(b, n), found...))
}

// between yields the elements whose positions are in [from, to).
func (e *elements) between(from, to uint64) func(yield func(name, value []byte) bool) {
	return func(yield func(name, value []byte) bool) {
		if from == 0 && to == causal.PositionEnd {
			e.listed(yield)
			return
		}
		if e.large {
			if e.big.expired > 0 {
				unexpired(&e.big, e.big.Between(from, to))(yield)
				return
			}
			e.big.Between(from, to)(yield)
			return
		}
		for name, value := range e.all {
			if at := causal.PositionOf(name); at >= from && at < to && !yield(name, value) {
				return
			}
		}
	}
}

// scanEnd returns the end of a range that starts at from and is expected to hold count of the n elements.
func scanEnd(from uint64, count int64, n int) uint64 {
	if count >= int64(n) || from >= causal.PositionEnd {
		return causal.PositionEnd
	}
	hi, lo := bits.Mul64(causal.PositionEnd, uint64(count))
	step, _ := bits.Div64(hi, lo, uint64(n))
	return min(causal.PositionEnd, (from+step)/CursorStep*CursorStep+CursorStep)
}

// scanOptions holds the options of HSCAN, SSCAN and ZSCAN.
type scanOptions struct {
	pattern  []byte // nil: any name
	count    int64
	noValues bool
}

func parseScanOptions(args [][]byte, k causal.Kind) (o scanOptions, errText string) {
	o.count = defaultScanCount
	for len(args) > 0 {
		taken := 2
		switch {
		case Is(args[0], "novalues"):
			if k != causal.KindHash {
				return o, errNoValues
			}
			o.noValues, taken = true, 1
		case k == causal.KindSortedSet && Is(args[0], "noscores"):
			o.noValues, taken = true, 1
		case len(args) > 1 && Is(args[0], "match"):
			o.pattern = args[1]
		case len(args) > 1 && Is(args[0], "count"):
			var ok bool
			if o.count, ok = ParseInt(args[1]); !ok {
				return o, errNotInteger
			}
			if o.count < 1 {
				return o, errSyntax
			}
		default:
			return o, errSyntax
		}
		args = args[taken:]
	}
	return o, ""
}
