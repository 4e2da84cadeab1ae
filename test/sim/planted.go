package sim

// Bug names a planted bug. Each is injected into the simulated surroundings of the state machines (store, frames,
// configuration), never into the state machines themselves, and behaves as the real bug would.
type Bug int

// The planted bugs.
const (
	NoBug                  Bug = iota
	ActorReused                // a restarted node continues with the actor ID and sequence number on its disk
	ContextExtended            // a coordinator that learns of unseen values lets its existing dot cover them
	LoneVersion                // a write sends only its own version and dot, not the full row
	LateWritesMerged           // rows are merged without checking the replica clock
	AnsweredBeforeW            // a write is acknowledged as soon as the coordinator has it
	NoReadRepair               // a read replies before R owners hold its result
	ReadNotMerged              // a read ignores the other owners' answers
	IncompleteClockAdopted     // an incomplete sync answer still carries the clock
	StaleReplicaCounts         // a replica that may have lost acknowledged writes counts toward R
	AcceptorForgets            // a Paxos acceptor sends its promise before it is on disk
	InSyncFromStale            // a replica becomes in sync by syncing from replicas that are not
	InSyncAfterRestart         // a kill -9 after a lost log tail marks the replica as in sync
	FlushByVector              // a flush drops everything up to the highest known dots
	OldSessions                // frames of a closed connection are accepted
	RestoreSuperseded          // anti-entropy restores versions that the row's vector covers
	RestoreWithoutVector       // anti-entropy restores versions without their vector
	VectorNotHashed            // a row's hash omits its vector
	GCByVolatileClock          // nodes report their in-memory clocks as durable
	GCOneOwnerMissing          // a tombstone is collected when all owners but one hold it durably
	GCByDots                   // a row is collected when its dots are stable, regardless of its vector
	WatermarkNotRaised         // garbage collection does not raise the GC watermark
	TrimAboveGaps              // the log is trimmed up to the highest dot of a clock
	RetireIgnoresVectors       // retiring an actor checks clocks, but not the rows' vectors
	RetireSkipsOwner           // the survey for retiring an actor skips one owner
	RetireWithoutFence         // frames of earlier incarnations are accepted after a survey
	FenceForgotten             // a survey's fence does not apply to later connections
	RemovedNodeNotTold         // a new map is sent only to the members that it lists
	HintDeletedOnAck           // a hint is deleted when an owner has acknowledged it
	HintDeletedAfterOne        // a hint is deleted when one owner has it durably
	HintCountedTwice           // one hint counts for two replica positions
	HintsAlone                 // hints count although the coordinator has not stored the write
	HintMergedRaw              // hints are merged without checking the replica clock
	HintDroppedAtCap           // an old hint is evicted for a new one
	FullSyncByLastClock        // a full sync adopts the clock of the source's last range
	FullSyncReplaces           // a full sync drops what the source lacks, even if it never saw it
	SyncingReplicaReads        // a replica in a full sync answers reads
	SyncingReplicaCounts       // a replica in a full sync acknowledges writes
	WatermarkIgnored           // incremental sync never finds a replica behind the GC watermark
	RetireUnchecked            // an owner retires an actor although it lacks some of its dots
	RestoreCollected           // anti-entropy does not check that the peer knows what was collected
	RetireFencesOneNode        // earlier incarnations are fenced only for the retired actor's node
	TimersByWallClock          // timers follow the wall clock, which can jump
	GCBySkewedClock            // a node collects versions that have expired by its skewed clock
	LastWriterWins             // of two concurrent values, only the one with the larger HLC is kept
	ConflictIgnored            // a SET that meets an unseen value is not written again
	WriteSkipsQuorumRead       // a read-modify-write reads only the coordinator's row
	NoGracePeriod              // a node that was paused treats the others as down at once
	SizeIgnored                // large values get no more time than small ones
	FullDiskIgnored            // a node does not notice that its disk is full
	FullDiskNoHandover         // a node with a full disk fails writes instead of handing them over
	BootstrapAlone             // a node that gets no answers bootstraps a cluster by itself
	BootstrapInOneRound        // a node bootstraps once each peer has followed it at some time
	LateMapAccepted            // a node accepts a map although it has followed another since it asked
	HintsVote                  // hints, and owners with unseen versions, vote on a conditional write
	StaleReplicaVotes          // a replica votes although it may have lost a conflicting write
	VoteOnMergedRow            // an owner votes on the current row, not on the one that was evaluated
	IncrementAsSet             // an increment is a read followed by a SET
	CountForgottenBySet        // a SET does not record the counts that it had seen
	CountForgottenByGC         // a tombstone that records counts is collected like any other
	LostOwnerCounts            // an owner's acknowledgement counts although it is lost before the reply
	NewerEpochAccepted         // a node handles messages from a node with a newer map
	PromotedAtOnce             // a learner serves its position as soon as the map assigns it
	PromotedFromLostTail       // a learner is promoted after syncing from a predecessor with a lost tail
	RetiredDroppedAtOnce       // a retired replica is deleted at once
	NotRetired                 // a node that loses a position and regains it serves it at once
	GroupStoredInTwoTicks      // rows that were written together are stored one by one
	RemovedUnseen              // removing an element covers all dots up to the highest known ones
	ExpiryMakesNewer           // EXPIRE gives its own timestamp to the elements that it rewrites
	CreatedBlank               // adding to a deleted collection starts a row with an empty vector
	CountForgottenByDel        // a DEL removes nothing of a count that has grown elsewhere
	ActorsDropped              // a collection's vector drops each actor that has no version in it
	ElementsWithoutVector      // a collection's vector covers only the dots that it holds
	TombstonesCounted          // HLEN and similar commands count tombstones
	PushedInFront              // RPUSH puts its item before those that it has seen
	DeltaUnchecked             // an owner merges a delta although it lacks a predecessor
	ExpiredRowDropped          // a row is dropped when its versions expire, whatever they replaced
	InSyncByForcedMap          // a node with a forced map answers before syncing from the survivors
	QuorumOfOldOwners          // an operation completes with the owners that it started with
	HintOnLeavingNode          // a leaving node accepts hints
	LearnerTakenForOwner       // a learner does not report that it is not serving its position yet
	RetiredNotCompared         // a retired replica is deleted once the owners' clocks cover it
	LeftUnannounced            // a node that has left exits before any other node knows
	TTLVersionCollected        // a TTL version is collected like a tombstone while its elements live
	TTLMissesNewerElements     // a TTL version leaves concurrent, newer elements without a TTL
	CountMissesTTL             // an increment outlives a TTL that it had not seen
	PartialGroupMerged         // an owner merges one row of a transaction without the others
	LeaseNotHonored            // an owner reveals other nodes' writes during a lease that it granted
	LeaseLostOnRestart         // an owner forgets the leases that it granted when it restarts
	LeaseEndsWithMap           // an owner forgets a lease when the preferred coordinator changes
	LeaseFromAnswer            // a lease is counted from the arrival of its grant
	LeaseIgnoresSuspend        // a lease is timed by a clock that stops while the machine is suspended
	LeaseHolderNotTold         // an owner does not report a write that the lease holder lacks
	LateAnswerCounts           // one row of a transaction is merged after any two sync answers
	DeadRowNotRevisited        // a dead row that waits for a time is never examined again
	BufferedWaitsForSync       // a buffered write waits for a sync although its predecessors arrived
	StreamLaneShared           // every coordinator generates stream IDs as the first owner does
	FirstLaneAtOnce            // a new first owner generates the stream IDs of Redis before its predecessor has stopped
	XAddSkipsQuorumRead        // XADD trims exactly, or checks an explicit ID, on the coordinator's row alone
	SyncAnswersFixed           // a learner's sync answers do not grow with the writes to the partition
	FullSyncRangesFixed        // the ranges of a full sync do not grow with the writes to the partition

	CopyWithoutOrigin     // a TTL change writes a string as if it were a new value
	ExpiryTakenForRemoval // a string that is written over an expired one drops the copy that extended it
	CopyNotBuried         // a replica drops a copy without writing a tombstone

	// The following bugs are found by workloads.

	ScriptNotVotedOn        // a script that creates keys after reading them is not a conditional write
	AbortedScriptWrites     // a script that exceeds its limits keeps its writes
	WaitersNotToldOfWrites  // writes do not wake blocked clients
	WaitersOrderedByArrival // a blocked client loses its position when it registers at a coordinator again
	ScanAsksOneOwner        // a page of SCAN is built from one replica
	ScanTrustsStaleReplica  // a replica that may have lost acknowledged writes counts toward the quorum of SCAN
	CombinedRepliesRotated  // the clients of a combined operation get each other's replies
	WatchedKeysNotRechecked // a transaction does not read its watched keys again after its vote
	BarrierSkipsClocks      // the read barrier does not compare the owners' clocks with the local one
	BarrierResultNotHeld    // a script that wrote nothing is answered before R owners hold its rows
	WriteIgnoresLock        // a plain write passes the lock of a transaction
	ReadIgnoresLock         // a plain read passes the lock of a transaction
	AuditIgnoresLocks       // a reading transaction releases its locks before it reads
	LongRunNotValidated     // a long-running script commits without checking whether its rows have changed
	RemoteCandidateIgnored  // an owner ignores votes for a node that it is not connected to
	IncumbentNotAwaited     // a first owner that returns coordinates before its substitute has withdrawn
	LeavesWithHints         // a node leaves the cluster before it has passed on its hints
	GapsIgnored             // a transaction runs on rows that are ahead of every clock that it knows
	StoredBeforeVote        // the coordinator stores a transaction with WATCH before its vote
	ExtensionNotAwaited     // a replica collects expired elements without having synced since their deadline
	PatchOnWrongBase        // an owner applies a patch to another version than the one that it follows

	PreparedMergeMissesWrites // a merge that a job has prepared is stored although the row was written since
	ForwarderSkipsVote        // the owner that forwarded a conditional write stores it without voting
	SwapNotVotedOn            // SET IFEQ is an ordinary read-modify-write
	FieldReclaimedUnsynced    // expired hash fields are reclaimed without regard to missed TTL changes
	FieldTTLRewritesValue     // HPERSIST writes the field's value again
	FieldTakenWithoutVote     // HGETDEL is not a conditional write
	EvictionIsDeletion        // the tombstone of an eviction begins no generation
	EvictionDroppedByWrite    // a write that creates an evicted key again does not keep the eviction
	EvictionClearedEarly      // an eviction is cleared before the concurrent writes have arrived
	EvictionClearedOverHints  // ... or as soon as it is stable, although a hint holds such a write
	EvictionCollected         // a replica collects a stable eviction like any other tombstone
	EvictedValueNotBuried     // a replica drops a value that is concurrent with an eviction, and tells nobody
	ShedWithoutDots           // a replica drops expired values without placeholders
	ShedRegardless            // ... or sheds a collection of which an absent owner has only some elements
	ShedElementNotBuried      // a replica drops a placeholder that a later deadline needs, and tells nobody
	EntryAppendedOverAnyRow   // a replica appends a shipped entry although its row is not the one that was replaced
	LateEntryAppended         // ... or although it has processed the entry's dots
	CheckNotCompared          // an owner reads its own row after any answer to a check
	CheckNeverRefused         // a check is answered despite locks, proposals, or a replica that is not in sync
	QuorumsStayBehindN        // R and W stay 2 when N grows

	// The following bugs need sites.

	FarClockAdopted         // a replica adopts the clock that it has exchanged with another site
	VotedOutsideHome        // every site votes on its own conditional writes
	ScriptFallsBack         // a script runs in the client's site while the home site is cut off
	GCIgnoresSite           // a tombstone is collected when the owners in one site hold it durably
	FarOwnerCountsForInSync // a replica becomes in sync by syncing from another site
	FullSyncsAtOnce         // all owners in a site take a full sync at the same time
	SitesShareLane          // the first owners of all sites generate the same stream IDs
	HomeMovesUnsynced       // the home site moves before the new one has its writes
	HomeMovesUnderLocks     // the home site moves while transactions of other nodes hold its locks
	ContextCoversCopies     // VSET and VDEL remove a value that their context has not seen, if its TTL was changed

	// The following bug needs sealing.

	SealedWithoutDots // a horizon is raised although another member has dots below it
	bugs
)

