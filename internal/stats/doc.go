// Package stats declares every metric of a node once, in one table, and renders a Status in three forms that agree
// with each other: INFO, Prometheus's /metrics and /status.json. docs/reference/metrics.md is generated from the table.
package stats
