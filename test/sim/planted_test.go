//go:build planted

package sim

import (
	"flag"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"shoal/internal/invariant"
)

var onlyBug = flag.Int("bug", 0, "plant only this bug")

// A checker that cannot fail is a defect. Each planted bug must be found within this many seeds.
const enough = 10_000

// directed holds the histories for the bugs that random search finds never or too rarely.
var directed = map[Bug]func(testing.TB){
	InSyncFromStale:       twoLostTails,
	VectorNotHashed:       truncatedVector,
	RestoreCollected:      lateComparison,
	RetireIgnoresVectors:  onlyNamed,
	RetireSkipsOwner:      heldElsewhere,
	RetireUnchecked:       retiredWithoutADot,
	RetireWithoutFence:    lateFrame,
	FenceForgotten:        lateHandshake,
	RemovedNodeNotTold:    untoldThatItLeft,
	RetireFencesOneNode:   toldAndLost,
	BootstrapAlone:        manyBootstraps,
	BootstrapInOneRound:   followerJoinedMeanwhile,
	StaleReplicaVotes:     forgottenLock,
	VoteOnMergedRow:       rivalConditionalWrites,
	RemovedUnseen:         removedBesideANewElement,
	ExpiryMakesNewer:      expiryBesideANewValue,
	GroupStoredInTwoTicks: tornPair,
	LateMapAccepted:       manyBootstraps,
	NewerEpochAccepted:    oldHolderCutOff,
	PromotedAtOnce:        takenWithoutItsHolder,
	InSyncByForcedMap:     forcedWithoutHearing,
	PromotedFromLostTail:  promotedFromLostTail,
	QuorumOfOldOwners:     endsByItsOldOwners,
	HintOnLeavingNode:     hintAtLeavingNode,
	LearnerTakenForOwner:  givenUpTooEarly,
	RetiredNotCompared:    lastGoodCopy,
	LeaseEndsWithMap:      promisedByTheOldMap,
	LeavesWithHints:       leavingWithAHint,
	LeftUnannounced:       onlyNodeWithTheMap,
	CopyNotBuried:         copyAfterOneCollection,
	ExpiryTakenForRemoval: writeAfterAMissedExtension,
	CountForgottenByGC:    lateCount,
	LostOwnerCounts:       lostAcknowledgement,
	GCBySkewedClock:       wrongClock,
	FlushByVector:         flushWithAGap,
	LateAnswerCounts:      lateAnswers,
	TTLVersionCollected:   hintBesidePersist,
	ExtensionNotAwaited:   hashWithAMissedExtension,
	CountMissesTTL:        countBesideExpire,
	DeadRowNotRevisited:   endedCounts,
	SyncAnswersFixed:      learnerBesideBusyKeys,
	FullSyncRangesFixed:   fullSyncBesideNewKeys,
	StreamLaneShared:      twinStreamIDs,
	FirstLaneAtOnce:       twoFirstOwners,
	XAddSkipsQuorumRead:   trimmedOverAMissedEntry,
	BufferedWaitsForSync:  comesByItself,

	LateEntryAppended:         entryAfterCollection,
	PreparedMergeMissesWrites: writesBesideAPreparedMerge,
	FieldReclaimedUnsynced:    func(t testing.TB) { missedFieldPersist(t, false) },
	FieldTTLRewritesValue:     func(t testing.TB) { fieldPersistBesideRemoval(t, false) },
	EvictionClearedOverHints:  hintBesideEviction,
	EvictionCollected:         recreatedAfterOneCollection,
	EvictedValueNotBuried:     flushedEviction,
	ShedWithoutDots:           func(t testing.TB) { persistBesideShedding(t, false) },
	ShedRegardless:            persistBesideNewElement,
	ShedElementNotBuried:      laterTTLBesideOneShedding,

	SitesShareLane:          twinStreamIDsInSites,
	FarOwnerCountsForInSync: lostTailBesideAnotherSite,
	FullSyncsAtOnce:         siteBehindTrimmedLogs,
	HomeMovesUnsynced:       homeMovedBeforeItsLock,
}

// foundBy names the workload that finds a bug. The default clients find the others.
var foundBy = map[Bug]string{
	ScriptNotVotedOn:        "scripts",
	AbortedScriptWrites:     "scripts",
	WaitersNotToldOfWrites:  "blocking",
	WaitersOrderedByArrival: "blocking",
	ScanAsksOneOwner:        "scan",
	ScanTrustsStaleReplica:  "scan",
	CombinedRepliesRotated:  "combining",
	WatchedKeysNotRechecked: "watch",
	BarrierSkipsClocks:      "jobs",
	BarrierResultNotHeld:    "jobs",
	WriteIgnoresLock:        "transfers",
	ReadIgnoresLock:         "transfers",
	AuditIgnoresLocks:       "transfers",
	RemoteCandidateIgnored:  "queue",
	IncumbentNotAwaited:     "queue",
	LongRunNotValidated:     "longscripts",
	StoredBeforeVote:        "watch",
	GapsIgnored:             "ledger",
	PatchOnWrongBase:        "patching",
	ForwarderSkipsVote:      "scriptlock",
	SwapNotVotedOn:          "swaps",

	FieldTakenWithoutVote:  "fields",
	EvictionIsDeletion:     "evictions",
	EvictionDroppedByWrite: "evictions",
	EvictionClearedEarly:   "evictions",
	CheckNeverRefused:      "transfers",
	ScriptFallsBack:        "scriptlock",
	HomeMovesUnderLocks:    "transfers",
}

