package main

// dimensions is everything that a seed of the product test draws. To extend the test, add an option or a dimension
// here: the draw, --only, the report of failures and the check that a run covered every option all follow this table.
var dimensions = []dimension{
	{name: "mode", options: []option{
		{"db0", 3, func(s *scenario) { s.spread = true }},
		{"db1", 2, func(s *scenario) { s.database = 1 }},
		{"strong", 3, func(s *scenario) { s.strong, s.flags = true, append(s.flags, "--standalone") }},
	}},
	{name: "nodes", options: []option{
		{"3", 1, func(s *scenario) { s.nodes = 3 }},
		{"4", 1, func(s *scenario) { s.nodes = 4 }},
	}},
	{name: "values", options: []option{
		{"small", 2, func(s *scenario) { s.values = valueForm{elements: 5} }},
		{"large", 3, func(s *scenario) { s.values = valueForm{elements: 150, stringBytes: 5 << 10} }},
		{"paged", 2, func(s *scenario) { s.values = valueForm{elements: 600, padding: 80, heavy: true, onDisk: true} }},
		{"patched", 2, func(s *scenario) { s.values = valueForm{stringBytes: 40 << 10, patched: true, onDisk: true} }},
		{"disk", 1, func(s *scenario) { s.values = valueForm{elements: 5, onDisk: true} }},
	}},
	{name: "features", independent: true, options: []option{
		{"watch", 60, func(s *scenario) { s.often(4, watchedTransaction) }},
		{"multi", 50, func(s *scenario) { s.wrappers = append(s.wrappers, (*generator).transaction) }},
		{"scripts", 50, func(s *scenario) { s.wrappers = append(s.wrappers, (*generator).script) }},
		{"pipelines", 50, func(s *scenario) { s.pipelines = true }},
		{"blocking", 35, func(s *scenario) { s.blocking = true; s.often(2, blockingCommand) }},
		{"tracking", 35, func(s *scenario) { s.tracking = true; s.often(3, cachedRead) }},
		{"ttls", 60, func(s *scenario) { s.ttls = true; s.aimed = append(s.aimed, expiry) }},
		{"maxmemory", 15, func(s *scenario) { s.once = append(s.once, memoryLimit, eviction, unreadPages) }},
		{"acls", 25, func(s *scenario) { s.acls = true; s.often(1, permissionChange) }},
	}},
	{name: "coordinators", options: []option{
		{"spread", 3, func(*scenario) {}},
		{"preferred", 1, func(s *scenario) { s.prefers = true }},
	}},
	{name: "threads", options: []option{
		{"1", 6, func(*scenario) {}},
		{"4", 1, func(s *scenario) { s.threads = []string{"4"} }},
		{"mixed", 1, func(s *scenario) { s.threads = []string{"4", "1", "2", "8"} }},
	}},
	{name: "state", options: []option{
		{"healthy", 8, func(*scenario) {}},
		{"down", 3, func(s *scenario) { s.state = nodeDown }},
		{"restarting", 3, func(s *scenario) { s.state = restarting }},
		{"joining", 1, func(s *scenario) { s.state, s.nodes = joining, 3 }},
		{"leaving", 1, func(s *scenario) { s.state, s.nodes = leaving, 4 }},
		{"one-full", 1, func(s *scenario) { s.state, s.smallDisks = oneDiskFull, true }},
		{"all-full", 1, func(s *scenario) { s.state, s.smallDisks = allDisksFull, true }},
		{"corrupt", 2, func(s *scenario) { s.state, s.values.onDisk = corruptFile, true }},
	}},
	{name: "sites", options: []option{ // after nodes and state, which withSites reads
		{"none", 20, func(*scenario) {}},
		{"home", 1, withSites(clientSite, nil)},
		{"away", 2, withSites(otherSite, nil)},
		{"home-rule", 1, withSites(otherSite, siteRules{"": "home"})},
		{"local-rule", 1, withSites(otherSite, siteRules{"": "local"})},
		{"mixed-rules", 1, withSites(otherSite, mixedRules())},
	}},
}
