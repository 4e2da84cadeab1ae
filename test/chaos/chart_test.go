package main

import (
	"encoding/xml"
	"math"
	"testing"
	"time"
)

func TestAChartIsScaledAndHasGapsForUnknownFigures(t *testing.T) {
	var samples []sample
	for i, memory := range []float64{100, 200, math.NaN(), 400} {
		at := time.Duration(i) * time.Minute
		samples = append(samples, sample{at: at, p99: 10, nodes: []nodeSample{{memory: memory}}})
	}
	var chart struct {
		Texts []string `xml:"text"`
		Paths []struct {
			Fill string `xml:"fill,attr"`
			Data string `xml:"d,attr"`
		} `xml:"path"`
	}
	if err := xml.Unmarshal(drawChart("a < b", []string{"a"}, samples), &chart); err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, p := range chart.Paths {
		if p.Fill == "none" {
			lines = append(lines, p.Data)
		}
	}
	if want := "M70 162L340 135M880 80"; len(lines) != 5 || lines[0] != want {
		t.Errorf("the lines are %q; want five, of which the first is %q", lines, want)
	}
	if chart.Texts[0] != "a < b" {
		t.Errorf("the title is %q", chart.Texts[0])
	}
}
