package main

import (
	"slices"
	"strconv"
	"strings"

	"shoal/ring"
)

// listDirectives take several words. Every other setting takes exactly one.
var listDirectives = map[string]arity{
	"bind": anyWords, "save": anyWords,
	"client-output-buffer-limit": someWords, "include": someWords, "join": someWords, "loadmodule": someWords,
	"latency-tracking-info-percentiles": someWords, "oom-score-adj-values": someWords, "rdma-bind": someWords,
	"rename-command": someWords, "replicaof": someWords, "slaveof": someWords, "shutdown-on-sigint": someWords,
	"shutdown-on-sigterm": someWords, "tls-protocols": someWords, "user": someWords,
}

// refusedDirectives are the redis.conf directives that shoal lacks and cannot safely ignore: the node would admit the
// wrong clients, or hold other data than its operator expects. A directive that is switched off is accepted.
var refusedDirectives = map[string]string{
	"loadmodule": "shoal does not support modules",
	"replicaof":  "shoal has no master; nodes join each other: see join",
	"slaveof":    "shoal has no master; nodes join each other: see join",

	"databases":             "there are 16 databases here, 0 to 15",
	"tls-auth-clients-user": "shoal does not map certificates to users: see tls-auth-clients",

	"cluster-announce-client-ipv4":     "use announce HOST:PORT to set the address announced to clients",
	"cluster-announce-client-ipv6":     "use announce HOST:PORT to set the address announced to clients",
	"cluster-announce-client-port":     "use announce HOST:PORT to set the address announced to clients",
	"cluster-announce-client-tls-port": "use cluster-announce-tls-port",

	"tls-key-file-pass": plainKey, "tls-client-key-file-pass": plainKey,
	"tls-ca-cert-dir":      "use tls-ca-cert-file, which may hold several certificates",
	"tls-client-cert-file": "a node uses tls-cert-file for all connections",
	"tls-client-key-file":  "a node uses tls-cert-file for all connections",
	"tls-replication":      "use tls-cluster yes, which also covers replication",
	"tls-ciphers":          "shoal selects secure ciphers automatically",
	"tls-ciphersuites":     "shoal selects secure ciphers automatically",
}

// harmless reports whether the value of a refused directive matches shoal's behaviour anyway.
func harmless(name, value string) bool {
	if name == "databases" {
		n, err := strconv.Atoi(value)
		return err == nil && n > 0 && n <= ring.Databases
	}
	return slices.Contains([]string{"", "no", "off", "0", "no one"}, strings.ToLower(value))
}

const plainKey = "encrypted keys are not supported: store the key without a password, readable only by this user"

// ignoredDirectives are those of Redis 7 and 8 and of Valkey that configure something that shoal lacks or does not
// let operators change. The node logs a warning for them.
const ignoredDirectives = `
active-defrag-cycle-max active-defrag-cycle-min active-defrag-cycle-us active-defrag-ignore-bytes
active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper active-expire-effort activedefrag activerehashing
always-show-logo aof-disable-auto-gc aof-load-corrupt-tail-max-size aof-load-truncated aof-rewrite-cpulist aof-rewrite-incremental-fsync
aof-timestamp-enabled aof-use-rdb-preamble aof_rewrite_cpulist appenddirname appendfilename appendonly array-slice-size array-sparse-kmax
array-sparse-kmin auto-aof-rewrite-min-size auto-aof-rewrite-percentage availability-zone bgsave-cpulist bgsave_cpulist bind-source-addr
bio-cpulist bio_cpulist cluster-allow-pubsubshard-when-down cluster-allow-reads-when-down cluster-allow-replica-migration
cluster-announce-human-nodename cluster-blacklist-ttl cluster-compatibility-sample-ratio cluster-config-file cluster-config-save-behavior
cluster-databases cluster-enabled cluster-link-sendbuf-limit cluster-manual-failover-timeout cluster-migration-barrier cluster-node-timeout
cluster-ping-interval cluster-preferred-endpoint-type cluster-replica-no-failover cluster-replica-validity-factor
cluster-require-full-coverage cluster-slave-no-failover cluster-slave-validity-factor cluster-slot-migration-handoff-max-lag-bytes
cluster-slot-migration-log-max-len cluster-slot-migration-write-pause-timeout cluster-slot-stats-enabled commandlog-execution-slower-than
commandlog-large-reply-max-len commandlog-large-request-max-len commandlog-reply-larger-than commandlog-request-larger-than
commandlog-slow-execution-max-len crash-log-enabled crash-memcheck-enabled daemonize dbfilename disable-thp dual-channel-replication-enabled
dynamic-hz enable-debug-assert enable-module-command enable-protected-configs events-per-io-thread extended-redis-compatibility hash-seed
hide-user-data-from-log hll-sparse-max-bytes hz ignore-warnings import-mode io-threads io-threads-do-reads jemalloc-bg-thread key-load-delay
key-memory-histograms latency-tracking latency-tracking-info-percentiles lazyfree-lazy-eviction lazyfree-lazy-expire
lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush lfu-decay-time lfu-log-factor list-max-ziplist-entries
list-max-ziplist-value locale-collate log-format log-timestamp-format logfile lookahead lua-replicate-commands
masterauth masteruser max-new-connections-per-cycle max-new-tls-connections-per-cycle
maxmemory-eviction-tenacity min-replicas-max-lag min-replicas-to-write min-slaves-max-lag min-slaves-to-write mptcp
no-appendfsync-on-rewrite oom-score-adj oom-score-adj-values pidfile prefetch-batch-max-size primaryauth primaryuser proc-title-template
propagation-error-behavior rdb-del-sync-files rdb-key-save-delay rdb-save-incremental-fsync rdb-version-check rdbchecksum rdbcompression
rdma-bind rdma-completion-vector rdma-port rdma-rx-size repl-backlog-size repl-backlog-ttl repl-disable-tcp-nodelay repl-diskless-load
repl-diskless-sync repl-diskless-sync-delay repl-diskless-sync-max-replicas repl-diskless-sync-period repl-mptcp repl-ping-replica-period
repl-ping-slave-period repl-timeout replica-announce-ip replica-announce-port replica-announced replica-full-sync-buffer-limit
replica-ignore-disk-write-errors replica-ignore-maxmemory replica-lazy-flush replica-priority replica-read-only replica-serve-stale-data
sanitize-dump-payload save server-cpulist server_cpulist set-proc-title shutdown-on-sigint
shutdown-on-sigterm shutdown-timeout slave-announce-ip slave-announce-port slave-ignore-maxmemory slave-lazy-flush slave-priority
slave-read-only slave-serve-stale-data slot-migration-max-failover-repl-bytes slowlog-entry-max-argc slowlog-entry-max-string-len
socket-mark-id stop-writes-on-bgsave-error stream-idmp-duration stream-idmp-maxsize stream-node-max-bytes stream-node-max-entries supervised
syslog-enabled syslog-facility syslog-ident tcp-backlog tcp-keepalive tls-auto-reload-interval tls-dh-params-file tls-prefer-server-ciphers
tls-session-cache-size tls-session-cache-timeout tls-session-caching unixsocketgroup vset-force-single-threaded-execution
`
