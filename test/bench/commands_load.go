//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
)

// redis-benchmark replaces randomNumber with a number below stockRange, of as many digits.
const (
	randomNumber = "__rand_int__"
	stockRange   = 100_000
)

// prepareStock loads the script on each node that has clients, and the keys that GET reads.
func (t *target) prepareStock(ctx context.Context) error {
	for _, addr := range t.addrs {
		client := newClient(addr)
		if err := errors.Join(limiterScript.Load(ctx, client).Err(), client.Close()); err != nil {
			return err
		}
	}
	return t.useEveryKey(ctx, stockSet)
}

// useEveryKey runs a command with each number, so that the first round finds what the later ones do.
func (t *target) useEveryKey(ctx context.Context, c stockCommand) error {
	return t.fill(ctx, stockRange, 500, func(i int) (r request) {
		line := strings.ReplaceAll(c.line, randomNumber, fmt.Sprintf("%0*d", len(randomNumber), i))
		for word := range strings.FieldsSeq(line) {
			r = append(r, word)
		}
		return r
	})
}

// stockTurn measures a cell once.
func (t *target) stockTurn(ctx context.Context, x stockCell, label string) (turn stockTurn, _ error) {
	used, err := t.cost(ctx, func() (ops int, err error) {
		profiled := t.bench.profile(t.cluster, label)
		ops, turn.p99, err = t.stockLoad(ctx, x)
		return ops, errors.Join(err, profiled())
	})
	turn.cpu = used.cpu
	return turn, err
}

// stockLoad divides the clients among the target's addresses, and runs one redis-benchmark for each. It returns the
// number of commands, and the highest p99 latency in ms.
func (t *target) stockLoad(ctx context.Context, x stockCell) (ops int, p99 float64, _ error) {
	total := t.bench.limit
	if total == 0 {
		total = int(t.bench.seconds.Seconds()*stockRate/2) * min(x.pipeline, 4)
	}
	perClient := max(1, total/targetClients/x.pipeline) * x.pipeline // whole pipelines, so that the count is exact
	g, ctx := errgroup.WithContext(ctx)
	latencies := make([]float64, len(t.addrs))
	for i, addr := range t.addrs {
		clients := (targetClients + i) / len(t.addrs)
		g.Go(func() (err error) {
			latencies[i], err = redisBenchmark(ctx, addr, clients, clients*perClient, x)
			return err
		})
	}
	err := g.Wait()
	return targetClients * perClient, slices.Max(latencies), err
}

// redisBenchmark sends n commands, and returns their p99 latency in ms. It fails at the first error reply.
func redisBenchmark(ctx context.Context, addr string, clients, n int, x stockCell) (float64, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return 0, err
	}
	args := []string{"-h", host, "-p", port, "--csv", "-c", strconv.Itoa(clients), "-n", strconv.Itoa(n),
		"-r", strconv.Itoa(stockRange), "-P", strconv.Itoa(x.pipeline)}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "redis-benchmark", append(args, strings.Fields(x.command.line)...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return 0, fmt.Errorf("redis-benchmark: %w: %s%s", err, out, &stderr)
	}
	return parseP99(out)
}

// parseP99 reads the output of redis-benchmark --csv for one command.
func parseP99(out []byte) (float64, error) {
	records, err := csv.NewReader(bytes.NewReader(out)).ReadAll()
	if err == nil && len(records) == 2 {
		if at := slices.Index(records[0], "p99_latency_ms"); at >= 0 {
			return strconv.ParseFloat(records[1][at], 64)
		}
	}
	return 0, fmt.Errorf("redis-benchmark reports no p99 latency, which needs version 6.2 or later: %s", out)
}
