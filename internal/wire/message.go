package wire

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// Kind is the type of a message.
type Kind uint8

// The message kinds, each with the fields that it uses. The values are part of the peer protocol: append new ones, and
// never renumber.
const (
	MsgInvalid Kind = iota // never sent; a message that this release does not know: ID, Digest (its kind)
	MsgOp                  // an operation forwarded to a coordinator: ID, Hop, Deadline, Op
	MsgResult              // its answer: ID, Result; FlagRefused: another owner may run it
	MsgWrite               // a row to merge: ID, Partition, Slot, Key, ActorID, Row
	MsgFlush               // a range tombstone to apply: ID, Partition, ActorID, Dot, Clock
	MsgAck                 // answer to MsgWrite and MsgFlush: ID, FlagRefused, FlagUncovered
	MsgRead                // requests a row: ID, Partition, Slot, Key, Digest (of the reader's row)
	// MsgRow answers MsgRead: ID, FlagSame or Row, FlagInSync, FlagRefused; with FlagFlushed, Clock.
	MsgRow
	MsgClockRead // requests a replica's clock: ID, Partition
	MsgClock     // its answer: ID, Clock, FlagInSync, FlagRevealable, FlagRefused
	MsgSync      // incremental sync: ID, Partition, ActorID, Clock, Repair.Durable; with FlagTaken, Rows
	// MsgSynced answers MsgSync: ID, Partition, ActorID, Repair.Durable, Entries, Rows; with FlagComplete, Clock and
	// Watermark. FlagRefused: the request's clock does not cover Watermark.
	MsgSynced
	MsgMap     // a ring map: Blob; if empty, a request for the receiver's map
	MsgAgree   // a ring.AgreeMsg: Blob
	MsgWritten // answers a MsgOp with FlagShared: ID, ActorID, Row (to merge), Result, FlagShared
	// MsgSums requests the hash sum of each child of a leaf: ID, Partition, At, Watermark, Leaves (exactly one).
	MsgSums
	MsgKeys // requests the keys and hashes under leaves: ID, Partition, At, Watermark, Leaves
	// MsgHashed answers both: ID, Partition, Watermark, Digests (of children or of keys). FlagComplete: none was
	// omitted. FlagRefused: the sender has no replica to compare. Without Digests it also precedes MsgFetched, under
	// the same ID, to carry Watermark; earlier releases ignore that.
	MsgHashed
	// MsgFetch requests rows: ID, Partition, Digests (the keys, with the requester's hashes). FlagShared: the receiver
	// should check whether it has lost its own rows. FlagLearner, also on MsgSums and MsgKeys: a partial replica
	// answers too. Releases before 0.4.0 honour it only here.
	MsgFetch
	// MsgFetched answers MsgFetch: ID, Partition, Clock (from before the rows were read), Rows (for a prefix of the
	// keys, in order). FlagRefused: the first key's row is unreadable.
	MsgFetched
	// MsgHint is a row to keep for unreachable owners: ID, Partition, Slot, Key, ActorID, Row. MsgAck answers it.
	MsgHint
	MsgDurable // requests a replica's durable clock: ID, Partition
	MsgAdvert  // its answer: ID, Partition, ActorID, Repair.Durable, FlagRefused
	// MsgFullSync requests the next range of rows: ID, Digest (the range's number, from 0), Partition; after range 0,
	// Slot and Key (the last row received).
	MsgFullSync
	// MsgFullSynced answers it: ID, Digest, Partition, ActorID, Clock (from before the rows were read),
	// Repair.Flushed, Watermark, Entries (in range 0, the flushes), Rows, FlagInSync, FlagRefused. FlagComplete: no
	// rows follow.
	MsgFullSynced
	// MsgActor surveys an actor that is to be retired, and fences it: ID, Digest (the ring epoch), Partition, ActorID
	// (the surveyed actor), Repair.Boots.
	MsgActor
	// MsgActorKnown answers it: ID, Partition, ActorID (the surveyed actor), Clock (its dots), Digest (its highest
	// known seq). FlagShared: the sender holds a hint. FlagRefused: the actor is still in use, the replica is in a full
	// sync, or Boots does not match the sender's connections.
	MsgActorKnown
	// MsgRetireActor declares void an actor's dots that are not in Clock: Partition, ActorID (the retired actor),
	// Digest (its highest seq), Clock.
	MsgRetireActor
	// MsgSyncing lists the sender's replicas that are in a full sync: ID (increases on a connection), Blob (one bit
	// per partition, starting with the lowest bit of the first byte).
	MsgSyncing
	MsgLargeAnswer // announces a large, and therefore slow, answer: see AnnounceLarge
	// MsgList requests the keys that have a value: ID, Partition, Digest (the ring.Cursor to start at), Compare.At
	// (the number of rows to scan).
	MsgList
	// MsgListed answers it: ID, Partition, Digest (the ring.Cursor to resume at), Compare.Digests (the keys, each with
	// its causal.Kind), FlagRefused. FlagComplete: no keys follow.
	MsgListed
	// MsgReadAll is MsgRead for several keys of a slot: ID, Partition, Slot, Digest (of all their rows), Rows (keys
	// only).
	MsgReadAll
	MsgRowAll    // its answer, like MsgRow, with Rows (one per key) instead of Row
	MsgWriteAll  // rows of a slot to merge together, like MsgWrite: ID, Partition, ActorID, Rows
	MsgHintAll   // rows of a slot to keep, like MsgHint: ID, Partition, ActorID, Rows
	MsgStream    // the next bytes of a pub/sub stream: ID (the stream), Blob
	MsgStreamAck // acknowledges a stream's bytes: ID (the stream), Digest (their number)
	MsgRetired   // lists the sender's retired replicas, like MsgSyncing
	// MsgAwait registers or renews a blocked client of the sender: ID (the client), Partition, Slot, Key, Digest (the
	// start of the wait in Unix ms << 8 | the awaited causal.Kind), Blob (its rivals, see types.Wait).
	MsgAwait
	MsgTurn  // the key has data, and this client is next: ID, Partition, Slot, Key
	MsgLeave // the client is no longer blocked: ID, Partition, Slot, Key
	// MsgLacks requests a row's full state, as an unacknowledged MsgWrite, because the sender lacks a predecessor of
	// a delta: Partition, Slot, Key.
	MsgLacks
	// MsgUnsupported answers a message that the sender does not know: ID, Digest (its kind). It is decoded as a
	// refusal: see refuse.
	MsgUnsupported
	// MsgLease requests a read lease for the partitions of which the sender is the preferred coordinator: ID (the
	// sender's time; 0 releases the lease).
	MsgLease
	// MsgLeased grants the lease: ID, Digest (its duration in ms), ActorID (changes whenever the sender has received a
	// write that the holder may lack).
	MsgLeased
	// MsgLock requests a transaction's locks: ID (its token), Digest (the attempt), Blob (LockSet.Encode). With an
	// empty Blob it renews that attempt.
	MsgLock
	MsgLocked // answers it, and again when a queued request is granted: see LockAnswer
	MsgUnlock // releases or withdraws the locks: ID (the token), Digest (the attempt)
	// MsgBallot holds the sender's votes for coordinators: ID (its version, which increases on a connection), Digest
	// (the newest version that the sender has of the receiver's ballot), Blob (Ballot.Encode). FlagRepeated: the
	// receiver must answer even if it knows this version.
	MsgBallot
	MsgQuota // how much the receiver may keep of the sender's partitions: Blob (Quota.Encode)
	MsgFsync // asks the receiver to fsync and to report its clocks: ID, Blob (FsyncRequest.Encode)
	// MsgFsynced answers it: ID, Blob (FsyncReport.Encode). With ID 0 it only tells of a power failure.
	MsgFsynced
	MsgStrong // a message of package strong, which encodes it: Blob. Slot only routes it
	MsgSurvey // answers a MsgQuota that has a round, at feature level 4: Blob (Survey.Encode)
	// MsgUsed tells the coordinator of a read that the sender has answered alone, at feature level 4: Partition, Slot,
	// Key, Digest (the sender's frequency counter of the key, or 0).
	MsgUsed
	// MsgEntries is a block of copies as log entries (package shipping), at feature level 4: Blob, FlagAwaited. Digest
	// is their number, and is not encoded.
	MsgEntries
	MsgStored // acknowledges some of them: Blob (shipping.IDs)
	// MsgCheck requests the digests of replica clocks, at feature level 4: ID, Blob (partitions, 2 bytes each).
	MsgCheck
	MsgChecked // its answer: ID, Blob (for each, causal.Clock.Digest in 8 bytes; 0: refused)
	// MsgDurables reports durable clocks unasked, at feature level 4: Blob (AppendDurableClocks), FlagRecent.
	MsgDurables
	MsgUses // is MsgUsed for several keys: Blob (shipping.Keys)
	// MsgFollows names the writes that precede the next MsgOp with its ID, or with FlagOfResult the next MsgResult. It
	// is sent to another site or with FlagRelayed, at feature level 4: ID, Partition, Slot, Digest (the size of the
	// rows), Blob (AppendKeyVectors); with FlagFlushed, Clock.
	MsgFollows
	// MsgHorizon surveys the actors below a horizon, at feature level 4: ID, Digest (the ring epoch), Partition,
	// ActorID (the horizon), Repair.Boots. It fences the earlier boots.
	MsgHorizon
	MsgBelowHorizon // its answer: ID, Partition, ActorID (the horizon), Clock (the dots below it), FlagRefused
	itemKinds
)

