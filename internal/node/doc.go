// Package node runs one member of a cluster. It supplies the goroutines, the lock, the clock and the I/O for the pure
// state machines of package member, and connects them to the engine, the transport, gossip and the RESP server.
//
// Node only constructs, starts and stops the parts. No part points back to it.
//
//	executor      the lock, the member, the store, client batches, ticks and timers
//	backend       the RESP server's access to the node; pubsubService and memoryLimiter serve it too
//	peerHandler   the transport's callbacks, and the requests of other nodes
//	bootstrapper  bootstraps or joins a cluster while the node has no ring map
//	prober        looks for missing members, as package discovery decides
//	addressBook   the current addresses of the members
//	membership    reads the ring map, proposes changes and admits new members
//	restarter     erases an empty node, or restarts it with a forced ring map
//	reporter      status, readiness and holdings, for packages stats and admin
//
// All work on data happens in ticks. Whatever is ready at the same time (client batches, peer frames, timers) runs
// under the executor's lock. The engine then ends the tick with one write, and only after that do frames and results
// leave. Other parts never take that lock: they pass a function to the executor's tick, step or locked.
//
// Lock order: the prober's or the bootstrapper's mutex, then the executor's, then the address book's.
//
// Protocol decisions belong in the pure packages, where simulations can run them.
package node
