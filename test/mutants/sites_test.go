package mutants

// siteMutants break the order between the commands that a site runs itself and those that it sends home.
var siteMutants = []mutant{
	{
		"a read at home does not follow the writes of its site", "coord/site_remote.go",
		"if keepsOrder(p.op) {", "if p.op.Code.Write() {",
		"./test/sim", "TestAReadAtHomeKeepsItsPlaceAmongLocalCommands",
	},
	{
		"the reply to a read at home precedes the writes that it shows", "coord/site_remote.go",
		"if !keepsOrder(p.op) ||", "if !p.op.Code.Write() ||",
		"./test/cluster/sites", "TestASiteKeepsWhatItHasReadAtHome",
	},
	{
		"a read of a home key and another key goes home directly", "coord/site_remote.go",
		"!m.sites.namesOnlyHomeKeys(op):", "false:",
		"./test/cluster/sites", "TestAReadAtHomeFollowsTheWritesOfItsSite",
	},
	{
		"a read at home leaves from any owner", "coord/election_contest.go",
		"return keepsOrder(op) ||", "return op.Code.Write() ||",
		"./test/sim", "TestAReadAtHomeLeavesFromTheCoordinator",
	},
}