// searchAbove shortens the longest searches by starting them just below a seed that finds the bug. If a change to the
// simulator moves that seed, the search merely takes longer.
var searchAbove = map[Bug]uint64{
	AcceptorForgets:     1100,
	HintMergedRaw:       850,
	HintDroppedAtCap:    3330,
	FullSyncByLastClock: 1330,
	ConflictIgnored:     4760,
	LeaseNotHonored:     750,
	LeaseHolderNotTold:  1230,
	QuorumsStayBehindN:  resizeSeeds,

	FarClockAdopted:  siteSeeds,
	VotedOutsideHome: siteSeeds,
	ScriptFallsBack:  siteSeeds,
	GCIgnoresSite:    siteSeeds,

	HomeMovesUnderLocks: siteSeeds,

	SealedWithoutDots: sealingSeeds + 300,
}

// manyBootstraps searches for the planted bugs of bootstrap.
func manyBootstraps(t testing.TB) {
	for seed := range uint64(50_000) {
		if f := runBootstrap(seed, nil); f != nil {
			t.Fatalf("%5d seeds: %s", seed, f.what)
		}
	}
}

func hashWithAMissedExtension(t testing.TB) {
	s := newSplit(t, false)
	missExtension(s, func(at int) { s.run(at, "hset", "field", "value") })
}

// witness is a testing.TB for a test that is expected to fail.
type witness struct {
	testing.TB
	said string
}

func (w *witness) Helper()                      {}
func (w *witness) Log(...any)                   {}
func (w *witness) Fatal(args ...any)            { w.said = fmt.Sprint(args...); panic(w) }
func (w *witness) Fatalf(f string, args ...any) { w.said = fmt.Sprintf(f, args...); panic(w) }

// witnessed runs a history and returns its failure, or "".
func witnessed(t *testing.T, history func(testing.TB)) (said string) {
	w := &witness{TB: t}
	defer func() {
		r := recover()
		if violation, ok := r.(invariant.Violation); ok {
			w.said = violation.Error()
		} else if r != nil && r != any(w) {
			panic(r)
		}
		said = w.said
	}()
	history(w)
	return ""
}

func TestPlantedBugsAreFound(t *testing.T) {
	defer func() { Planted = NoBug }()
	for b := NoBug + 1; b < bugs; b++ {
		if *onlyBug != 0 && b != Bug(*onlyBug) {
			continue
		}
		if b == SyncingReplicaReads && *onlyBug == 0 {
			continue // random search rarely finds it: see TestAReadOfASyncingReplicaIsFound
		}
		Planted = b
		if history := directed[b]; history != nil {
			if said := witnessed(t, history); said != "" {
				t.Logf("%-45s directed: %s", b, said)
			} else {
				t.Errorf("%-45s not found by its history", b)
			}
			continue
		}
		base := searchAbove[b]
		if name := foundBy[b]; name != "" {
			base += seedBase(name)
		}
		if f := firstFailure(t, base); f != nil {
			t.Logf("%-45s %5d seeds: %s", b, f.Seed-base, f.Check)
		} else {
			t.Errorf("%-45s not found in %d seeds", b, enough)
		}
	}
}

// checked returns the check that a seed violates. A planted bug may produce rows that no code expects. A panic does not
// count as a finding, so the search continues.
func checked(t *testing.T, seed uint64) *Failure {
	defer func() {
		if r := recover(); r != nil {
			t.Logf("%-45s seed %d panics: %v", Planted, seed, r)
		}
	}()
	f, _, _ := Run(seed, nil)
	return f
}

// firstFailure searches on all processors for the lowest seed above base that fails.
func firstFailure(t *testing.T, base uint64) (first *Failure) {
	var mu sync.Mutex
	var all sync.WaitGroup
	taken := uint64(0)
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			mu.Lock()
			for first == nil && taken < enough {
				taken++
				seed := base + taken
				mu.Unlock()
				f := checked(t, seed)
				mu.Lock()
				if f != nil && (first == nil || f.Seed < first.Seed) {
					first = f
				}
			}
			mu.Unlock()
		})
	}
	all.Wait()
	return first
}
