//go:build linux

package main

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// block matches the generated part of a Markdown page. The opening comment holds a regular expression that selects
// the measurements, in the same way as -only.
var block = regexp.MustCompile(`(?s)(<!-- begin bench: ([^\n]*) -->\n).*?(<!-- end bench -->)`)

// checkPage returns an error unless the page has a block that updatePage can fill.
func checkPage(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	blocks := block.FindAllSubmatch(text, -1)
	if len(blocks) == 0 {
		return fmt.Errorf("%s has no lines <!-- begin bench: EXPRESSION --> and <!-- end bench -->", path)
	}
	for _, m := range blocks {
		if _, err := regexp.Compile(string(m[2])); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// updatePage replaces each block of a page with a summary of the results. If a block selects no measurement, the page
// is left unchanged.
func (r *results) updatePage(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	page := string(text)
	for _, m := range block.FindAllStringSubmatch(page, -1) {
		only, err := regexp.Compile(m[2])
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		summary := r.summary(only)
		if summary == "" {
			return fmt.Errorf("%s: suite %s measured nothing that matches %q", path, r.Suite, only)
		}
		page = strings.Replace(page, m[0], m[1]+summary+m[3], 1)
	}
	return os.WriteFile(path, []byte(page), 0o644)
}

// summary is a table with one line for each selected measurement of shoal beside that of redis-server, followed by
// the commit and the hardware. It is empty if no measurement is selected.
func (r *results) summary(only *regexp.Regexp) string {
	t := table{{"Command", "Client", "Pipeline", "shoal ops/s", "Redis ops/s", "shoal p99 ms", "Redis p99 ms",
		"shoal CPU µs/op", "CPU, times Redis"}}
	p99ms := func(s *sample) float64 { return s.P99 / 1000 }
	footnote := ""
	for _, of := range r.rows() {
		if of.system != "shoal" || !only.MatchString(of.cell.label()) {
			continue
		}
		redis, command := r.compared(of), of.cell.Op
		if r.disturbed(of)+r.disturbed(redis) > 0 {
			command += ` \*`
			footnote = fmt.Sprintf("\n\\* Other processes used more than %g %% of the machine.\n", 100*r.Foreign)
		}
		t.add(command, of.cell.Mode, strconv.Itoa(shapes[of.cell.Shape].pipeline),
			r.median(of, opsOf, 0), r.median(redis, opsOf, 0), r.median(of, p99ms, 1), r.median(redis, p99ms, 1),
			r.median(of, cpuOf, 1), r.ratio(of, redis, cpuOf).format(1))
	}
	if len(t) == 1 {
		return ""
	}
	return fmt.Sprintf("\n%s\nMedians of %d rounds, with the range in brackets.\nMeasured on %s.\n%s\n",
		t.markdown(), r.Rounds, r.Machine, footnote)
}

// median formats the median of a figure without its range.
func (r *results) median(of row, m metric, digits int) string {
	s := r.spread(of, m)
	s.n = min(s.n, 1)
	return s.format(digits)
}
