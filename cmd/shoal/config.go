package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
)

const configUsage = "config needs one of: get PATTERN ..., set NAME VALUE ..., rewrite"

// configCommand runs RING CONFIG on any member.
func configCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "config get PATTERN ... | set NAME VALUE ... | rewrite",
		Short: "Show or change settings on all nodes",
		Long: "Run CONFIG GET, CONFIG SET or CONFIG REWRITE on all nodes. The exit status is 1 if a node did not " +
			"confirm, and the error names it.\n\nA change takes effect at once and lasts until the node restarts. " +
			"To keep it, run shoal config rewrite, which writes it into each node's configuration file, or change " +
			"the flag or variable that the node is started with; those override the file.",
		Example: "  shoal config get r w\n  shoal config set w 3\n" +
			"  shoal config set loglevel debug appendfsync always\n  shoal config set -- slowlog-log-slower-than -1\n" +
			"  shoal config rewrite",
		ValidArgs: []string{"get", "set", "rewrite"},
	}, 1, math.MaxInt, configUsage)
	ask := addClientFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		verb, rest := strings.ToLower(args[0]), len(args)-1
		if !(verb == "get" && rest > 0 || verb == "set" && rest > 0 && rest%2 == 0 || verb == "rewrite" && rest == 0) {
			return wrong(errors.New(configUsage))
		}
		reply, err := ask.call(c.Context(), command("RING", append([]string{"CONFIG"}, args...)...)...)
		switch {
		case err != nil && strings.HasPrefix(err.Error(), "unknown subcommand"):
			return fmt.Errorf("the node at %s is older than 0.3.0: ask an upgraded node with --at", ask.at)
		case err != nil:
			return err
		case verb != "get":
			fmt.Fprintln(c.OutOrStdout(), "OK")
			if verb == "set" && setsQuorum(args[1:]) {
				warnOfWeakQuorums(c.Context(), c.OutOrStdout(), ask)
			}
			return nil
		}
		nodes, err := reply.Slice()
		if err != nil {
			return err
		}
		return printSettings(c.OutOrStdout(), nodes)
	}
	return c
}

// setsQuorum reports whether pairs of a name and a value include R or W.
func setsQuorum(pairs []string) bool {
	for pair := range slices.Chunk(pairs, 2) {
		if strings.EqualFold(pair[0], "r") || strings.EqualFold(pair[0], "w") {
			return true
		}
	}
	return false
}

// warnOfWeakQuorums prints those warnings of the status. The change has been made, so a failure here is no error.
func warnOfWeakQuorums(ctx context.Context, out io.Writer, ask *nodeClient) {
	var status struct {
		WeakQuorums []string `json:"weak_quorums"`
	}
	text, err := ask.do(ctx, "RING", "STATUS", "JSON")
	if err != nil || json.Unmarshal([]byte(text), &status) != nil {
		return
	}
	for _, warning := range status.WeakQuorums {
		fmt.Fprintln(out, "warning: with", warning)
	}
}

// printSettings prints the reply of RING CONFIG GET: each node's name, followed by its parameters or by the reason why
// they are missing.
func printSettings(out io.Writer, reply []any) error {
	var rows [][3]string
	var missing []string
	for node := range slices.Chunk(reply, 2) {
		values, ok := node[len(node)-1].([]any)
		if !ok {
			missing = append(missing, fmt.Sprintf("%v (%v)", node[0], node[len(node)-1]))
		}
		for i := 0; i+1 < len(values); i += 2 {
			rows = append(rows, [3]string{fmt.Sprint(values[i]), fmt.Sprint(node[0]), fmt.Sprint(values[i+1])})
		}
	}
	slices.SortStableFunc(rows, func(a, b [3]string) int { return strings.Compare(a[0], b[0]) })
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for i, row := range rows {
		if i == 0 {
			fmt.Fprintln(t, "setting\tnode\tvalue")
		}
		fmt.Fprintln(t, strings.Join(row[:], "\t"))
	}
	switch err := t.Flush(); {
	case err != nil:
		return err
	case missing != nil:
		return errors.New("no values from " + strings.Join(missing, ", "))
	case rows == nil:
		return errors.New("no setting matches: shoal config get '*' lists all")
	}
	return nil
}
