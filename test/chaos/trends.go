package main

import (
	"bufio"
	"context"
	"io/fs"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Nothing may grow without end. After each stretch, when everything is equal, the nodes together are measured; what is
// kept of the data then is about as much each time. At the end no curve may have gone on rising.

// curve is one of those measures.
type curve struct {
	name  string
	unit  float64 // that it is printed in
	slack float64 // that says nothing
	of    nodeMeasure
	all   []float64
}

type nodeMeasure func(ctx context.Context, f *fleet, i int) float64

const mib = 1 << 20

func newCurves() []*curve {
	info := func(name string) nodeMeasure {
		return func(ctx context.Context, f *fleet, i int) float64 {
			return float64(f.nodes[i].info(ctx, "everything")[name])
		}
	}
	return []*curve{
		{name: "MiB of memory", unit: mib, slack: 64 * mib, of: func(_ context.Context, f *fleet, i int) float64 {
			return float64(f.nodes[i].rss())
		}},
		{name: "MiB of disk", unit: mib, slack: 64 * mib,
			of: func(_ context.Context, f *fleet, i int) float64 { return sizeOf(f.folder(i)) }},
		{name: "log entries", unit: 1, slack: 20_000, of: info("log_entries")},
		{name: "tombstones", unit: 1, slack: 5000, of: info("tombstones")},
		{name: "descriptors", unit: 1, slack: 60, of: func(_ context.Context, f *fleet, i int) float64 {
			return float64(f.nodes[i].descriptors())
		}},
		{name: "goroutines", unit: 1, slack: 60, of: func(ctx context.Context, f *fleet, i int) float64 {
			return f.nodes[i].goroutines(ctx)
		}},
	}
}

func (f *fleet) measure(ctx context.Context, curves []*curve) {
	for _, c := range curves {
		sum := 0.0
		for i := range f.nodes {
			sum += c.of(ctx, f, i)
		}
		c.all = append(c.all, sum)
	}
}

// sizeOf is the bytes of all files in a folder.
func sizeOf(dir string) (bytes float64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil //nolint:nilerr // files come and go
		}
		if info, err := e.Info(); err == nil {
			bytes += float64(info.Size())
		}
		return nil
	})
	return bytes
}

// goroutines reads them from /metrics, 0 when there is no answer.
func (n *node) goroutines(ctx context.Context) float64 {
	ctx, stop := context.WithTimeout(ctx, 5*time.Second)
	defer stop()
	ask, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+"/metrics", nil)
	if err != nil {
		return 0
	}
	answer, err := http.DefaultClient.Do(ask)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	for lines := bufio.NewScanner(answer.Body); lines.Scan(); {
		if text, ok := strings.CutPrefix(lines.Text(), "go_goroutines "); ok {
			count, _ := strconv.ParseFloat(text, 64)
			return count
		}
	}
	return 0
}

const (
	leastSamples = 12
	sure         = 3.0 // standard deviations of a series without a trend
	growth       = 0.1 // from the first third to the last that says something
)

// rising reports whether a series goes on rising: most later values are above most earlier ones (the test of Mann and
// Kendall), and by how much it does says something. The first quarter is for warming up.
func rising(all []float64, slack float64) bool {
	all = all[len(all)/4:]
	n := float64(len(all))
	s := 0.0
	for i, x := range all {
		for _, y := range all[i+1:] {
			switch {
			case y > x:
				s++
			case y < x:
				s--
			}
		}
	}
	from, to := median(all[:len(all)/3]), median(all[len(all)-len(all)/3:])
	return s/math.Sqrt(n*(n-1)*(2*n+5)/18) > sure && to-from > slack+growth*from
}

func median(x []float64) float64 {
	x = slices.Sorted(slices.Values(x))
	return x[len(x)/2]
}

// judge tells how the curves went.
func (h *house) judge(curves []*curve) {
	for _, c := range curves {
		if len(c.all) < leastSamples {
			h.say("too few looks (%d) to say whether anything goes on growing: that takes %d stretches",
				len(c.all), leastSamples)
			return
		}
		third := len(c.all) / 3
		h.say("%s: %.0f in the middle of the first third, %.0f in the last",
			c.name, median(c.all[:third])/c.unit, median(c.all[len(c.all)-third:])/c.unit)
		if rising(c.all, c.slack) {
			var text []string
			for _, x := range c.all {
				text = append(text, strconv.FormatFloat(x/c.unit, 'f', 0, 64))
			}
			h.fault("%s go on growing: %s", c.name, strings.Join(text, " "))
		}
	}
}

// ofFirstNode makes curves measure only the first node, with a third of their slack.
func ofFirstNode(curves []*curve) []*curve {
	for _, c := range curves {
		c.name += " of the first node"
		c.slack /= 3
		c.of = firstNodeOnly(c.of)
	}
	return curves
}

// firstNodeOnly makes a measure count once in the sum over all nodes.
func firstNodeOnly(of nodeMeasure) nodeMeasure {
	return func(ctx context.Context, f *fleet, i int) float64 {
		if i > 0 {
			return 0
		}
		return of(ctx, f, i)
	}
}
