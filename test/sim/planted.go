package sim

// Bug names a planted bug. Each is built into the simulated surroundings of the cores (store, frames, configuration),
// never into the cores, and behaves as the bug would.
type Bug int

// The planted bugs.
const (
	NoBug                   Bug = iota
	ActorReused                 // a boot goes on with the actor and seq that the disk has
	ContextExtended             // told of values it had not seen, a coordinator lets its existing dot cover them
	LoneVersion                 // a write sends its own version and dot instead of the whole container
	LateMessagesTaken           // rows are merged without asking the clock
	AnsweredBeforeW             // a write is acknowledged when the coordinator holds it
	NotWrittenBack              // a read answers before R owners hold what it shows
	NotMerged                   // a read does not look at what other owners answer
	IncompleteTakenOver         // an answer that left something out carries the clock all the same
	NotWholeCounts              // a replica that may have lost acknowledged writes counts towards R
	AcceptorForgets             // the acceptor's promise is not on disk before it is given
	WholeByNotWhole             // a replica becomes whole by pulling from replicas that are not
	WholeByBoot                 // a kill -9 after a lost tail makes the replica whole
	FlushByVector               // a flush drops everything up to the highest dots it knows of
	OldSessions                 // frames of a connection that has ended are taken
	RestoreSuperseded           // a comparison puts back what the row's vector covers
	RestoreLone                 // a comparison puts back versions without their vector
	VectorNotHashed             // the hash of a row leaves its vector out
	ReapVolatile                // nodes tell their clocks of memory as durable ones
	ReapOneMissing              // a tombstone is reaped when all owners but one hold it durably
	ReapByDots                  // a row is reaped when its dots are stable, whatever its vector names
	HorizonNotRaised            // reaping leaves the horizon where it is
	TrimAboveHoles              // the log is trimmed up to the highest dot of a clock
	ClosedWithoutVectors        // a closing looks at clocks, not at rows' vectors
	ClosedUnasked               // a closing does not ask one of the owners
	ClosedWithoutFence          // frames of earlier boots are taken after a closing has asked
	FenceForgotten              // a closing's fence does not hold for connections that come to stand later
	GoneUntold                  // a new map is shown to those alone that it lists
	HintGoneByAck               // a hint is deleted when an owner has acknowledged it
	HintGoneByOne               // a hint is deleted when one owner has it durably
	HintCountedTwice            // one hint counts for two places
	HintsAlone                  // hints are counted although the coordinator has not kept the write
	HintMergedRaw               // hints are taken in without asking the clock
	HintDroppedAtCap            // an old hint makes room for a new one
	FillByLastClock             // a refill takes over the clock of the source's last range
	FillReplaces                // a refill drops what the source lacks, whether it knew it or not
	FillingReads                // a replica that is being filled answers reads
	FillingCounts               // a replica that is being filled acknowledges writes
	HorizonNotKept              // nobody is found to be behind: neither by a pull nor at its end
	ClosedUnchecked             // an owner closes an actor although it lacks dots that exist
	RestoreReaped               // a comparison does not ask whether the other owner knows what was reaped
	ClosedByActorAlone          // earlier boots of the closed actor's node are fenced, those of others are not
	TimersByClock               // what waits goes by the clock, which jumps
	ReapedByWrongClock          // a node reaps what has expired by a clock that is off
	OlderLoses                  // of two values the one with the larger hlc wins
	ConflictIgnored             // a SET that met what it had not seen is not written again
	WriteReadsNobody            // a write that looks at the row does so on its coordinator's alone
	GoneAtOnce                  // a node that stood still takes the others for gone
	SizeIgnored                 // large values have no more time than small ones
	FullTakesMore               // a full node does not notice that it is full
	FullRefuses                 // a full node refuses writes for good instead of handing them over
	FoundedAlone                // a node that nobody answers founds a cluster by itself
	FoundedByOneRound           // a node founds a cluster when each other has followed it at some moment
	LateMapTaken                // a node takes a map although it has followed another since it asked
	ClaimByHints                // hints vote on a claim, and owners that had something unseen
	ClaimByNotWhole             // a replica votes that may have forgotten what forbids the claim
	ClaimMerged                 // an owner is asked to vote on the row as it is by then, not as it was evaluated
	CountReadAndWritten         // an increment is a read and a SET
	CountForgottenBySet         // a SET does not remember what it had seen of counts
	CountForgottenByReaping     // a DEL that does is reaped like any other
	// an owner that acknowledged a write counts, though it is lost before the write is answered
	LostOwnerCounts
	MapLater              // what a node with a newer map says is taken in by one with an older
	TakenAtOnce           // a guest acts for its place as soon as the map gives it
	TakenFromLostTail     // ... when it has pulled from who held the place, though that one has lost its tail
	FormerDroppedAtOnce   // a replica without a place is deleted at once
	NotRetired            // who loses a place and gets it back acts for it at once
	PatchInTicks          // rows that were written together are stored one by one
	RemovedUnseen         // to remove an element covers all up to the highest dots that the coordinator knows
	ExpiryMakesNewer      // EXPIRE gives the elements that it writes again the time of its own
	CreatedBlank          // who adds to a collection that was deleted begins a row that has seen nothing
	CountForgottenByDel   // a DEL spares all of a count that has grown elsewhere
	LivesDropped          // a collection's vector forgets each life as soon as that has no version in it
	ElementsWithoutVector // a collection has seen no more than the dots that it holds
	TombstonesCounted     // HLEN and its kin count what says that an element is gone
	PushedInFront         // RPUSH puts its item before those that it has seen
	DifferenceUnchecked   // a difference is merged by an owner that lacks something of what it follows
	EndedCounts           // a row is forgotten when its versions have ended, whatever they had replaced
	ForcedWhole           // who goes on by a forced map answers before it has heard the others that are left
	EndsByOldOwners       // an operation ends by the owners with which it began
	HintAtWhoLeaves       // a node that leaves keeps hints
	GuestTakenForOwner    // a guest does not say that it does not act for its place yet
	FormerNotCompared     // a former replica is deleted when the clocks of the owners cover it
	GoneUnheard           // a node that has left ends before anybody else knows it
	EndingForgotten       // what says when elements end is reaped like other tombstones, while they live
	PartTaken             // an owner takes one row of a transaction without the others
	PromiseNotKept        // an owner tells of others' writes while the first one answers alone
	PromiseForgotten      // ... after a boot
	PromiseEndsWithMap    // ... after a map that makes another owner the first
	LeaseFromAnswer       // a lease is counted from when the promise has come
	LeaseSleeps           // ... by a clock that stands while the machine is suspended
	StrangeUntold         // an owner does not say that something came to it which the first one lacks
	LateAnswerCounts      // one row of a transaction is taken after any two answers, to whatever was asked
	LooksNoMore           // a dead row that waits for a time is never looked at again
	PartWaitsForPull      // one that was put off waits for a pull, though all that it follows has come by itself

	// The following bugs are found by workloads.

	ScriptNotVotedOn        // a script that creates keys after reading them is not a conditional write
	AbortedScriptWrites     // a script that exceeds its limits keeps its writes
	WaitersNotToldOfWrites  // writes do not wake blocked clients
	WaitersOrderedByArrival // a blocked client loses its position when it registers at a coordinator again
	ScanAsksOneOwner        // a page of SCAN is built from one replica
	ScanTrustsStaleReplica  // a replica that may have lost acknowledged writes counts toward the quorum of SCAN
	CombinedRepliesRotated  // the clients of a combined operation get each other's replies
	WatchedKeysNotRechecked // a transaction does not read its watched keys again after its vote
	bugs
)

