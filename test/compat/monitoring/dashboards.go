package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// panels are the parts of a dashboard. Rows hold others.
type panels struct {
	Panels []struct {
		Title   string
		Targets []struct{ Expr string }
		panels
	}
}

// without are expressions of the exporter's dashboards that have no data with redis-server, either, or need a replica.
var without = map[string]string{
	"redis_memory_fragmentation_ratio": "the exporter calls it redis_mem_fragmentation_ratio",
	"redis_master_last_io_seconds_ago": "there are no replicas",
}

// dashboards draws every panel once.
func (v *verdict) dashboards(w *watcher) {
	theirs, err := exporterFolder()
	v.check(err == nil, "%v", err)
	for _, x := range []struct{ path, job string }{
		{filepath.Join(root, "deploy/grafana/shoal.json"), "shoal"},
		{filepath.Join(theirs, "contrib/grafana_prometheus_redis_dashboard.json"), "redis"},
		{filepath.Join(theirs, "contrib/redis-mixin/dashboards/redis-overview.json"), "redis"},
	} {
		var d panels
		text, err := os.ReadFile(x.path)
		if err == nil {
			err = json.Unmarshal(text, &d)
		}
		drawn := v.draw(w, x.job, d)
		v.check(err == nil && drawn > 5, "%s: %d panels with expressions: %v", x.path, drawn, err)
		fmt.Printf("%s: %d expressions have data\n", filepath.Base(x.path), drawn)
	}
}

func (v *verdict) draw(w *watcher, job string, d panels) (drawn int) {
	variables := strings.NewReplacer("$job", job, "$instance", ".*", "$namespace", ".*", "$__rate_interval", "1m",
		"$__interval", "1m")
	for _, p := range d.Panels {
		drawn += v.draw(w, job, p.panels)
		for _, t := range p.Targets {
			name := func(name string) bool { return strings.Contains(t.Expr, name) }
			if t.Expr == "" || containsAny(without, name) {
				continue
			}
			data, err := w.ask(variables.Replace(t.Expr))
			v.check(err == nil && len(data) > 0, "panel %q has no data: %s (%v)", p.Title, t.Expr, err)
			for _, x := range data {
				v.check(!math.IsNaN(x.F), "panel %q: %s is no number", p.Title, t.Expr)
			}
			drawn++
		}
	}
	return drawn
}

func containsAny(all map[string]string, holds func(string) bool) bool {
	for name := range all {
		if holds(name) {
			return true
		}
	}
	return false
}

// exporterFolder is where the exporter's module lies, with its dashboards and alerts.
func exporterFolder() (string, error) {
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/oliver006/redis_exporter").Output()
	if err != nil {
		return "", fmt.Errorf("where is redis_exporter? %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}
