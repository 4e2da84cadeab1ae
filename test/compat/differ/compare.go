package main

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"shoal/test/resptest"
)

// lag is how far apart two servers may be with a time to live, in its unit: milliseconds, when it is large, or seconds.
func lag(compare string, n int) int {
	if compare == distant {
		return 60000
	}
	if n > 50000 {
		return 3000
	}
	return 3
}

// age matches a consumer's idle or inactive time, unless that is -1.
var age = regexp.MustCompile(`("idle"|"inactive")\W+?:\d+`)

// position matches the fields of XINFO STREAM and XINFO GROUPS that decide the replies of other commands.
var position = regexp.MustCompile(`"(name|last-generated-id|last-delivered-id)" \$"[^"]*"`)

// ordered sorts the parts of a reply whose order is not specified.
func ordered(compare string, r resptest.Reply) resptest.Reply {
	switch {
	case compare == unsorted:
		return r.Sorted(1)
	case compare == pairs:
		return r.Sorted(2)
	case compare == cursor && len(r.Items) == 2:
		r.Items = []resptest.Reply{r.Items[0], r.Items[1].Sorted(1)}
	case compare == cursors && len(r.Items) == 2:
		r.Items = []resptest.Reply{r.Items[0], r.Items[1].Sorted(2)}
	}
	return r
}

// same compares what both servers answered to a call.
func same(compare string, theirs, ours resptest.Reply) bool {
	theirs, ours = ordered(compare, theirs), ordered(compare, ours)
	switch compare {
	case aged:
		return age.ReplaceAllString(theirs.String(), "$1") == age.ReplaceAllString(ours.String(), "$1")
	case placed:
		return slices.Equal(position.FindAllString(theirs.String(), -1), position.FindAllString(ours.String(), -1))
	case near, distant:
		if len(theirs.Items) > 0 {
			return slices.EqualFunc(theirs.Items, ours.Items, func(a, b resptest.Reply) bool {
				return same(compare, a, b)
			})
		}
		a, err := strconv.Atoi(theirs.Text)
		b, err2 := strconv.Atoi(ours.Text)
		if err == nil && err2 == nil && a > 0 && b > 0 {
			return theirs.Kind == ours.Kind && max(a, b)-min(a, b) <= lag(compare, a)
		}
	case size:
		if theirs.Kind != '-' {
			return theirs.Kind == ours.Kind && theirs.Null == ours.Null && len(theirs.Items) == len(ours.Items)
		}
	}
	return theirs.String() == ours.String()
}

// difference is one that is meant: of a command's replies, each in the form in which it is printed.
type difference struct {
	command, theirs, ours *regexp.Regexp
	key                   *regexp.Regexp // nil: any
	call                  *regexp.Regexp // nil: any
	why                   string
	references            references                // those that differ in this way
	equal                 func(reply string) string // if set, the replies must be equal after it
	last                  bool                      // nothing can be compared afterwards
	seen                  atomic.Int64
}

func (d *difference) ends() *difference {
	d.last = true
	return d
}

// with limits a difference to the calls that match, as they are printed.
func (d *difference) with(call string) *difference {
	d.call = regexp.MustCompile("^(?s:" + call + ")$")
	return d
}

// from limits a difference to some references.
func (d *difference) from(r references) *difference {
	d.references = r
	return d
}

// only limits a difference to replies that are equal once normalized.
func (d *difference) only(normalize func(reply string) string) *difference {
	d.equal = normalize
	return d
}

var longDecimal = regexp.MustCompile(`[\d.]{16,}(e[-+]\d+)?`)

// rounded rounds the long numbers in a reply to 15 digits.
func rounded(reply string) string {
	return longDecimal.ReplaceAllStringFunc(reply, func(number string) string {
		x, _ := strconv.ParseFloat(number, 64)
		return strconv.FormatFloat(x, 'g', 15, 64)
	})
}

var negativeZero = regexp.MustCompile(`([",])-0(["\] ]|$)`)

// unsignedZeros is rounded, and also turns each score of -0 into 0.
func unsignedZeros(reply string) string {
	return negativeZero.ReplaceAllString(rounded(reply), "${1}0$2")
}

// errorCode returns the first word of an error.
func errorCode(reply string) string {
	code, _, _ := strings.Cut(reply, " ")
	return code
}

// of says which keys it is about: what their names begin with.
func (d *difference) of(key string) *difference {
	d.key = regexp.MustCompile("^" + key)
	return d
}

func (d *difference) explains(c call, theirs, ours string) bool {
	return d.command.MatchString(c.name()) && d.theirs.MatchString(theirs) && d.ours.MatchString(ours) &&
		(d.key == nil || d.key.MatchString(c.key())) && (d.call == nil || d.call.MatchString(c.String())) &&
		(d.equal == nil || d.equal(theirs) == d.equal(ours))
}

func meant(command, theirs, ours, why string) *difference {
	whole := func(s string) *regexp.Regexp { return regexp.MustCompile("^(?s:" + s + ")$") }
	return &difference{command: whole(command), theirs: whole(theirs), ours: whole(ours), why: why,
		references: anyReference}
}
