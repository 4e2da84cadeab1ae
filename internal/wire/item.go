package wire

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// Kind says what an item is.
type Kind uint8

// The items. Values are part of the peer protocol: append, never renumber.
const (
	ItemInvalid Kind = iota // never sent. Decoded: what this program does not know: ID, Digest: its kind
	ItemOp                  // an operation forwarded to a coordinator: ID, Hop, Deadline, Op
	ItemResult              // its answer: ID, Result; FlagRefused: another owner may do it
	ItemWrite               // a container to take in: ID, Partition, Slot, Key, ActorID, Row
	ItemFlush               // a range tombstone to take in: ID, Partition, ActorID, Dot, Clock
	ItemAck                 // answer to ItemWrite and ItemFlush: ID, FlagRefused, FlagUncovered
	ItemRead                // what do you hold: ID, Partition, Slot, Key, Digest of what the reader holds
	// answer to ItemRead: ID, FlagSame or Row, FlagInSync, FlagRefused; with FlagFlushed Clock
	ItemRow
	ItemClockRead // what have you processed: ID, Partition
	ItemClock     // its answer: ID, Clock, FlagInSync, FlagRefused
	ItemSync      // what do I lack: ID, Partition, ActorID, Clock, Repair.Durable; with FlagTaken Rows
	// its answer: ID, Partition, ActorID, Repair.Durable, Entries, Rows, and with FlagComplete Clock and Watermark;
	// FlagRefused: the clock shown does not cover Watermark
	ItemSynced
	ItemMap     // a ring map: Blob; empty: please send yours
	ItemAgree   // a message of the map agreement: Blob
	ItemWritten // answer to an ItemOp with FlagShared: ID, ActorID, Row to take in, Result, FlagShared
	// hash what you hold under a leaf, child by child: ID, Partition, At, Watermark, Leaves (one)
	ItemSums
	ItemKeys // list what you hold under leaves: ID, Partition, At, Watermark, Leaves
	// answer to both: ID, Partition, Watermark, Digests (of children, or of keys), FlagComplete: none was left out;
	// FlagRefused: not an owner that can
	ItemHashed
	// the rows of keys: ID, Partition, Digests as the asker has them; FlagShared: see whether yours is lost
	ItemFetch
	// answer: ID, Partition, Clock before the rows were read, Rows of the first of the keys, in their order;
	// FlagRefused: the first one's cannot be read
	ItemFetched
	// a copy to keep for owners that cannot be reached, answered by ItemAck: ID, Partition, Slot, Key, ActorID, Row
	ItemHint
	ItemDurable // what is durable at your replica: ID, Partition
	ItemAdvert  // its answer: ID, Partition, ActorID, Repair.Durable, FlagRefused
	// the rows of the next range: ID, Digest: number of the range from 0; Partition; but for range 0 Slot, Key: after
	// this row
	ItemFullSync
	// its answer: ID, Digest, Partition, ActorID, Clock before the rows were read, Repair.Flushed, Watermark, Entries (of
	// range 0: flushes), Rows; FlagComplete: none follow; FlagInSync, FlagRefused
	ItemFullSynced
	// what do you know of an actor whose life is over, which is fenced from now on: ID, Digest: the map's epoch;
	// Partition, ActorID (of the actor), Repair.Boots
	ItemActor
	// its answer: ID, Partition, ActorID (of the actor), Clock: its dots; Digest: its highest seq known; FlagShared: a
	// hint is held; FlagRefused: it is not over, or this replica is being filled, or Boots are not those connected here
	ItemActorKnown
	// an actor's dots that are not in Clock exist nowhere: Partition, ActorID (of the actor), Digest: its highest seq;
	// Clock
	ItemRetireActor
	// the sender's replicas that are being filled: ID: counts up in a connection; Blob: a bit per partition, the lowest
	// bit of the first byte first
	ItemSyncing
	ItemComing // the answer to a question of the receiver takes longer, since it is large: see Coming
	// which keys have a value at your replica: ID, Partition, Digest: the ring.Cursor to begin at, Compare.At: rows to
	// look at
	ItemList
	// its answer: ID, Partition, Digest: the ring.Cursor to go on at, Compare.Digests: of a key it is the causal.Kind
	// shown; FlagComplete: no key is behind them; FlagRefused
	ItemListed
	// ItemRead of several keys of a slot: ID, Partition, Slot, Digest of their rows together, Rows (keys alone)
	ItemReadAll
	ItemRowAll   // answer to ItemReadAll, as ItemRow: Rows instead of Row, one for each key
	ItemWriteAll // rows of a slot to take in together, as ItemWrite: ID, Partition, ActorID, Rows
	ItemHintAll  // rows of a slot to keep, as ItemHint: ID, Partition, ActorID, Rows
	ItemStream   // the next bytes of one of package pubsub's streams: ID: which, Blob
	ItemTaken    // so many of its bytes have come: ID: which, Digest
	ItemRetired  // the sender's replicas that are nobody's place any more: as ItemSyncing
	// a client of the sender waits for a key to get something, or goes on to: ID: of the client; Partition, Slot, Key,
	// Digest: since when (unix ms) << 8 | the causal.Kind it waits for, Blob: its rivals, see types.Wait
	ItemAwait
	ItemTurn  // it has something, and it is that client's turn: ID, Partition, Slot, Key
	ItemLeave // the client does not wait any more: ID, Partition, Slot, Key
	// a difference came, and the sender lacks something of what it follows: send all of the row as an ItemWrite that
	// nobody waits for: Partition, Slot, Key
	ItemLacks
	// answer to an item that this program does not know: ID, Digest: its kind. Decoded it is a refusal: see refuse
	ItemUnsupported
	// may I answer reads alone where I am the first owner: ID: the asker's time; 0: it does so no more
	ItemLease
	// its answer: yes: ID, Digest: for how many ms, ActorID: another one whenever something came to the sender that the
	// asker may lack
	ItemLeased
	itemKinds
)

