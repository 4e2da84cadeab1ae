package mutants

// mutant is a bug and the test that must find it. The test's name may be followed by flags.
type mutant struct{ name, file, right, wrong, pkg, test string }

var mutants = []mutant{
	{
		"a switch ends on a group that was recovered meanwhile", "internal/admin/switch_attempt.go",
		"x.Generation != generation", "generation == 0",
		"./internal/admin", "TestASwitchLosesNoKeyWhicheverStepFails",
	},
	{
		"a switch deletes the Raft group before its copy is durable", "internal/admin/switch_attempt.go",
		"StepSyncing)\n\tif err := a.settle(ctx, true)", "StepSyncing)\nif err := a.settle(ctx, false)",
		"./internal/admin", "TestASwitchLosesNoKeyWhicheverStepFails",
	},
	{
		"a switch takes an uncertain write for done", "internal/admin/switch_copy.go",
		"case r.Status == wire.OK:", "case r.Status == wire.OK || r.Status == wire.Uncertain:",
		"./internal/admin", "TestASwitchLosesNoKeyWhicheverStepFails",
	},
	{
		"evictors shrink in proportion, whatever their keys", "internal/evict/shares.go",
		"if total < bytes {", "if true {",
		"./internal/evict", "TestKeysInUseOutliveUnreadKeysOfOtherDatabases",
	},
	{
		"a new coordinator judges keys by their last writes", "internal/evict/takeovers.go",
		"if watched >= turnover {", "if true {",
		"./internal/evict", "TestAHandoverEvictsNoKeysInUse",
	},
	{
		"a new coordinator takes its keys for new", "internal/evict/takeovers.go",
		"turnover/2+watched", "watched/2",
		"./internal/evict", "TestAHandoverEvictsNoKeysInUse",
	},
	{
		"a round does not wait for a missing survey", "internal/evict/rounds.go",
		"complete = complete && !e.awaited", "_ = e.awaited",
		"./internal/evict", "TestAFailoverDoesNotShiftEvictionToKeysInUse",
	},
	{
		"a survey is used for other partitions", "internal/evict/rounds.go",
		" && slices.Equal(h.partitions, e.partitions)", "",
		"./internal/evict", "TestAFailoverDoesNotShiftEvictionToKeysInUse",
	},
	{
		"eviction insists on keys that cannot be deleted", "internal/evict/evictor.go",
		"if e.failures.avoids(now, p) {", "if false {",
		"./internal/evict", "TestKeysThatCannotBeDeletedDoNotStopEviction",
	},
	{
		"a read that an owner answers alone is not reported", "coord/uses.go",
		"use != before {", "use != before && false {",
		"./test/cluster/storage", "TestAReadThatAnyOwnerAnswersCountsAsAUse",
	},
	{
		"the time of a use is kept in whole seconds", "engine/rows/uses.go",
		"uses(ms<<8/1000)", "uses(ms/1000<<8)",
		"./test/cluster/storage", "TestEvictionComparesKeysAcrossDatabasesAndNodes",
	},
	{
		"expired keys are collected during an import", "antientropy/gc_import.go",
		"return dot, never, nil", "return m.waits(now, wire.Ref{Partition: p}, t, rep, row, stable, now)",
		"./antientropy", "TestAnImportKeepsExpiredRowsUntilItEnds",
	},
	{
		"all evictions begin the same generation", "internal/causal/eviction.go",
		"max(generation, last+1)", "max(generation, min(last, 0)+1)",
		"./internal/causal", "TestASecondEvictionOutranksAConcurrentFirst",
	},
	{
		"a delta is merged into a row that has shed its values", "internal/causal/patch.go",
		" || row.HasShed() && !row.Vector.CoversAll(in.Vector))", ")",
		"./internal/causal", "TestAShedRowLacksWhatADeltaFollows",
	},
	{
		"a removed node keeps its outbox", "coord/outbox.go",
		"!s.ring.Knows(o.To)", "o.To == 0",
		"./coord", "TestARemovedNodeLeavesNoOutbox",
	},
	{
		"the importer's write leaves an expired sibling", "coord/local.go",
		"types.ExpiryTime(l.imports, key,", "types.ExpiryTime(0, key,",
		"./coord", "TestTheImporterReplacesAnExpiredValueThatItsCoordinatorLacked",
	},
	{
		"keys expire for the importer", "coord/eval.go",
		"return s.ForImporter()", "s = s.ForImporter()\ns.Now = now - 1\nreturn s",
		"./test/cluster/commands", "TestALateImporterGetsTheResultsOfTheSource",
	},
	{
		"a sole owner drops a corrupt row before all former owners have answered", "antientropy/compare_exchange.go",
		"!m.absences.nobodyHas(m.ring, r.In(p), m.active.peer)", "false",
		"./test/sim", "TestASoleOwnerAsksAllFormerOwnersBeforeDroppingAKey",
	},
	{
		"a sync sends a large collection again for each of its dots", "antientropy/sync_answer.go",
		" || x.taken.Covers(d)", "",
		"./antientropy", "TestALargeCollectionIsPulledOnceHoweverManyOfItsDotsAreGone",
	},
	{
		"a queued sync request points into a list that is sorted", "antientropy/sync_request.go",
		"new(e.asked)", "&e.asked",
		"./antientropy", "TestAQueuedRequestKeepsItsClock",
	},
	{
		"a shed string ends no count", "internal/causal/count.go",
		" || x.Kind == KindShedString", "",
		"./internal/causal", "TestAShedStringStillEndsACount",
	},
	{
		"a synced row is assumed to include later writes", "antientropy/sync_answer.go",
		"x.taken.Covers(d)", "x.taken != nil",
		"./test/sim", "TestSeeds -seeds=4000",
	},
	{
		"a snapshot is taken without syncing from the other owners", "antientropy/sync_catchup.go",
		"m.Complete(p, o) > since", "m.Complete(p, o) > 0",
		"./test/cluster/storage", "TestASnapshotHasEveryAcknowledgedWrite",
	},
	{
		"a snapshot may hold rows that are ahead of its clock", "internal/snapshot/online/owner.go",
		"r.Clock().Meets(&gaps)", "false",
		"./internal/snapshot/online", "TestASnapshotWithAGapFailsOnlyIfTheGapCanBeFilled",
	},
	{
		"a snapshot shows rows on disk that were deleted in memory", "engine/snapshot.go",
		"!x.memory.Has(pair.Name)", "true",
		"./engine", "TestASnapshotShowsNoLaterWrite",
	},
	{
		"an expired row counts toward maxmemory", "engine/count.go",
		"-x.Rows, -x.Bytes, all)", "-x.Rows, 0, all)",
		"./engine", "TestCountsAreExact",
	},
	{
		"an idle node stays out of memory after its keys expire", "internal/executor/tick.go",
		"return x.evictor.state.Short &&", "return false &&",
		"./test/cluster/storage", "TestExpiredKeysMakeRoomAtOnce",
	},
	{
		"counts from before a checkpoint are used", "engine/countfile.go",
		"s.saved.seq < m.Needs", "s.saved.seq < m.Seq",
		"./engine", "TestCountsOlderThanAnOmittedRowAreRefused",
	},
	{
		"a checkpoint saves no counts", "engine/spiller.go",
		"_ = w.saveCounts()", "_ = w.saveCounts",
		"./engine", "TestOpenAfterACrashDoesNotReadTheData",
	},
	{
		"counts of a lost record are kept", "engine/countreplay.go",
		"return s.stats.timeline.Forget()", "return nil",
		"./engine", "TestCountersOfWhatTheLogLost",
	},
	{
		"counts are trusted after an earlier release", "engine/startup.go",
		"if !last.counted {", "if false {",
		"./engine", "TestCountersThatCannotBeUsedCostAScan",
	},
	{
		"a replayed flush spares no row", "engine/countreplay.go",
		"!r.Flushed.Covers(before)", "before == nil",
		"./engine", "TestCountsAreExactAfterStopsAndCrashes",
	},
	{
		"a recount misses concurrent writes", "engine/count.go",
		"c.next.change(s, by, all)", "_ = s",
		"./engine", "TestARecountBesideWritesIsExact",
	},
	{
		"a new run repeats deadlines that have passed", "engine/expiries/timeline.go",
		"t.write.pass(now)", "t.write.pass(0)",
		"./engine/expiries", "TestEveryChangeIsAppliedOnce",
	},
	{
		"a run of deadlines is saved without an fsync", "engine/expiries/save.go",
		"if p.run.synced {", "if true {",
		"./engine/expiries", "TestEveryChangeIsAppliedOnce",
	},
	{
		"a new consumer group skips concurrent entries", "internal/types/stream_group.go",
		"to.compare(m.id) < 0 || to.compare(g.s.last) > 0", "true",
		"./test/sim", "TestAGroupGetsEntriesConcurrentWithItsCreation",
	},
	{
		"a transaction runs on rows that are ahead of the clock", "coord/gaps.go",
		"g.gaps.possible = g.gaps.possible ||", "_ =",
		"./test/sim", "TestAnIncompleteSyncShowsNoPartOfATransaction",
	},
	{
		"each increment of a field starts a cell", "internal/tally/rolling.go",
		"own != nil && r.isOpen(own)", "false",
		"./internal/types", "TestCoordinatorsThatKeepMergingLoseNoIncrement",
	},
	{
		"an actor adds to a cell that another may fold", "internal/tally/rolling.go",
		" && r.isOpen(own)", "",
		"./internal/types", "TestAnIdleCoordinatorDoesNotAddToAFoldedCell",
	},
	{
		"an outdated copy of a cell outranks its actor's next increment", "internal/tally/rolling.go",
		"max(own.last()+1, hlc)-own.begun+1", "own.steps+1",
		"./internal/types", "TestAnIncrementCountsAfterItsCellWasSetBack",
	},
	{
		"a folded cell is counted again", "internal/tally/rolling.go",
		"x.begun > r.horizon ||", "true ||",
		"./internal/types", "TestIncrementsAddUpAcrossRestarts",
	},
	{
		"a cell is folded as soon as it is closed", "internal/tally/rolling.go",
		"now-min(now, foldAfter)", "now",
		"./internal/types", "TestIncrementsOutlastRestartsOnTheOtherSide",
	},
	{
		"a sum starts from a version that has folded less", "internal/causal/counted.go",
		"t.Horizon() > sum.Horizon() ||", "",
		"./internal/types", "TestAStaleOwnerHidesNoFoldedIncrements",
	},
	{
		"a read returns a row that it knows is stale", "coord/read.go",
		"if p.read.asked&p.found.ahead != 0 &&", "if false &&",
		"./coord", "TestAReadDoesNotReturnARowKnownToBeStale",
	},
	{
		"a sole owner does not ask a former owner for a corrupt row", "internal/member/member.go",
		"m.FullSyncer.OnCorruptRows = m.fetchCorruptRows", "",
		"./test/sim", "TestASoleOwnerRestoresACorruptRowFromAFormerOwner",
	},
	{ // with full disks, the oracle is more lenient about what a context has seen
		"VSET replaces what its context had not seen", "internal/types/siblings.go",
		"left = row.Discard(ctx)", "left = row.Discard(row.Context())",
		"./test/sim", "TestSeeds -with=fulls -seeds=4000",
	},
	{ // with corrupt rows, the oracle allows expired versions to be missing
		"a corrupt row is restored without its versions that have a TTL", "antientropy/compare_restore.go",
		"in = unexpired(r.rep, row, in, r.expired)", "in = unexpired(r.rep, row, in, never)",
		"./test/sim", "TestSeeds -with=corruption -seeds=100000",
	},
	{
		"a buffered delta starts only one sync", "coord/causal_buffer_deltas.go",
		"case x.now-q.synced >= x.cfg.syncWait()/4:", "case false:",
		"./coord", "TestABufferedDeltaSyncsAgain",
	},
	{
		"a summary describes elements that a flush removed", "coord/summary.go",
		" && r.now >= r.inFullUntil", "",
		"./coord", "TestAnOwnerThatAppliedAFlushEarlyAnswersInFull",
	},
	{
		"small rows wait no longer than a summary in their message", "coord/causal_buffer_rows.go",
		"b.onlySummary && !b.heavy", "b.partial && !b.heavy",
		"./coord", "TestStrictOwnersKeepWaitingForASmallRowsPredecessors",
	},
	{
		"a summary is accepted without comparing its digest", "internal/causal/summary.go",
		"c.Vector.CoversAll(in.Vector) && (c.Digest()", "true || (c.Digest()",
		"./test/sim", "TestSeeds -seeds=4000",
	},
	{
		"an owner acknowledges a summary that it cannot resolve", "coord/responder_write.go",
		"rep.Lacks(own, *in) || !own.Resolves(*in):", "!in.IsSummary() && rep.Lacks(own, *in):",
		"./coord", "TestRowsThatNoSyncBringsAreWrittenBackInFull",
	},
	{
		"a summary stops waiting when a sync comes in pieces", "coord/causal_buffer_rows.go",
		"return b.partial\n", "return false\n",
		"./coord", "TestAReadWaitsForAnOwnerThatSyncsWhatItLacks",
	},
	{
		"a collection keeps the segment of its last write", "engine/rows/large.go",
		"segment = m.FirstWrite(rec)", "segment = m.segment",
		"./engine", "TestRandomDiskFaults",
	},
	{
		"a merge changes a score and not the rank", "internal/causal/elements.go",
		"e.unrank(name, b)\n\t\told := e.read(b)",
		"defer func(was btree.Tree) { e.ranked = was }(e.ranked)\nold := e.read(b)",
		"./internal/causal", "TestDeltasMergeLikeWholeRows",
	},
	{
		"a scan cursor is an index, which deletions shift", "internal/types/scan.go",
		"e.big.Between(from, to)(yield)", `const each = causal.PositionEnd / 2000
		for i := int(from / each); i < e.len() && (i < int(to/each) || to == causal.PositionEnd) && yield(e.big.At(i)); i++ {}`,
		"./internal/types", "TestAScanMissesNothingWhileItsKeyShrinks",
	},
	{
		"a replaced field is acknowledged although it has another value", "internal/types/renew.go",
		", !stands && len(dots) > 1:", ":",
		"./coord", "TestAFieldThatWasReplacedIsUncertainWhileAnotherValueStands",
	},
	{
		"a field that was incremented is written again", "internal/types/renew.go",
		"case len(dots) > 1:", "default:",
		"./coord", "TestASecondAttemptUndoesNothing",
	},
	{
		"a retry knows only the first field of its first attempt", "coord/retry.go",
		"max(first.Seq, p.attempt.lastSeq)", "first.Seq",
		"./coord", "TestASecondAttemptUndoesNothing",
	},
	{
		"a collection that was edited is written again", "coord/retry.go",
		"case edited(row, written, last), ", "case ",
		"./coord", "TestACollectionThatWasEditedIsNotWrittenAgain",
	},
	{
		"a write whose delta was buffered is not retried", "coord/forward_copy.go",
		"case !delta.Has(wire.FlagComplete) &&", "case false &&",
		"./coord", "TestAFieldWhoseDeltaWasBufferedIsWrittenAgain",
	},
	{
		"a result that waits for new owners points into its frame", "coord/forward_copy.go",
		"p.moved || it.Row.Delta != nil", "it.Row.Delta != nil",
		"./coord", "TestATakenOverWriteKeepsItsOwnCopyOfTheResult",
	},
	{
		"a hint holds a delta", "coord/hints.go",
		"p.attempt.useFullState()", "",
		"./test/sim", "TestAHintOfAMultiKeyWriteHoldsTheFullState",
	},
	{
		"a draft modifies the pages of an earlier draft", "internal/btree/tree.go",
		"t.generation++", "t.generation = 1",
		"./internal/btree", "TestADraftChangesNoOtherTree",
	},
	{
		"a first owner is assumed to have all that it wrote before a restart", "coord/grants.go",
		"x.boot != boot", "false",
		"./coord", "TestWritesOfTheFirstOwnersEarlierBootAreForeign",
	},
	{
		"the copy of a write never waits for a transaction", "coord/causal_buffer_rows.go",
		" && !x.mayFollow(p, it)", "",
		"./coord", "TestAWriteOverOneRowOfATransactionWaitsForTheOthers",
	},
	{
		"the copy that comes with an answer never waits for a transaction", "coord/causal_buffer_rows.go",
		"!x.mayFollow(writer.op.Partition, it)", "true",
		"./coord", "TestAWriteOverOneRowOfATransactionWaitsForTheOthers",
	},
	{
		"a transaction never waits for one that was refused", "coord/causal_buffer_refusals.go",
		"slices.ContainsFunc(it.Rows, follows)", "follows == nil",
		"./coord", "TestAWriteOverOneRowOfATransactionWaitsForTheOthers",
	},
	{
		"a replica is in sync while a write that it lost is in flight", "antientropy/sync.go",
		"m.cfg.W.Of(len(m.nearOwners(e.partition))) > 2", "false",
		"./antientropy", "TestAReplicaIsNotInSyncWhileAWriteThatItLostIsInFlight",
	},
	{
		"the home site grants locks before it has those of a takeover", "internal/member/site_return.go",
		"x.returning = !m.hasReturned(now)", "x.returning = !m.hasReturned(now) && x.joinedAt == 0",
		"./test/cluster/sites", "TestLocksOfATakeoverSurviveTheReturnOfTheHomeSite",
	},
	{
		"a sole owner's full sync ignores former owners", "handoff/fullsync_choice.go",
		"return len(owners) == 1 &&", "return false &&",
		"./test/sim", "TestASoleOwnerSyncsFromAFormerOwner",
	},
	{
		"a former owner that lacks a corrupt row does not say so", "antientropy/compare_answer.go",
		" || len(m.ring.OwnersOf(msg.Partition)) == 1", "",
		"./test/sim", "TestTheLastNodeDropsACorruptRowThatNoNodeHas",
	},
	{
		"a sole owner refuses the last copy of a corrupt row", "antientropy/compare_exchange.go",
		"settled, theirs = true, &rep.Clock", "",
		"./test/sim", "TestTheLastNodeRestoresACorruptRowFromTheLastCopy",
	},
	{
		"a sole owner restores a row from the earliest former owner", "antientropy/compare_exchange.go",
		"return id == peer", "return true",
		"./test/sim", "TestTheLastNodeRestoresACorruptRowFromTheLatestFormerOwner",
	},
	{
		"a sole owner waits for its source to catch up", "handoff/fullsync_merge.go",
		"return !m.sole(p) ||", "return true ||",
		"./test/sim", "TestACorruptRowDoesNotBlockTheFullSyncOfASoleOwner",
	},
	{
		"only the first of several refused transactions is remembered", "coord/causal_buffer_refusals.go",
		"max(x.last, d.Seq)", "x.last",
		"./coord", "TestARefusedTransactionIsNotForgottenOverAnother",
	},
	{
		"refused transactions are kept for one actor only", "coord/causal_buffer_refusals.go",
		"len(list)+1-MaxOwners", "len(list)",
		"./coord", "TestARefusedTransactionIsNotForgottenOverAnother",
	},
	{
		"a replica is dropped during a checkpoint", "engine/learner.go",
		"true\n\tif s.checkpoint != nil { // that tick", "true\nif false { //",
		"./engine", "TestACheckpointThatBeginsInADropBringsNoRowBack",
	},
	{
		"every storage error counts as corruption", "antientropy/compare_exchange.go",
		"errors.Is(err, causal.ErrUnreadable)", "errors.Is(err, err)",
		"./antientropy", "TestASoleOwnerKeepsARowAfterATransientReadError",
	},
	{
		"a node does not tell its peers that it has clients", "internal/executor/tick.go",
		"if x.demand.busy {", "if false {",
		"./test/cluster/storage", "TestRepairIsThrottledWhilePeerHasClients",
	},
	{
		"a conditional write keeps the store's memory", "coord/conditional.go",
		"detached(rows.at(i).Flat())", "rows.at(i).Flat()",
		"./test/sim", "TestReusedMemoryChangesNoHistory -seeds=2000",
	},
	{
		"keys that were only watched are not read again", "coord/watch.go",
		"!unchanged(row, was.Row, p.attempt.dot.Actor)", "row.Large()",
		"./coord", "TestWatchPreventsWriteSkew",
	},
	{
		"the renewal of a lock is not voted on", "internal/types/group.go",
		"if s.renewsLock() {", "if false {",
		"./test/sim", "TestSeedsOfWorkloads -workload=renewals -seeds=200",
	},
	{
		"a write leaves the ticket of a missing key", "internal/member/store.go",
		"len(dots) > 0 && !row.Ended()", "false",
		"./test/sim", "TestSeedsOfWorkloads -workload=absences -seeds=200",
	},
	{
		"a write to a strong database leaves the ticket of a missing key", "internal/strong/evaluate.go",
		"e.absences.Written(changes[i].Key)", "_ = i",
		"./test/cluster/commands", "TestWatchNoticesAKeyThatCameAndWent",
	},
	{
		"WATCH of a missing key trusts other coordinators", "internal/types/absences.go",
		"combine(uint64(s.Last.Actor), s.Adoptions)", "uint64(s.Last.Actor)",
		"./internal/types", "TestWatchOfAMissingKeyDistrustsOtherCoordinators",
	},
	{
		"WATCH compares only the live versions", "internal/types/watch.go",
		" && m.follows(later.Vector)", "",
		"./test/cluster/commands", "TestWorkersThatWatchALargeQueueClaimEachJobOnce",
	},
	{
		"a SET that was incremented is written again", "coord/retry.go",
		", builtOn(row, first, last):", ":",
		"./coord", "TestAWriteThatALaterOneDependsOnIsNotRetried",
	},
	{
		"a chain with a condition and an overwrite is evaluated again", "coord/conditional.go",
		" && !a.mixed {", " {",
		"./coord", "TestAMixedChainIsNotEvaluatedAgain",
	},
	{
		"a second vote overlooks the writes of rivals", "coord/conditional.go",
		"unchanged(*row, *was, actor)", "true",
		"./coord", "TestAMixedChainIsNotEvaluatedAgain",
	},
	{
		"a node with a wrong clock restores a row without versions that have a TTL", "antientropy/compare_restore.go",
		"if !r.clockOff {", "if in = unexpired(r.rep, row, in, never); !r.clockOff {",
		"./antientropy", "TestASkewedClockRestoresAllVersionsOfARow",
	},
	{
		"a counter's tombstone is collected before hints are delivered", "antientropy/gc.go",
		"dot = m.hinted(now, p, t, rep, row)", "",
		"./test/sim", "TestAHintedIncrementDoesNotReviveADeletedCounter",
	},
	{
		"a flush gives up on an owner that is taking over", "coord/flush.go",
		"q.refused.add(at)", "q.answered.add(at)",
		"./coord", "TestAFlushWaitsForAnOwnerThatIsTakingOver",
	},
	{
		"a conditional write wins behind a later lock holder", "coord/conditional.go",
		"case len(c.Dots) > 0 && overtaken(mine, rest):", "case false:",
		"./coord", "TestAConditionalWriteDoesNotWinBehindALaterHolder",
	},
	{
		"read repair stores a version whose actor was retired", "coord/responder_write.go",
		"rep.Voids(own, *in)", "false",
		"./coord", "TestAWriteBackOfAVoidValueIsRefused",
	},
	{
		"a node that becomes an owner again does not sync with former owners", "antientropy/sync_learner.go",
		"(!m.inSync[p] || m.isRetired(p))", "!m.inSync[p]",
		"./antientropy", "TestAReturningOwnerSyncsWithFormerOwners",
	},
	{
		"only the first of several fields is checked for siblings", "coord/retry.go",
		"if contested(row, row, first,",
		"if v := row.Find(first); v != nil && v.Kind.Element() && row.Sibling(v, nil,",
		"./coord", "TestFieldsThatGainedASiblingAreWrittenAgain",
	},
	{
		"a strict read waits for a sync until it times out", "coord/causal_buffer_rows.go",
		"x.handOver(sink)", "",
		"./coord", "TestAReadThatWaitsForLongIsHandedOver",
	},
	{
		"a stable tombstone conflicts with one that was collected", "internal/causal/void.go",
		"v.Kind == KindTombstone && r.Watermark.Covers(v.Dot)", "false",
		"./coord", "TestOwnersThatKeptDifferentTombstonesConfirmEachOther",
	},
	{
		"an owner that has space again is not asked again", "coord/write.go",
		"q.refused.drop(i)", "",
		"./coord", "TestAnOwnerThatHasSpaceAgainIsAskedAgain",
	},
	{
		"a report of a missed write starts no sync", "antientropy/sync_report.go",
		"case e.inStep:", "case true:",
		"./test/sim", "TestAReportRevealsAMissedWrite",
	},
	{
		"part of a durable clock passes for all of it", "antientropy/sync_peers.go",
		"case c.Since != x.whole:", "case false:",
		"./antientropy", "TestARecentReportNeedsTheClockThatItFollows",
	},
	{
		"a late check is not hedged", "coord/check_reads.go",
		"m.now >= k.hedgeAt &&", "false &&",
		"./test/sim", "TestAReadDoesNotWaitForAnUnansweredCheck",
	},
	{
		"a checked read is no use of its key", "coord/check.go",
		"c.out.sendUse(x.check.peer, op.Ref())", "",
		"./test/cluster/storage", "TestEvictionComparesKeysAcrossDatabasesAndNodes",
	},
	{
		"the engine appends an entry over another row", "engine/shipping.go",
		"shipping.BaseOf(sealedValue(old)) != c.Base", "false",
		"./engine", "TestAppendingAnEntryStoresWhatAMergeWould",
	},
	{
		"the engine appends an entry that it has processed", "engine/shipping.go",
		"if r.Clock.Contains(d) {", "if r.Clock.Contains(d) && false {",
		"./engine", "TestALateEntryRevivesNoCollectedRow",
	},
	{
		"a patch is checked against no replica", "coord/causal_buffer_deltas.go",
		"x.store.Replica(it.Partition).Lacks", "x.replicaOf(it.Partition).Lacks",
		"./coord", "TestAPatchMayAnswerAForwarderThatIsNoLongerAnOwner",
	},
	{
		"a coordinator is not told that its copy waits", "coord/causal_buffer_rows.go",
		"x.out.announce(b.from, wire.MsgAck, b.it.ID, sync.bytes)", "",
		"./coord", "TestACopyThatWaitsForALargeSyncIsWaitedFor",
	},
	{
		"a retired replica that is out of sync is not compared", "handoff/move.go",
		"kind = causal.LearnerReady", "kind = causal.LearnerPartial",
		"./test/sim", "TestAnOutOfSyncReplicaHandsOverTheLastGoodCopy",
	},
	{
		"a large frame's deadlines go by an earlier frame's clock", "internal/member/header.go",
		"m.Coord.View.Heard(now, from, h.HLC)", "if quick { m.Coord.View.Heard(now, from, h.HLC) }",
		"./test/sim", "TestALargeWriteIsForwardedRightAfterAJump",
	},
	{
		"SMOVE between slots writes nothing if the destination has the member", "internal/types/move.go",
		"added := e.put(c.Args[0], nil)", "added := !e.has(c.Args[0]) && e.put(c.Args[0], nil)",
		"./test/sim", "TestSeedsOfWorkloads -workload=crossslot -seeds=200",
	},
	{
		"a move between slots removes an element whose copy is uncertain", "resp/plan/crossslot.go",
		"m.step != moveRemoving && r.Status != wire.OK:", "m.step != moveRemoving && r.Refused():",
		"./test/sim", "TestSeedsOfWorkloads -workload=crossslot -seeds=200",
	},
	{
		"a renewal by SET replaces the lock", "internal/types/space.go",
		"if x.renewal.check != NoHolderCheck {", "if false {",
		"./test/sim", "TestAnUncertainRenewalDoesNotUndoALaterOne",
	},
	{
		"a renewal by SET IFEQ replaces the lock", "internal/types/swap.go",
		"if o.comparison.wantsEqual() {", "if false {",
		"./test/sim", "TestAnUncertainRenewalDoesNotUndoALaterOne",
	},
	{
		"every sibling is taken for one of another site", "coord/retry.go",
		"writer != actor && !l.cfg.IsFar(p, writer)", "writer != actor && false",
		"./test/sim", "TestAReplacedSetIsUncertainBesideAValueOfItsOwnSite",
	},
	{
		"another site's actor is taken for the first owner's", "coord/responder_write.go",
		" && !r.crossing.mayBeUnstored(it)", "",
		"./test/sim", "TestRareWorldsWithSites",
	},
}
