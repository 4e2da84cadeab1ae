//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// comparison is a suite whose result is a table or two. Most measure three shoal nodes beside Valkey with two
// asynchronous replicas, which also keeps three copies.
type comparison struct {
	name    string
	measure func(context.Context, *bench) (findings, error)
	valkey  bool // it needs Valkey
}

var comparisons = []comparison{
	{"valkey", measureCommands, true}, {"cliffs", measureCliffs, true}, {"import", measureLoading, false},
	{"strong", measureStrong, true}, {"cache", measureCache, true}, {"sites", measureSites, false},
	{"threads", measureThreads, true},
}

var (
	threeNodes = system{"shoal", 3, "everysec", startShoal, nil}
	valkeyPeer = system{valkeyReplicas, 1, "everysec", startReplicated, nil}
)

// findings is the result of a comparison.
type findings struct {
	tables  []table
	details table  // follows the tables in the report, but not in the pages; nil: none
	chart   []byte // SVG; nil: none
	rounds  int    // 0: as many as -rounds asks for
}

// publish measures, prints the tables, and saves them in the directory out and in the pages, with the chart.
func (c comparison) publish(ctx context.Context, b *bench, stdout io.Writer, out string, pages []string) error {
	f, err := c.measure(ctx, b)
	if err != nil {
		return err
	}
	m, peer := b.machine, ""
	if c.valkey {
		peer = ", Valkey " + serverVersion(ctx, b.launcher.valkey)
	}
	summary := ""
	for _, t := range f.tables {
		summary += "\n" + t.markdown()
	}
	summary += fmt.Sprintf("\nRounds: %d.\nMeasured on %s, commit %s: %d processors (%s)%s.\n\n",
		cmp.Or(f.rounds, b.rounds), m.Date, m.Commit, m.Processors, m.CPU, peer)
	report := summary
	if f.details != nil {
		report += f.details.markdown()
	}
	if _, err := io.WriteString(stdout, report); err != nil {
		return err
	}
	files := map[string][]byte{}
	if out != "" {
		if err := os.MkdirAll(out, 0o755); err != nil {
			return err
		}
		files[filepath.Join(out, c.name+".md")] = []byte(report)
	}
	for _, page := range pages {
		before, after, err := c.around(page)
		if err != nil {
			return err
		}
		files[page] = []byte(before + summary + after)
	}
	for path, content := range files {
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
		if f.chart == nil {
			continue
		}
		if err := os.WriteFile(filepath.Join(filepath.Dir(path), c.name+".svg"), f.chart, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// checkPage returns an error unless the page has a place for the comparison's table.
func (c comparison) checkPage(path string) error {
	_, _, err := c.around(path)
	return err
}

// around returns the text of a page before and after the comparison's table.
func (c comparison) around(path string) (before, after string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", "", err
	}
	begin, end := "<!-- begin "+c.name+" -->", "<!-- end "+c.name+" -->"
	before, rest, _ := strings.Cut(string(text), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		return "", "", fmt.Errorf("%s has no lines %s and %s", path, begin, end)
	}
	return before + begin + "\n", end + after, nil
}

// selects reports whether -only allows a measurement.
func (b *bench) selects(label string) bool { return b.only == nil || b.only.MatchString(label) }
