package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"shoal/test/smalldisk"
)

const usage = `usage:
  chaos hostile  --shoal BIN [--redis BIN] [--port N] [--dir DIR] [--round 3s] [--only NAME] [--limit 5m]
  chaos failover --shoal BIN [--port N] [--dir DIR] [--hold 3s] [--cycles 1] [--limit 5m]
  chaos repair   --shoal BIN [--port N] [--dir DIR] [--nodes 3|5] [--for 60s] [--stretch 20s] [--seed N]
                 [--faults %[2]s]
                 [--strict] [--limit 5m]
  chaos reads    --shoal BIN [--port N] [--dir DIR] [--nodes 3|5] [--for 60s] [--stretch 20s] [--seed N] [--limit 5m]
  chaos ring     --shoal BIN [--port N] [--dir DIR] [--for 60s] [--stretch 20s] [--seed N] [--strict] [--pause 6ms]
  chaos apps     --shoal BIN [--port N] [--dir DIR] [--fault link|restart|kill|isolate|split] [--count 20] [--hold 3s]
                 [--apps LIST] [--rate 100] [--only TEXT] [--limit 20m]
  chaos standalone --shoal BIN [--port N] [--dir DIR] [--for 60s] [--hold 3s] [--seed N] [--apps LIST] [--rate 100]
                 [--only TEXT] [--spare | --merging] [--limit 5m]
  chaos sentinel --shoal BIN [--port N] [--dir DIR] [--apps LIST] [--rate 100] [--only TEXT] [--merging] [--limit 20m]
  chaos sites    --shoal BIN [--port N] [--dir DIR] [--for 60s] [--seed N] [--only TEXT] [--limit 5m]
  chaos endurance --shoal BIN [--port N] [--dir DIR] [--for 60s] [--stretch 20s] [--seed N] [--pause 6ms] [--chart FILE]
  chaos accept NAME --shoal BIN [--port N] [--dir DIR] [--keys N] [--away 60s] [--from BIN] [--pause 6ms] [--limit 20m]
                 [--threads 1] [--only TEXT]
                 NAME: %[1]s`

