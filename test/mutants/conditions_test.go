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
		"a write that has lost a vote waits for its own lock", "coord/lock_gate.go",
		"g.keeper.claimOf(p.op.Lock, p.op.Slot) == nil &&", "",
		"./coord", "TestAWriteThatLosesAVoteDoesNotWaitForItsOwnLock",
	},
}
