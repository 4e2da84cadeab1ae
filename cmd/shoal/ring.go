package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/admin"
)

// ringCommand runs RING on any member. It takes the same arguments as RING does in redis-cli.
func ringCommand() *cobra.Command {
	commands := []string{
		"status", "plan", "commit", "cancel", "leave", "replace", "forget", "weight", "zone", "prefer", "replicas",
		"force",
	}
	c := checked(&cobra.Command{
		Use: "ring status | plan ... | commit | cancel | leave NODE | replace OLD NEW | forget NODE | weight NODE " +
			"W | zone NODE Z | prefer NODE | replicas N [--site NAME] | force LOST ...",
		Short: "Show or change the nodes and the partitions that they own",
		Long: "Show or change the nodes and the partitions that they own. Nodes join by themselves: see shoal " +
			"serve --join. `plan` before " +
			"another command shows what that would do.",
		Example: "  shoal ring status --json\n  shoal ring status --wait --nodes 3 --timeout 2m\n" +
			"  shoal ring plan leave n2\n  shoal ring leave n2 --wait\n  shoal ring replace n2 n5\n" +
			"  shoal ring forget n3 --switched-off\n  shoal ring replicas 5 --wait\n  shoal ring prefer n1\n" +
			"  shoal ring prefer --none",
		ValidArgs: commands,
	}, 1, math.MaxInt, "ring needs a command: "+strings.Join(commands, ", "))
	r, f := newRingRun(c), c.Flags()
	f.BoolVar(&r.none, "none", false, "with prefer: prefer no node, and spread the first owners evenly again "+
		"(command line only)")
	f.BoolVar(&r.switchedOff, "switched-off", false, "you have checked that the old machine is off for good, "+
		"although its address is only silent; forget and replace refuse such a node without it, while force removes "+
		"it either way and only omits a warning (command line only)")
	f.StringVar(&r.site, "site", "", "with replicas: the `name` of the site whose replicas change (command line only)")
	c.RunE = r.run
	return c
}

// statusCommand is short for shoal ring status.
func statusCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use: "status", Short: "Show the state of the cluster, as shoal ring status does",
		Example: "  shoal status\n  shoal status --json\n  shoal status --wait --nodes 3",
	}, 0, 0, "")
	r := newRingRun(c)
	c.RunE = func(c *cobra.Command, _ []string) error { return r.run(c, []string{"status"}) }
	return c
}

// newRingRun gives a command the flags of shoal ring status.
func newRingRun(c *cobra.Command) *ringRun {
	r, f := &ringRun{}, c.Flags()
	f.BoolVar(&r.wait, "wait", false, "show progress until the ring has settled")
	r.ask = addClientFlags(c)
	f.BoolVar(&r.json, "json", false, "print the status as JSON; with --wait, once the ring has settled")
	f.IntVar(&r.nodes, "nodes", 0, "with --wait: also wait until the ring has at least this `number` of nodes "+
		"(command line only)")
	f.DurationVar(&r.timeout, "timeout", 0, "with --wait: exit with status 1 after this `time`, for example 2m "+
		"(default: never; command line only)")
	return r
}

// ringRun holds the flags of shoal ring.
type ringRun struct {
	ask         *nodeClient
	wait, json  bool
	none        bool
	switchedOff bool
	site        string
	nodes       int
	timeout     time.Duration

	preview  []any // the command whose warnings are printed after the reply; nil: none
	restarts bool  // the command restarts the node
	status   bool  // the command only shows the state
	crossed  bool  // --wait also waits until earlier writes have crossed between the sites
	goal     ringGoal
}

func (r *ringRun) check(args []string) error {
	switch {
	case r.json && !strings.EqualFold(args[0], "status"):
		return errors.New("--json works only with shoal ring status")
	case r.none && !isBarePrefer(args):
		return errors.New("--none works only with shoal ring prefer, in place of a node")
	case r.switchedOff && !removesDeadNode(args):
		return errors.New("--switched-off works only with shoal ring forget, replace and force, and their nodes")
	case r.site != "" && !isReplicas(args):
		return errors.New("--site works only with shoal ring replicas and its number")
	}
	return r.checkWait()
}

