package stats

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"shoal/internal/transport/secure"
	"shoal/resp"
)

// collector reads the metrics when Prometheus scrapes them, so that commands pay nothing for them.
type collector struct {
	status func() Status
	server *resp.Server
}

// family is a Prometheus metric outside the table, because INFO shows it in another shape or not at all.
type family struct {
	name, kind, info, help string
	labels                 []string
}

// desc describes the metric to Prometheus.
func (f family) desc() *prometheus.Desc { return prometheus.NewDesc(f.name, f.help, f.labels, nil) }

var (
	commandCalls = family{"shoal_command_calls_total", "counter", "commandstats",
		"Commands executed.", []string{"class", "command"}}
	commandFailed = family{"shoal_command_failed_total", "counter", "commandstats",
		"Commands that were executed and returned an error.", []string{"class", "command"}}
	commandRejected = family{"shoal_command_rejected_total", "counter", "commandstats",
		"Commands rejected before execution.", []string{"class", "command"}}
	commandDuration = family{"shoal_command_duration_seconds", "histogram", "latencystats",
		"Command latency.", []string{"class"}}
	errorReplies = family{"shoal_error_replies_by_kind_total", "counter", "errorstats",
		"Error replies, by error prefix.", []string{"kind"}}
	certificateExpiry = family{"shoal_tls_certificate_not_after_seconds", "gauge", "",
		"Expiry of the TLS certificate, in Unix time. Present only if the node has a certificate.", nil}

	commandMetrics = []family{commandCalls, commandFailed, commandRejected, commandDuration, errorReplies}
)

// NewRegistry returns a registry for one node; several nodes may run in one process. certs may be nil.
func NewRegistry(status func() Status, server *resp.Server, certs *secure.Certificates) *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(collector{status, server}, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if certs != nil {
		r.MustRegister(prometheus.NewGaugeFunc(
			prometheus.GaugeOpts{Name: certificateExpiry.name, Help: certificateExpiry.help},
			func() float64 { return float64(certs.Until().Unix()) }))
	}
	return r
}

// Describe implements prometheus.Collector.
func (c collector) Describe(ch chan<- *prometheus.Desc) {
	for i := range table {
		ch <- table[i].desc()
	}
	for _, d := range commandMetrics {
		ch <- d.desc()
	}
	describeLegacy(ch)
}

// desc describes the metric. A metric with several values has a label.
func (x *metric) desc() *prometheus.Desc {
	var labels []string
	if l := x.label(); l != "" {
		labels = []string{l}
	}
	return prometheus.NewDesc(x.metricName(), x.help, labels, nil)
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	st := c.status()
	for i := range table {
		x := &table[i]
		if !x.appliesTo(&st) {
			continue
		}
		value, of := x.value(&st)
		for _, p := range of {
			ch <- prometheus.MustNewConstMetric(x.desc(), x.metricType(), x.metricValue(p.value), p.of)
		}
		if of == nil {
			ch <- prometheus.MustNewConstMetric(x.desc(), x.metricType(), x.metricValue(value))
		}
	}
	collectLegacy(ch, &st)
	calls, failed, rejected := commandCalls.desc(), commandFailed.desc(), commandRejected.desc()
	count := func(d *prometheus.Desc, n int64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
	}
	for cmd := range c.server.Commands().Called() {
		st := cmd.Stats()
		count(calls, st.Calls.Load(), cmd.Class(), cmd.FullName())
		count(failed, st.Failed.Load(), cmd.Class(), cmd.FullName())
		count(rejected, st.Rejected.Load(), cmd.Class(), cmd.FullName())
	}
	for class, d := range c.server.Durations() {
		ch <- prometheus.MustNewConstHistogram(commandDuration.desc(), d.Calls, d.Seconds, d.UpTo, class)
	}
	for kind, n := range c.server.ErrorsByKind() {
		count(errorReplies.desc(), n, kind)
	}
}
