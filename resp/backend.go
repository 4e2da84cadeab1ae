package resp

import (
	"shoal/internal/transport/loop"
	"shoal/internal/wire"
	"shoal/ring"
)

// Backend is the node behind the front door. All methods are called by many connections at once.
type Backend interface {
	// Exec runs a batch of operations on distinct keys and blocks until every one has its result in out
	// (len(out) == len(ops), zeroed). Operations point into the connection's buffers: what outlives the call must be
	// copied. What results point to must never change: it is held until the client has taken the replies.
	Exec(ops []wire.Op, out []wire.Result)

	// Ready is "" once the node has its map, and until then the text after "-LOADING ".
	Ready() string

	DBSize(db int) (int64, wire.Result)            // live keys of a database, in the whole cluster
	Flush(but []ring.Partition) wire.Result        // drop every key of the cluster but those of some partitions
	CountSlot(slot ring.Slot) (int64, wire.Result) // live keys of one slot

	// List lists keys of the cluster in their order, from a place on and before another one, after a look at about
	// count. Page.Next may be the place where it began.
	List(from, to ring.Cursor, count int) (Page, wire.Result)
	// some keys from a random place where the database may have any; none: it has none
	Sample(db int) (Page, wire.Result)

	Ring() *ring.Map // nil until the node has one
	Self() ring.NodeID
	Live(id ring.NodeID) bool // seems alive, a guess for routing

	// Repair begins to compare a partition, or all when it is negative, with its other owners, and answers how many
	// comparisons that is: 0 when this node does not own it.
	Repair(partition int) int
	// RingCommand runs a command of an operator about the ring, such as [leave n3], and answers its text. The error,
	// one sentence, says why nothing was changed.
	RingCommand(words []string) (string, error)
	Links() []Link                // the connections with other members
	Divergence() []PeerDivergence // what comparisons have found, by other owner
	Digests() []PartitionDigest   // of this node's own rows; it reads all of them

	// Info gives the fields of an INFO section whose numbers the node owns (lower-case section name), nil if none. They
	// replace this package's fields of the same name and follow the others. Two more names are asked for: "config"
	// gives what the node owns of CONFIG GET (appendfsync, dir, port and the like), and "clusterinfo" of CLUSTER INFO.
	Info(section string) []InfoField
}

// Starter is a Backend that a task of a loop can ask.
type Starter interface {
	// Start is Exec without the wait. True: the results come later, and the task, which must park now, is resumed then.
	Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool)
}

// Page is some of the cluster's keys.
type Page struct {
	Keys []Key
	Next ring.Cursor // where to go on
}

// Key is a key of a Page.
type Key struct {
	Name []byte // as it is stored
	Type string // in TYPE's words
	Sure bool   // else whether it is there, and its type, is for a read to say
}

// PeerDivergence is what comparisons with one other owner have found.
type PeerDivergence struct {
	Peer       ring.NodeID
	Partitions int   // that were compared
	Differed   int   // keys that differed when each was last compared
	AgeMs      int64 // since the comparison longest ago; -1 while one never took place
}

// Link is a connection with another member.
type Link struct {
	Peer          ring.NodeID
	Dialled       bool  // by this node
	Since         int64 // unix ms
	Waiting, Held int   // bytes that the other one has not taken yet, and of the buffers that they wait in
}

// PartitionDigest says what a replica holds; replicas that are equal have the same.
type PartitionDigest struct {
	Partition ring.Partition
	Keys      int64 // live ones
	Hash      uint64
}

// InfoField is one "name:value" line of INFO.
type InfoField struct {
	Name, Value string
}
