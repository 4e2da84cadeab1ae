//go:build unix

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"shoal/test/apps/jobs"
)

// database is one in which a script may use keys of several slots, as BullMQ's do.
const database = 1

var (
	port  = flag.Int("port", 0, "client port of the node, on 127.0.0.1")
	count = flag.Int("jobs", 200, "least number of jobs")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

// run keeps the driver's log if it fails.
func run(ctx context.Context) error {
	if *port <= 0 || *count < 0 {
		return errors.New("want: -port PORT [-jobs 0 or more]")
	}
	dir, err := os.MkdirTemp("", "shoal-bullmq-*")
	if err != nil {
		return err
	}
	inputEnded := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the input too
		close(inputEnded)
	}()
	outcome, err := jobs.RunResilient(ctx, dir, *port, database, *count, inputEnded)
	if outcome.Tolerated != nil {
		fmt.Printf("BullMQ saw these errors:\n%v\n", outcome.Tolerated)
	}
	if err != nil {
		return fmt.Errorf("%w\nthe driver's log is in %s", err, dir)
	}
	fmt.Printf("BullMQ: %d jobs\n", outcome.Jobs)
	return os.RemoveAll(dir)
}
