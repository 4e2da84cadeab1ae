package mutants

// scaleMutants are bugs that show only with many keys in one partition, long pipelines or large values.
var scaleMutants = []mutant{
	{
		"a cleanup keeps a closed store in memory", "engine/pages/source.go",
		"if s := shelved.Value(); s != nil {", "if shelved.Value() != nil {",
		"./test/cluster/storage", "TestAStoppedNodeIsGarbageCollected",
	},
	{
		"the sources of old versions are never forgotten", "engine/pages/source.go",
		"\t\tdelete(s.sources, set)\n", "",
		"./engine/pages", "TestAShelfKeepsOnlyTheSourcesInUse",
	},
	{
		"a late cleanup forgets the new source of a version", "engine/pages/source.go",
		"if s.sources[set] == ref {", "if true {",
		"./engine/pages", "TestALateCleanupKeepsTheNewSourceOfAVersion",
	},
	{
		"a patch does not pad a string to its new length", "internal/causal/patch.go",
		"if size > t.size {", "if size < 0 {",
		"./internal/causal", "FuzzDecodePatch",
	},
	{
		"a patch may have a truncated tally", "internal/causal/patch.go",
		"return ok && len(rest) == 0", "return len(rest) == 0",
		"./internal/causal", "FuzzDecodePatch",
	},
	{
		"the copy of a heavy collection is rehearsed", "internal/executor/diskwait_pages.go",
		"if locked && types", "if false && types",
		"./test/cluster/storage", "TestOnlyOneNodeReadsAHeavyCollectionThatIsCopiedAcrossSlots",
	},
	{
		"a follower tolerates no stall of its leader", "internal/strong/election.go",
		"max(times.silence, longer.from(t.heardAt))", "times.silence",
		"./test/strongsim", "TestACommandThatStallsEveryLeaderIsApplied",
	},
	{
		"a tolerance is not renewed during a long run", "internal/strong/router.go",
		"r.renewTolerances()", "",
		"./test/strongsim", "TestACommandThatStallsEveryLeaderIsApplied",
	},
	{
		"a leader runs a slow write before its messages have left", "internal/strong/router.go",
		"case x.attempts.tolerance != 0 && r.now < x.retryAt:", "case false:",
		"./internal/strong", "TestALeaderAsksForToleranceBeforeItRunsTheWrite",
	},
	{
		"a slow attempt keeps a deadline that has passed", "internal/strong/tolerance.go",
		"r.extend(x, r.now+r.timeout(x.db))", "",
		"./internal/strong", "TestASlowAttemptGetsANewDeadline",
	},
	{
		"a tolerance never ends", "internal/strong/tolerance.go",
		"if began >= t.until {", "if false {",
		"./test/strongsim", "TestFailoverIsFastAgainAfterACommandThatStalledTheLeader",
	},
	{
		"a pass visits a table in the order of its hashes", "engine/rows/slice.go",
		"bits.Reverse32(uint32(at.covered >> at.width))", "at.covered >> at.width << at.width",
		"./engine/rows", "TestFollowingAWalkDoesNotCrowdATable",
	},
	{
		"a socket does not read while its write is blocked", "resp/socket_ahead.go",
		"return !s.commandBlocked && ", "return false && ",
		"./resp", "TestAClientMaySendAWholePipelineBeforeItReads",
	},
	{
		"a socket does not notice that others have made room", "resp/socket_ahead.go",
		"case err != errReadAheadFull:", "case true:",
		"./resp", "TestReadingAheadResumesWhenOtherClientsMakeRoom",
	},
	{
		"no pipeline may borrow from a full pool", "resp/socket_ahead.go",
		"limits.mayBorrow = timed", "limits.mayBorrow = false",
		"./resp", "TestAPipelineFinishesWhileOtherClientsFillThePool",
	},
	{
		"every pipeline may borrow from a full pool", "resp/read_ahead.go",
		"q.pool.borrower.Load() == q ||", "true ||",
		"./resp", "TestPipelinesThatTogetherExceedThePoolAllFinish",
	},
	{
		"a borrower remains one while the pool has room", "resp/read_ahead.go",
		"q.pool.borrower.Store(nil)", "",
		"./resp", "TestABorrowerGivesWayOnceItsLoanIsRepaid",
	},
	{
		"a borrower remains one with an empty queue", "resp/read_ahead.go",
		"q.pool.borrower.CompareAndSwap(q, nil)", "",
		"./resp", "TestABorrowerGivesWayOnceItsLoanIsRepaid",
	},
	{
		"a pipeline times out while it waits for its turn", "resp/socket_ahead.go",
		"waiting := err == errReadAheadFull &&", "waiting := false &&",
		"./resp", "TestWaitingForOtherClientsRenewsTheWriteDeadline",
	},
	{
		"a subscriber that does not read remains the borrower", "resp/socket_ahead.go",
		"limits.mayBorrow = timed", "limits.mayBorrow = true",
		"./resp", "TestOnlyAWriteWithADeadlineBorrowsFromThePool",
	},
	{
		"reading ahead holds up the event loop", "resp/socket_ahead.go",
		"err := w.readMore(w.task.ReadNow)", "var err error\nfor err == nil {\nerr = w.readMore(w.task.ReadNow)\n}",
		"./resp", "TestAClientThatSendsWithoutPauseDoesNotHoldUpTheEventLoop",
	},
	{
		"every event gives a watcher another read", "internal/transport/loop/conn_linux.go",
		"case !c.drained && !c.unread:", "case !c.drained:",
		"./internal/transport/loop", "TestAWatcherReadsOncePerCycle",
	},
	{
		"the event loop sleeps while a watcher has data to read", "internal/transport/loop/loop_linux.go",
		"len(l.turns) > 0 || len(l.unread) > 0", "len(l.turns) > 0",
		"./internal/transport/loop", "TestAWatcherReadsOncePerCycle",
	},
	{
		"an empty sample is taken for an empty database", "resp/database_merging.go",
		"case keys == 0:", "case keys == 0 || len(page.Keys) == 0:",
		"./resp", "TestRandomKeyFindsAKeyThatSamplesMiss",
	},
	{
		"an arena keeps the buffers of finished requests", "internal/runner/runner.go",
		"*r.Rules.Arena = causal.Arena{}", "",
		"./internal/runner", "TestDropRowsFreesTheBuffersOfRequests",
	},
	{
		"a pass pins the rows of its start without a bound", "engine/rows/pass.go",
		"pinned > m.mayPin() ||", "pinned < 0 ||",
		"./engine/rows", "TestAPassPinsOnlyWhatTheBudgetCanSpare",
	},
	{
		"a pass resumes among records that have moved", "engine/rows/pass.go",
		"x.slice, x.read, x.next = x.slice[:0], 0, x.at", "x.slice, x.read = x.slice[:0], 0",
		"./engine/rows", "TestAPassPinsOnlyWhatTheBudgetCanSpare",
	},
	{
		"a snapshot pins a full memory", "engine/snapshot.go",
		"(s.rows.FitsTwice() || !s.Holes.Intact(p))", "true",
		"./engine", "TestASnapshotOfAFullMemoryReadsTheSortedStore",
	},
	{
		"a recount reads the rows of a full memory from disk", "engine/recount.go",
		"s.takeSnapshot(p, true)", "s.takeSnapshot(p, false)",
		"./engine", "TestARecountPrefersARowInMemoryToItsCorruptCopy",
	},
	{
		"a full sync takes one range per tick", "handoff/fullsync_merge.go",
		"m.spareBudget() >= m.cfg.MaxRows", "false",
		"./handoff", "TestAFullSyncTakesSeveralRangesInOneTick",
	},
	{
		"a sweep spends the budget beyond its range", "handoff/fullsync_merge.go",
		"min(m.budget, max(len(s.keys), m.cfg.MaxRows)+1)", "m.budget",
		"./handoff", "TestAFullSyncTakesSeveralRangesInOneTick",
	},
	{
		"a comparison times out during the scan of a large partition", "antientropy/compare.go",
		"scanDeadline(x.asked, now, m.cfg.Timeout)", "now + m.cfg.Timeout",
		"./antientropy", "TestALargePartitionIsCompared",
	},
	{
		"a survey times out during the scan of a large partition", "antientropy/retire.go",
		"m.survey != nil && m.scansForItself()", "false",
		"./antientropy", "TestAnActorIsRetiredInALargePartition",
	},
	{
		"large elements share a page", "internal/btree/weight.go",
		"n.leafBytes() > pageMost }", "false }",
		"./test/cluster/storage", "TestLargeElementsShareNoPage",
	},
	{
		"large elements of a received collection share a page", "internal/btree/weight.go",
		" && size+len(kids[n].leaf) <= pageMost*3/4", "",
		"./internal/btree", "TestALargeEntryHasAPageOfItsOwn",
	},
	{
		"a deletion joins the pages of large elements", "internal/btree/edit.go",
		" || left.leafBytes()+right.leafBytes() > pageMost*3/4", "",
		"./internal/btree", "TestADeletionJoinsNoPageWithALargeOne",
	},
}
