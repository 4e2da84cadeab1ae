//go:build linux

// Command bench compares shoal with redis-server and Redis Cluster on one machine:
//
//	go run ./test/bench                     the core suite, 3 rounds, about 6 minutes
//	go run ./test/bench -suite all          every suite
//	go run ./test/bench -suite valkey,cliffs   beside Valkey with two replicas; needs valkey-server
//	go run ./test/bench -suite strong       a strong database beside a merging one and Valkey, all with fsync
//	go run ./test/bench -suite cache        hit ratios under maxmemory, beside Valkey
//	go run ./test/bench -suite import       shoal import and shoal restore beside pipelined SETs
//	go run ./test/bench -suite sites        latency in two sites 80 ms apart, and the bytes that cross
//	go run ./test/bench -suite threads      the rate at each --threads, beside Valkey with I/O threads
//	go run ./test/bench -suite rate,stop -rounds 5 -out /tmp/results
//
// In each round, every system starts on empty data directories, is loaded and measured, and stops before the next one
// starts, because even an idle server uses CPU. With -together, all systems keep running and take turns measurement by
// measurement. A ratio always compares two systems in the same round.
//
// The main figure is the CPU time per operation of all processes of a system, including background work. Throughput
// and latency also depend on what shares the machine's cores, and the load generator does. The generator is one thread
// with an epoll loop in this process, and it checks every reply.
//
// Servers keep their data in $TMPDIR, which should be a real disk: otherwise appendfsync always costs nothing. The
// command needs Linux and redis-server. docs/internals/testing.md describes the suites and the columns, and
// docs/performance.md has the command lines that regenerate its tables.
package main
