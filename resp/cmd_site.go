package resp

import "shoal/internal/types"

// siteCommands show and change the sites of a cluster. The Backend implements them, as a part of RING.
func siteCommands() []*Command {
	sub := func(name string, arity int, flags Flags) *Command {
		return &Command{Name: name, Arity: arity, Flags: flags | FlagNoscript | FlagNoMulti | FlagStale, Run: runSite}
	}
	return []*Command{{Name: "site", Arity: -2, Subcommands: []*Command{
		sub("status", -2, 0),
		sub("add", -3, FlagAdmin),
		sub("remove", -3, FlagAdmin),
		sub("rename", 4, FlagAdmin),
		sub("rule", -4, FlagAdmin),
		sub("home", 3, FlagAdmin),
	}}}
}

func runSite(_ *Server, c *Conn, args [][]byte, w *Writer) {
	text, err := c.backend.RingCommand(append([]string{"site"}, asStrings(args[1:])...))
	writeOperatorReply(w, text, err)
}

const perPartition = "O(N) where N is the number of partitions"

var siteDocs = map[string]types.Help{
	"site": {Summary: "Commands for a cluster in several data centers", Since: "0.4.0", Group: groupCluster,
		Complexity: "Depends on subcommand."},
	"site|status": {Summary: "Shows the sites with their replicas and lag, the home site and the rules",
		Since: "0.4.0", Group: groupCluster, Complexity: perPartition, Tips: tipsVaries,
		Args: []types.Argument{argJSON}},
	"site|add": {Summary: "Gives replicas of every key to a site whose nodes have joined", Since: "0.4.0",
		Group: groupCluster, Complexity: perPartition,
		Args: []types.Argument{text("site"), {Name: "n", Kind: "integer", Token: "REPLICAS", Flags: optional}}},
	"site|remove": {Summary: "Removes a site with all its nodes", Since: "0.4.0", Group: groupCluster,
		Complexity: perPartition, Args: []types.Argument{text("site"), switchedOff}},
	"site|rename": {Summary: "Gives a site another name", Since: "0.4.0", Group: groupCluster,
		Complexity: perPartition, Args: []types.Argument{text("old"), text("new")}},
	"site|rule": {Summary: "Sets in which site the commands on keys with a prefix run; NONE removes the rule",
		Since: "0.4.0", Group: groupCluster, Complexity: perPartition, Args: []types.Argument{
			text("prefix"),
			{Name: "place", Kind: "oneof", Args: []types.Argument{
				types.Token("local", "LOCAL"), types.Token("home", "HOME"), types.Token("default", "DEFAULT"),
				types.Token("none", "NONE"),
			}},
			{Name: "db", Kind: "integer", Token: "DB", Flags: optional},
		}},
	"site|home": {Summary: "Begins to move the home site; naming the current one cancels a move", Since: "0.4.0",
		Group: groupCluster, Complexity: perPartition, Args: []types.Argument{text("site")}},
}
