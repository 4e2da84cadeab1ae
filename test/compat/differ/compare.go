package main

import (
	"regexp"
	"strconv"

	"shoal/test/compat/server"
)

// lag is how far apart two servers may be with a time to live, in its unit: milliseconds, when it is large, or seconds.
func lag(n int) int {
	if n > 50000 {
		return 3000
	}
	return 3
}

// same compares what both servers answered to a call.
func same(compare string, theirs, ours server.Reply) bool {
	switch compare {
	case unsorted:
		theirs, ours = theirs.Sorted(1), ours.Sorted(1)
	case pairs:
		theirs, ours = theirs.Sorted(2), ours.Sorted(2)
	case cursor, cursors:
		n := 1
		if compare == cursors {
			n = 2
		}
		for _, r := range []*server.Reply{&theirs, &ours} {
			if len(r.Items) == 2 {
				r.Items = []server.Reply{r.Items[0], r.Items[1].Sorted(n)}
			}
		}
	case near:
		a, err := strconv.Atoi(theirs.Text)
		b, err2 := strconv.Atoi(ours.Text)
		if err == nil && err2 == nil && a > 0 && b > 0 {
			return theirs.Kind == ours.Kind && max(a, b)-min(a, b) <= lag(a)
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
	why                   string
	last                  bool // nothing can be compared afterwards
	seen                  int
}

func (d *difference) ends() *difference {
	d.last = true
	return d
}

// of says which keys it is about: what their names begin with.
func (d *difference) of(key string) *difference {
	d.key = regexp.MustCompile("^" + key)
	return d
}

func (d *difference) explains(name, key, theirs, ours string) bool {
	return (d.key == nil || d.key.MatchString(key)) && d.command.MatchString(name) && d.theirs.MatchString(theirs) &&
		d.ours.MatchString(ours)
}

func meant(command, theirs, ours, why string) *difference {
	whole := func(s string) *regexp.Regexp { return regexp.MustCompile("^(?s:" + s + ")$") }
	return &difference{command: whole(command), theirs: whole(theirs), ours: whole(ours), why: why}
}
