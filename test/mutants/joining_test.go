package mutants

var joiningMutants = []mutant{
	{
		"a node accepts users and messages before it has joined", "resp/dispatch.go",
		" || cmd.needsCluster", "",
		"./test/cluster/membership", "TestAWaitingNodeDoesNotAnswerForTheCluster",
	},
	{
		"a node accepts shared settings before it has joined", "resp/joining.go",
		"p.isShared() || ", "",
		"./test/cluster/membership", "TestAWaitingNodeDoesNotAnswerForTheCluster",
	},
	{
		"a node calls a password wrong before it has joined", "resp/joining.go",
		"return errUsersUnknown", "return errText",
		"./test/cluster/membership", "TestAWaitingNodeDoesNotAnswerForTheCluster",
	},
	{
		"a node serves before it has the cluster's libraries", "internal/node/node.go",
		"\t\tfetchCatalog(n.tasks.Ctx, n.catalog, peers, m, n.book.others(m))\n", "",
		"./test/cluster/membership", "TestAnEmptyNodeHasTheLibrariesBeforeItServes",
	},
	{
		"a node leaves before it has handed over its replicas", "handoff/move.go",
		"x.State == ring.Leaving && len(m.leaver.RetiredReplicas()) == 0 &&", "x.State == ring.Leaving &&",
		"./test/sim", "TestSeeds -moving=100 -seeds=200",
	},
}
