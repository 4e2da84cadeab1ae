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

func TestAComparisonReplacesOnlyItsTableAndSavesItsChart(t *testing.T) {
	const before, after = "intro\n<!-- begin cliffs -->\n", "<!-- end cliffs -->\nrest\n"
	path, read := writePage(t, before+"stale\n"+after)
	c := comparison{name: "cliffs", measure: func(context.Context, *bench) (findings, error) {
		return findings{table: table{{"Operation"}, {"SETBIT"}}, chart: []byte("<svg/>")}, nil
	}}
	var printed bytes.Buffer
	if err := c.publish(t.Context(), &bench{launcher: &launcher{}}, &printed, "", []string{path}); err != nil {
		t.Fatal(err)
	}
	if page := read(); page != before+printed.String()+after || !strings.Contains(page, "| SETBIT") {
		t.Errorf("unexpected page:\n%s", page)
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
