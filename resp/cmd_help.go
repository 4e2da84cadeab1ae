package resp

import (
	"strings"

	"shoal/internal/types"
)

// withHelp adds the HELP subcommand to a command that has subcommands.
func withHelp(c *Command) {
	if len(c.Subcommands) == 0 {
		return
	}
	c.Subcommands = append(c.Subcommands, &Command{Name: "help", Arity: 2, Flags: FlagLoading | FlagStale,
		Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
			w.Array(1 + 2*len(c.Subcommands))
			w.Simple(strings.ToUpper(c.Name) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")
			for _, sub := range c.Subcommands {
				w.Simple(strings.ToUpper(sub.Name) + usageOf(sub.Help.Args))
				w.Simple("    " + sub.Help.Summary + ".")
			}
		}})
}

// usageOf formats arguments in the usual notation: <key> [SAMPLES <count>].
func usageOf(args []types.Argument) string {
	text := ""
	for _, a := range args {
		one := "<" + a.Name + ">"
		switch a.Kind {
		case "pure-token":
			one = a.Token
		case "oneof":
			var choices []string
			for _, x := range a.Args {
				choices = append(choices, strings.TrimSpace(usageOf([]types.Argument{x})))
			}
			one = strings.Join(choices, "|")
		case "block":
			one = strings.TrimSpace(usageOf(a.Args))
		}
		if a.Token != "" && a.Kind != "pure-token" {
			one = a.Token + " " + one
		}
		for _, flag := range a.Flags {
			if flag == "multiple" {
				one += " ..."
			}
		}
		for _, flag := range a.Flags {
			if flag == "optional" {
				one = "[" + one + "]"
			}
		}
		text += " " + one
	}
	return text
}
