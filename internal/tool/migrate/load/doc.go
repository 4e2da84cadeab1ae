// Package load imports the files of Redis and Valkey into a cluster, as a client of one node.
//
// Check reads an RDB file and reports what an import would do; RDB imports it. Small keys go in pipelines on several
// connections. A large collection is deleted and built up in pieces, so that it stalls no node, and is read again from
// its start after a failure. Every repetition first waits until the earlier attempt can no longer take effect.
//
// Files does the same for whatever a user names: an RDB file, an append-only file or directory, a data directory, or
// the dumps of a Redis Cluster's shards. It passes the commands of append-only files to package apply, and checks in
// the end that the cluster has kept the data.
package load
