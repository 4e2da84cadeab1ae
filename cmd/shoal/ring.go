package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/admin"
)

// ringCommand runs RING on any member. It takes the same arguments as RING does in redis-cli.
func ringCommand() *cobra.Command {
	commands := []string{
		"status", "plan", "commit", "cancel", "leave", "replace", "forget", "weight", "zone", "prefer", "force",
	}
	c := checked(&cobra.Command{
		Use: "ring status | plan ... | commit | cancel | leave NODE | replace OLD NEW | forget NODE | weight NODE " +
			"W | zone NODE Z | prefer NODE | force LOST ...",
		Short: "Show or change the nodes and the partitions that they own",
		Long: "Show or change the nodes and the partitions that they own. Nodes join by themselves: see shoal " +
			"serve --join. `plan` before " +
			"another command shows what that would do.",
		Example: "  shoal ring status --json\n  shoal ring status --wait --nodes 3 --timeout 2m\n" +
			"  shoal ring plan leave n2\n  shoal ring leave n2 --wait\n  shoal ring replace n2 n5\n" +
			"  shoal ring prefer n1\n  shoal ring prefer --none",
		ValidArgs: commands,
	}, 1, math.MaxInt, "ring needs a command: "+strings.Join(commands, ", "))
	var r ringRun
	f := c.Flags()
	f.BoolVar(&r.wait, "wait", false, "show progress until the ring has settled")
	r.ask = addClientFlags(c)
	f.BoolVar(&r.json, "json", false, "print the status as JSON; with --wait, once the ring has settled")
	f.BoolVar(&r.none, "none", false, "with prefer: prefer no node, and spread the first owners evenly again "+
		"(command line only)")
	f.IntVar(&r.nodes, "nodes", 0, "with --wait: also wait until the ring has at least this `number` of nodes "+
		"(command line only)")
	f.DurationVar(&r.timeout, "timeout", 0, "with --wait: exit with status 1 after this `time`, for example 2m "+
		"(default: never; command line only)")
	c.RunE = r.run
	return c
}

// ringRun holds the flags of shoal ring.
type ringRun struct {
	ask        *nodeClient
	wait, json bool
	none       bool
	nodes      int
	timeout    time.Duration
}

func (r *ringRun) check(args []string) error {
	switch {
	case r.json && !strings.EqualFold(args[0], "status"):
		return errors.New("--json works only with shoal ring status")
	case r.none && !isBarePrefer(args):
		return errors.New("--none works only with shoal ring prefer, in place of a node")
	case r.nodes < 0 || r.timeout < 0:
		return errors.New("--nodes and --timeout cannot be negative")
	case !r.wait && (r.nodes > 0 || r.timeout > 0):
		return errors.New("--nodes and --timeout work only with --wait")
	}
	return nil
}

// isBarePrefer reports whether the arguments are "prefer" or "plan prefer".
func isBarePrefer(args []string) bool {
	words := strings.ToLower(strings.Join(args, " "))
	return words == "prefer" || words == "plan prefer"
}

func (r *ringRun) run(c *cobra.Command, args []string) error {
	if err := errors.Join(fromEnvironment(r.ask.flags), r.check(args)); err != nil {
		return wrong(err)
	}
	ctx, words := c.Context(), command("RING", args...)
	if r.json {
		words = append(words, "JSON")
	}
	if r.none {
		words = append(words, admin.NoNode)
	}
	if !r.wait {
		return r.print(ctx, c.OutOrStdout(), words)
	}
	if r.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.timeout)
		defer cancel()
	}
	w := ringWaiter{out: c.OutOrStdout(), ask: r.ask, want: r.nodes, timeout: r.timeout}
	if r.json {
		w.out = c.ErrOrStderr()
	}
	if err := w.begin(ctx); err != nil {
		return err
	}
	if !r.json {
		if err := r.print(ctx, c.OutOrStdout(), words); err != nil {
			return w.explain(ctx, err)
		}
	}
	if err := w.settled(ctx); err != nil || !r.json {
		return err
	}
	return r.print(c.Context(), c.OutOrStdout(), words)
}

func (r *ringRun) print(ctx context.Context, out io.Writer, words []any) error {
	text, err := r.ask.do(ctx, words...)
	if err != nil && r.json && len(words) == 3 && strings.HasPrefix(err.Error(), "wrong number of arguments") {
		return fmt.Errorf("the node at %s is older than 0.3.0 and has no --json: ask an upgraded node with --at",
			r.ask.at)
	}
	if err == nil {
		fmt.Fprintln(out, strings.TrimRight(text, "\n"))
	}
	return err
}

// command builds a subcommand that uses a nodeClient.
func command(name string, args ...string) []any {
	words := []any{name}
	for _, a := range args {
		words = append(words, a)
	}
	return words
}

// pingCommand is for scripts and health checks where there is no redis-cli.
func pingCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "ping",
		Short: "Check whether a node serves clients: exit status 0 if it does",
	}, 0, 0, "")
	ask := addClientFlags(c)
	serving := c.Flags().Bool("serving", false, "also fail if the node cannot complete writes, as /servingz does")
	c.RunE = func(c *cobra.Command, _ []string) error {
		command := []any{"PING"}
		if *serving {
			command = []any{"RING", "SERVING"}
		}
		text, err := ask.do(c.Context(), command...)
		if err == nil {
			fmt.Fprintln(c.OutOrStdout(), text)
		}
		return err
	}
	return c
}
