package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"shoal/test/launch"
)

type options struct {
	page, shoal, logs   string
	threads             string
	redis, standalone   bool
	port, attempts      int
	replyTime, testTime time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.page, "page", "", "the expected results (default: the suite's page in docs/reference)")
	flag.StringVar(&o.shoal, "shoal", "", "a built shoal (default: build ./cmd/shoal)")
	flag.BoolVar(&o.redis, "redis", false, "test the suite's own server instead, to check the runner and the totals")
	flag.BoolVar(&o.standalone, "standalone", false, "test a cluster that was started with --standalone")
	flag.StringVar(&o.threads, "threads", "1", "--threads of shoal dev, such as 4 or 4,1,2")
	flag.StringVar(&o.logs, "logs", "", "directory in which to keep the output of each unit")
	flag.IntVar(&o.port, "port", 7951, "the first of 140 ports for the suite and the servers that it starts itself")
	flag.IntVar(&o.attempts, "attempts", 1, "runs of a unit that is worse than expected; some tests depend on timing")
	flag.DurationVar(&o.replyTime, "reply-timeout", 20*time.Second, "longest wait for one reply")
	flag.DurationVar(&o.testTime, "test-timeout", 10*time.Minute, "longest time for one test")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "redissuite:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, args []string) (err error) {
	if len(args) == 0 {
		return errors.New("usage: redissuite [flags] DIR [UNIT ...], where DIR holds the sources of Redis 7.4 " +
			"or Valkey 8.0")
	}
	o.page = cmp.Or(o.page, productOf(args[0]).page)
	expected, err := readPage(o.page, o.standalone)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "shoal-redissuite-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	r, err := o.newRunner(ctx, args[0], dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.stopServer()) }()
	units := r.suite.units()
	for _, name := range args[1:] {
		if !slices.Contains(units, name) {
			return fmt.Errorf("the suite has no unit %q; an example is unit/type/hash", name)
		}
	}
	if len(args) > 1 {
		units = args[1:]
	}
	return o.check(ctx, r, units, expected)
}

// newRunner prepares the suite and the server's program in dir.
func (o options) newRunner(ctx context.Context, sources, dir string) (*runner, error) {
	s, err := copySuite(sources, filepath.Join(dir, "suite"))
	if err != nil {
		return nil, err
	}
	r := &runner{
		suite: s, dir: dir, logs: cmp.Or(o.logs, dir), port: o.port, replyTime: o.replyTime, testTime: o.testTime,
	}
	if err := os.MkdirAll(r.logs, 0o700); err != nil {
		return nil, err
	}
	r.isRedis = o.redis
	if o.redis {
		r.start = func(ctx context.Context, g *launch.Group) error {
			_, err := g.StartRedis(ctx, launch.Place{}, s.program(s.server()), "--enable-debug-command", "local")
			return err
		}
		return r, s.link(sources, s.server())
	}
	if o.shoal == "" {
		if o.shoal, err = launch.Build(ctx, dir); err != nil {
			return nil, err
		}
	}
	r.start = func(ctx context.Context, g *launch.Group) error {
		return startCluster(ctx, g, o)
	}
	return r, s.useShoal(o.shoal)
}

// check runs units, prints their results and the totals, and fails if a unit is worse than expected.
func (o options) check(ctx context.Context, r *runner, units []string, expected map[string]unit) error {
	var cluster, single result
	worse := 0
	for _, name := range units {
		res, err := r.unit(ctx, name)
		for n := 1; n < o.attempts && err == nil && res.regressions(expected[name]) != nil; n++ {
			res, err = r.unit(ctx, name)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		fmt.Printf("%s: %s\n", name, &res)
		regressions := res.regressions(expected[name])
		for _, text := range regressions {
			fmt.Println("    " + text)
		}
		if regressions != nil {
			worse++
		} else if want := expected[name]; res.passed > want.passed {
			fmt.Printf("    better than the page's %d of %d\n", want.passed, want.of)
		}
		if slices.Contains(ownServers, name) {
			single.add(res)
		} else {
			cluster.add(res)
		}
	}
	printTotal("external server", cluster)
	printTotal("servers that the units start", single)
	if worse > 0 {
		return fmt.Errorf("%d units are worse than %s says", worse, o.page)
	}
	return nil
}

func printTotal(title string, sum result) {
	if sum.ran() == 0 {
		return
	}
	fmt.Printf("\n%s: %s; %.1f %% pass\n", title, &sum, 100*float64(sum.passed)/float64(sum.ran()))
	for _, reason := range slices.Sorted(maps.Keys(sum.skipped)) {
		fmt.Printf("    %4d skipped: %s\n", sum.skipped[reason], reason)
	}
}
