package resp

import "shoal/internal/types"

// ModeSwitcher is the part of a Backend that switches databases between merging and strong.
type ModeSwitcher interface {
	// StrongCommand runs a STRONG subcommand, such as [on 1], and returns its output.
	StrongCommand(words []string) (string, error)
}

func strongCommands() []*Command {
	sub := func(name string, arity int, flags Flags) *Command {
		return &Command{Name: name, Arity: arity, Flags: flags | FlagNoscript | FlagNoMulti | FlagStale, Run: runStrong}
	}
	return []*Command{{Name: "strong", Arity: -2, Subcommands: []*Command{
		sub("status", -2, 0),
		sub("on", -3, FlagAdmin),
		sub("off", 3, FlagAdmin),
		sub("recover", -3, FlagAdmin),
	}}}
}

func runStrong(_ *Server, c *Conn, args [][]byte, w *Writer) {
	text, err := c.backend.StrongCommand(asStrings(args[1:]))
	writeOperatorReply(w, text, err)
}

var (
	argJSON = types.Argument{Name: "json", Kind: "pure-token", Token: "JSON", Flags: optional}
	argYes  = types.Argument{Name: "yes", Kind: "pure-token", Token: "YES", Flags: optional}
)

var strongDocs = map[string]types.Help{
	"strong": {Summary: "Commands for strongly consistent databases", Since: "0.3.0", Group: groupCluster,
		Complexity: "Depends on subcommand."},
	"strong|status": {Summary: "Shows the leader, replicas and availability of each strong database", Since: "0.3.0",
		Group: groupCluster, Complexity: perMember, Args: []types.Argument{argJSON}},
	"strong|on": {Summary: "Begins to make a database strong, or cancels STRONG OFF", Since: "0.3.0",
		Group: groupCluster, Complexity: perMember,
		Args: []types.Argument{{Name: "db", Kind: "integer"}, argYes}},
	"strong|off": {Summary: "Begins to make a database merging, or cancels STRONG ON", Since: "0.3.0",
		Group: groupCluster, Complexity: perMember, Args: []types.Argument{{Name: "db", Kind: "integer"}}},
	"strong|recover": {Summary: "Says what recovery from the loss of a majority may lose, and with YES carries it out",
		Since: "0.3.0", Group: groupCluster, Complexity: perMember, Args: []types.Argument{
			{Name: "db-or-all", Kind: "string", Flags: []string{"multiple"}},
			argJSON, argYes,
		}},
}