var bugNames = [bugs]string{
	"none",
	"actor ID reused after losing the log's tail",
	"context of an existing dot extended",
	"single version sent instead of the row",
	"late-message rule disabled",
	"write answered before W",
	"read answered before read repair",
	"read does not merge other owners",
	"clock adopted from an incomplete answer",
	"stale replica counts toward R",
	"acceptor state not persisted",
	"in sync after syncing from stale replicas",
	"in sync after kill -9 despite a lost tail",
	"flush drops up to the highest dots",
	"frames of closed connections accepted",
	"superseded version restored",
	"version restored without its vector",
	"vector not in the hash",
	"collected by the clock in memory",
	"collected although one owner lacks it",
	"collected by dots, not by the vector",
	"GC watermark not raised",
	"log trimmed above gaps",
	"actor retired without checking vectors",
	"actor retired without asking an owner",
	"actor retired without a fence",
	"fence forgotten by the next connection",
	"removed member not told",
	"hint deleted on an acknowledgement",
	"hint deleted when one owner has it",
	"one hint counted for two owners",
	"hints counted without an owner",
	"hint merged without the late-message rule",
	"old hint dropped at the limit",
	"full sync adopts the clock of the last range",
	"full sync replaces instead of merging",
	"replica in a full sync answers reads",
	"replica in a full sync counts toward W",
	"GC watermark ignored by syncs",
	"actor retired by an owner that lacks dots",
	"collected version restored",
	"only the actor's own node is fenced",
	"timers follow the wall clock",
	"collected by a skewed clock",
	"last writer wins",
	"uncovered acknowledgement ignored",
	"write skips the quorum read",
	"no grace period after a disconnection",
	"deadlines ignore the size",
	"node with a full disk keeps writing",
	"node with a full disk fails writes",
	"bootstrap by a single node",
	"bootstrap without simultaneous support",
	"map accepted after following another node",
	"conditional write treated as a plain one",
	"stale replica votes",
	"vote on a row merged since",
	"increment is a read and a write",
	"SET forgets the counts it had seen",
	"tombstone with counts collected early",
	"acknowledgement of a lost owner counts",
	"messages of a newer epoch accepted",
	"learner promoted at once",
	"learner promoted by a stale predecessor",
	"retired replica deleted at once",
	"previous owner's replica not retired",
	"write of two keys stored in two ticks",
	"removal takes unseen elements",
	"EXPIRE makes old elements newer",
	"recreated collection loses its vector",
	"DEL forgets the counts it had seen",
	"actors dropped from a vector",
	"elements without a vector",
	"tombstones counted as elements",
	"item pushed to the wrong end",
	"delta merged without its predecessors",
	"expired row dropped regardless of what it replaced",
	"in sync by a forced map without syncing",
	"operation completed by its old owners",
	"hint stored by a leaving node",
	"learner mistaken for an owner",
	"retired replica deleted without a comparison",
	"node exits before others know it left",
	"TTL version collected while its elements live",
	"TTL misses concurrent elements",
	"TTL misses concurrent increments",
	"one row of a transaction merged alone",
	"owner ignores a lease that it granted",
	"restart forgets a granted lease",
	"new map ends a granted lease",
	"lease counted from the answer",
	"lease pauses with its machine",
	"lease holder not told of a write",
	"late answer counted for a newer request",
	"dead row never revisited",
	"buffered write waits for a needless sync",
	"coordinators generate the same stream IDs",
	"two first owners generate the same stream IDs",
	"XADD skips the quorum read",
	"learner's answers have a fixed size",
	"full sync ranges have a fixed size",
	"TTL change writes a new value",
	"expiry taken for a removal",
	"dropped copy not buried",
	"a script that takes a lock is not voted on",
	"an aborted script keeps its writes",
	"writes do not wake blocked clients",
	"blocked clients are ordered by arrival",
	"SCAN asks one owner",
	"SCAN trusts a replica that is not in sync",
	"combined replies go to the wrong clients",
	"watched keys are not read again",
	"read barrier does not compare clocks",
	"result of a script held by one owner",
	"a write ignores a lock",
	"a read ignores a lock",
	"a reading transaction holds no locks",
	"a long script commits over changed rows",
	"votes for an unreachable node are ignored",
	"a returning node does not await the handover",
	"a node leaves with its hints",
	"a transaction ignores gaps in its rows",
	"a transaction is stored before its vote",
	"elements collected despite a missed extension",
	"patch applied to the wrong base",
	"a prepared merge misses later writes",
	"a forwarding owner does not vote",
	"compare-and-swap not voted on",
	"fields reclaimed despite a missed TTL change",
	"a field's TTL change writes its value again",
	"HGETDEL is not voted on",
	"an eviction is an ordinary deletion",
	"a write drops the eviction before it",
	"eviction cleared before concurrent writes arrive",
	"eviction cleared despite hints",
	"eviction collected without being cleared",
	"evicted value not buried",
	"expired values dropped without placeholders",
	"collection shed that an owner has in part",
	"dropped placeholder not buried",
	"entry appended over another row",
	"late entry appended",
	"check not compared",
	"check never refused",
	"quorums stay behind N",
	"clock of another site adopted",
	"vote outside the home site",
	"script falls back to the client's site",
	"collected although a site lacks it",
	"in sync after syncing from another site",
	"full syncs in a site do not take turns",
	"two sites generate the same stream IDs",
	"home site moves without a sync",
	"home site moves under the locks of transactions",
	"a context covers every TTL change",
	"sealed without another member's dots",
}

func (b Bug) String() string { return bugNames[b] }
