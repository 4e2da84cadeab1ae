// Command monitoring checks shoal's metrics with the tools that people use to monitor Redis:
//
//	go -C test/compat/monitoring run .
//
// It starts three nodes, runs a workload, and reads their metrics through the code of redis_exporter and from /metrics.
// With Prometheus's query engine, it then evaluates every panel of the exporter's dashboards and of
// deploy/grafana/shoal.json, and every alert of the exporter and of deploy/prometheus/alerts.yml. It fails if a panel
// has no data, if an alert fires in a healthy cluster, or if an alert does not fire when it should.
//
// It is a separate Go module, so that shoal does not share its dependencies. The environment variable SHOAL names
// the binary to test (default: build one).
package main
