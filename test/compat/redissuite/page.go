package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// unit is what the page expects of one unit of the suite.
type unit struct {
	passed int      // tests that pass
	of     int      // tests that run
	failed []string // the names of those that fail; a name that several tests share is listed for each
}

const namesakes = "`([^`]+)`(?: \\((\\d+) tests\\))?"

var (
	heading = regexp.MustCompile(`^### ((?:unit|integration)/\S+): (\d+) of (\d+)(?:, \d+ skipped)?$`)
	// failing matches the tests that fail for one reason: - `a`, `b` (2 tests): the reason
	failing  = regexp.MustCompile("^- (" + namesakes + "(?:, " + namesakes + ")*): \\S")
	testName = regexp.MustCompile(namesakes)
)

// standaloneSection begins the page's last section, which has the units whose results differ under --standalone.
const standaloneSection = "\n## Standalone\n"

// readPage reads the expected results by unit name. Every test that fails must be listed with a reason.
func readPage(path string, standalone bool) (map[string]unit, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	usual, differences, _ := strings.Cut(string(text), standaloneSection)
	units := readUnits(usual)
	for name, u := range units {
		if u.of != u.passed+len(u.failed) {
			return nil, fmt.Errorf("%s: %s has %d tests of which %d pass, but %d failures are listed",
				path, name, u.of, u.passed, len(u.failed))
		}
	}
	if standalone {
		for name, u := range readUnits(differences) { // it lists only the additional failures
			u.failed = append(u.failed, units[name].failed...)
			units[name] = u
		}
	}
	return units, nil
}

func readUnits(text string) map[string]unit {
	units, current := map[string]unit{}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if m := heading.FindStringSubmatch(line); m != nil {
			var u unit
			u.passed, _ = strconv.Atoi(m[2]) // digits
			u.of, _ = strconv.Atoi(m[3])
			current, units[m[1]] = m[1], u
		} else if m := failing.FindStringSubmatch(line); m != nil && current != "" {
			u := units[current]
			u.failed = append(u.failed, testNames(m[1])...)
			units[current] = u
		}
	}
	return units
}

func testNames(list string) (names []string) {
	for _, m := range testName.FindAllStringSubmatch(list, -1) {
		count, _ := strconv.Atoi(m[2]) // digits, or empty for one test
		names = append(names, slices.Repeat([]string{m[1]}, max(count, 1))...)
	}
	return names
}
