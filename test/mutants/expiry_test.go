package mutants

const expirySeeds = "TestSeedsOfWorkloads -workload=expiries -seeds=3000"

var expiryMutants = []mutant{
	{
		"a dead collection is collected without a write", "antientropy/gc.go",
		"until = m.endCollection(ref, row, s.expired)", "",
		"./test/sim", expirySeeds,
	},
	{
		"a collection with a live element is ended", "antientropy/gc_collection.go",
		" || !row.Uncollectable(expired).Empty()", "",
		"./test/sim", expirySeeds,
	},
	{
		"the end of a collection replaces a later write", "internal/types/collection_end.go",
		" || !dead.CoversAll(stored.Vector)", "",
		"./internal/types", "TestEndCollectionSparesAKeyThatWasWrittenSince",
	},
	{
		"the end of a collection aborts a transaction", "internal/member/store.go",
		" && !row.Ended()", "",
		"./test/cluster/commands", "TestWatchIgnoresTheRemovalOfAnExpiredCollection",
	},
	{
		"a removal repeats the old deadline with the current time", "internal/types/collection_ttl.go",
		"v.HLC = old.HLC + 1", "",
		"./internal/types", "TestNoElementKeepsAReplacedDeadline",
	},
	{
		"a collected version passes for a void one", "internal/causal/void.go",
		"v.HLC <= newest", "v.HLC <= max(newest, v.HLC)",
		"./test/sim", "TestOwnersTakeARemovalThatCarriesACollectedTTL",
	},
	{
		"a forwarded write is read without its coordinator", "coord/read.go",
		" || r.seeksOwnWrite(p)", "",
		"./test/sim", "TestAForwardedWriteVotesAgainAfterASlowCoordinator",
	},
	{
		"a merge drops a placeholder whose deadline has not changed", "internal/causal/shed.go",
		"v.Expiry > was.Expiry", "v.Expiry >= was.Expiry",
		"./internal/causal", "FuzzDecodeContainer",
	},
	{
		"a merge keeps a placeholder without a deadline", "internal/causal/shed.go",
		"gone := v.Expiry == 0 || ", "gone := ",
		"./internal/causal", "FuzzDecodeContainer",
	},
	{
		"a merge keeps a placeholder whose deadline was put off", "internal/causal/shed.go",
		"v.Expiry > was.Expiry", "was == nil",
		"./internal/causal", "FuzzDecodeContainer",
	},
}
