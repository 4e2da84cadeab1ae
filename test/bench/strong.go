//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/test/resptest"
)

// durableSystems all fsync a write before they acknowledge it, and keep three copies. The first is the one that the
// others are compared with.
var durableSystems = []struct {
	title string
	waits bool // its clients end each batch of writes with WAIT
	system
}{
	{"strong", false, system{"shoal-strong", 3, "always", startStandalone, []string{"--standalone"}}},
	{"merging", false, system{"shoal-always", 3, "always", startShoal, nil}},
	{"Valkey", true, system{valkeyReplicas, 1, "always", startReplicated, nil}},
}

// GET comes first: see bench.turn.
var strongCells = []cell{
	{Op: "GET"}, {Op: "SET", writes: 100}, {Op: "INCR", writes: 100, write: incr},
	{Op: "Script", writes: 100, write: limiter},
}

// measureStrong compares a strong database with a merging one and with Valkey. All keep running and take turns.
func measureStrong(ctx context.Context, b *bench) (findings, error) {
	var meters []*meter
	for _, s := range durableSystems {
		c, err := b.launcher.launch(ctx, s.system)
		if err != nil {
			return findings{}, err
		}
		defer c.stop()
		m, err := newScriptedMeter(ctx, c)
		if err != nil {
			return findings{}, fmt.Errorf("%s: %w", s.name, err)
		}
		m.seconds, m.limit = b.seconds, b.limit
		meters = append(meters, m)
		b.say("%s: idle CPU %.3f", s.name, m.idle)
	}
	result := table{{"Command", "Pipeline", "System", "ops/s", "p50 ms", "p99 ms", "CPU µs/op",
		"CPU of strong, times this"}}
	for _, x := range strongCells {
		for _, x.Shape = range []string{"a", "b"} {
			x.Data, x.Mode = small, balanced
			if !b.selects(x.label()) {
				continue
			}
			samples, err := b.takeTurns(ctx, meters, x)
			if err != nil {
				return findings{}, err
			}
			addStrongRows(&result, x, samples)
		}
	}
	return findings{tables: []table{result}}, nil
}

// newScriptedMeter loads the data, and limiterScript.
func newScriptedMeter(ctx context.Context, c *cluster) (*meter, error) {
	for _, p := range c.Processes[:len(c.addrs)] {
		if err := ask(p, func(r *redis.Client) error { return limiterScript.Load(ctx, r).Err() }); err != nil {
			return nil, err
		}
	}
	m, _, err := newMeter(ctx, c, small)
	if err != nil {
		return nil, err
	}
	return m, m.warm(ctx, small)
}

// takeTurns measures a cell on each of durableSystems, and returns the samples by system and round.
func (b *bench) takeTurns(ctx context.Context, meters []*meter, x cell) ([][]sample, error) {
	samples := make([][]sample, len(meters))
	for round := 1; round <= b.rounds; round++ {
		for i, s := range durableSystems {
			x.waits = s.waits
			tries, err := b.measure(ctx, meters[i], x, uint64(round))
			if err != nil {
				return nil, fmt.Errorf("%s, %s: %w", s.name, x.label(), err)
			}
			for _, try := range tries {
				try.Round, try.System = round, s.name
				b.tell("strong", &try)
				if !try.Discarded {
					samples[i] = append(samples[i], try)
				}
			}
		}
	}
	return samples, nil
}

func addStrongRows(result *table, x cell, samples [][]sample) {
	command, pipeline := x.Op, strconv.Itoa(shapes[x.Shape].pipeline)
	for i, rounds := range samples {
		var rate, p50, p99, cpu, times []float64
		for round, s := range rounds {
			rate, p50, p99 = append(rate, s.OpsPerSec), append(p50, s.P50/1000), append(p99, s.P99/1000)
			cpu = append(cpu, s.CPU)
			if i > 0 {
				times = append(times, samples[0][round].CPU/s.CPU)
			}
		}
		median := func(figures []float64) string { return significant(spreadOf(figures).median) }
		result.add(command, pipeline, durableSystems[i].title, median(rate), median(p50), median(p99), median(cpu),
			spreadOf(times).format(2))
		command, pipeline = "", ""
	}
}

// startStandalone starts the nodes, and waits until all of them vote in database 0.
func startStandalone(ctx context.Context, l *launcher, s system, c *cluster) error {
	for range s.nodes {
		if err := c.addShoal(ctx, l, s); err != nil {
			return err
		}
	}
	if err := c.awaitMembers(ctx); err != nil {
		return err
	}
	return c.Processes[0].Await(ctx, "belongs to a settled database", func() error {
		for _, p := range c.Processes {
			info, _ := p.Ask(ctx, "INFO", "strong")
			if strings.Contains(resptest.InfoField(info.Text, "strong_db0"), "serving=1,settled=1") {
				return nil
			}
		}
		return errors.New("database 0 has no leader whose replicas are settled")
	})
}
