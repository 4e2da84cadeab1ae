//go:build unix

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"syscall"
	"time"

	"shoal/test/apps/drivers"
	"shoal/test/apps/jobs"
	"shoal/test/launch"
)

// runs are the libraries and the databases in which they must work.
var runs = []struct {
	library  *drivers.Library
	database int
}{{drivers.BullMQ, 1}, {drivers.Sidekiq, 0}, {drivers.Sidekiq, 1}, {drivers.RQ, 0}, {drivers.RQ, 1}}

var (
	count   = flag.Int("jobs", 50_000, "jobs in each run")
	clients = flag.Int("clients", 50, "number of producers, and of workers")
	only    = flag.String("only", "", "regular expression that selects runs by LIBRARY/DATABASE, such as bullmq/1")
	program = flag.String("shoal", "", "a built shoal to test (default: build ./cmd/shoal)")
	redis   = flag.Bool("redis", false, "run against one redis-server instead")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := runAll(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

// runAll does the selected runs. If one fails, the logs and data directories are kept.
func runAll(ctx context.Context) error {
	selected, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	dir, err := os.MkdirTemp("", "shoal-queues-*")
	if err != nil {
		return err
	}
	if *program == "" && !*redis {
		if *program, err = launch.Build(ctx, dir); err != nil {
			return err
		}
	}
	ran, failed := 0, 0
	for _, r := range runs {
		name := fmt.Sprintf("%s/%d", r.library.Name, r.database)
		if !selected.MatchString(name) || ctx.Err() != nil {
			continue
		}
		ran++
		if err := runOne(ctx, dir, name, r.library, r.database); err != nil {
			fmt.Printf("FAIL %s: %v\n", name, err)
			failed++
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d runs; their logs are in %s", failed, ran, dir)
	}
	if ran == 0 {
		err = fmt.Errorf("no run matches %q", *only)
	}
	return errors.Join(err, ctx.Err(), os.RemoveAll(dir))
}

func runOne(ctx context.Context, dir, name string, library *drivers.Library, database int) (err error) {
	group, err := launch.NewGroup(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, group.Stop()) }()
	if *redis {
		_, err = group.StartRedis(ctx, launch.Place{}, "redis-server", launch.AppendOnly...)
	} else {
		_, err = group.StartCluster(ctx, *program, 3)
	}
	if err != nil {
		return err
	}
	began := time.Now()
	err = jobs.Run(ctx, dir, jobs.Load{
		Library: library, Ports: group.ClientPorts(), Database: database, Clients: *clients, Jobs: jobs.Mixed(*count),
	})
	if err != nil {
		return err
	}
	fmt.Printf("ok   %s: %d jobs ran once each, without errors, in %.0f s", name, *count, time.Since(began).Seconds())
	if cpu, err := group.CPU(); err == nil {
		fmt.Printf("; %v of server CPU per job", (cpu / time.Duration(*count)).Round(time.Microsecond))
	}
	fmt.Println()
	return nil
}