// Flags are the flags of a message.
type Flags uint8

// The flag bits. Their meaning depends on the message kind, and some have further names below.
const (
	FlagSame      Flags = 1 << iota // the sender's row matches Digest
	FlagInSync                      // the sender's replica is in sync, so its answer counts toward R
	FlagRefused                     // nothing was done: the sender is not an owner, has an older map, or cannot
	FlagUncovered                   // the row held a live dot that the write had not seen
	// FlagComplete means that the answer omits nothing that the requester lacked. On MsgWritten, it means that a
	// quorum was read before the write, or did not need to be.
	FlagComplete
	FlagHandedOver // an owner passes the operation to the preferred coordinator, to run or refuse
	FlagFlushed    // Clock holds the dots that flushes dropped at the sender
	// FlagShared on MsgOp means that the sender is an owner and merges the outcome itself. On MsgWritten, the value
	// of Row's only version is omitted, because it is the operation's first argument. See also MsgFetch.
	FlagShared
)

// FlagConditional on MsgWrite, MsgWriteAll and MsgWritten marks a conditional write. The receiver takes the row
// exactly as it is if the row has seen everything that it holds, and otherwise refuses. It takes all rows or none.
const FlagConditional = FlagHandedOver

// FlagMayDepend on MsgWrite and MsgWriteAll means that the rows may depend on writes that the receiver lacks, because
// they were merged from owners that differed.
const FlagMayDepend = FlagComplete

