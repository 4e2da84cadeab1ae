package mutants

// diskSpaceMutants keep the tables of flushed data on the disk, or refuse the deletions that would free it.
var diskSpaceMutants = []mutant{
	{
		"the log is exhausted although a checkpoint would free a segment", "engine/wal/space.go",
		"spilling, l.nextSegmentError()}", "spilling, l.spares.problem()}",
		"./engine", "TestDeletionsAreAcceptedJustAfterAnotherProgramFillsTheDisk",
	},
	{
		"a thread keeps the rows of its last command", "internal/member/member.go",
		"\t\tm.dropRows(now)\n", "",
		"./test/cluster/storage", "TestAFlushFreesTheTablesOfACollectionThatWasJustUsed",
	},
	{
		"a purge does not return to its postponed ranges", "engine/reclaimer.go",
		"time.AfterFunc(time.Until(r.erased.resumeAt), r.wakeUp)", "",
		"./engine", "TestSnapshotsAndOldTreesOutliveAClear",
	},
	{
		"a purge forgets the ranges that an earlier one has postponed", "engine/sorted/rewrite.go",
		"r.todo = r.todo.With(span)", "r.todo, r.postponed = r.todo.With(span), nil",
		"./engine", "TestASecondFlushKeepsTheRangesThatTheFirstHasPostponed",
	},
	{
		"a purge keeps the files that its postponed ranges leave mostly unused", "engine/reclaimer.go",
		"finished := r.cutting || r.waiting && !r.erased.Postponed()", "finished := r.cutting",
		"./engine", "TestAPostponedPurgeFreesTablesThatHoldOtherRows",
	},
}