var bugNames = [bugs]string{
	"none",
	"actor reused after a lost tail",
	"context of an existing dot extended",
	"lone version sent instead of the container",
	"late-message rule off",
	"write answered before W",
	"read answers before write-back",
	"read does not merge other owners",
	"clock taken over from an incomplete answer",
	"not whole replica counts towards R",
	"acceptor state not persisted",
	"whole by pulling from not whole replicas",
	"whole by kill -9 after a lost tail",
	"flush drops up to the highest dots",
	"frames of old sessions taken",
	"restored although superseded",
	"restored without the vector",
	"vector not in the hash",
	"reaped by the clock in memory",
	"reaped when all owners but one cover",
	"reaped by dots, not by the vector",
	"horizon not raised by reaping",
	"log trimmed above holes",
	"closed without looking at vectors",
	"closed without asking an owner",
	"closed without a fence",
	"fence forgotten by the next connection",
	"members not told that they are none",
	"hint deleted by an acknowledgement",
	"hint deleted when one owner has it",
	"one hint counted for two places",
	"hints counted without an owner",
	"hint taken in without the late-message rule",
	"old hint dropped at the cap",
	"refill takes the clock of the last range",
	"refill replaces instead of merging",
	"filling replica answers reads",
	"filling replica counts towards W",
	"nobody is found to be behind",
	"closed by an owner that lacks dots",
	"restored although reaped",
	"closed while another's earlier boot is heard",
	"timers by a clock that jumps",
	"reaped by a clock that is off",
	"the larger hlc wins",
	"an uncovered acknowledgement ignored",
	"a write does not look at other owners",
	"who was just lost is taken for gone",
	"deadlines do not follow the size",
	"a full node goes on writing",
	"a full node refuses writes for good",
	"founded by a node alone",
	"founded without a common moment",
	"a map taken after following another",
	"a claim goes the way of any write",
	"a replica votes that is not whole",
	"votes on what was merged since",
	"an increment is a read and a write",
	"a SET forgets what it had seen of counts",
	"a DEL that had seen counts is reaped like others",
	"the word of a lost owner counts",
	"items of a newer map taken by an older",
	"place taken at once",
	"place taken from who had lost its tail",
	"former replica deleted at once",
	"former owner not retired",
	"a patch of two keys is stored in two ticks",
	"a removal takes elements that it had not seen",
	"EXPIRE makes old elements newer",
	"a deleted collection starts over, and has seen nothing",
	"a DEL forgets what it had seen of counts",
	"lives dropped from a vector one by one",
	"elements without a vector",
	"tombstones counted as elements",
	"an item pushed to the wrong place",
	"a difference merged by who lacks what it follows",
	"forgotten at its end, whatever it had replaced",
	"whole by a forced map before the others that are left were heard",
	"an operation ends by its old owners",
	"hint kept by a node that leaves",
	"a guest is taken for an owner that acts",
	"former replica deleted without a comparison",
	"gone before anybody knows",
	"the end of elements forgotten while they live",
	"one row of a transaction taken alone",
	"an owner does not keep what it has promised",
	"a boot forgets what was promised",
	"a map ends what was promised",
	"a lease counts from the answer",
	"a lease stands still with its machine",
	"an owner hides that something strange came",
	"a late answer counts as what was waited for",
	"a dead row that waits for a time is forgotten",
	"what follows what is here waits for a pull",
	"a script that takes a lock is not voted on",
	"an aborted script keeps its writes",
	"writes do not wake blocked clients",
	"blocked clients are ordered by arrival",
	"SCAN asks one owner",
	"SCAN trusts a replica that is not in sync",
	"combined replies go to the wrong clients",
	"watched keys are not read again",
}

func (b Bug) String() string { return bugNames[b] }
