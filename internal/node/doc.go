// Package node runs one member of a cluster. It opens the data directory, finds the cluster, and connects the
// executors, which do all work on data, to the transport, gossip and the RESP server.
//
// Node only constructs, starts and stops the parts. No part points back to it.
//
//	executors     an executor.Set, one for each thread; clients and observer take its calls
//	backend       the RESP server's access to the node
//	peerHandler   the transport's callbacks, and the requests of other nodes
//	bootstrapper  bootstraps or joins a cluster while the node has no ring map
//	prober        looks for missing members, as package discovery decides
//	addressBook   the current addresses of the members
//	membership    reads the ring map, proposes changes and admits new members
//	restarter     erases an empty node, or restarts it with a forced ring map
//	resolver      applies merge policies
//	watcher       names the master for Sentinel clients, and disconnects clients that the node cannot serve
//	reporter      status, readiness and holdings, for packages stats and admin
//
// Lock order: the prober's or the bootstrapper's mutex, then the executor's, then those of the parts behind observer.
package node
