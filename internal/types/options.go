package types

import (
	"math"
	"slices"
)

// unit is the unit of a time argument, in ms.
type unit int64

const (
	seconds unit = 1000
	millis  unit = 1
)

// options holds the options of SET and similar commands.
type options struct {
	words      []string // the given options, except the times
	when       []byte   // the argument of EX, PX, EXAT or PXAT
	unit       unit     // the unit of when; 0: no time was given
	absolute   bool
	comparison comparison // of SET with IFEQ or a similar option
}

func (o *options) has(word string) bool { return slices.Contains(o.words, word) }

// timeOption is an option that takes a time.
type timeOption struct {
	word     string
	unit     unit
	absolute bool
}

var times = []timeOption{
	{"ex", seconds, false},
	{"px", millis, false},
	{"exat", seconds, true},
	{"pxat", millis, true},
}

// options parses the options after the value; words lists those that the command has, besides the times. As in Redis,
// an option may be repeated and the last one wins, and mutually exclusive options are a syntax error.
func (c *Call) options(args [][]byte, words ...string) (o options, ok bool) {
	kind, condition := "", "" // the expiry option and the condition chosen so far
	for i := 0; i < len(args); i++ {
		if word := wordOf(args[i], words); word != "" {
			switch {
			case word == "nx" || word == "xx" || slices.Contains(comparisons, word):
				if condition != "" && condition != word {
					return c.badSyntax()
				}
				condition = word
				if word == "nx" || word == "xx" {
					break
				}
				i++
				if i == len(args) {
					return c.badSyntax()
				}
				o.comparison = comparison{word, args[i]}
			case word == "keepttl" || word == "persist":
				if kind != "" && kind != word {
					return c.badSyntax()
				}
				kind = word
			}
			o.words = append(o.words, word)
			continue
		}
		j := slices.IndexFunc(times, func(t timeOption) bool { return Is(args[i], t.word) })
		if j < 0 || i+1 == len(args) || kind != "" && kind != times[j].word {
			return c.badSyntax()
		}
		i++
		kind, o.when, o.unit, o.absolute = times[j].word, args[i], times[j].unit, times[j].absolute
	}
	return o, true
}

func (c *Call) badSyntax() (options, bool) {
	c.fail(errSyntax)
	return options{}, false
}

func wordOf(arg []byte, words []string) string {
	for _, word := range words {
		if Is(arg, word) {
			return word
		}
	}
	return ""
}

// expiry returns the unix time in ms that the options specify, or 0 for none. It rejects a time that is not positive,
// but accepts one in the past.
func (c *Call) expiry(o *options) (at int64, ok bool) {
	if o.unit == 0 {
		return 0, true
	}
	n, ok := ParseInt(o.when)
	if !ok {
		c.fail(errNotInteger)
		return 0, false
	}
	if n > 0 {
		if at, ok = c.moment(n, o.unit, o.absolute); ok {
			return at, true
		}
	}
	c.failExpiry()
	return 0, false
}

// moment converts a client's time argument to unix ms. ok is false on overflow.
func (c *Call) moment(n int64, u unit, absolute bool) (at int64, ok bool) {
	if n > math.MaxInt64/int64(u) || n < math.MinInt64/int64(u) {
		return 0, false
	}
	at = n * int64(u)
	if absolute {
		return at, true
	}
	if at > math.MaxInt64-c.Wall() {
		return 0, false
	}
	return at + c.Wall(), true
}
