package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"shoal/test/launch"
	"shoal/test/smalldisk"
)

const (
	// batchSeeds is the number of consecutive seeds that one worker takes, and shares clusters between.
	batchSeeds = 50
	// maxNeedlessPercent bounds the needless aborts, among the transactions whose watched keys nobody wrote.
	maxNeedlessPercent = 5
)

// campaign is one run of the product test.
type campaign struct {
	from, seeds                    uint64
	workers, failures, port, lines int
	shrink                         time.Duration
	shoal, redis, onlyText         string
	lowered, congested             bool
	cover, verbose                 bool

	only choices
	dir  string

	mu     sync.Mutex
	next   uint64 // the first seed of the next batch
	failed []uint64
	counts map[string]int
}

func productCommand(ctx context.Context, args []string) (err error) {
	c := &campaign{counts: map[string]int{}}
	flags := flag.NewFlagSet("differ product", flag.ExitOnError)
	flags.Uint64Var(&c.from, "from", 1, "the first seed")
	flags.Uint64Var(&c.seeds, "seeds", 100, "the number of seeds")
	flags.StringVar(&c.onlyText, "only", "", "options to use instead of drawing them, such as mode=strong,state=down")
	flags.IntVar(&c.workers, "workers", 6, "clusters that run at the same time")
	flags.IntVar(&c.failures, "failures", 1, "stop after this many failing seeds")
	flags.DurationVar(&c.shrink, "shrink", 0, "time to spend on removing steps from each failing seed")
	flags.IntVar(&c.lines, "lines", 25, "the length of a failing seed's transcript")
	flags.BoolVar(&c.cover, "cover", false, "fail unless the seeds have drawn every option that --only leaves")
	flags.BoolVar(&c.verbose, "v", false, "print each seed")
	flags.IntVar(&c.port, "port", 7951, "the port of all servers, each of which has its own loopback address")
	flags.StringVar(&c.shoal, "shoal", "", "a built shoal (default: build ./cmd/shoal with the tag lowered)")
	flags.BoolVar(&c.lowered, "lowered", false, "the program of --shoal was built with the tag lowered")
	flags.BoolVar(&c.congested, "congested", false, "the program of --shoal leaves out all copies between sites")
	flags.StringVar(&c.redis, "redis", "redis-server", "the oracle: Redis 7.4, or 8.4 or later")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if c.only, err = parseChoices(c.onlyText); err != nil {
		return err
	}
	if !smalldisk.Inside() {
		err := smalldisk.Reexecute(ctx, os.Stdout)
		if !errors.Is(err, smalldisk.ErrUnavailable) {
			return err
		}
		fmt.Printf("LEFT OUT: the seeds with full disks, because %v\n", err)
	}
	if c.dir, err = os.MkdirTemp("", "shoal-product-"); err != nil {
		return err
	}
	err = c.run(ctx)
	if len(c.failed) == 0 {
		err = errors.Join(err, os.RemoveAll(c.dir))
	}
	return err
}

func (c *campaign) run(ctx context.Context) (err error) {
	program := c.shoal
	if program == "" {
		c.lowered = true
		if program, err = launch.Build(ctx, c.dir, "lowered"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.Remove(program)) }()
	}
	c.next = c.from
	began, errs := time.Now(), make([]error, min(uint64(c.workers), c.seeds))
	var workers sync.WaitGroup
	for i := range errs {
		workers.Go(func() { errs[i] = c.work(ctx, i, program) })
	}
	workers.Wait()
	fmt.Printf("%d seeds in %.0f s\n", c.counts["seeds"], time.Since(began).Seconds())
	for _, name := range slices.Sorted(maps.Keys(c.counts)) {
		fmt.Printf("%8d  %s\n", c.counts[name], name)
	}
	return errors.Join(errors.Join(errs...), ctx.Err(), c.verdict())
}

func (c *campaign) verdict() error {
	if len(c.failed) > 0 {
		slices.Sort(c.failed)
		return fmt.Errorf("failing seeds: %v", c.failed)
	}
	if needless, quiet := c.counts[needlessAborts], c.counts[quietWatches]; needless > 10+quiet*maxNeedlessPercent/100 {
		return fmt.Errorf("%d of %d transactions were aborted needlessly", needless, quiet)
	}
	needless, quiet := c.counts[evictionAborts], c.counts[evictionWatches]
	if needless > 2+quiet*maxNeedlessPercent/100 {
		return fmt.Errorf("%d of %d transactions on evicted keys were aborted needlessly", needless, quiet)
	}
	missing := slices.DeleteFunc(allOptions(), func(name string) bool {
		return c.counts[name] > 0 || c.only.excludes(name)
	})
	if c.cover && len(missing) > 0 && smalldisk.Inside() {
		return fmt.Errorf("no seed has drawn %v", missing)
	}
	return nil
}