// FlagSummary on MsgRead and MsgReadAll means that a summary (causal.Row.Summary) suffices for a large collection.
const FlagSummary = FlagShared

// FlagExpired on MsgList asks for expired keys too. It is sent only during an import.
const FlagExpired = FlagUncovered

// FlagConflicts on MsgList asks only for the keys that may have a conflict, in database 0 or that of FlagOfDatabase. It
// is sent only at feature level 3.
const FlagConflicts = FlagHandedOver

// DatabaseOfList returns the database that a MsgList with FlagRandom or FlagConflicts asks about.
func DatabaseOfList(flags Flags, from ring.Cursor) int {
	if flags&FlagOfDatabase != 0 {
		return ring.DatabaseAt(from.Slot())
	}
	return 0
}

// FlagTombstones on MsgSums and MsgKeys means that rows without a live version count too. It needs feature level 4.
const FlagTombstones = FlagShared

// FlagHeavyByKey on MsgSums and MsgKeys means that the key of a heavy collection is hashed in place of its elements.
// Releases before 0.4.0 ignore it.
const FlagHeavyByKey = FlagUncovered

// FlagIntact on the MsgHashed that answers FlagTombstones means that the sender's scan has skipped no corrupt block.
const FlagIntact = FlagInSync

// FlagNoTouch on MsgRead and MsgReadAll means that the read is not a use of the keys. Earlier releases ignore it.
const FlagNoTouch = FlagComplete

// FlagHeavy on MsgRow, MsgRowAll, MsgWrite and MsgWriteAll means that a summarized row is so large that its full
// state should not be requested while an incremental sync is running.
const FlagHeavy = FlagUncovered

// FlagLacks on MsgAck means that nothing was done, because the sender lacks a predecessor of a summary, or of a delta
// in a MsgWriteAll or a conditional write.
const FlagLacks = FlagShared

// FlagRevealable on MsgClock means that no read lease makes the sender withhold the writes in its clock.
const FlagRevealable = FlagShared

// FlagAwaited on MsgEntries means that an operation waits for one of the copies.
const FlagAwaited = FlagSame

// FlagPassedOn on MsgWrite, MsgWriteAll, MsgFlush and a shipped copy means that the write comes from another site, and
// that the sender has stored it.
const FlagPassedOn = FlagInSync

// FlagAtHome on MsgLock means that the transaction needs one order, so only the home site may grant its locks.
const FlagAtHome = FlagComplete

// FlagWatching on MsgOp stands for Op.Watching. Releases before 0.4.0 ignore it.
const FlagWatching = FlagSame

// FlagRelayed on MsgOp means that the request has come from another site, so that a MsgFollows precedes it and its
// result. It needs feature level 4.
const FlagRelayed = FlagUncovered

// FlagOfResult on MsgFollows means that it precedes a result.
const FlagOfResult = FlagSame

