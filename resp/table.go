package resp

import (
	"slices"

	"shoal/internal/types"
)

// Commands returns the table of all commands that shoal supports, with their documentation.
func Commands() *Table {
	commands := slices.Concat(
		connectionCommands(),
		transactionCommands(),
		functionCommands(),
		scriptingCommands(),
		pubsubCommands(),
		serverCommands(),
		latencyCommands(),
		aclCommands(),
		debugCommands(),
		scanCommands(),
		dataCommands(),
		clusterCommands(),
		ringCommands(),
		siteCommands(),
		snapshotCommands(),
		importCommands(),
		strongCommands(),
		topKeysCommands(),
	)
	addTo(commands, "memory", memoryCommands())
	addTo(commands, "conflicts", conflictCommands())
	t := documentedTable(commands)
	restrictToClusterMode(t)
	return t
}

// documentedTable sorts commands, and gives them their documentation and their HELP subcommands.
func documentedTable(commands []*Command) *Table {
	slices.SortFunc(commands, func(a, b *Command) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})
	for _, c := range commands {
		withHelp(c)
	}
	t := NewTable(commands)
	for _, c := range commands {
		describe(c)
		for _, sub := range c.Subcommands {
			describe(sub)
		}
	}
	return t
}

// addTo adds subcommands that are not data commands to a data command that has subcommands.
func addTo(commands []*Command, name string, subcommands []*Command) {
	i := slices.IndexFunc(commands, func(c *Command) bool { return c.Name == name })
	commands[i].Subcommands = append(commands[i].Subcommands, subcommands...)
}

// describe fills in a command's documentation. A data command already has its own.
func describe(c *Command) {
	if c.Name == "help" {
		c.Help = types.Help{
			Summary: "Lists the subcommands", Since: c.parent.Help.Since, Group: c.parent.Help.Group,
			Complexity: constant, ACL: helpCategories[c.parent.Name],
		}
	} else if c.Data == nil {
		for _, some := range []map[string]types.Help{
			docs, operatorDocs, importDocs, conflictDocs, topKeysDocs, strongDocs, siteDocs,
		} {
			if help, ok := some[c.FullName()]; ok {
				c.Help = help
			}
		}
	}
	c.Categories = categories(c, c.Help.ACL)
	c.needsPeers = needsPeers(c)
	c.needsCluster = needsCluster(c)
}

// helpCategories are the ACL categories, besides @slow, of the HELP subcommands that have any in Redis.
var helpCategories = map[string][]string{
	"client": aclConnection, "command": aclConnection, "function": aclScripting, "script": aclScripting,
	"object": aclKeyspace, "xgroup": {"stream"}, "xinfo": {"stream"},
}

// aclOrder is the order in which Redis lists a command's ACL categories.
var aclOrder = []string{
	"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo", "stream",
	"pubsub", "admin", "fast", "slow", "blocking", "dangerous",
	"connection", "transaction", "scripting",
}

// categories follow from the flags, and from what the documentation adds.
func categories(c *Command, extra []string) []string {
	has := map[string]bool{
		"read":      c.Has(FlagReadonly) && !slices.Contains(extra, "scripting"),
		"write":     c.Has(FlagWrite),
		"admin":     c.Has(FlagAdmin),
		"dangerous": c.Has(FlagAdmin),
		"fast":      c.Has(FlagFast),
		"pubsub":    c.Has(FlagPubsub),
		"slow":      !c.Has(FlagFast),
	}
	for _, name := range extra {
		has[name] = true
	}
	var names []string
	for _, name := range aclOrder {
		if has[name] {
			names = append(names, name)
		}
	}
	return names
}

// flagNames are the flags in the order in which COMMAND INFO lists them.
var flagNames = []struct {
	flag Flags
	name string
}{
	{FlagWrite, "write"}, {FlagReadonly, "readonly"}, {FlagDenyOOM, "denyoom"}, {FlagAdmin, "admin"},
	{FlagPubsub, "pubsub"}, {FlagNoscript, "noscript"}, {FlagBlocking, "blocking"}, {FlagLoading, "loading"},
	{FlagStale, "stale"}, {FlagSkipMonitor, "skip_monitor"}, {FlagSkipSlowlog, "skip_slowlog"}, {FlagFast, "fast"},
	{FlagNoAuth, "no_auth"}, {FlagNoAsyncLoading, "no_async_loading"}, {FlagNoMandatoryKeys, "no_mandatory_keys"},
	{FlagNoMulti, "no_multi"}, {FlagMovableKeys, "movablekeys"}, {FlagAllowBusy, "allow_busy"},
}

func (c *Command) flagList() []string {
	var names []string
	for _, f := range flagNames {
		if c.Has(f.flag) {
			names = append(names, f.name)
		}
	}
	return names
}

// keysOf are the keys among a call's arguments, by the command's key positions.
func (c *Command) keysOf(args [][]byte) [][]byte {
	if c.Data != nil {
		return c.Data.Keys.Of(args)
	}
	return types.Keys{First: c.FirstKey, Last: c.LastKey, Step: c.KeyStep}.Of(args)
}
