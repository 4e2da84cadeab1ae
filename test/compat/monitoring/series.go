package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/util/annotations"
)

// scrapeEvery is the time between two scrapes as the expressions see it. In truth they follow each other quickly.
const scrapeEvery = 15 * time.Second

// database keeps what was scraped, as Prometheus would.
type database struct {
	series map[string]*series
	now    int64 // unix ms
}

type series struct {
	name   string
	labels labels.Labels
	times  []int64
	values []float64
}

// point is a value of a series for Prometheus's iterators.
type point struct {
	t int64
	v float64
}

func (p point) ST() int64                   { return 0 }
func (p point) T() int64                    { return p.t }
func (p point) F() float64                  { return p.v }
func (point) H() *histogram.Histogram       { return nil }
func (point) FH() *histogram.FloatHistogram { return nil }
func (point) Type() chunkenc.ValueType      { return chunkenc.ValFloat }
func (p point) Copy() chunks.Sample         { return p }

func newDatabase() *database {
	return &database{series: map[string]*series{}, now: time.Now().UnixMilli()}
}

func (d *database) add(name string, value float64, pairs ...string) {
	l := labels.FromStrings(append([]string{model.MetricNameLabel, name}, pairs...)...)
	s := d.series[l.String()]
	if s == nil {
		s = &series{name: name, labels: l}
		d.series[l.String()] = s
	}
	s.times, s.values = append(s.times, d.now), append(s.values, value)
}

// addSite adds what a node would report of a healthy second site, which the cluster does not have.
func (d *database) addSite(pairs ...string) {
	for _, name := range []string{"shoal_site_lag_seconds", "shoal_site_sent_bytes_total"} {
		d.add(name, 0, append(slices.Clone(pairs), "site", "us")...)
	}
	for _, name := range []string{"sent_home_total", "refused_home_total", "copies_left_out_total", "log_kept_bytes"} {
		d.add("shoal_sites_"+name, 0, pairs...)
	}
	d.add("shoal_sites_log_max_bytes", 100, pairs...)
}

// take takes in what a target answered.
func (d *database) take(families []*dto.MetricFamily, job, instance string) {
	for _, f := range families {
		for _, m := range f.Metric {
			pairs := []string{"job", job, "instance", instance}
			for _, l := range m.Label {
				pairs = append(pairs, l.GetName(), l.GetValue())
			}
			with := func(name string, value float64) []string {
				return append(slices.Clone(pairs), name, strconv.FormatFloat(value, 'g', -1, 64))
			}
			name := f.GetName()
			switch {
			case m.Counter != nil:
				d.add(name, m.Counter.GetValue(), pairs...)
			case m.Gauge != nil:
				d.add(name, m.Gauge.GetValue(), pairs...)
			case m.Untyped != nil:
				d.add(name, m.Untyped.GetValue(), pairs...)
			case m.Summary != nil:
				for _, q := range m.Summary.Quantile {
					d.add(name, q.GetValue(), with("quantile", q.GetQuantile())...)
				}
				d.add(name+"_sum", m.Summary.GetSampleSum(), pairs...)
				d.add(name+"_count", float64(m.Summary.GetSampleCount()), pairs...)
			case m.Histogram != nil:
				for _, b := range m.Histogram.Bucket {
					d.add(name+"_bucket", float64(b.GetCumulativeCount()), with("le", b.GetUpperBound())...)
				}
				d.add(name+"_bucket", float64(m.Histogram.GetSampleCount()),
					append(slices.Clone(pairs), "le", "+Inf")...)
				d.add(name+"_sum", m.Histogram.GetSampleSum(), pairs...)
				d.add(name+"_count", float64(m.Histogram.GetSampleCount()), pairs...)
			}
		}
	}
}

// but is the same data, in which the series of a metric are as change leaves their values.
func (d *database) but(name string, change func(s *series, values []float64)) *database {
	out := &database{series: map[string]*series{}, now: d.now}
	for key, s := range d.series {
		if s.name == name {
			copied := *s
			copied.values = slices.Clone(s.values)
			change(&copied, copied.values)
			s = &copied
		}
		out.series[key] = s
	}
	return out
}

var (
	grammar = parser.NewParser(parser.Options{})
	engine  = promql.NewEngine(promql.EngineOpts{MaxSamples: 10_000_000, Timeout: time.Minute, Parser: grammar})
)

// ask evaluates an expression at the time of the last scrape.
func (d *database) ask(expr string) (promql.Vector, error) {
	q, err := engine.NewInstantQuery(context.Background(), d, nil, expr, time.UnixMilli(d.now))
	if err != nil {
		return nil, err
	}
	defer q.Close()
	r := q.Exec(context.Background())
	if r.Err != nil {
		return nil, r.Err
	}
	switch v := r.Value.(type) {
	case promql.Vector:
		return slices.Clone(v), nil
	case promql.Scalar:
		return promql.Vector{{T: v.T, F: v.V}}, nil
	}
	return nil, fmt.Errorf("it answers a %T", r.Value)
}

// number is an expression's only value.
func (d *database) number(expr string) (float64, error) {
	v, err := d.ask(expr)
	if err == nil && len(v) != 1 {
		err = fmt.Errorf("%d values", len(v))
	}
	if err != nil {
		return 0, fmt.Errorf("%s: %w", expr, err)
	}
	return v[0].F, nil
}

// The database is what Prometheus's engine asks.

func (d *database) Querier(_, _ int64) (storage.Querier, error) { return querier{d}, nil }

type querier struct{ *database }

func (q querier) Select(
	_ context.Context, _ bool, _ *storage.SelectHints, matchers ...*labels.Matcher,
) storage.SeriesSet {
	found := &found{}
	for _, s := range q.series {
		if slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.labels.Get(m.Name)) }) {
			continue
		}
		points := make([]chunks.Sample, len(s.times))
		for i := range points {
			points[i] = point{s.times[i], s.values[i]}
		}
		found.list = append(found.list, storage.NewListSeries(s.labels, points))
	}
	slices.SortFunc(found.list, func(a, b storage.Series) int {
		return strings.Compare(a.Labels().String(), b.Labels().String())
	})
	return found
}

func (querier) LabelValues(
	context.Context, string, *storage.LabelHints, ...*labels.Matcher,
) ([]string, annotations.Annotations, error) {
	return nil, nil, nil
}

func (querier) LabelNames(
	context.Context, *storage.LabelHints, ...*labels.Matcher,
) ([]string, annotations.Annotations, error) {
	return nil, nil, nil
}

func (querier) Close() error { return nil }

type found struct {
	list []storage.Series
	at   int
}

func (f *found) Next() bool                      { f.at++; return f.at <= len(f.list) }
func (f *found) At() storage.Series              { return f.list[f.at-1] }
func (*found) Err() error                        { return nil }
func (*found) Warnings() annotations.Annotations { return nil }