// work runs batches of seeds until none is left.
func (c *campaign) work(ctx context.Context, number int, program string) error {
	network := fmt.Sprintf("127.%d.%d", 100+os.Getpid()%100, number)
	at := station{c.dir, network, c.port}
	b := &bench{station: at, program: program, logBytes: 12 << 20, patience: 10 * time.Second}
	b.congested = c.congested
	if c.lowered {
		b.logBytes = 1 << 20
	}
	g, err := launch.NewGroup(c.dir)
	if err != nil {
		return err
	}
	defer g.Close()
	if err := b.startRedis(ctx, g, c.redis); err != nil {
		return err
	}
	for batch := c.takeBatch(); len(batch) > 0; batch = c.takeBatch() {
		c.runBatch(ctx, b, batch)
	}
	return nil
}

func (c *campaign) takeBatch() (batch []*scenario) {
	c.mu.Lock()
	defer c.mu.Unlock()
	size := min(batchSeeds, max(1, c.seeds/uint64(c.workers)))
	for ; c.next < c.from+c.seeds && uint64(len(batch)) < size; c.next++ {
		if s := drawScenario(c.next, c.only); !s.smallDisks || smalldisk.Inside() {
			batch = append(batch, s)
		}
	}
	return batch
}

// runBatch runs seeds in an order that depends only on the batch, and that needs few new clusters.
func (c *campaign) runBatch(ctx context.Context, b *bench, batch []*scenario) {
	defer b.stopCluster(false)
	from, size := batch[0].seed, batch[len(batch)-1].seed-batch[0].seed+1
	for len(batch) > 0 && ctx.Err() == nil && !c.hasFailedEnough() {
		i := max(0, slices.IndexFunc(batch, func(s *scenario) bool { return b.cluster != nil && b.cluster.suits(s) }))
		s := batch[i]
		batch = slices.Delete(batch, i, i+1)
		began, steps := time.Now(), generate(s, b.reference)
		r := b.try(ctx, s, steps)
		if ctx.Err() != nil {
			return
		}
		c.record(r, time.Since(began))
		if r.err == nil {
			continue
		}
		note := ""
		if r.counts["clusters"] == 0 {
			note = fmt.Sprintf("  or after the seeds that had used its cluster: --from %d --seeds %d --workers 1\n",
				from, size)
		}
		if c.shrink > 0 {
			var repeated bool
			if r, repeated = b.shrink(ctx, r, steps, c.shrink); !repeated {
				note += "  it did not fail again on a new cluster\n"
			}
		}
		fmt.Printf("\nFAILED seed %d: %s\n%s  %v\n  logs: %s\n  repeat: %s\n%s", s.seed, strings.Join(s.drawn, " "),
			r.excerpt(c.lines), r.err, r.logs, c.command(s.seed), note)
	}
}

func (c *campaign) hasFailedEnough() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.failed) >= c.failures
}

func (c *campaign) record(r result, took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts["seeds"]++
	for _, name := range r.drawn {
		c.counts[name]++
	}
	for name, n := range r.counts {
		c.counts[name] += n
	}
	if r.err != nil {
		c.failed = append(c.failed, r.seed)
		c.counts["FAILED: "+r.kind()]++
	}
	if c.verbose {
		fmt.Printf("seed %d: %.1f s, %s\n", r.seed, took.Seconds(), strings.Join(r.drawn, " "))
	}
}

// command returns the command line that repeats a seed.
func (c *campaign) command(seed uint64) string {
	words := []string{"go run ./test/compat/differ product --redis", c.redis}
	if c.shoal != "" {
		words = append(words, "--shoal", c.shoal)
	}
	if c.shoal != "" && c.lowered {
		words = append(words, "--lowered")
	}
	if c.congested {
		words = append(words, "--congested")
	}
	if c.onlyText != "" {
		words = append(words, "--only", c.onlyText)
	}
	return strings.Join(append(words, "--from", strconv.FormatUint(seed, 10), "--seeds 1 --shrink 1m"), " ")
}
