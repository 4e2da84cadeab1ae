package mutants

// siteMutants break the order between the commands that a site runs itself and those that it sends home.
var siteMutants = []mutant{
	{
		"a home command leaves a coordinator that has missed a write", "coord/site_remote.go",
		"m.mustCatchUp(op, &o):", "false:",
		"./test/sim", "TestAHomeCommandFollowsAWriteThatItsCoordinatorMissed",
	},
	{
		"a first owner without a lease takes its rows for current", "coord/site_catch_up.go",
		" || !m.Leases.use(op.Partition)", "",
		"./test/sim", "TestAHomeCommandFollowsAWriteThatOnlyTheOtherOwnersHave",
	},
	{
		"a home command catches up on its first key only", "coord/site_catch_up.go",
		"d.sites.followedKeys(p.op).list {", "d.sites.followedKeys(p.op).list[:1] {",
		"./test/sim", "TestAHomeCommandFollowsAWriteThatOnlyTheOtherOwnersHave",
	},
	{
		"a home command stores the rows that it has missed in slot 0", "coord/site_catch_up.go",
		"Slot: p.op.Slot, ", "",
		"./test/sim", "TestAHomeCommandFollowsAWriteThatItsCoordinatorMissed",
	},
	{
		"a reply from the home site does not wait for owners that are reconnecting", "coord/site_confirm.go",
		" && !reconnecting {", " {",
		"./test/sim", "TestAReplyAwaitsTheOwnersThatAreReconnecting",
	},
	{
		"an owner that has missed the copy of a home command must wait for a sync", "coord/site_confirm.go",
		"c.sendRows(p, from)", "",
		"./test/sim", "TestAnOwnerThatLacksTheRowOfAReplyIsSentIt",
	},
	{
		"a home write leaves a site that cannot store it", "coord/site_remote.go",
		"m.cannotKeep(op):", "false:",
		"./test/sim", "TestAHomeWriteNeedsAWriteQuorumInItsOwnSite",
	},
	{
		"a strict node acknowledges a home write that its site lacks", "coord/site_confirm.go",
		"c.cfg.Strict && writes &&", "false && writes &&",
		"./test/sim", "TestAReplyDoesNotAwaitOwnersThatStayAway",
	},
	{
		"a large value has no extra time to reach the other owners of its site", "coord/site_confirm.go",
		"size += row.Size()", "",
		"./test/sim", "TestALargeHomeCommandHasTimeForASecondTrip",
	},
	{
		"rows are sent to a node without a replica", "coord/site_follow.go",
		" && slices.Contains(f.sites.whole.OwnersOf(p), peer)", "",
		"./test/sim", "TestNoRowIsSentToANodeWithoutAReplica",
	},
	{
		"a lock lasts as long as any bytes arrive from its site", "coord/lock_mail.go",
		"!slow || node.now >= due+linkPatience*node.cfg.Timeout", "!slow",
		"./coord", "TestALockMessageIsAwaitedLongerOnlyOnASlowLinkAndNotForever",
	},
	{
		"a read at home does not follow the writes of its site", "coord/site_remote.go",
		"if keepsOrder(p.op) {", "if p.op.Code.Write() {",
		"./test/sim", "TestAReadAtHomeFollowsALocalWrite",
	},
	{
		"the reply to a read at home precedes the writes that it shows", "coord/site_remote.go",
		"if !keepsOrder(p.op) ||", "if !p.op.Code.Write() ||",
		"./test/cluster/sites", "TestASiteKeepsWhatItHasReadAtHome",
	},
	{
		"a read of a home key and another key goes home directly", "coord/site_remote.go",
		"m.Remote.namesLocalKey(op):", "false:",
		"./test/cluster/sites", "TestAReadAtHomeFollowsTheWritesOfItsSite",
	},
	{
		"a read at home leaves from any owner", "coord/election_contest.go",
		"return keepsOrder(op) ||", "return op.Code.Write() ||",
		"./test/sim", "TestAReadAtHomeLeavesFromTheCoordinator",
	},
	{
		"a home command takes one key of a transaction for all", "coord/site_follow.go",
		"rep.Clock.Base(d.Actor) < d.Seq", "!rep.Clock.Contains(d)",
		"./test/sim", "TestHomeCommandsFollowEachKeyOfATransaction",
	},
	{
		"a home command overtakes a flush on a congested link", "coord/site_crossing.go",
		"range x.receivers(p) {", "range x.receivers(p) {\nif x.cfg.Congested(to) { continue }",
		"./test/sim", "TestAHomeCommandFollowsAFlush",
	},
	{
		"a node that has just started flushes without the home site", "coord/site_remote.go",
		"== 0 && r.expectsConnection(owners)", "== 0 && false",
		"./test/sim", "TestAFlushAwaitsTheFirstConnectionToTheHomeSite",
	},
	{
		"a flush waits for a home site that is cut off", "coord/site_remote.go",
		"== 0 && r.expectsConnection(owners)", "== 0",
		"./test/sim", "TestAFlushAwaitsTheFirstConnectionToTheHomeSite",
	},
	{
		"an owner does not vote after its turn for a full sync", "antientropy/sync_far.go",
		"(e.far || e.fullSyncAt != 0)", "e.fullSyncAt != 0",
		"./test/sim", "TestTwoOwnersVoteWhileASiteTakesFullSyncs",
	},
	{
		"an owner does not vote after a full sync from its own site", "antientropy/sync_far.go",
		"(e.far || e.fullSyncAt != 0)", "e.far",
		"./test/sim", "TestASiteWithAnOwnerDownServesAfterItsFullSyncs",
	},
	{
		"a full sync from another site makes up for lost data", "antientropy/sync_far.go",
		"return m.inSync[e.partition] && m.learnerState", "return m.learnerState",
		"./test/sim", "TestAFullSyncFromAnotherSiteDoesNotMakeUpForALoss",
	},
	{
		"a flush is announced only together with a row", "coord/site_follow.go",
		"list == nil && flushed.IsZero()", "list == nil",
		"./test/sim", "TestAHomeCommandIsRefusedUntilItsSitesFlushHasCrossed",
	},
	{
		"a home command overtakes a flush that a cut has held back", "coord/site_follow.go",
		"len(w.keys) == 0 && w.flushed == nil", "len(w.keys) == 0",
		"./test/cluster/sites", "TestHomeCommandsFollowTheFlushOfACut",
	},
	{
		"a lost flush waits for the next regular sync", "coord/site_follow.go",
		"(w.large || w.flushed != nil)", "w.large",
		"./test/sim", "TestAHomeCommandFetchesAFlushThatWasLost",
	},
	{
		"a home command follows only the flushes of its coordinator", "coord/read_merge.go",
		"p.noteFlushes(it)", "",
		"./test/sim", "TestAHomeCommandFollowsAFlushThatItsCoordinatorMissed",
	},
	{
		"a home command gives up on a slow link after one deadline", "coord/site_follow.go",
		"followPatience = linkPatience - 2", "followPatience = 0",
		"./test/sim", "TestAHomeCommandAwaitsItsSitesWriteOnASlowLink",
	},
	{
		"a replica in a full sync vouches for writes that it lacks", "coord/site_follow.go",
		"rep := f.storedReplica(w.slot.Partition)", "rep := f.replicaOf(w.slot.Partition)",
		"./test/sim", "TestAReplyAwaitsItsWritesWhenACoordinatorBeginsAFullSync",
	},
	{
		"a replica in a full sync announces no writes", "coord/site_follow.go",
		"rep := f.storedReplica(keys.slot.Partition)", "rep := f.replicaOf(keys.slot.Partition)",
		"./test/sim", "TestAReplyAwaitsItsWritesWhenACoordinatorBeginsAFullSync",
	},
	{
		"a replica in a full sync confirms no result", "coord/site_confirm.go",
		"rep := c.storedReplica(p.op.Partition)", "rep := c.replicaOf(p.op.Partition)",
		"./test/sim", "TestAHomeCommandKeepsItsOrderWhenAFullSyncBegins",
	},
	{
		"a replica in a full sync drops another site's copy", "coord/responder_write.go",
		"&& r.siteOwns(it.Partition)", "&& rep != nil",
		"./test/sim", "TestAHomeCommandKeepsItsOrderWhenAFullSyncBegins",
	},
	{
		"a former owner vouches for writes that it lacks", "coord/local.go",
		"if !l.siteOwns(p) {", "if !l.owns(p) {",
		"./test/sim", "TestHomeCommandsKeepTheirOrderWhileAnOwnerLeaves",
	},
	{
		"a relay does not announce writes that it cannot store", "coord/site_follow.go",
		"p.origin.keys.unstored = w.keys", "p.origin.keys.unstored = nil",
		"./test/sim", "TestAHomeCommandKeepsItsOrderWhenARowIsCorrupted",
	},
	{
		"a home command leaves without the writes of a corrupt row", "coord/site_follow.go",
		"corrupt = err", "corrupt = nil",
		"./test/sim", "TestAHomeCommandKeepsItsOrderWhenARowIsCorrupted",
	},
	{
		"a home command runs without the writes that it has waited for", "coord/site_follow.go",
		"!f.arrived(w) && f.canStore(w)", "w == nil",
		"./test/sim", "TestAHomeCommandIsRefusedUntilItsSitesWriteHasCrossed",
	},
	{
		"a reply precedes its site's quorum for a large collection", "coord/site_confirm.go",
		"if row.Large() {", "if false {",
		"./test/sim", "TestALargeCollectionOfATransactionIsConfirmedByAQuorum",
	},
	{
		"a relayed home command does not follow the writes of its site", "coord/forward.go",
		"_ = f.follower.announce(p.forward.target, p.id, p.origin.keys, 0)", "",
		"./test/sim", "TestARelayedHomeCommandFollowsItsSitesWrite",
	},
	{
		"a relay passes a result on before it has the writes", "coord/forward.go",
		"f.follower.holdResult(p, it.Result)", "false",
		"./test/sim", "TestALocalReadFollowsARelayedHomeCommand",
	},
	{
		"a coordinator takes a relayed home command for one of its own site", "coord/route.go",
		" || it.Has(wire.FlagRelayed)", "",
		"./test/cluster/sites", "TestHomeCommandsFollowTheWritesOfACutWhileTheLinksReturn",
	},
	{
		"small rows are fetched over a congested link", "internal/node/memberconfig.go",
		"OfferBytes: offerBytes", "OfferBytes: 0",
		"./test/cluster/sites", "TestASiteReadsItsHomeWritesBehindLongQueues",
	},
	{
		"rows of any size go with a home command", "coord/site_follow.go",
		"size <= f.cfg.OfferBytes && ", "",
		"./test/sim", "TestALargerRowIsNotSentUnasked",
	},
	{
		"rows with a home rule go with a home command", "coord/site_follow.go",
		" && !f.sites.hasHomeRule(k.Key)", "",
		"./test/sim", "TestARowWithAHomeRuleIsNotSentUnasked",
	},
	{
		"a reply goes without its writes after a short silence", "coord/site_follow.go",
		"f.now < w.until || p.forward.target != 0", "f.now < w.until",
		"./test/sim", "TestAReplyAwaitsItsWritesThroughAShortSilence",
	},
	{
		"a large home command is late on each attempt", "coord/site_remote.go",
		"weight*wire.SlowestLink", "weight",
		"./test/cluster/sites", "TestALargeHomeCommandCrossesASlowLink",
	},
	{
		"a large home command is given up while it crosses", "coord/site_remote.go",
		" + r.cfg.Travel.Time(r.slowWeight(p.op))", "",
		"./test/cluster/sites", "TestALargeHomeCommandCrossesASlowLink",
	},
	{
		"a coordinator ends a lock whose renewal is on a slow link", "coord/lock_keeper.go",
		"k.mail.overdue(h.from, h.expires)", "k.now >= h.expires",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksWhileItsValueCrosses",
	},
	{
		"a link counts as silent while a fragment arrives", "internal/transport/tcp/reader.go",
		"if rd.flow != nil { // on a slow", "if rd.flow != nil && rd.w-rd.r >= n { // on a slow",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksWhileItsValueCrosses",
	},
	{
		"a transaction gives up a lock whose renewal is on a slow link", "coord/lock_acquirer.go",
		"a.mail.overdue(t.path, t.heard+a.cfg.Timeout)", "a.now >= t.heard+a.cfg.Timeout",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksWhileItsValueCrosses",
	},
	{
		"a peer counts as silent if its first connection is", "internal/transport/tcp/far.go",
		"t.farChannels(id, ring.Span{})", "t.farChannels(id, ring.SpanAt(0, 4))",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksOnOtherThreadsWhileItsValueCrosses",
	},
	{
		"a stalled connection stays open while the peer's others work", "internal/transport/tcp/queueing.go",
		"const queuedSilence = 5", "const queuedSilence = 5000",
		"./test/cluster/sites", "TestHomeCommandsEndAndResumeIfOneConnectionStalls",
	},
	{
		"a home command waits for as long as its peer is heard", "coord/site_remote.go",
		"r.now < p.timer.begun+patience", "r.now < p.timer.begun+100*patience",
		"./test/cluster/sites", "TestHomeCommandsEndAndResumeIfOneConnectionStalls",
	},
}
