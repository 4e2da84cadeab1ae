package mutants

var pubsubMutants = []mutant{
	{
		"pub/sub does not repeat what a broken link lost", "internal/pubsub/session.go",
		"p.out[s].rewind()", "",
		"./internal/pubsub", "TestABrokenLinkLosesNothing",
	},
	{
		"pub/sub delivers a repeated chunk again", "internal/pubsub/session.go",
		"s.offset == in.taken", "s.offset <= in.taken",
		"./internal/pubsub", "TestABrokenLinkLosesNothing",
	},
	{
		"pub/sub accepts chunks of an earlier session", "internal/pubsub/session.go",
		"s.session != p.session && s.session != 0", "false",
		"./internal/pubsub", "TestFaultsNeverRepeatOrReorderMessages",
	},
	{
		"a node serves pub/sub before it has connected to its peers", "resp/starting.go",
		"cmd.Has(FlagPubsub) || ", "",
		"./test/cluster/commands", "TestTheFirstMessageOfAStartedNodeArrives",
	},
	{
		"a node looks for a script before it has connected to its peers", "resp/starting.go",
		" || cmd.Help.Group == groupScripting", "",
		"./test/cluster/commands", "TestAStartedNodeFindsTheScriptsOfItsPeers",
	},
	{
		"a node shows cluster-wide settings before it has connected to its peers", "resp/starting.go",
		"cmd.Has(FlagAdmin) || ", "",
		"./test/cluster/commands", "TestAStartedNodeKnowsTheKeyspaceEventsOfItsPeers",
	},
	{
		"a node that forwards does not report a lost connection", "internal/pubsub/router.go",
		"l.forwards && other.forwards", "false",
		"./internal/pubsub", "TestFaultsNeverRepeatOrReorderMessages",
	},
}
