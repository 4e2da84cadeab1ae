// Package online is a node's side of backups and exports. docs/internals/backup.md gives the reasons for its rules.
//
// An Owner takes snapshots of the node's replicas, and serves them in chunks. A strong database is part of the snapshot
// of its home partition. A Cluster reads the snapshot of any partition from one of its owners, and exports all of them
// as an RDB file. A Saver writes that file for BGSAVE.
package online
