package node

import (
	"fmt"
	"maps"
	"math"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"shoal/resp"
)

// number is something that a node counts or measures. It is declared once: its line in INFO, its metric at /metrics and
// its place in /status.json follow, and mean the same.
type number struct {
	section string // of INFO and /status.json
	// name is that in both. What stands before a dot is a line of INFO, and the rest a part of it:
	// db0:keys=3,expires=1. A star stands for the name of a peer, or the number of a database.
	name string
	kind kind
	help string
	read func(*Status) any // a number, a bool or several
}

// metricNames are those that do not follow from the name.
var metricNames = map[string]string{
	"db*.keys": "keys", "db*.expires": "keys_expiring", "db*.avg_ttl": "keys_average_ttl",
	"instantaneous_ops_per_sec": "instantaneous_commands_per_second",
}

// label is what there is one of each for, "" for a single number.
func (x *number) label() string {
	switch {
	case !strings.Contains(x.name, "*"):
		return ""
	case x.section == "keyspace":
		return "database"
	}
	return "peer"
}

// value is the number, or that of each.
func (x *number) value(s *Status) (value float64, of several) {
	v := x.read(s)
	if of, ok := v.(several); ok {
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
	panic(fmt.Sprintf("node: %T is no number", v))
}

// kind says how a number behaves, and in which unit it is: metrics are in seconds, bytes and shares of 1 whatever INFO
// has.
type kind uint8

const (
	gauge   kind = iota
	flag         // 1 or 0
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

func (k kind) counts() bool { return k == counter || k == sizeCounter || k == secondCounter }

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

// units are how metrics are named, and what a value is to be multiplied by.
var units = map[kind]struct {
	cut, add string
	scale    float64
}{
	size: {"_bytes", "_bytes", 1}, sizeCounter: {"_bytes", "_bytes", 1},
	millis: {"_ms", "_seconds", 1e-3}, kilobytes: {"_kbps", "_bytes_per_second", 1024},
	percent: {"_percent", "_ratio", 1e-2}, ratio: {"_ratio", "_ratio", 1},
	seconds: {"_seconds", "_seconds", 1}, secondCounter: {"_seconds", "_seconds", 1},
}

// metricName is the name at /metrics.
func (x *number) metricName() string {
	name := metricNames[x.name]
	if name == "" {
		name = strings.TrimPrefix(strings.NewReplacer("_*", "", ".", "_").Replace(x.name), "total_")
	}
	if u, ok := units[x.kind]; ok {
		name = strings.TrimSuffix(name, u.cut) + u.add
	}
	if x.kind.counts() {
		name += "_total"
	}
	return "shoal_" + name
}

func (x *number) metricValue(value float64) float64 {
	if u, ok := units[x.kind]; ok {
		return value * u.scale
	}
	return value
}

func (x *number) metricType() prometheus.ValueType {
	if x.kind.counts() {
		return prometheus.CounterValue
	}
	return prometheus.GaugeValue
}

// infoOf are the numbers of a section of INFO. since is what counters had when they were last set back to zero.
func infoOf(section string, s *Status, since *counts) (fields []resp.InfoField) {
	at := map[string]int{}
	show := func(x *number, line, part string, value float64) {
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
	for i := range numbers {
		x := &numbers[i]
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

// counts are what the counters were at some time.
type counts map[string]float64

func (c *counts) of(x *number) float64 {
	if c == nil {
		return 0
	}
	return (*c)[x.name]
}

// counted are the counters as they are now.
func counted(s *Status) *counts {
	now := counts{}
	for i := range numbers {
		if x := &numbers[i]; x.kind.counts() {
			now[x.name], _ = x.value(s)
		}
	}
	return &now
}

// document is the node for /status.json: who it is, who the others are, and all numbers by section.
func document(s *Status) map[string]any {
	d := map[string]any{
		"name": s.Name, "id": s.ID, "cluster": s.Cluster, "incarnation": s.Incarnation,
		"ready": s.Ready, "displaced": s.Displaced, "peers": s.Peers, "version": resp.ShoalVersion,
		"settings_differ": s.SettingsDiffer, "settings_ignored": s.SettingsIgnored,
	}
	maps.Copy(d, legacyDocument(s))
	for i := range numbers {
		x := &numbers[i]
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