// options are the flags of both commands.
type options struct {
	shoal string        // program to test
	older string        // program that an upgrade begins with
	redis string        // redis-server to compare with
	port  int           // first client port; the others follow, and all else up to 400 higher
	dir   string        // folder for data and logs
	round time.Duration // length of one attack
	only  string        // the one attack to run
	hold  time.Duration // how long each state of the cluster is watched after its 3 s of grace
	turns int           // how often the whole sequence of faults is run
	limit time.Duration // for everything

	count     int           // nodes of repair
	span      time.Duration // that faults go on
	stretch   time.Duration // of faults, between two looks at what is left
	pause     time.Duration // of each client, between two operations
	seed      uint64
	faultList string        // kinds, by comma
	strict    bool          // nodes run with --strict
	keys      int           // of an acceptance scenario; 0: as many as it is meant for
	away      time.Duration // that a node of it is down, or a cut lasts
	threads   string        // of each node of busy-moves
	chart     string        // SVG file that endurance writes

	appList    string // applications, separated by commas
	appFault   string // the kind of fault that they run under
	faultCount int
	merging    bool // standalone or sentinel runs on a merging database
	spare      bool // its clients use one node, at which no fault is aimed
	rate       int  // jobs or transfers a second, in each application
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "chaos: FAILED:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	if len(args) == 0 {
		return fmt.Errorf(usage, strings.Join(slices.Sorted(maps.Keys(scenarios)), ", "), strings.Join(faultKinds, ","))
	}
	if args[0] == "probe" { // what the other commands start beside them
		return probe(args[1:], in, out)
	}
	var o options
	limit := 5 * time.Minute
	if args[0] == "accept" || args[0] == "apps" || args[0] == "sentinel" {
		limit = 20 * time.Minute
	}
	flags := flag.NewFlagSet("chaos "+args[0], flag.ContinueOnError)
	flags.StringVar(&o.shoal, "shoal", "", "shoal program to test")
	flags.StringVar(&o.older, "from", "",
		"shoal program that upgrade begins with; default: the same, for a rolling restart")
	flags.StringVar(&o.redis, "redis", "redis-server", "redis-server whose answers are compared")
	flags.IntVar(&o.port, "port", 7601, "first client port; everything else listens up to 400 higher")
	flags.StringVar(&o.dir, "dir", "", "folder for data and logs; default: a temporary one, removed after success")
	flags.DurationVar(&o.round, "round", 3*time.Second, "length of one attack")
	flags.StringVar(&o.only, "only", "", "run only this attack, or the faults of apps with this text in their name")
	flags.DurationVar(&o.hold, "hold", 3*time.Second,
		"how long each state of the cluster is watched, after its 3 s of grace; how long a fault of apps lasts")
	flags.IntVar(&o.turns, "cycles", 1, "how often all faults are run through")
	flags.DurationVar(&o.limit, "limit", 0, "give up after this long; default: "+limit.String()+" more than --for")
	flags.IntVar(&o.count, "nodes", 3, "nodes of repair, 3 or 5")
	flags.DurationVar(&o.span, "for", time.Minute,
		"how long repair, endurance, standalone or sites makes faults, or ring changes who owns what")
	flags.DurationVar(&o.stretch, "stretch", 20*time.Second,
		"length of its stretches; after each everything is checked")
	flags.DurationVar(&o.pause, "pause", pauseOfWriter,
		"of each client between two operations: the longer, the lighter the load")
	flags.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano()), "of its choices")
	flags.StringVar(&o.faultList, "faults", strings.Join(faultKinds, ","), "kinds of faults that it makes")
	flags.BoolVar(&o.strict, "strict", false,
		"no sloppy quorums, so that the registers of five nodes are judged strictly")
	flags.IntVar(&o.keys, "keys", 0, "keys of an acceptance scenario; default: what it is meant for")
	flags.DurationVar(&o.away, "away", time.Minute, "how long a node of it is down, or a cut lasts")
	flags.StringVar(&o.threads, "threads", "1", "threads of each node of busy-moves")
	flags.StringVar(&o.chart, "chart", "", "SVG file for the chart of endurance")
	flags.StringVar(&o.appList, "apps", "", "applications that apps, standalone or sentinel runs; default: all")
	flags.StringVar(&o.appFault, "fault", "link", "kind of fault that apps injects")
	flags.IntVar(&o.faultCount, "count", 20, "number of faults that apps injects")
	flags.IntVar(&o.rate, "rate", 100, "jobs or transfers a second, in each application")
	flags.BoolVar(&o.merging, "merging", false,
		"run standalone on database 1 of a default cluster, and fail unless its checks find anomalies; "+
			"run sentinel on a cluster with --hide-cluster")
	flags.BoolVar(&o.spare, "spare", false,
		"connect all clients of standalone to one node that has no faults, and fail if a job is held or dropped")
	commands := map[string]func(context.Context, *house) error{"hostile": hostile, "failover": failover,
		"repair": repair, "sentinel": sentinelUnderFaults, "sites": sitesUnderFaults, "endurance": endurance,
		"reads": reads, "ring": ringUnderLoad, "apps": appsUnderFaults, "standalone": standaloneUnderFaults}
	command, rest := commands[args[0]], args[1:]
	if args[0] == "accept" && len(rest) > 0 {
		command, rest = scenarios[rest[0]], rest[1:]
	}
	if err := flags.Parse(rest); err != nil {
		return err
	}
	if command == nil || flags.NArg() > 0 || o.shoal == "" {
		return fmt.Errorf(usage, strings.Join(slices.Sorted(maps.Keys(scenarios)), ", "), strings.Join(faultKinds, ","))
	}
	ctx, stop := context.WithTimeout(ctx, cmp.Or(o.limit, o.span+limit))
	defer stop()
	if command != nil && args[0] == "repair" && needsDisks(o.faultList) {
		return smalldisk.Reexecute(ctx, out)
	}
	h, err := newHouse(o, out)
	if err != nil {
		return err
	}
	return h.close(command(ctx, h))
}
