package mutants

// conditionMutants are about conditions that a rival has made false: WATCH, and values that one client may take.
var conditionMutants = []mutant{
	{
		"a rival's tombstone is taken for that of an earlier value", "coord/conditional.go",
		"return !vector.Covers(v.Dot) })", "return false })",
		"./test/sim", "TestAValueIsTakenOnceThroughTwoCoordinators",
	},
	{
		"WATCH is not told of a write whose row is gone", "internal/member/store.go",
		"return d.Actor != own }", "return d.Actor != own && false }",
		"./internal/member", "TestWatchIsToldOfTheDotsOfOtherActorsOnly",
	},
	{
		"WATCH is not told of the writes in an adopted clock", "internal/member/store.go",
		"if e.Actor != own {", "if e.Actor != own && false {",
		"./internal/member", "TestWatchIsToldOfTheDotsOfOtherActorsOnly",
	},
	{
		"a part that must not wait waits for a handover", "coord/lock_acquirer.go",
		"if s.waits {\n\t\ta.stalled =", "if true {\n\t\ta.stalled =",
		"./coord", "TestAPartThatMustNotWaitIsRefusedDuringAHandover",
	},
	{
		"a transaction's read of another key waits for a handover", "coord/lock_gate.go",
		"case !passesLocks(op) ||", "case !ignoresLocks(op) ||",
		"./coord", "TestACoordinatorThatDrainsServesTheReadsOfTransactions",
	},
	{
		"a transaction's flush waits for a handover", "coord/lock_gate.go",
		"&& g.hasLocks(op.Partition)", "&& false",
		"./coord", "TestACoordinatorThatDrainsServesAFlushOnlyWhileItHasLocks",
	},
	{
		"a successor keeps the requests of the transaction that it waits for", "coord/route.go",
		"routeWait && passesLocks(op)", "routeWait && false",
		"./coord", "TestASuccessorDoesNotHoldUpTheTransactionsThatItWaitsFor",
	},
	{
		"a node that has just started guesses who has the locks", "coord/lock_acquirer.go",
		"&& a.view.justStarted()", "&& false",
		"./test/cluster/membership", "TestTheFirstTransactionsOfARestartedNodeAreIsolated",
	},
	{
		"a transaction's writes follow its lock messages around a broken link", "coord/lock_acquirer.go",
		"return t.node, t.via == 0 || a.view.up[t.node]", "return t.hop(), true",
		"./test/cluster/membership", "TestATransactionOnManyKeysCrossesABrokenLink",
	},
	{
		"flushes keep a handover waiting", "coord/lock_gate.go",
		"&& g.hasLocks(op.Partition)", "",
		"./coord", "TestACoordinatorThatDrainsServesAFlushOnlyWhileItHasLocks",
	},
	{
		"a queued transaction skips a coordinator that has handed over", "coord/lock_acquirer.go",
		"t.state == targetIdle && t.elected", "false",
		"./coord", "TestATransactionStartsAgainIfACoordinatorStopsBeforeItIsAsked",
	},
	{
		"a former coordinator keeps its locks", "coord/lock_keeper.go",
		"\tk.endHandedOver()\n", "",
		"./coord", "TestALockEndsWhenItsCoordinatorHasASuccessor",
	},
	{
		"a part that was lost counts as held", "coord/lock_acquirer.go",
		"if !held.broken {", "if true {",
		"./coord", "TestAskingAgainForAPartTakesItOnlyIfItWasLost",
	},
	{
		"transactions with different numbers of spans wait for each other", "resp/transaction_locks.go",
		"parts.Yields() && c.backend.LockSpans() != spans", "false",
		"./test/cluster/membership", "TestACleanRestartOfANodeWithThreadsHardlyDelaysTransactions",
	},
	{
		"a write that has lost a vote waits for its own lock", "coord/lock_gate.go",
		"g.keeper.claimOf(p.op.Lock, p.op.Slot) == nil &&", "",
		"./coord", "TestAWriteThatLosesAVoteDoesNotWaitForItsOwnLock",
	},
	{
		"the copy of a conditional write is merged instead of appended", "coord/ship_receive.go",
		"wire.FlagConditional != 0 && !r.inSync(p)", "wire.FlagConditional != 0",
		"./test/cluster/membership", "TestSmallWritesOfEveryTypeAreShipped",
	},
}
