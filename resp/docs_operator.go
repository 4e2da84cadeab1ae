package resp

import "shoal/types"

// operatorDocs documents what operators and their tools ask.
var operatorDocs = map[string]types.Help{
	"monitor": {Summary: "Shows every command of this node's clients from now on", Since: "1.0.0", Group: groupServer, Complexity: constant},
	"slowlog": {Summary: "Commands about calls that took long", Since: "2.2.12", Group: groupServer, Complexity: "Depends on subcommand."},
	"slowlog|get": {Summary: "Returns the last calls on this node that took longer than slowlog-log-slower-than", Since: "2.2.12", Group: groupServer,
		Complexity: "O(N) where N is the number of entries returned", Tips: tipsAllNodes, Args: []types.Argument{{Name: "count", Kind: "integer", Flags: optional}}},
	"slowlog|len":   {Summary: "Counts the entries of this node's slow log", Since: "2.2.12", Group: groupServer, Complexity: constant, Tips: tipsAllNodes},
	"slowlog|reset": {Summary: "Empties this node's slow log", Since: "2.2.12", Group: groupServer, Complexity: constant, Tips: tipsAllNodes},
	"latency":       {Summary: "Commands about how long calls take", Since: "2.8.13", Group: groupServer, Complexity: "Depends on subcommand."},
	"latency|latest": {Summary: "Returns the newest and the longest sample of each event", Since: "2.8.13", Group: groupServer, Complexity: constant,
		Tips: tipsAllNodes},
	"latency|history": {Summary: "Returns the samples of an event", Since: "2.8.13", Group: groupServer, Complexity: constant, Tips: tipsAllNodes,
		Args: []types.Argument{text("event")}},
	"latency|reset": {Summary: "Forgets the samples of events, or all", Since: "2.8.13", Group: groupServer, Complexity: constant, Tips: tipsAllNodes,
		Args: []types.Argument{{Name: "event", Kind: "string", Flags: optionalList}}},
	"latency|histogram": {Summary: "Returns how long calls of commands took", Since: "7.0.0", Group: groupServer,
		Complexity: "O(N) where N is the number of commands with latency information being retrieved.", Tips: tipsAllNodes,
		Args: []types.Argument{{Name: "command", Kind: "string", Flags: optionalList}}},
	"latency|graph": {Summary: "Draws the samples of an event", Since: "2.8.13", Group: groupServer, Complexity: constant, Tips: tipsAllNodes,
		Args: []types.Argument{text("event")}},
	"latency|doctor": {Summary: "Says in words what the samples show", Since: "2.8.13", Group: groupServer, Complexity: constant, Tips: tipsAllNodes},

	"acl":         {Summary: "Commands about users", Since: "6.0.0", Group: groupServer, Complexity: "Depends on subcommand."},
	"acl|whoami":  {Summary: "Returns the user of this connection", Since: "6.0.0", Group: groupServer, Complexity: constant},
	"acl|users":   {Summary: "Returns the names of the users", Since: "6.0.0", Group: groupServer, Complexity: constant},
	"acl|list":    {Summary: "Returns the users with their rules", Since: "6.0.0", Group: groupServer, Complexity: constant},
	"acl|getuser": {Summary: "Returns the rules of a user", Since: "6.0.0", Group: groupServer, Complexity: constant, Args: []types.Argument{text("username")}},
	"acl|setuser": {Summary: "Makes or changes a user, on all nodes", Since: "6.0.0", Group: groupServer, Complexity: "O(N). Where N is the number of rules provided.",
		Args: []types.Argument{text("username"), {Name: "rule", Kind: "string", Flags: []string{"optional", "multiple"}}}},
	"acl|deluser": {Summary: "Removes users on all nodes, and closes their connections", Since: "6.0.0", Group: groupServer, Complexity: "O(1) amortized time considering the typical user.",
		Args: []types.Argument{{Name: "username", Kind: "string", Flags: multiple}}},
	"acl|dryrun": {Summary: "Tells whether a user may run a command", Since: "7.0.0", Group: groupServer, Complexity: constant,
		Args: []types.Argument{text("username"), text("command"), {Name: "arg", Kind: "string", Flags: []string{"optional", "multiple"}}}},
	"acl|log": {Summary: "Returns what this node has refused users lately", Since: "6.0.0", Group: groupServer, Complexity: "O(N) with N being the number of entries shown.",
		Args: []types.Argument{{Name: "operation", Kind: "oneof", Flags: optional, Args: []types.Argument{{Name: "count", Kind: "integer"}, {Name: "reset", Kind: "pure-token", Token: "RESET"}}}}},
	"acl|load": {Summary: "Replaces all users, on all nodes, by those of this node's ACL file", Since: "6.0.0", Group: groupServer, Complexity: "O(N). Where N is the number of configured users."},
	"acl|save": {Summary: "Writes all users into this node's ACL file", Since: "6.0.0", Group: groupServer, Complexity: "O(N). Where N is the number of configured users."},
	"acl|cat": {Summary: "Returns the categories of commands, or the commands of one", Since: "6.0.0", Group: groupServer, Complexity: constant,
		Args: []types.Argument{{Name: "categoryname", Kind: "string", Flags: optional}}},
	"acl|genpass": {Summary: "Returns a random password", Since: "6.0.0", Group: groupServer, Complexity: constant, Args: []types.Argument{{Name: "bits", Kind: "integer", Flags: optional}}},

	"role":        {Summary: "Returns master: every node takes writes", Since: "2.8.12", Group: groupServer, Complexity: constant},
	"module":      {Summary: "Commands about modules: there are none", Since: "4.0.0", Group: groupServer, Complexity: "Depends on subcommand."},
	"module|list": {Summary: "Returns the modules: none", Since: "4.0.0", Group: groupServer, Complexity: "O(N) where N is the number of loaded modules."},

	"debug": {Summary: "Commands for tests of clients and applications", Since: "1.0.0", Group: groupServer, Complexity: "Depends on subcommand."},
	"debug|sleep": {Summary: "Lets no client of this node go on for some seconds", Since: "1.0.0", Group: groupServer, Complexity: constant,
		Args: []types.Argument{{Name: "seconds", Kind: "double"}}},
	"debug|protocol": {Summary: "Answers an example of a type of the protocol", Since: "6.0.0", Group: groupServer, Complexity: constant, Args: []types.Argument{text("type")}},
	"debug|object":   {Summary: "Tells how Redis would keep a value, and how long it is in a DUMP", Since: "1.0.0", Group: groupServer, Complexity: "O(N) where N is the size of the value", Args: []types.Argument{text("key")}},
	"debug|clock-offset": {Summary: "Has the node go by a clock that is so many milliseconds ahead", Since: "1.0.0",
		Group: groupServer, Complexity: constant, Args: []types.Argument{{Name: "milliseconds", Kind: "integer"}}},
	"debug|populate": {Summary: "Sets keys that are not there to short values", Since: "1.0.0", Group: groupServer, Complexity: "O(N) where N is the number of keys",
		Args: []types.Argument{{Name: "count", Kind: "integer"}, {Name: "prefix", Kind: "string", Flags: optional}, {Name: "size", Kind: "integer", Flags: optional}}},
	"debug|error": {Summary: "Answers an error", Since: "3.0.0", Group: groupServer, Complexity: constant, Args: []types.Argument{text("text")}},
	"debug|log":   {Summary: "Writes a line to the node's log", Since: "5.0.0", Group: groupServer, Complexity: constant, Args: []types.Argument{text("text")}},

	"memory|doctor":       {Summary: "Says in words how much memory this node uses", Since: "4.0.0", Group: groupServer, Complexity: constant},
	"memory|malloc-stats": {Summary: "Says that Go's allocator has no such report: see MEMORY STATS", Since: "4.0.0", Group: groupServer, Complexity: constant},
	"memory|stats": {Summary: "Returns how much memory this node uses, and for what", Since: "4.0.0", Group: groupServer, Complexity: constant,
		Tips: tipsVaries},
	"memory|purge": {Summary: "Returns unused memory to the system", Since: "4.0.0", Group: groupServer, Complexity: "Depends on how much memory is in use"},
}

var tipsAllNodes = []string{"request_policy:all_nodes", "nondeterministic_output"}
