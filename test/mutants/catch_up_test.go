package mutants

// catchUpMutants are about nodes and sites that are behind.
var catchUpMutants = []mutant{
	{
		"a chunk is repeated faster than a slow link carries it", "internal/strong/snapshot.go",
		"s.resends++", "",
		"./test/cluster/strong", "TestASnapshotCrossesASlowLinkOnce",
	},
	{
		"a follower is ready before it has caught up", "internal/executor/readiness.go",
		"if followed == 0 {", "if true {",
		"./test/cluster/strong", "TestAFollowerIsReadyOnlyWhenItHasCaughtUp",
	},
	{
		"a snapshot does not wait for the backlog of another site", "internal/snapshot/online/owner.go",
		" && !c.Crossing", "",
		"./test/cluster/sites", "TestASnapshotHasTheBacklogOfAnotherSiteOrSaysThatItLacksIt",
	},
	{
		"a request is repeated while its answer waits on a slow link", "antientropy/sync_exchange.go",
		"m.noteCrossing(now, from)", "",
		"./test/cluster/sites", "TestABacklogIsNotRepeatedOnASlowLink",
	},
	{
		"a restarted site is ready before the others have connected", "internal/member/ready.go",
		" || slices.ContainsFunc(r.Members, connecting)", " || slices.ContainsFunc(r.Members[:0], connecting)",
		"./test/cluster/sites", "TestARestartedSiteWaitsForTheOthersToConnect",
	},
	{
		"a corrupt replica and the owners that are behind it wait for each other", "internal/member/member.go",
		"m.Comparer.Rescue(now, p, keys)", "",
		"./test/sim", "TestACorruptRowIsRestoredFromOwnersInAFullSync",
	},
	{
		"a rescue takes the rows of an owner that lacks another's writes", "antientropy/compare_sources.go",
		"return !behind[string(d.Key)]", "return !behind[string(d.Key)] || true",
		"./test/sim", "TestACorruptRowIsRestoredFromOwnersInAFullSync",
	},
	{
		"a corrupt row with the last copy of a write blocks the other owners' syncs", "internal/member/member.go",
		"m.Syncer.OnCorruptRows = m.fetchCorruptRows", "",
		"./test/sim", "TestACorruptRowWithTheLastCopyOfAWriteIsGivenUp",
	},
	{
		"rescues wait for writes to other keys", "antientropy/compare_sources.go",
		"named.Add(e.Dot)", "",
		"./test/sim", "TestThreeRescuesDoNotWaitForEachOther",
	},
	{
		"a row that every source of a rescue refuses stays corrupt", "antientropy/compare_rescue.go",
		"m.repair(now, rep, &wire.KeyRow{Slot: d.Slot, Key: d.Key}, &rep.Clock, false, nil)", "",
		"./test/sim", "TestAKeyWithADifferentCorruptWriteOnEachOwnerIsGivenUp",
	},
	{
		"a sole owner's corrupt row blocks the incremental sync of a learner", "internal/member/member.go",
		"m.Syncer.OnCorruptRows = m.fetchCorruptRows", "m.Syncer.OnCorruptRows = m.Comparer.Rescue",
		"./test/sim", "TestAClusterOfOneGrowsAlthoughALateWriteIsCorrupt",
	},
	{
		"a rescue needs one source for all of its keys", "antientropy/compare_sources.go",
		"if !known || ", "if !known || len(behind) > 0 && len(w.keys) > 1 || ",
		"./test/cluster/storage", "TestARescueChoosesASourceForEachKey",
	},
	{
		"a rescue does not wait for a node that may hold a hint", "antientropy/compare_rescue.go",
		" || !m.allConnected()", "",
		"./test/sim", "TestARescueWaitsForAllMembers",
	},
	{
		"a key that is corrupt on all owners is deleted silently", "antientropy/compare_exchange.go",
		"m.noteLastResort(d.Key)", "",
		"./test/cluster/storage", "TestAKeyThatIsCorruptOnAllOwnersIsReported",
	},
	{
		"CLUSTER REPAIR gives up keys that owners in a full sync still have", "internal/executor/repairlog.go",
		"id != l.self.ID && !m.Lost(id)", "id != l.self.ID && !m.Lost(id) && !l.member.FullSyncer.PeerSyncing(p, id)",
		"./test/cluster/storage", "TestACorruptBlockIsRestoredFromOwnersThatAreBehind",
	},
}
