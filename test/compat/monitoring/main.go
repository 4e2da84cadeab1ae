package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/oliver006/redis_exporter/exporter"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/sirupsen/logrus"

	"shoal/test/launch"
)

func main() {
	dir, err := os.MkdirTemp("", "shoal-monitoring-")
	if err == nil {
		err = run(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		fmt.Fprintln(os.Stderr, "data and logs are left in", dir)
		os.Exit(1)
	}
	_ = os.RemoveAll(dir)
}

func run(dir string) error {
	g := &launch.Group{Dir: dir}
	defer g.Close()
	c, err := start(context.Background(), g)
	if err != nil {
		return err
	}
	w, err := newWatcher(c)
	if err != nil {
		return err
	}
	var did work
	for range 8 {
		if err := did.more(c); err != nil {
			return err
		}
		if err := w.scrape(); err != nil {
			return err
		}
	}
	v := &verdict{}
	v.exporter(w, did)
	v.dashboards(w)
	v.quiet(w)
	v.rings(w)
	if err := v.trouble(w, c); err != nil {
		return err
	}
	if len(v.wrong) > 0 {
		return fmt.Errorf("%d of %d checks:\n\t%s", len(v.wrong), v.checks, strings.Join(v.wrong, "\n\t"))
	}
	fmt.Printf("\nall %d checks hold\n", v.checks)
	return nil
}

// watcher asks all nodes, by redis_exporter and at /metrics.
type watcher struct {
	*database
	cluster   *cluster
	exporters []*prometheus.Registry
	said      bytes.Buffer // what the exporter had to say: nothing, if it was content
}

func newWatcher(c *cluster) (*watcher, error) {
	w := &watcher{database: newDatabase(), cluster: c}
	logrus.SetOutput(&w.said)
	logrus.SetLevel(logrus.WarnLevel)
	for _, n := range c.nodes {
		r := prometheus.NewRegistry()
		// Its own defaults, and what can be asked for beside them.
		_, err := exporter.NewRedisExporter("redis://"+n.Addr, exporter.Options{
			Namespace: "redis", ConfigCommandName: "CONFIG", Registry: r, ConnectionTimeouts: 15e9, SetClientName: true,
			PingOnConnect: true,
			CountKeys:     "db0=lasting:*", CheckKeysBatchSize: 1000, ExportClientList: true, InclSystemMetrics: true,
			InclModulesMetrics: true, InclConfigMetrics: true,
		})
		if err != nil {
			return nil, err
		}
		w.exporters = append(w.exporters, r)
	}
	return w, nil
}

// scrape asks every node that is there.
func (w *watcher) scrape() error {
	w.now += scrapeEvery.Milliseconds()
	for i, n := range w.cluster.nodes {
		up := 0.0
		if families, err := metrics(n); err == nil {
			up = 1
			w.take(families, "shoal", n.HTTP)
			w.addSite("job", "shoal", "instance", n.HTTP)
		} else if !slices.Contains(w.cluster.killed, n) {
			return fmt.Errorf("%s: /metrics: %w", n.Name, err)
		}
		w.add("up", up, "job", "shoal", "instance", n.HTTP)
		families, err := w.exporters[i].Gather()
		if err != nil {
			return fmt.Errorf("redis_exporter: %w", err)
		}
		w.take(families, "redis", n.Addr)
	}
	return nil
}

// verdict is what was found.
type verdict struct {
	checks int
	wrong  []string
}

func (v *verdict) check(ok bool, format string, args ...any) {
	v.checks++
	if !ok {
		v.wrong = append(v.wrong, fmt.Sprintf(format, args...))
	}
}
