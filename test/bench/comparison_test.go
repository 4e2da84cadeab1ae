//go:build linux

package main

import (
	"bytes"
	"context"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAComparisonReplacesOnlyItsTablesAndSavesItsChart(t *testing.T) {
	const before, after = "intro\n<!-- begin cliffs -->\n", "<!-- end cliffs -->\nrest\n"
	path, read := writePage(t, before+"stale\n"+after)
	c := comparison{name: "cliffs", measure: func(context.Context, *bench) (findings, error) {
		tables := []table{{{"Operation"}, {"SETBIT"}}, {{"Traffic"}, {"Idle"}}}
		return findings{tables: tables, chart: []byte("<svg/>")}, nil
	}}
	var printed bytes.Buffer
	if err := c.publish(t.Context(), &bench{launcher: &launcher{}}, &printed, "", []string{path}); err != nil {
		t.Fatal(err)
	}
	page := read()
	if page != before+printed.String()+after {
		t.Errorf("unexpected page:\n%s", page)
	}
	for _, want := range []string{"| SETBIT", "\n\n| Traffic", "| Idle"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
	if svg, err := os.ReadFile(filepath.Join(filepath.Dir(path), "cliffs.svg")); string(svg) != "<svg/>" {
		t.Errorf("the chart is %q: %v", svg, err)
	}
	if other := (comparison{name: "valkey"}); other.checkPage(path) == nil {
		t.Error("a page without a place for the table is accepted")
	}
}

func TestSignificant(t *testing.T) {
	for want, x := range map[string]float64{
		"-": math.NaN(), "2": 2, "1.05": 1.051, "12.3": 12.34, "123": 123.4, "1,234,567": 1234567,
	} {
		if got := significant(x); got != want {
			t.Errorf("%v is formatted as %q, want %q", x, got, want)
		}
	}
}
