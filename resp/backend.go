package resp

import (
	"shoal/internal/transport/loop"
	"shoal/internal/wire"
	"shoal/ring"
)

// Backend is the node that a Server runs commands on. Many connections call its methods concurrently.
type Backend interface {
	Starter
	Waiter
	Fsyncer
	Voters
	Imports
	ModeSwitcher
	ClusterConfig

	// Exec executes operations on distinct keys and blocks until out, which is zeroed and as long as ops, has their
	// results. The operations point into the connection's buffers, so Exec must copy what it retains. The memory that
	// results point to must never change. The operations on one strong database run in order, and may repeat keys.
	Exec(ops []wire.Op, out []wire.Result)

	// Ready returns "" once the node has a ring map, and until then the text of the LOADING error.
	Ready() string
	// Serving returns "" while the node can complete writes to database 0, and otherwise the reason. It may block.
	Serving() string

	DBSize(db int) (int64, wire.Result)            // live keys of a database, in the whole cluster
	Flush(but []ring.Partition) wire.Result        // drop every key of the cluster but those of some partitions
	CountSlot(slot ring.Slot) (int64, wire.Result) // live keys of one slot

	// List returns keys of the cluster in cursor order, from from up to to, after examining about count keys. Page.Next
	// may equal from.
	List(from, to ring.Cursor, count int) (Page, wire.Result)
	// Sample returns some keys from a random position. Its search is bounded, so it may miss rare ones.
	Sample(db int) (Page, wire.Result)

	Ring() *ring.Map // nil until the node has one
	Self() ring.NodeID
	Live(id ring.NodeID) bool // the failure detector's guess, for routing

	// LockSpans returns into how many parts a transaction divides its locks: see plan.Locks.
	LockSpans() int
	// OrderOnDisk comes between the two writes of a move, if LockSpans is above 1. It keeps a power failure from
	// leaving the write to the stored key next without the one to written. It may block.
	OrderOnDisk(written, next []byte)

	// Repair starts hash-based anti-entropy for a partition, or for all if it is negative. It returns the number of
	// comparisons started, which is 0 if this node does not own the partition.
	Repair(partition int) int
	// RingCommand runs a RING subcommand, such as [leave n3], and returns its output. After an error nothing has
	// changed.
	RingCommand(words []string) (string, error)
	Links() []Link                // the connections with other members
	Divergence() []PeerDivergence // anti-entropy results by peer
	Digests() []PartitionDigest   // of this node's own rows; it reads all of them

	// Info returns the node's fields of an INFO section, named in lower case. They override this package's fields of
	// the same name and follow the others. "config" gives the node's parameters of CONFIG GET, and "clusterinfo" its
	// fields of CLUSTER INFO.
	Info(section string) []InfoField
}

// Starter is the part of a Backend that an event loop calls without blocking.
type Starter interface {
	// Start is Exec without blocking. If it returns true, the task must park, and is resumed when the results are
	// ready.
	Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool)
}

// Page is a part of the cluster's keys.
type Page struct {
	Keys []Key
	Next ring.Cursor // where to continue
}

// Key is a key of a Page.
type Key struct {
	Name []byte // as it is stored
	Type string // as TYPE reports it
	Sure bool   // if false, only a read can tell whether the key exists and its type
}

// PeerDivergence is what hash-based anti-entropy has found with one peer.
type PeerDivergence struct {
	Peer       ring.NodeID
	Partitions int   // that were compared
	Differed   int   // keys that differed when each was last compared
	AgeMs      int64 // since the oldest comparison; -1 if a partition was never compared
}

// Link is a connection to another member.
type Link struct {
	Peer          ring.NodeID
	Dialled       bool  // by this node
	Since         int64 // unix ms
	Waiting, Held int   // bytes not yet sent, and the size of their buffers
}

// PartitionDigest summarizes a replica. Equal replicas have equal digests.
type PartitionDigest struct {
	Partition ring.Partition
	Keys      int64 // live ones
	Hash      uint64
}

// InfoField is one "name:value" line of INFO.
type InfoField struct {
	Name, Value string
}
