package stats

import (
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"

	"shoal/resp"
	"shoal/ring"
)

// aStatus is a status in which numbers differ.
func aStatus() *Status {
	return &Status{
		Server: &resp.Stats{}, Rates: Throughput{Commands: 7, Input: 2048},
		Clients:      func() resp.Usage { return resp.Usage{Clients: 3} },
		Process:      func() Process { return Process{Used: 3 << 20, Allocated: 100, Spans: 125} },
		Databases:    [ring.Databases]DatabaseStatus{0: {Keys: 9, Expiring: 4, AverageTTL: 1500}, 7: {Keys: 2}},
		CompareAgeMs: 2500, PacePercent: 40, DiskFull: true, Evicted: 12,
		Peers:    []PeerStatus{{Name: "b", Up: true, ClockOffsetMs: -3}, {Name: "c"}},
		HintsFor: []HintTarget{{Name: "c", Waiting: 5, Replayed: 6}},
	}
}

// Each metric has one name: no two share an INFO field or a Prometheus name, and all names pass Prometheus's
// linter.
func TestMetricsAreDeclaredOnce(t *testing.T) {
	names, families := map[string]bool{}, map[string]*dto.MetricFamily{}
	for i := range table {
		x := &table[i]
		promName, kind := x.metricName(), dto.MetricType_GAUGE
		if names[x.name] || families[promName] != nil {
			t.Errorf("%s, at /metrics %s, is declared twice", x.name, promName)
		}
		if x.kind.isCounter() {
			kind = dto.MetricType_COUNTER
		}
		value := 1.0
		m := &dto.Metric{Gauge: &dto.Gauge{Value: &value}, Counter: &dto.Counter{Value: &value}}
		names[x.name], families[promName] = true, &dto.MetricFamily{
			Name: &promName, Help: &x.help, Type: &kind, Metric: []*dto.Metric{m},
		}
	}
	problems, err := promlint.NewWithMetricFamilies(slices.Collect(maps.Values(families))).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}

func TestInfoMetricsAndStatusAgree(t *testing.T) {
	st := aStatus()
	doc, lasts := Document(st), map[string]float64{}
	for db := range ring.Databases {
		lasts[strconv.Itoa(db)] = 0
	}
	lasts["0"] = 1500
	for _, x := range []struct {
		section, line string // of INFO
		name          string
		json          any
		promName      string
		value         float64
	}{
		{"clients", "connected_clients:3", "connected_clients", 3.0, "shoal_connected_clients", 3},
		{"memory", "mem_fragmentation_ratio:1.25", "mem_fragmentation_ratio", 1.25, "shoal_mem_fragmentation_ratio",
			1.25},
		{"persistence", "disk_full:1", "disk_full", 1.0, "shoal_disk_full", 1},
		{"stats", "evicted_keys:12", "evicted_keys", 12.0, "shoal_evicted_keys_total", 12},
		{"stats", "instantaneous_input_kbps:2.00", "instantaneous_input_kbps", 2.0,
			"shoal_instantaneous_input_bytes_per_second", 2048},
		{"keyspace", "db0:keys=9,expires=4,avg_ttl=1500,subexpiry=0", "db*.avg_ttl", lasts,
			"shoal_keys_average_ttl_seconds", 1.5},
		{"ring", "ring_peer_b:up=1,clock_offset_ms=-3,link_broken=0", "ring_peer_*.clock_offset_ms",
			map[string]float64{"b": -3, "c": 0}, "shoal_ring_peer_clock_offset_seconds", -0.003},
		{"repair", "repair_hints_for_c:waiting=5,replayed=6,refused=0", "repair_hints_for_*.waiting",
			map[string]float64{"c": 5}, "shoal_repair_hints_for_waiting", 5},
		{"repair", "repair_compare_age_ms:2500", "repair_compare_age_ms", 2500.0, "shoal_repair_compare_age_seconds",
			2.5},
		{"repair", "repair_pace_percent:40", "repair_pace_percent", 40.0, "shoal_repair_pace_ratio", 0.4},
	} {
		name, value, _ := strings.Cut(x.line, ":")
		if !slices.Contains(infoOf(x.section, st, nil), resp.InfoField{Name: name, Value: value}) {
			t.Errorf("INFO %s lacks %s: %v", x.section, x.line, infoOf(x.section, st, nil))
		}
		if got := doc[x.section].(map[string]any)[x.name]; !reflect.DeepEqual(got, x.json) {
			t.Errorf("/status.json: %s is %v, want %v", x.name, got, x.json)
		}
		i := slices.IndexFunc(table, func(n metric) bool { return n.name == x.name })
		n := &table[i]
		shown, of := n.value(st)
		if of != nil {
			shown = of[0].value
		}
		if n.metricName() != x.promName || n.metricValue(shown) != x.value {
			t.Errorf("/metrics: %s %v, want %s %v", n.metricName(), n.metricValue(shown), x.promName, x.value)
		}
	}
}

// INFO lists the databases that have keys at this node, as Redis does.
func TestKeyspaceListsDatabasesWithKeys(t *testing.T) {
	want := []resp.InfoField{
		{Name: "db0", Value: "keys=9,expires=4,avg_ttl=1500,subexpiry=0"},
		{Name: "db7", Value: "keys=2,expires=0,avg_ttl=0,subexpiry=0"},
	}
	if got := keyspace(aStatus()); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

// Renaming a metric must not break the dashboard or the alerts.
func TestDashboardAndAlertsUseExistingMetrics(t *testing.T) {
	known := map[string]bool{certificateExpiry.name: true}
	for i := range table {
		known[table[i].metricName()] = true
	}
	for _, d := range commandMetrics {
		known[d.name] = true
	}
	for _, path := range []string{"../../deploy/grafana/shoal.json", "../../deploy/prometheus/alerts.yml"} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		names := regexp.MustCompile(`\bshoal_\w+`).FindAllString(string(text), -1)
		if len(names) < 10 {
			t.Errorf("%s names %d metrics", path, len(names))
		}
		for _, name := range names {
			if !known[name] && !known[strings.TrimSuffix(name, "_bucket")] {
				t.Errorf("%s: there is no %s", path, name)
			}
		}
	}
}

// CONFIG RESETSTAT sets INFO's counters back, and nothing else.
func TestInfoCountsFromTheLastReset(t *testing.T) {
	st := aStatus()
	since := NewBaseline(st)
	st.Evicted += 5
	for _, want := range []resp.InfoField{
		{Name: "evicted_keys", Value: "5"}, {Name: "instantaneous_ops_per_sec", Value: "7"},
	} {
		if got := infoOf("stats", st, since); !slices.Contains(got, want) {
			t.Errorf("%v is not in %v", want, got)
		}
	}
}

func TestRates(t *testing.T) {
	var r RateMeter
	for at := int64(1000); at <= 5000; at += 100 {
		r.Add(Sample{At: at, Commands: 2 * at, Input: at})
	}
	per, _ := r.PerSecond(Sample{At: 5500, Commands: 11_000 + 1500, Input: 5500})
	if per.Commands < 2900 || per.Commands > 3100 || per.Input != 1000 || per.Output != 0 {
		t.Errorf("%+v", per)
	}
	if per, _ := new(RateMeter).PerSecond(Sample{At: 1000, Commands: 50}); per != (Throughput{}) {
		t.Errorf("before there is a sample: %+v", per)
	}
}
