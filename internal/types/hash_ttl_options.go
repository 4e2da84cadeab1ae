package types

import (
	"math"
	"slices"
	"strings"
)

// fieldOptions holds the options of HGETEX and HSETEX.
type fieldOptions struct {
	options
	at     int64    // the deadline; 0: no time was given
	fields [][]byte // for HSETEX, each is followed by its value
}

// parseFieldOptions parses options and a list of fields, which may come in any order, with the errors of Redis 8. Each
// field takes width arguments. timeless is the option that excludes a time, and conditions are the other options.
func parseFieldOptions(c *Call, width int, timeless string, conditions ...string) (o fieldOptions, ok bool) {
	for args := c.Args; len(args) > 0; {
		used, errText := 1, ""
		time := slices.IndexFunc(times, func(t timeOption) bool { return Is(args[0], t.word) })
		switch condition := wordOf(args[0], conditions); {
		case Is(args[0], "fields"):
			errText = o.takeFields(args[1:], width)
			used = 2 + len(o.fields)
		case condition != "":
			errText = o.addCondition(condition)
		case time < 0 && !Is(args[0], timeless):
			errText = "ERR unknown argument: " + quotable(args[0])
		case o.at != 0 || o.has(timeless):
			errText = "ERR Only one of EX, PX, EXAT, PXAT or " + strings.ToUpper(timeless) +
				" arguments can be specified"
		case time < 0:
			o.words = append(o.words, timeless)
		case len(args) == 1:
			errText = "ERR missing expire time"
		default:
			if o.at, ok = fieldDeadline(c, args[1], times[time].unit, times[time].absolute); !ok {
				return o, false
			}
			used = 2
		}
		if errText != "" {
			c.fail(errText)
			return o, false
		}
		args = args[used:]
	}
	if o.fields == nil {
		c.fail("ERR missing FIELDS argument")
	}
	return o, o.fields != nil
}

// takeFields takes the count and the fields from the arguments after FIELDS.
func (o *fieldOptions) takeFields(args [][]byte, width int) (errText string) {
	if o.fields != nil {
		return "ERR FIELDS keyword specified multiple times"
	}
	if len(args) == 0 {
		return "ERR FIELDS requires at least numfields and one field argument"
	}
	n, ok := ParseInt(args[0])
	switch {
	case !ok || n < 1 || n > math.MaxInt32:
		return "ERR invalid number of fields"
	case n*int64(width) >= int64(len(args)):
		return "ERR wrong number of arguments"
	}
	o.fields = args[1:][:n*int64(width)]
	return ""
}

// addCondition adds FNX or FXX, which concern the fields, or Valkey's NX or XX, which concern the key.
func (o *fieldOptions) addCondition(word string) (errText string) {
	switch ofFields := word[0] == 'f'; {
	case ofFields && (o.has("fnx") || o.has("fxx")):
		return "ERR Only one of FXX or FNX arguments can be specified"
	case !ofFields && (o.has("nx") || o.has("xx")):
		return errSyntax
	}
	o.words = append(o.words, word)
	return ""
}