func (r *ringRun) checkWait() error {
	switch {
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

// isReplicas reports whether the arguments are "replicas N" or "plan replicas N".
func isReplicas(args []string) bool {
	words := strings.ToLower(strings.Join(args[:len(args)-1], " "))
	return words == "replicas" || words == "plan replicas"
}

// removesDeadNode reports whether the arguments are a complete command that takes --switched-off, or its plan.
func removesDeadNode(args []string) bool {
	if len(args) > 1 && strings.EqualFold(args[0], "plan") {
		args = args[1:]
	}
	nodes := map[string]int{"forget": 1, "force": 1, "replace": 2}[strings.ToLower(args[0])]
	return nodes > 0 && len(args) > nodes
}

func (r *ringRun) run(c *cobra.Command, args []string) error {
	if err := errors.Join(fromEnvironment(r.ask.flags), r.check(args)); err != nil {
		return wrong(err)
	}
	words := command("RING", args...)
	if r.json {
		words = append(words, "JSON")
	}
	if r.none {
		words = append(words, admin.NoNode)
	}
	if r.switchedOff {
		words = append(words, admin.SwitchedOff)
	}
	if r.site != "" {
		words = append(words, "SITE", r.site)
	}
	if slices.Contains([]string{"replicas", "forget", "replace"}, strings.ToLower(args[0])) {
		r.preview = slices.Insert(slices.Clone(words), 1, any("PLAN"))
	}
	r.goal = goalOfRing(args, r.site)
	r.restarts = strings.EqualFold(args[0], "force")
	r.status = strings.EqualFold(args[0], "status")
	return r.send(c, words)
}

// send runs a command and prints its reply. With --wait it then waits until the ring has settled.
func (r *ringRun) send(c *cobra.Command, words []any) error {
	ctx := c.Context()
	if !r.wait {
		return r.print(ctx, c.OutOrStdout(), words)
	}
	if r.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.timeout)
		defer cancel()
	}
	w := ringWaiter{
		out: c.OutOrStdout(), ask: r.ask, want: r.nodes, timeout: r.timeout, crossed: r.crossed, goal: r.goal,
	}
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
	if err := w.settled(ctx); err != nil {
		return err
	}
	if r.json {
		return r.print(c.Context(), c.OutOrStdout(), words)
	}
	if r.status && w.waited() { // the advice of the first status could do harm now
		_ = r.print(ctx, c.OutOrStdout(), words) // the wait has succeeded, even if the node has just left
	}
	return nil
}

func (r *ringRun) print(ctx context.Context, out io.Writer, words []any) error {
	warnings := r.warnings(ctx)
	var before int64
	if r.restarts {
		before = ringEpoch(ctx, r.ask)
	}
	text, err := r.ask.do(ctx, words...)
	if err != nil && r.json && len(words) == 3 && strings.HasPrefix(err.Error(), "wrong number of arguments") {
		return fmt.Errorf("the node at %s is older than 0.3.0 and has no --json: ask an upgraded node with --at",
			r.ask.at)
	}
	if err != nil {
		return err
	}
	fmt.Fprintln(out, strings.TrimRight(text, "\n"))
	fmt.Fprint(out, warnings)
	if before > 0 && !awaitRestart(ctx, r.ask, before) {
		fmt.Fprintln(out, "nodes are still restarting: shoal status --wait --timeout 10m waits for them")
	}
	return nil
}

// warnings returns those lines of the preview.
func (r *ringRun) warnings(ctx context.Context) (lines string) {
	if r.preview == nil {
		return ""
	}
	plan, _ := r.ask.do(ctx, r.preview...) // the command itself reports a refusal
	for line := range strings.Lines(plan) {
		if strings.HasPrefix(line, "warning:") {
			lines += line
		}
	}
	return lines
}

// command builds a subcommand that uses a nodeClient.
func command(name string, args ...string) []any {
	words := []any{name}
	for _, a := range args {
		words = append(words, a)
	}
	return words
}
