package mutants

const expirySeeds = "TestSeedsOfWorkloads -workload=expiries -seeds=3000"

var expiryMutants = []mutant{
	{
		"a collection that another owner has collected is merged", "internal/causal/replica.go",
		"case r.collectedBefore(&row, &in):", "case false:",
		"./test/sim", expirySeeds,
	},
	{
		"a dead collection is collected before the other watermarks cover it", "antientropy/gc_extension.go",
		" && !e.watermark.CoversAll(row.Vector)", " && false",
		"./test/sim", expirySeeds,
	},
	{
		"a collection that an owner may lack is taken for collected", "internal/causal/collected.go",
		"!r.Watermark.CoversAll(row.Vector)", "false",
		"./test/sim", expirySeeds,
	},
	{
		"a sync merges a collection that its source has collected", "antientropy/sync_exchange.go",
		"rep.SourceWatermark = msg.Watermark", "",
		"./antientropy", "TestASyncDropsACollectionThatItsSourceHasCollected",
	},
	{
		"a live collection is taken for collected", "internal/causal/collected.go",
		"row.Outline().Uncollectable(int64(began >> 16)).Empty()", "true",
		"./internal/types", "TestALateWriteFromBeforeTheDeadlineMergesWithTheCollection",
	},
	{
		"a removal repeats the old deadline with the current time", "internal/types/collection_ttl.go",
		"v.HLC = old.HLC + 1", "",
		"./internal/types", "TestNoElementKeepsAReplacedDeadline",
	},
}