// FlagRepeated on MsgBallot means that no answer to this version has arrived.
const FlagRepeated = FlagSame

// Flags of MsgList that ask for one random key instead of a page. Earlier releases answer with the page.
const (
	FlagRandom     = FlagShared // the key is of database 0, unless FlagOfDatabase is set
	FlagOfDatabase = FlagSame   // it is of the database that lives in the cursor's slot
)

// Flags of MsgLock, MsgLocked and MsgUnlock between two nodes that are connected only through a third.
const (
	FlagRelayTo   = FlagHandedOver // the receiver passes the message to the node in ActorID
	FlagRelayFrom = FlagShared     // the message comes from the node in ActorID
)

// Flags of MsgSync and MsgSynced.
const (
	FlagLearner   = FlagHandedOver // the sender's replica is a learner
	FlagRows      = FlagSame       // MsgSync: answer with full rows, not deltas
	FlagTaken     = FlagComplete   // MsgSync: Rows lists the keys and vectors of rows already merged
	FlagNoReplica = FlagShared     // MsgSynced: the sender has no replica, and is not assigned one
	// FlagClockOnly asks for the clock without any rows, between sites, and marks the answer. Its Clock must never be
	// adopted.
	FlagClockOnly = FlagUncovered
)

// LogEntry is an entry of the replication log: a dot and its key. With Dropped, it is a range tombstone and has no key.
type LogEntry struct {
	Dot     causal.Dot
	Slot    ring.Slot
	Key     []byte
	Dropped *causal.Clock
	Change  causal.Row // the delta written with the dot, if the log has it; not encoded
}

// KeyRow is a row with its key.
type KeyRow struct {
	Slot ring.Slot
	Key  []byte
	Row  causal.Row
}

// Leaf selects rows of a partition: all at depth 0, and those of Slot at depth 1. Each further level fixes 14 more
// leading bits of the key's hash, which are the upper bits of Prefix.
type Leaf struct {
	Depth  uint8
	Slot   ring.Slot
	Prefix uint64
}

// KeyDigest is the hash of a key's row, or of a leaf's child. For a child, Key is empty and Slot holds the child's slot
// or hash bits.
type KeyDigest struct {
	Slot   ring.Slot
	Key    []byte
	Digest uint64
}

// Compare holds the fields of comparison messages. It is separate to keep Message small for writes.
type Compare struct {
	At      int64 // the time that decides expiry, Unix ms
	Leaves  []Leaf
	Digests []KeyDigest
}

// Repair holds the fields of repair messages. It is separate to keep Message small for writes.
type Repair struct {
	Durable *causal.Clock // the sender's clock as of its last fsync
	Flushed *causal.Clock // what flushes have dropped at the sender
	Boots   []Boot        // the members' incarnations, as seen on the sender's connections
}

// Boot is an incarnation of a node.
type Boot struct {
	Node        ring.NodeID
	Incarnation causal.Actor
}

// Out is a message for a peer.
type Out struct {
	To  ring.NodeID
	Msg Message
}

// Message is one message of a frame. Kind determines which fields are used. A decoded Message aliases the frame's
// bytes.
type Message struct {
	Kind      Kind
	Flags     Flags
	Partition ring.Partition
	Slot      ring.Slot
	// Span is that of the connection on which the message came from a divided peer, or must go to one; see PeerSpans.
	// It is not encoded.
	Span      ring.Span
	ID        uint64 // of the request; answers repeat it
	Deadline  int64  // MsgOp: Unix ms after which it must not start; sent in the frame's header
	ActorID   causal.Actor
	Digest    uint64
	Dot       causal.Dot
	Key       []byte
	Op        *Op     // MsgOp: never nil
	Result    *Result // MsgResult, MsgWritten: never nil
	Row       causal.Row
	Clock     *causal.Clock
	Watermark causal.Vector
	Entries   []LogEntry
	Rows      []KeyRow
	Blob      []byte
	Compare   *Compare // MsgSums, MsgKeys, MsgHashed, MsgFetch, MsgList, MsgListed: never nil
	Repair    *Repair  // MsgSync, MsgSynced, MsgAdvert, MsgFullSynced and the surveys: never nil when decoded
}

// RowSize returns the approximate size of the message's rows in bytes.
func (msg *Message) RowSize() int {
	n := msg.Row.Size()
	for i := range msg.Rows {
		n += len(msg.Rows[i].Key) + msg.Rows[i].Row.Size()
	}
	return n
}

// Has reports whether the flag is set.
func (msg *Message) Has(f Flags) bool { return msg.Flags&f != 0 }
