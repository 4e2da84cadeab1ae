// Package executor runs one member.Member on one store. It supplies the lock, the ticks, the timers and the waits for
// the disk, and holds what clients have in progress there: batches, blocked commands, listings and long runs. A node
// has a Set with one Executor for each of its threads.
//
// All work on data happens in ticks. Whatever is ready at the same time (client batches, peer frames, timers) runs
// under the Executor's lock. The engine then ends the tick with one write, and only after that do frames and results
// leave. The lock never leaves the package: every exported method takes it as needed.
//
// The Executor knows neither the RESP server nor the node. It reaches them through Clients and Observer.
//
//	set*.go                       the executors as one: dividing calls, and joining answers
//	board.go, mailbox.go          all that they share
//	tick.go, loop.go, timers.go   ticks, and what begins and ends them
//	admission.go                  the way of a client's batch: the evictor's gate, the disk wait, the member
//	peers.go, ringmap.go          frames and connections of peers; installing and proposing ring maps
//	diskwait*.go                  requests whose rows are not in memory
//	eviction*.go                  maxmemory
//	blocked.go, fsyncs.go         blocking commands and WAITAOF
//	fsyncer.go, logorder.go       fsyncs outside the lock; the order of two writes in different logs
//	relay.go, tracking.go         pub/sub between nodes, keyspace events and invalidations
//	longruns.go, jobs.go          work outside the lock
//	status.go, report.go          what INFO and the RING commands show
//
// Protocol decisions belong in the pure packages, where simulations can run them.
package executor
