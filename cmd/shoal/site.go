package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"shoal/internal/admin"
)

const siteUsage = "site needs one of: status, add NAME, remove NAME, rename OLD NEW, " +
	"rule PREFIX local|home|default|none, home NAME; plan before a change shows what it would do"

// siteArguments is how many arguments each command of shoal site takes.
var siteArguments = map[string]int{"status": 0, "add": 1, "remove": 1, "rename": 2, "rule": 2, "home": 1}

// siteCommand runs SITE on any member.
func siteCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "site status | plan ... | add NAME | remove NAME | rename OLD NEW | rule PREFIX PLACE | home NAME",
		Short: "Show or change the sites of a cluster in several data centers",
		Long: "Show or change the sites of a cluster in several data centers. A site exists once a node has joined " +
			"with shoal serve --site, and add gives it replicas. home moves the site that runs the commands which " +
			"need one order. `plan` before another command shows what that would do. status --wait also " +
			"waits until every site has the earlier writes of the others.\n\nA rule says where all " +
			"commands on the keys with a prefix run: local, home, or default for where the command's class says. " +
			"The place none removes the rule.",
		Example: "  shoal site status\n  shoal site rename default eu\n  shoal site add us --replicas 3 --wait\n" +
			"  shoal site rule rl: local\n  shoal site rule '' home --db 2\n  shoal site home us --wait\n" +
			"  shoal site remove eu --wait",
		ValidArgs: []string{"status", "plan", "add", "remove", "rename", "rule", "home"},
	}, 1, math.MaxInt, siteUsage)
	r, f := &siteRun{ringRun: newRingRun(c)}, c.Flags()
	f.IntVar(&r.replicas, "replicas", admin.DefaultSiteReplicas, "with add: the `number` of replicas of each key in "+
		"the site; with 0 its nodes only break ties between the others (command line only)")
	f.IntVar(&r.db, "db", 0, "with rule: the `number` of the only database to which it applies (default: all; "+
		"command line only)")
	f.BoolVar(&r.switchedOff, "switched-off", false, "with remove: you have checked that the site's machines are off "+
		"for good, and its writes that have not crossed are lost (command line only)")
	c.RunE = r.run
	return c
}

// siteRun holds the flags of shoal site.
type siteRun struct {
	*ringRun
	replicas, db int
}

func (r *siteRun) run(c *cobra.Command, args []string) error {
	planOnly := len(args) > 1 && strings.EqualFold(args[0], "plan")
	if planOnly {
		args = args[1:]
	}
	verb := strings.ToLower(args[0])
	if want, known := siteArguments[verb]; !known || len(args) != 1+want || planOnly && verb == "status" {
		return wrong(errors.New(siteUsage))
	}
	options, err := r.options(c, verb)
	if err := errors.Join(err, fromEnvironment(r.ask.flags), r.checkWait()); err != nil {
		return wrong(err)
	}
	words := append(command("SITE", args...), options...)
	plan := slices.Concat([]any{"RING", "PLAN"}, words)
	r.status, r.crossed = verb == "status", verb == "status"
	r.goal = goalOfSite(verb, args[1:], r.replicas)
	switch {
	case planOnly:
		words, r.goal = plan, ringGoal{}
	case verb == "add" || r.switchedOff:
		r.preview = plan
	}
	err = r.send(c, words)
	if err != nil && strings.HasPrefix(err.Error(), "unknown command") {
		return fmt.Errorf("the node at %s is older than 0.4.0, and has no sites: upgrade all nodes", r.ask.at)
	}
	return err
}

// options returns the arguments that stand for the flags, each of which belongs to one command.
func (r *siteRun) options(c *cobra.Command, verb string) (words []any, _ error) {
	for _, option := range []struct {
		flag, verb string
		given      bool
		words      []any
	}{
		{"json", "status", r.json, []any{"JSON"}},
		{"replicas", "add", c.Flags().Changed("replicas"), []any{"REPLICAS", r.replicas}},
		{"switched-off", "remove", r.switchedOff, []any{admin.SwitchedOff}},
		{"db", "rule", c.Flags().Changed("db"), []any{"DB", r.db}},
	} {
		switch {
		case !option.given:
		case option.verb != verb:
			return nil, fmt.Errorf("--%s works only with shoal site %s", option.flag, option.verb)
		default:
			words = append(words, option.words...)
		}
	}
	return words, nil
}
