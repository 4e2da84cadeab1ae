//go:build linux

package main

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
)

func TestFlagsSelectSetupsCommandsAndPipelines(t *testing.T) {
	for flags, want := range map[string]string{
		"-setups standalone -pipelines 16":               "standalone set 16, standalone get 16",
		"-setups standalone -commands incr":              "standalone incr 16, standalone incr 1",
		"-setups five,spread -commands set -pipelines 1": "spread set 1, five set 1",
	} {
		o, err := parse(strings.Fields(flags), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, u := range setups {
			for _, x := range o.bench.selection.cells(u) {
				got = append(got, fmt.Sprint(u.name, " ", x.command.name, " ", x.pipeline))
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s selects %q", flags, got)
		}
	}
	for _, flags := range []string{"-setups six", "-commands put", "-pipelines 2"} {
		if _, err := parse(strings.Fields(flags), io.Discard); err == nil || !strings.HasPrefix(err.Error(), flags) {
			t.Errorf("%s: %v", flags, err)
		}
	}
}

func TestParseP99(t *testing.T) {
	const out = `"test","rps","p95_latency_ms","p99_latency_ms"` + "\n" + `"GET a,b","10.00","1.5","2.25"` + "\n"
	if p99, err := parseP99([]byte(out)); p99 != 2.25 || err != nil {
		t.Errorf("%v, %v", p99, err)
	}
	if _, err := parseP99([]byte(`"GET","10.00"` + "\n")); err == nil {
		t.Error("output without latencies is accepted")
	}
}

func TestRatiosToValkeyAreTakenWithinEachRound(t *testing.T) {
	valkey := []stockTurn{{10, 1}, {20, 1}, {40, 1}}
	shoal := []stockTurn{{30, 2}, {20, 3}, {80, 9}}
	rows := []stockRow{
		{setups[0], stockCell{stockSet, 16}, shoal, valkey, []stockTurn{{60, 4}, {40, 4}, {160, 4}}},
		{setups[0], stockCell{stockSet, 1}, valkey, valkey, shoal},
		{setups[1], stockCell{stockCommands[1], 16}, shoal, valkey, nil},
	}
	want := table{
		{"Times Valkey's CPU, pipelines of 16 / 1", "SET", "GET"},
		{"Default", "2.0 / 1.0", ""},
		{"Default, earlier build", "4.0 / 2.0", ""},
		{"Preferred node", "", "2.0"},
	}
	if got := stockSummary(rows); !reflect.DeepEqual(got, want) {
		t.Errorf("the summary is\n%s", got.markdown())
	}
	details := stockDetails(rows)
	for i, want := range map[int]string{
		1: "Default|SET|16|30|20|2.00 [1.00-3.00]|3|1|60|0.50 [0.50-0.50]|4",
		3: "Preferred node|GET|16|30|20|2.00 [1.00-3.00]|3|1|-|-|-",
	} {
		if got := strings.Join(details[i], "|"); got != want {
			t.Errorf("line %d is %s, want %s", i, got, want)
		}
	}
}
