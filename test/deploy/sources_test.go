package deploy

import (
	"flag"
	"os"
	"regexp"
	"testing"

	"shoal/resp"
)

const chart = "../../deploy/helm/shoal"

var update = flag.Bool("update", false, "rewrite the chart's version and its copy of the alert rules")

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func generated(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if read(t, path) != want {
		t.Errorf("%s is out of date: run go test ./test/deploy -update", path)
	}
}

func TestChartHasTheProgramsVersion(t *testing.T) {
	path := chart + "/Chart.yaml"
	text, versions := read(t, path), regexp.MustCompile(`(?m)^version: .*\nappVersion: .*$`)
	if !versions.MatchString(text) {
		t.Fatalf("%s lacks version followed by appVersion", path)
	}
	want := "version: " + resp.ShoalVersion + "\nappVersion: \"" + resp.ShoalVersion + `"`
	generated(t, path, versions.ReplaceAllLiteralString(text, want))
}

// Helm reads no file outside a chart, so the chart holds a copy.
func TestChartHasTheAlertRules(t *testing.T) {
	generated(t, chart+"/files/alerts.yml", read(t, "../../deploy/prometheus/alerts.yml"))
}
