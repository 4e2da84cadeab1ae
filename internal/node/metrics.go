package node

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// collector gives Prometheus the node's numbers. Every one is read when it is asked for, so that the way of an
// operation pays nothing.
type collector struct{ node *Node }

// What there is of each command, or class of commands, and of each kind of error. INFO has it in commandstats,
// latencystats and errorstats.
var (
	commandCalls = prometheus.NewDesc("shoal_command_calls_total",
		"Commands that ran.", []string{"class", "command"}, nil)
	commandFailed = prometheus.NewDesc("shoal_command_failed_total",
		"Commands that ran and answered an error.", []string{"class", "command"}, nil)
	commandRejected = prometheus.NewDesc("shoal_command_rejected_total",
		"Commands refused before they ran.", []string{"class", "command"}, nil)
	commandDuration = prometheus.NewDesc("shoal_command_duration_seconds",
		"How long clients waited for a command.", []string{"class"}, nil)
	errorReplies = prometheus.NewDesc("shoal_error_replies_by_kind_total",
		"Errors that clients were answered, by their first word.", []string{"kind"}, nil)
)

// certificateEnds is there where the node has a certificate.
const certificateEnds = "shoal_tls_certificate_not_after_seconds"

var commandMetrics = []*prometheus.Desc{commandCalls, commandFailed, commandRejected, commandDuration, errorReplies}

// newRegistry makes the node's own registry: several nodes may live in one process.
func newRegistry(n *Node) *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(collector{n}, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if certs := n.opts.TLS.Certificates; certs != nil {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: certificateEnds, Help: "When the TLS certificate ends, in seconds since 1970.",
		}, func() float64 { return float64(certs.Until().Unix()) }))
	}
	return r
}

// Describe implements prometheus.Collector.
func (c collector) Describe(ch chan<- *prometheus.Desc) {
	for i := range numbers {
		ch <- numbers[i].desc()
	}
	for _, d := range commandMetrics {
		ch <- d
	}
	describeLegacy(ch)
}

// desc describes the number. Those that there are several of have a label.
func (x *number) desc() *prometheus.Desc {
	var labels []string
	if l := x.label(); l != "" {
		labels = []string{l}
	}
	return prometheus.NewDesc(x.metricName(), x.help, labels, nil)
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	st := c.node.Status()
	for i := range numbers {
		x := &numbers[i]
		value, of := x.value(&st)
		for _, p := range of {
			ch <- prometheus.MustNewConstMetric(x.desc(), x.metricType(), x.metricValue(p.value), p.of)
		}
		if of == nil {
			ch <- prometheus.MustNewConstMetric(x.desc(), x.metricType(), x.metricValue(value))
		}
	}
	collectLegacy(ch, &st)
	count := func(d *prometheus.Desc, n int64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
	}
	for cmd := range c.node.server.Commands().Called() {
		calls := cmd.Stats()
		count(commandCalls, calls.Calls.Load(), cmd.Class(), cmd.FullName())
		count(commandFailed, calls.Failed.Load(), cmd.Class(), cmd.FullName())
		count(commandRejected, calls.Rejected.Load(), cmd.Class(), cmd.FullName())
	}
	for class, d := range c.node.server.Durations() {
		ch <- prometheus.MustNewConstHistogram(commandDuration, d.Calls, d.Seconds, d.UpTo, class)
	}
	for kind, n := range c.node.server.ErrorsByKind() {
		count(errorReplies, n, kind)
	}
}
