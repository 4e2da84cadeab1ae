package stats

import (
	"fmt"
	"maps"
	"math"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"shoal/resp"
)

// metric is one row of the table. Its INFO field, its Prometheus metric and its key in /status.json derive from it.
type metric struct {
	section string // of INFO and /status.json
	// name is the INFO field and the JSON key. A dot separates an INFO line from a part of it, as in
	// db0:keys=3,expires=1. A star stands for the name of a peer or a site, or the number of a database or
	// a thread.
	name string
	kind kind
	help string
	read func(*Status) any // a number, a bool or a series
}

// metricNames overrides the Prometheus names that do not derive from the INFO name.
var metricNames = map[string]string{
	"db*.keys": "keys", "db*.expires": "keys_expiring", "db*.avg_ttl": "keys_average_ttl",
	"db*.subexpiry":             "keys_with_field_ttls",
	"last_backup_time":          "last_backup_timestamp_seconds",
	"instantaneous_ops_per_sec": "instantaneous_commands_per_second",
}

// label returns the Prometheus label of a metric with one value per peer, site, database or thread;
// otherwise "".
func (x *metric) label() string {
	switch {
	case !strings.Contains(x.name, "*"):
		return ""
	case strings.Contains(x.name, "db*"):
		return "database"
	case x.section == SitesSection:
		return "site"
	case strings.HasPrefix(x.name, "thread_"):
		return "thread"
	}
	return "peer"
}

// appliesTo reports whether a node has the metric.
func (x *metric) appliesTo(s *Status) bool { return x.section != SitesSection || s.HasSites() }

// value returns the metric's single value, or its series.
func (x *metric) value(s *Status) (value float64, of series) {
	v := x.read(s)
	if of, ok := v.(series); ok {
		return 0, of
	}
	return asFloat(v), nil
}

func asFloat(v any) float64 {
	switch x := v.(type) {
	case int:
		return float64(x)
	case int64:
		return float64(x)
	case uint64:
		return float64(x)
	case float64:
		return x
	case bool:
		if x {
			return 1
		}
		return 0
	}
	panic(fmt.Sprintf("stats: %T is not a number", v))
}

// kind is a metric's type and unit. Prometheus gets seconds, bytes and ratios, whatever unit INFO uses.
type kind uint8

const (
	gauge   kind = iota
	boolean      // 1 or 0
	counter      // only grows, until CONFIG RESETSTAT in INFO
	size         // bytes
	sizeCounter
	millis
	kilobytes // a second
	percent
	ratio
	seconds
	secondCounter
)

func (k kind) isCounter() bool { return k == counter || k == sizeCounter || k == secondCounter }

// text is a value as INFO shows it.
func (k kind) text(x float64) string {
	switch k {
	case ratio, kilobytes:
		return strconv.FormatFloat(x, 'f', 2, 64)
	case seconds, secondCounter:
		return strconv.FormatFloat(x, 'f', 6, 64)
	}
	return strconv.FormatInt(int64(math.Round(x)), 10)
}

// units gives the Prometheus suffix of each kind, and the factor that converts its value.
var units = map[kind]struct {
	trim, add string
	scale     float64
}{
	size: {"_bytes", "_bytes", 1}, sizeCounter: {"_bytes", "_bytes", 1},
	millis: {"_ms", "_seconds", 1e-3}, kilobytes: {"_kbps", "_bytes_per_second", 1024},
	percent: {"_percent", "_ratio", 1e-2}, ratio: {"_ratio", "_ratio", 1},
	seconds: {"_seconds", "_seconds", 1}, secondCounter: {"_seconds", "_seconds", 1},
}

// metricName is the name at /metrics.
func (x *metric) metricName() string {
	name := metricNames[x.name]
	if name == "" {
		name = strings.TrimPrefix(strings.NewReplacer("_db*", "", "_*", "", ".", "_").Replace(x.name), "total_")
	}
	if u, ok := units[x.kind]; ok {
		name = strings.TrimSuffix(name, u.trim) + u.add
	}
	if x.kind.isCounter() {
		name += "_total"
	}
	return "shoal_" + name
}

func (x *metric) metricValue(value float64) float64 {
	if u, ok := units[x.kind]; ok {
		return value * u.scale
	}
	return value
}

func (x *metric) metricType() prometheus.ValueType {
	if x.kind.isCounter() {
		return prometheus.CounterValue
	}
	return prometheus.GaugeValue
}

// infoOf returns the table's fields of a section of INFO. Counters count from since.
func infoOf(section string, s *Status, since *Baseline) (fields []resp.InfoField) {
	at := map[string]int{}
	show := func(x *metric, line, part string, value float64) {
		text := x.kind.text(value)
		if part != "" {
			text = part + "=" + text
		}
		if i, begun := at[line]; begun {
			fields[i].Value += "," + text
			return
		}
		at[line] = len(fields)
		fields = append(fields, resp.InfoField{Name: line, Value: text})
	}
	for i := range table {
		x := &table[i]
		if x.section != section {
			continue
		}
		line, part, _ := strings.Cut(x.name, ".")
		value, of := x.value(s)
		for _, p := range of {
			show(x, strings.ReplaceAll(line, "*", p.of), part, p.value)
		}
		if of == nil {
			show(x, line, part, value-since.of(x))
		}
	}
	return fields
}

// Baseline holds the values of the counters at the last CONFIG RESETSTAT.
type Baseline map[string]float64

func (c *Baseline) of(x *metric) float64 {
	if c == nil {
		return 0
	}
	return (*c)[x.name]
}

// NewBaseline records the current values of the counters.
func NewBaseline(s *Status) *Baseline {
	now := Baseline{}
	for i := range table {
		if x := &table[i]; x.kind.isCounter() {
			now[x.name], _ = x.value(s)
		}
	}
	return &now
}

// Document returns the body of /status.json: the node's identity, its peers, and all metrics by section.
func Document(s *Status) map[string]any {
	d := map[string]any{
		"name": s.Name, "id": s.ID, "cluster": s.Cluster, "incarnation": s.Incarnation,
		"ready": s.Ready, "displaced": s.Displaced, "peers": s.Peers, "version": resp.ShoalVersion,
		"settings_differ": s.SettingsDiffer, "settings_ignored": s.SettingsIgnored,
	}
	maps.Copy(d, legacyDocument(s))
	if s.HasSites() {
		d[SitesSection] = sitesDocument(&s.Sites)
	}
	for i := range table {
		x := &table[i]
		if !x.appliesTo(s) {
			continue
		}
		section, _ := d[x.section].(map[string]any)
		if section == nil {
			section = map[string]any{}
			d[x.section] = section
		}
		value, of := x.value(s)
		if of == nil {
			section[x.name] = value
			continue
		}
		each := map[string]float64{}
		for _, p := range of {
			each[p.of] = p.value
		}
		section[x.name] = each
	}
	return d
}
