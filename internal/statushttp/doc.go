// Package statushttp serves a node's HTTP port: /metrics, /healthz, /readyz, /status.json and, unless they are switched
// off, Go's profiles under /debug/pprof/.
//
// The node supplies the status and the metrics registry; no request changes the node. The port has no authentication,
// so it belongs on a loopback address or a private network. Idle and slow clients cannot block the probes.
package statushttp
