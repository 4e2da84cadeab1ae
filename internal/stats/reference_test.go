package stats

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

var update = flag.Bool("update", false, "rewrite docs/reference/metrics.md")

const referenceIntro = `# Metrics

Generated from internal/stats/table.go by 'go test ./internal/stats -update'. Do not edit.

A node reports each metric in three places: 'INFO', '/metrics' (Prometheus) and '/status.json'. The sections below are
those of 'INFO' and '/status.json'. See [monitoring](../monitoring.md) for which metrics to alert on.

- Prometheus names end in their unit: seconds, bytes or a ratio from 0 to 1. 'INFO' and '/status.json' use milliseconds,
  KiB per second or percent where the INFO field says so; 'avg_ttl' is in milliseconds.
- Counters start at 0 when the node starts. 'CONFIG RESETSTAT' resets the counters of these sections in 'INFO' only.
- A '*' stands for the name of a peer or a site, or a database number. 'db*.keys' is the 'keys' part of a line such as
  'db0:keys=3,expires=1,avg_ttl=500'. A line such as 'strong_db1' also has the parts 'mode', 'role' and 'leader'.
- The section 'sites' exists only in a cluster with sites. It also has [fields of text](../monitoring.md#sites).
- '/metrics' also has the standard 'go_*' and 'process_*' metrics.
`

func reference() string {
	var b strings.Builder
	b.WriteString(strings.ReplaceAll(referenceIntro, "'", "`"))
	first := func(section string) int {
		return slices.IndexFunc(table, func(x metric) bool { return x.section == section })
	}
	bySection := slices.Clone(table)
	slices.SortStableFunc(bySection, func(x, y metric) int { return first(x.section) - first(y.section) })
	section := ""
	for i := range bySection {
		x := &bySection[i]
		if x.section != section {
			section = x.section
			fmt.Fprintf(&b, "\n## %s\n\n| INFO field | Prometheus metric | type | meaning |\n", section)
			b.WriteString("|---|---|---|---|\n")
		}
		kind := "gauge"
		if x.kind.isCounter() {
			kind = "counter"
		}
		fmt.Fprintf(&b, "| `%s` | `%s` | %s | %s |\n", x.name, withLabels(x.metricName(), x.label()), kind, x.help)
	}
	b.WriteString("\n## Commands, errors and TLS\n\n")
	b.WriteString("| INFO section | Prometheus metric | type | meaning |\n|---|---|---|---|\n")
	for _, f := range append(slices.Clone(commandMetrics), certificateExpiry) {
		fmt.Fprintf(&b, "| %s | `%s` | %s | %s |\n", f.info, withLabels(f.name, f.labels...), f.kind, f.help)
	}
	b.WriteString("\n## Older names\n\nThese names of release 0.1.0 keep working.\n\n")
	b.WriteString("| older name | current name |\n|---|---|\n")
	for _, name := range legacyNames() {
		fmt.Fprintf(&b, "| `%s` | `%s` |\n", name[1], name[2])
	}
	for _, f := range legacyFields {
		if f.name != f.current {
			fmt.Fprintf(&b, "| `%s` (INFO %s) | `%s` |\n", f.name, f.section, f.current)
		}
	}
	return b.String()
}

// legacyNames returns one match per older metric: its name is at index 1, and its current name at index 2.
func legacyNames() [][]string {
	descs := make(chan *prometheus.Desc, 100)
	describeLegacy(descs)
	close(descs)
	var text strings.Builder
	for d := range descs {
		text.WriteString(d.String())
	}
	return regexp.MustCompile(`"(\w+)", help: "Older name of (\w+)`).FindAllStringSubmatch(text.String(), -1)
}

func withLabels(name string, labels ...string) string {
	if list := strings.Join(labels, ","); list != "" {
		return name + "{" + list + "}"
	}
	return name
}

func TestMetricsReferenceIsCurrent(t *testing.T) {
	const path = "../../docs/reference/metrics.md"
	if *update {
		if err := os.WriteFile(path, []byte(reference()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(path); err != nil || string(have) != reference() {
		t.Errorf("%s is out of date (%v): run go test ./internal/stats -update", path, err)
	}
}
