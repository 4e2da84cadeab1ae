package main

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// unit is one heading of the page, and what stands below it.
type unit struct {
	name   string
	passed int      // tests that pass
	of     int      // tests that pass with a redis-server
	failed []string // tests that do not, by name
}

var (
	heading = regexp.MustCompile(`^## ((?:unit|integration)/\S+): (\d+) of (\d+)$`)
	failing = regexp.MustCompile("^- `(.+)`: \\S")
)

// readPage reads what the page says of each unit. Every test that does not pass has to have its reason.
func readPage(path string) (units []unit, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if m := heading.FindStringSubmatch(line); m != nil {
			u := unit{name: m[1]}
			u.passed, _ = strconv.Atoi(m[2]) // digits
			u.of, _ = strconv.Atoi(m[3])
			units = append(units, u)
		} else if m := failing.FindStringSubmatch(line); m != nil && len(units) > 0 {
			last := &units[len(units)-1]
			last.failed = append(last.failed, m[1])
		}
	}
	for _, u := range units {
		if u.of != u.passed+len(u.failed) {
			return nil, fmt.Errorf("%s: %s has %d tests of which %d pass, but %d are listed",
				path, u.name, u.of, u.passed, len(u.failed))
		}
	}
	return units, nil
}
