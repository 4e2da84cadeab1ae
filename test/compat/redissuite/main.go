package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"shoal/test/compat/server"
)

// tags leave out what is slow, and what is no part of shoal: tests that need DEBUG, replicas, or files of Redis.
const tags = "-slow -needs:debug -needs:repl -needs:save -needs:reset"

// limit is how many times the patience with one test a unit may take.
const limit = 10

type options struct {
	page, shoal, logs string
	port              int
	patience          time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.page, "page", "docs/reference/redis-suite.md", "what must hold")
	flag.StringVar(&o.shoal, "shoal", "", "a built shoal (default: build ./cmd/shoal)")
	flag.StringVar(&o.logs, "logs", "", "folder to keep the output of each unit in")
	flag.IntVar(&o.port, "port", 7951, "the nodes listen on three ports from there on")
	flag.DurationVar(&o.patience, "patience", 2*time.Minute,
		"longest that one test may take; a busy machine needs more")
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
		return errors.New("want the folder of Redis 7.0.15's sources")
	}
	folder, only := args[0], args[1:]
	units, err := readPage(o.page)
	if err != nil {
		return err
	}
	for _, name := range only {
		if !slices.ContainsFunc(units, func(u unit) bool { return u.name == name }) {
			units = append(units, unit{name: name})
		}
	}
	dir, err := os.MkdirTemp("", "shoal-redissuite-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := programs(folder); err != nil {
		return err
	}
	if o.shoal == "" {
		if o.shoal, err = server.Build(ctx, dir); err != nil {
			return err
		}
	}
	passed, of, worse := 0, 0, 0
	for _, u := range units {
		if len(only) > 0 && !slices.Contains(only, u.name) {
			continue
		}
		r, err := o.unit(ctx, dir, folder, u)
		// some tests hope that two clients' commands arrive in order, which a busy machine may disappoint
		if err == nil && r.worse(u) {
			r, err = o.unit(ctx, dir, folder, u)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", u.name, err)
		}
		passed, of = passed+r.passed, of+u.of
		fmt.Printf("%-24s %d of %d\n", u.name, r.passed, u.of)
		for _, text := range r.failed {
			fmt.Println("    " + text)
		}
		switch {
		case r.worse(u):
			worse++
		case r.passed > u.passed:
			fmt.Printf("    %s says %d\n", o.page, u.passed)
		}
	}
	fmt.Printf("%d of %d\n", passed, of)
	if worse > 0 {
		return fmt.Errorf("%d units are worse than %s says", worse, o.page)
	}
	return nil
}

// programs puts the installed programs where the suite looks for those that were built.
func programs(folder string) error {
	if _, err := os.Stat(filepath.Join(folder, "runtest")); err != nil {
		return fmt.Errorf("no sources of Redis: %w", err)
	}
	for _, name := range []string{"redis-cli", "redis-benchmark", "redis-server"} {
		place := filepath.Join(folder, "src", name)
		if _, err := os.Stat(place); err == nil {
			continue
		}
		installed, err := exec.LookPath(name)
		if err != nil {
			return fmt.Errorf("%s is neither in %s nor installed (Debian: redis-tools and redis-server)",
				name, filepath.Dir(place))
		}
		if err := os.Symlink(installed, place); err != nil {
			return err
		}
	}
	return nil
}

// unit runs one unit, against a new cluster or with servers that it starts itself.
func (o options) unit(ctx context.Context, dir, folder string, u unit) (r result, err error) {
	skip, known := u.failed, []string(nil)
	where := []string{"--baseport", strconv.Itoa(o.port + 40), "--portcount", "100"}
	if slices.Contains(startServers, u.name) {
		if folder, err = disguise(dir, folder, o.shoal); err != nil {
			return r, err
		}
		skip, known = nil, u.failed // they make users that the next ones need
	} else {
		shoal, err := server.Shoal(ctx, dir, o.shoal, o.port, 3)
		if err != nil {
			return r, err
		}
		defer func() { err = errors.Join(err, shoal.Stop()) }()
		where = append(where, "--host", "127.0.0.1", "--port", strconv.Itoa(o.port), "--singledb", "--ignore-encoding",
			"--ignore-digest")
	}
	skipped := filepath.Join(dir, "skipped")
	if err := os.WriteFile(skipped, []byte(strings.Join(skip, "\n")), 0o600); err != nil {
		return r, err
	}
	ctx, cancel := context.WithTimeout(ctx, limit*o.patience)
	defer cancel()
	cmd := exec.CommandContext(ctx,
		"./runtest", append(where, "--timeout", strconv.Itoa(int(o.patience.Seconds())), "--clients", "1", "--durable",
			"--tags", tags, "--skipfile", skipped, "--single", u.name)...)
	cmd.Dir = folder
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // it starts others
	logs := dir
	if o.logs != "" {
		logs = o.logs
	}
	log, err := os.Create(filepath.Join(logs, strings.ReplaceAll(u.name, "/", "-")+".log"))
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	cmd.Stdout, cmd.Stderr = log, log
	if exit := (*exec.ExitError)(nil); errors.As(cmd.Run(), &exit) && !exit.Exited() {
		return r, fmt.Errorf("the tests were ended: %w", errors.Join(exit, ctx.Err()))
	}
	out, err := os.ReadFile(log.Name())
	r = readResult(string(out))
	r.failed = slices.DeleteFunc(r.failed, func(text string) bool {
		return slices.ContainsFunc(known, func(name string) bool { return strings.Contains(text, ": "+name+" in ") })
	})
	return r, err
}
