//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

// The load generator keeps the main thread.
func init() { runtime.LockOSThread() }

func main() {
	redis.SetLogger(silence{})
	// SIGPIPE is among them: `bench | head` must not leave servers' data directories behind.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP,
		syscall.SIGPIPE)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return
	}
	fmt.Fprintln(os.Stderr, "bench:", err)
	os.Exit(1)
}

// options are what flags say.
type options struct {
	suites      []suite
	comparisons []comparison
	valkey      string
	out         string
	pages       []string
	shoal       string
	before      string
	bench       bench
}

func parse(args []string, stderr io.Writer) (options, error) {
	var names []string
	for _, s := range suites {
		names = append(names, s.name)
	}
	for _, c := range comparisons {
		names = append(names, c.name)
	}
	var o options
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.SetOutput(stderr)
	chosen := f.String("suite", "core", "comma-separated: "+strings.Join(names, ", ")+", or all")
	systemList := f.String("systems", "", "comma-separated, of those that a suite has: "+systemNames()+" (default all)")
	f.Func("only",
		"measure only what fits a regular `expression`, such as \"zset of 1000.*ZADD\": data, shape, "+
			"operation, client", func(s string) (err error) {
			o.bench.only, err = regexp.Compile(s)
			return err
		})
	f.StringVar(&o.bench.profiles, "profiles", "",
		"`directory` for a CPU profile of each shoal node in each measurement; it costs some CPU itself")
	f.BoolVar(&o.bench.together, "together", false,
		"start the systems once and keep all running: for many short rounds on a machine whose speed changes")
	f.IntVar(&o.bench.rounds, "rounds", 3, "rounds; figures are medians over them")
	f.DurationVar(&o.bench.seconds, "seconds", 2*time.Second, "length of one measurement; fixed rates take longer")
	f.IntVar(&o.bench.limit, "n", 0, "commands of one measurement, instead of -seconds; not for fixed rates")
	f.Float64Var(&o.bench.foreign, "foreign", 0.08,
		"share of the machine's CPU time that others may take: a measurement with more is repeated")
	f.StringVar(&o.out, "out", "", "`directory` for SUITE.md, SUITE.json and SUITE.svg (default: print only)")
	pages := f.String("pages", "", "comma-separated Markdown `files` whose bench blocks get a summary of the suite")
	f.StringVar(&o.shoal, "shoal", "", "a built shoal (default: build ./cmd/shoal)")
	f.StringVar(&o.before, "before", "",
		"an earlier shoal, as a `program` or a commit, for the suites before, types and valkey")
	setupList := f.String("setups", "",
		"for the suite valkey, comma-separated: default, preferred, standalone, spread, five (default all)")
	commandList := f.String("commands", "", "for the suite valkey, comma-separated: set, get, hset, incr, limiter, "+
		"hset-large, xadd (default: those of each set-up)")
	pipelineList := f.String("pipelines", "", "for the suite valkey: 16 or 1 (default both)")
	f.StringVar(&o.valkey, "valkey", "valkey-server", "the `program` for the suites valkey, cliffs, strong, cache "+
		"and threads")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", f.Arg(0))
	case o.bench.rounds < 1 || o.bench.seconds <= 0 || o.bench.limit < 0:
		return o, errors.New("-rounds and -seconds must be positive, -n not negative")
	}
	for _, name := range list(*chosen) {
		i := slices.Index(names, name)
		switch {
		case name == "all":
			o.suites, o.comparisons = suites, comparisons
		case i < 0:
			return o, fmt.Errorf("no suite is called %s: want %s or all", name, strings.Join(names, ", "))
		case i >= len(suites):
			o.comparisons = append(o.comparisons, comparisons[i-len(suites)])
		default:
			o.suites = append(o.suites, suites[i])
		}
	}
	o.pages = list(*pages)
	if len(o.pages) > 0 && len(o.suites)+len(o.comparisons) != 1 {
		return o, errors.New("-pages needs exactly one suite")
	}
	for _, page := range o.pages {
		check := checkPage
		if len(o.comparisons) > 0 {
			check = o.comparisons[0].checkPage
		}
		if err := check(page); err != nil {
			return o, err
		}
	}
	o.bench.systems = list(*systemList)
	for _, name := range o.bench.systems {
		if !slices.ContainsFunc(systems, func(s system) bool { return s.name == name }) {
			return o, fmt.Errorf("no system is called %s: want some of %s", name, systemNames())
		}
	}
	o.bench.selection = selection{list(*setupList), list(*commandList), list(*pipelineList)}
	return o, o.bench.selection.check()
}

func systemNames() string {
	var names []string
	for _, s := range systems {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// list is the parts of a comma-separated flag.
func list(s string) []string {
	return strings.FieldsFunc(s, func(r rune) bool { return r == ',' })
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) (err error) {
	o, err := parse(args, stderr)
	if err != nil {
		return err
	}
	server, err := exec.LookPath("redis-server")
	if err != nil {
		return errors.New("redis-server is missing: install it (Debian: apt-get install redis-server), ratios need it")
	}
	needsValkey := slices.ContainsFunc(o.comparisons, func(c comparison) bool { return c.valkey })
	if _, err := exec.LookPath(o.valkey); err != nil && needsValkey {
		return errors.New("valkey-server is missing: install Valkey 9, or name the program with -valkey")
	}
	dir, err := os.MkdirTemp("", "shoal-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if o.shoal == "" {
		if o.shoal, err = launch.Build(ctx, dir); err != nil {
			return err
		}
	}
	if o.before, err = earlierProgram(ctx, o.before, dir); err != nil {
		return err
	}
	o.bench.launcher = &launcher{dir: dir, redis: server, valkey: o.valkey, shoal: o.shoal, before: o.before,
		http: o.bench.profiles != ""}
	o.bench.machine = describe(ctx, server, dir)
	o.bench.progress = stderr
	for _, s := range o.suites {
		r, err := o.bench.run(ctx, s)
		if err != nil {
			return err
		}
		if err := publish(r, stdout, o.out); err != nil {
			return err
		}
		for _, page := range o.pages {
			if err := r.updatePage(page); err != nil {
				return err
			}
		}
	}
	for _, c := range o.comparisons {
		if err := c.publish(ctx, &o.bench, stdout, o.out, o.pages); err != nil {
			return err
		}
	}
	return nil
}

// publish prints a suite's figures and, unless out is empty, writes them into that directory.
func publish(r *results, stdout io.Writer, out string) error {
	text := r.markdown()
	if _, err := io.WriteString(stdout, text); err != nil {
		return err
	}
	if out == "" {
		return nil
	}
	raw, err := r.json()
	if err != nil {
		return err
	}
	picture, err := r.svg()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	for ext, content := range map[string][]byte{".md": []byte(text), ".json": raw, ".svg": picture} {
		if err := os.WriteFile(filepath.Join(out, r.Suite+ext), content, 0o644); err != nil {
			return err
		}
	}
	return nil
}
