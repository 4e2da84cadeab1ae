//go:build linux

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"shoal/internal/rdb"
)

const (
	loadingKeys     = 200_000 // without -n
	loadingClients  = 4
	loadingPipeline = 500
)

// loadingWay is one way to fill an empty cluster. It returns the CPU time of the processes that it has started.
type loadingWay struct {
	name string
	fill func(ctx context.Context, t *target) (time.Duration, error)
	then func(ctx context.Context, t *target) (time.Duration, error) // not measured; may be nil
}

// measureLoading compares shoal import and shoal restore with pipelined SETs of the same keys, each on a new cluster.
func measureLoading(ctx context.Context, b *bench) (findings, error) {
	keys := b.limit
	if keys == 0 {
		keys = loadingKeys
	}
	dump, backups := filepath.Join(b.launcher.dir, "dump.rdb"), filepath.Join(b.launcher.dir, "backups")
	if err := writeDump(dump, keys); err != nil {
		return findings{}, err
	}
	ways := []loadingWay{
		{"Pipelined SET", func(ctx context.Context, t *target) (time.Duration, error) {
			return 0, setAll(ctx, t, keys)
		}, subcommand("backup", backups)},
		{"`shoal import`", subcommand("import", dump), nil},
		{"`shoal restore`", subcommand("restore", backups), nil},
	}
	rates, ratios, costs := make([][]float64, len(ways)), make([][]float64, len(ways)), make([][]float64, len(ways))
	for round := range b.rounds {
		if err := os.RemoveAll(backups); err != nil { // a restore does not choose among several clusters' backups
			return findings{}, err
		}
		for i, way := range ways {
			fmt.Fprintf(b.progress, "round %d: %s\n", round+1, way.name)
			rate, cpu, err := way.measure(ctx, b, keys)
			if err != nil {
				return findings{}, fmt.Errorf("%s: %w", way.name, err)
			}
			rates[i], costs[i] = append(rates[i], rate), append(costs[i], cpu)
			ratios[i] = append(ratios[i], rate/rates[0][round])
		}
	}
	result := table{{"Way", "Keys per second", "Rate relative to SET", "CPU µs per key"}}
	for i, way := range ways {
		ratio := spreadOf(ratios[i])
		result.add(way.name, significant(spreadOf(rates[i]).median),
			fmt.Sprintf("%.2f [%.2f-%.2f]", ratio.median, ratio.min, ratio.max), significant(spreadOf(costs[i]).median))
	}
	return findings{tables: []table{result}}, nil
}

// measure returns keys per second, and the CPU µs per key of the nodes and the client while it fills the cluster.
func (w loadingWay) measure(ctx context.Context, b *bench, keys int) (rate, cpu float64, err error) {
	t, err := newTarget(ctx, b, threeNodes)
	if err != nil {
		return 0, 0, err
	}
	defer t.stop()
	before, err1 := t.usage()
	child, err2 := w.fill(ctx, t)
	after, err3 := t.usage()
	if err := errors.Join(err1, err2, err3); err != nil {
		return 0, 0, err
	}
	if w.then != nil {
		if _, err := w.then(ctx, t); err != nil {
			return 0, 0, err
		}
	}
	if _, err := t.settle(ctx); err != nil {
		return 0, 0, err
	}
	if n, err := t.client.DBSize(ctx).Result(); n != int64(keys) {
		return 0, 0, fmt.Errorf("the cluster has %d of %d keys (error: %v)", n, keys, err)
	}
	used := after.servers - before.servers + after.generator - before.generator + child
	return float64(keys) / after.at.Sub(before.at).Seconds(), float64(used.Microseconds()) / float64(keys), nil
}

func subcommand(name, path string) func(context.Context, *target) (time.Duration, error) {
	return func(ctx context.Context, t *target) (time.Duration, error) {
		cmd := exec.CommandContext(ctx, t.bench.launcher.shoal, name, path, "--at", t.addrs[0])
		if out, err := cmd.CombinedOutput(); err != nil {
			return 0, fmt.Errorf("shoal %s: %w\n%s", name, err, out)
		}
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
	}
}

func loadingKey(i int) string { return "key:" + strconv.Itoa(i) }

func setAll(ctx context.Context, t *target, keys int) error {
	g, ctx := errgroup.WithContext(ctx)
	for client := range loadingClients {
		from, to := keys*client/loadingClients, keys*(client+1)/loadingClients
		g.Go(func() error {
			return t.fill(ctx, to-from, loadingPipeline, func(i int) request {
				return request{"SET", loadingKey(from + i), stockValue}
			})
		})
	}
	return g.Wait()
}

func writeDump(path string, keys int) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	out, value := bufio.NewWriter(file), rdb.Value{Kind: rdb.String, Items: [][]byte{[]byte(stockValue)}}
	w, b := rdb.BeginFile(nil, rdb.ForRedis, "bench")
	for i := range keys {
		_, _ = out.Write(b) // Flush reports the error
		b = w.AppendKey(b[:0], 0, []byte(loadingKey(i)), 0, value)
	}
	_, _ = out.Write(w.End(b)) // as above
	return errors.Join(out.Flush(), file.Close())
}