// Flags of an item.
type Flags uint8

// The flags.
const (
	FlagSame      Flags = 1 << iota // the answerer holds exactly what Digest says
	FlagInSync                      // the answerer's replica is whole: its answer counts towards R
	FlagRefused                     // nothing was done: not an owner here, older map, or not able to
	FlagUncovered                   // the row held a live dot that the write had not seen
	// nothing that the puller lacked was left out. ItemWritten: a quorum was read before, or need not be
	FlagComplete
	FlagHandedOver // an owner hands the operation to the first owner: coordinate it or refuse it
	FlagFlushed    // Clock is what flushes dropped at the answerer
	// ItemFetch: see there. ItemOp: the asker is an owner and takes the outcome in itself; ItemWritten: the value of
	// Row's only version is the operation's first argument and left out
	FlagShared
)

// FlagConditional of ItemWrite, ItemWriteAll and ItemWritten: take the row exactly as it is, if it has seen all that you
// hold, or refuse it; of several rows all or none.
const FlagConditional = FlagHandedOver

// FlagPart of ItemWrite and ItemWriteAll: the rows may follow what the receiver lacks, since they were read at several
// owners that did not hold the same.
const FlagPart = FlagComplete

// FlagSummary of ItemRead and ItemReadAll: of a large collection a reference will do (causal.Row.Reference).
const FlagSummary = FlagShared

// FlagHeavy of ItemRow, ItemRowAll, ItemWrite and ItemWriteAll: a reference stands for so much that all of it is not to
// be asked for while a pull goes on.
const FlagHeavy = FlagUncovered

// FlagLacks of ItemAck: nothing was done, since a row is a reference, or that of an ItemWriteAll or a claim is a
// difference, and something of what it follows is not here.
const FlagLacks = FlagShared

// Flags of ItemSync and ItemSynced.
const (
	FlagLearner = FlagHandedOver // the sender's replica does not act for a place
	FlagRows    = FlagSame       // ItemSync: answer all of each row, and no differences
	FlagTaken   = FlagComplete   // ItemSync: Rows are keys, and vectors that the sender has merged rows of
	FlagNothing = FlagShared     // ItemSynced: the sender has no replica of the partition, and is to have none
)

// LogEntry names a dot and the key it belongs to; with Dropped it is a range tombstone and has no key.
type LogEntry struct {
	Dot     causal.Dot
	Slot    ring.Slot
	Key     []byte
	Dropped *causal.Clock
	Change  causal.Row // what was written with the dot, if the log has it as a difference. It stays at home
}

// KeyRow is a row by key.
type KeyRow struct {
	Slot ring.Slot
	Key  []byte
	Row  causal.Row
}

// Leaf names some of the rows of a partition: at depth 0 all, at depth 1 those of a slot, and with each further level
// those with 14 more bits, from the front, of their keys' hash in common, which are the upper bits of Prefix.
type Leaf struct {
	Depth  uint8
	Slot   ring.Slot
	Prefix uint64
}

// KeyDigest is the hash of a row by key, or of a leaf's child: then Key is empty and Slot the child's slot or bits.
type KeyDigest struct {
	Slot   ring.Slot
	Key    []byte
	Digest uint64
}

// Compare are fields of the items of a comparison, apart so that the items of every write need not carry them.
type Compare struct {
	At      int64 // unix ms at which versions count as expired or not
	Leaves  []Leaf
	Digests []KeyDigest
}

// Repair are fields of the items of repair, apart for the same reason.
type Repair struct {
	Durable *causal.Clock // the sender's clock as of its last fsync
	Flushed *causal.Clock // what flushes have dropped at the sender
	Boots   []Boot        // the members' incarnations, as the sender is connected with them
}

// Boot is an incarnation of a node.
type Boot struct {
	Node        ring.NodeID
	Incarnation causal.Actor
}

// Out is an item for a peer.
type Out struct {
	To   ring.NodeID
	Item Item
}

// Item is one message of a frame. Which fields count depends on Kind. A decoded item aliases the frame's bytes.
type Item struct {
	Kind      Kind
	Flags     Flags
	Partition ring.Partition
	Slot      ring.Slot
	ID        uint64 // of the question; answers repeat it
	Deadline  int64  // ItemOp: unix ms after which it must not begin; travels in the frame's header
	ActorID   causal.Actor
	Digest    uint64
	Dot       causal.Dot
	Key       []byte
	Op        *Op     // ItemOp: never nil
	Result    *Result // ItemResult, ItemWritten: never nil
	Row       causal.Row
	Clock     *causal.Clock
	Watermark causal.Vector
	Entries   []LogEntry
	Rows      []KeyRow
	Blob      []byte
	Compare   *Compare // ItemSums, ItemKeys, ItemHashed, ItemFetch, ItemList, ItemListed: never nil
	Repair    *Repair  // ItemSync, ItemSynced, ItemAdvert, ItemFullSynced, ItemActor: never nil when decoded
}

// RowSize is about how many bytes the rows of a copy take.
func (it *Item) RowSize() int {
	n := it.Row.Size()
	for i := range it.Rows {
		n += len(it.Rows[i].Key) + it.Rows[i].Row.Size()
	}
	return n
}

// Has reports whether the flag is set.
func (it *Item) Has(f Flags) bool { return it.Flags&f != 0 }
