package mutants

// blockingMutants are about clients that wait in a command such as BLPOP, and clients that are killed or lose rights.
var blockingMutants = []mutant{
	{
		"a blocked client is served from the key that was written first", "coord/waiters.go",
		"m.woken = append(m.woken, w)", "m.begin(w)",
		"./coord", "TestAClientIsServedFromTheFirstOfItsKeys",
	},
	{
		"a blocked pop retries only the key of its turn", "resp/blocking_retry.go",
		"x.what.Joint = c.session()", "x.what.Joint = what.Kind == causal.KindStream && c.session()",
		"./test/cluster/commands", "TestBlockedPopsEmptyTheirKeysInOrder",
	},
	{
		"CLIENT UNBLOCK counts a client that is served", "resp/unblock.go",
		"return b.why == why", "return true",
		"./test/cluster/sites", "TestClientUnblockCountsOnlyAClientThatGetsNoElement",
	},
	{
		"a killed client takes an element", "internal/executor/blocked.go",
		" || c.interrupted()", "",
		"./test/cluster/sites", "TestAClientThatIsStoppedBeforeItWaitsTakesNoElement",
	},
	{
		"a user that changes during the first attempt keeps waiting", "resp/blocking.go",
		"s.recheckAccess(c)", "",
		"./test/cluster/sites", "TestAClientThatIsStoppedBeforeItWaitsTakesNoElement",
	},
	{
		"a client that is logged out during the first attempt keeps waiting", "resp/users_sessions.go",
		"if !c.Authenticated() {", "if false {",
		"./test/cluster/sites", "TestAClientThatIsLoggedOutBeforeItWaitsTakesNoElement",
	},
	{
		"CLIENT KILL replies before the command in flight has ended", "resp/cmd_client_control.go",
		"awaitKilled(killed)", "awaitKilled(killed[:0])",
		"./test/cluster/sites", "TestNoCommandOfAKilledClientTakesEffectAfterTheReplyToKill",
	},
	{
		"a killed client loses the reply of its pop", "resp/kill.go",
		"c.socket.drain()", "c.socket.Close()",
		"./test/cluster/sites", "TestAKilledClientGetsTheReplyOfItsPopInFlight",
	},
	{
		"a command is not checked again after the earlier ones", "resp/batch.go",
		"v.w.Err() == nil && !v.giveBackIfStale(0)", "v.w.Err() == nil",
		"./test/cluster/sites", "TestAStoppedClientDoesNotRunTheRestOfItsPipeline",
	},
	{
		"a command is not checked again after the previous batch", "resp/batch.go",
		"if !begun &&", "if !begun && false &&",
		"./test/cluster/sites", "TestAStoppedClientDoesNotRunTheRestOfItsPipeline",
	},
	{
		"a killed client starts further commands", "resp/kill.go",
		"c.socket.stopped.Swap(true)", "c.socket.stopped.Load()",
		"./test/cluster/sites", "TestAStoppedClientDoesNotRunTheRestOfItsPipeline",
	},
	{
		"CLIENT KILL does not wait for another node's grace period", "resp/client_nodes.go",
		"return killGrace", "return 0",
		"./test/cluster/sites", "TestClientKillCountsABusyClientOfAnotherNode",
	},
	{
		"a killed client's connection is reset", "resp/dispatch.go",
		"c.socket.linger()", "",
		"./resp", "TestAKilledClientThatSendsMoreGetsItsWholeReply",
	},
	{
		"new rules refuse the rest of a transaction", "resp/permission.go",
		"u := c.admitted.user", "u := x.restrictedUser(c)",
		"./resp", "TestATransactionKeepsTheRulesOfItsStart",
	},
	{
		"a recreated user keeps the old user's connections", "internal/catalog/users.go",
		" || e.RemovedAt > old.since", "",
		"./resp", "TestANodeThatMissedARemovalClosesTheConnectionsOfTheOldUser",
	},
	{
		"the first change of a declared user closes its connections", "internal/catalog/users.go",
		"since: max(e.At, 0)", "since: e.At",
		"./resp", "TestChangingADeclaredUserKeepsItsConnections",
	},
	{
		"an interrupted client uses a turn that is pending", "resp/blocking.go",
		"if b.interrupted.Load() {", "if false {",
		"./resp", "TestAnInterruptedClientDoesNotUseAPendingTurn",
	},
}
