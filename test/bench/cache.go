//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"

	"golang.org/x/sync/errgroup"

	"shoal/test/launch"
)

const (
	cacheLimit = 2 << 20 // bytes, beyond what an empty Valkey uses

	// Seconds of a replay.
	cacheFills    = 6  // after which the limit is corrected
	cacheWarmsUp  = 12 // including those
	cacheMeasured = 12
)

var cachePolicies = []string{"allkeys-lru", "allkeys-lfu", "volatile-ttl"}

// The deadline is long, because all systems share the machine.
var (
	mergingCache = []string{"--deadline", "10s"}
	strongCache  = []string{"--deadline", "10s", "--standalone"}
)

var cacheSystems = []struct {
	title string
	down  int // nodes that are killed before the first replay
	system
}{
	{"Merging", 0, system{"shoal", 3, "everysec", startShoal, mergingCache}},
	{"One node down", 1, system{"shoal", 3, "everysec", startShoal, mergingCache}},
	{"Five nodes", 0, system{"shoal", 5, "everysec", startShoal, mergingCache}},
	{"Strong", 0, system{"shoal-strong", 3, "everysec", startStandalone, strongCache}},
	{"One node down", 1, system{"shoal-strong", 3, "everysec", startStandalone, strongCache}},
	{"Five nodes", 0, system{"shoal-strong", 5, "everysec", startStandalone, strongCache}},
}

// cacheCell is a workload under a policy.
type cacheCell struct {
	workload cacheWorkload
	policy   string
}

// cacheResult describes the measured part of a replay.
type cacheResult struct {
	hits  float64 // percent
	keys  float64 // the mean number
	limit int64
	peak  float64 // the most data of a node, as a fraction of the limit
}

// measureCache compares hit ratios. Valkey and shoal start with the same limit. They count bytes differently, so
// shoal's is then corrected until it holds as many keys as Valkey. Hit ratios are counts, so all systems run at once.
func measureCache(ctx context.Context, b *bench) (findings, error) {
	var cells []cacheCell
	for _, w := range cacheWorkloads {
		for _, policy := range cachePolicies {
			if b.selects(w.name + " " + policy) {
				cells = append(cells, cacheCell{w, policy})
			}
		}
	}
	valkey, results := make([]cacheResult, len(cells)), make([][]cacheResult, len(cacheSystems))
	var peers errgroup.Group
	for i, cell := range cells {
		peers.Go(func() (err error) {
			valkey[i], err = replayOnValkey(ctx, b.launcher, cell)
			return err
		})
	}
	if err := peers.Wait(); err != nil {
		return findings{}, fmt.Errorf("valkey: %w", err)
	}
	g, ctx := errgroup.WithContext(ctx)
	for i := range cacheSystems {
		g.Go(func() (err error) {
			results[i], err = replayOnShoal(ctx, b, i, cells, valkey)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return findings{}, err
	}
	return findings{tables: []table{cacheTable(cells, valkey, results)}, rounds: 1}, nil
}

func replayOnValkey(ctx context.Context, l *launcher, cell cacheCell) (cacheResult, error) {
	g, err := launch.NewGroup(l.dir)
	if err != nil {
		return cacheResult{}, err
	}
	defer g.Close()
	p, err := g.StartRedis(ctx, launch.Place{}, l.valkey)
	if err != nil {
		return cacheResult{}, err
	}
	c := newCache([]string{p.Addr})
	defer c.close()
	empty, err := infoNumber(ctx, c.clients[0][0], "used_memory")
	if err != nil {
		return cacheResult{}, err
	}
	return cell.replay(ctx, c, cacheLimit+int64(empty), 0)
}

// replayOnShoal replays all cells on one cluster.
func replayOnShoal(ctx context.Context, b *bench, system int, cells []cacheCell, valkey []cacheResult) (
	results []cacheResult, _ error,
) {
	s := cacheSystems[system]
	cluster, err := b.launcher.launch(ctx, s.system)
	if err != nil {
		return nil, err
	}
	defer cluster.stop()
	settle := exec.CommandContext(ctx, b.launcher.shoal, "ring", "status", "--wait", "--at", cluster.addrs[0])
	if out, err := settle.CombinedOutput(); err != nil { // all databases have their voters before a node is killed
		return nil, fmt.Errorf("%s does not settle: %w\n%s", s.name, err, out)
	}
	up := s.nodes - s.down
	for _, p := range cluster.Processes[up:] {
		p.Kill()
	}
	c := newCache(cluster.addrs[:up])
	defer c.close()
	for i, cell := range cells {
		label := fmt.Sprintf("%s, %d of %d nodes, %s, %s", s.name, up, s.nodes, cell.workload.name, cell.policy)
		if err := launch.Poll(ctx, func() error { return c.clients[0][0].FlushAll(ctx).Err() }); err != nil {
			return nil, fmt.Errorf("%s: %w", label, err)
		}
		r, err := cell.replay(ctx, c, cacheLimit, valkey[i].keys)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", label, err)
		}
		b.say("%s: %.1f%% hits with %.0f keys in %d bytes; Valkey: %.1f%% with %.0f keys",
			label, r.hits, r.keys, r.limit, valkey[i].hits, valkey[i].keys)
		results = append(results, r)
	}
	return results, nil
}

// replay warms up a cache and measures it. Unless wantedKeys is 0, it corrects the limit during the warm-up.
func (cell cacheCell) replay(ctx context.Context, c *cache, limit int64, wantedKeys float64) (cacheResult, error) {
	r, result := replay{cache: c, workload: cell.workload, rng: rand.New(rand.NewPCG(1, 2))}, cacheResult{}
	if err := c.configure(ctx, cell.policy, limit); err != nil {
		return result, err
	}
	for second := 1; second <= cacheWarmsUp+cacheMeasured; second++ {
		hits, err1 := r.second(ctx)
		keys, err2 := c.keys(ctx)
		data, err3 := c.fullest(ctx)
		if err := errors.Join(err1, err2, err3); err != nil {
			return result, err
		}
		switch {
		case second > cacheWarmsUp:
			result.hits += 100 * float64(hits) / (cacheRate * cacheMeasured)
			result.keys += float64(keys) / cacheMeasured
			result.limit, result.peak = c.limit, max(result.peak, data/float64(c.limit))
		case wantedKeys > 0 && second >= cacheFills && second%2 == 0:
			if err := c.configure(ctx, cell.policy, int64(data*wantedKeys/float64(keys))); err != nil {
				return result, err
			}
		}
	}
	return result, nil
}

// cacheTable has the hit ratios in percent, and for all of shoal's systems together the other figures.
func cacheTable(cells []cacheCell, valkey []cacheResult, results [][]cacheResult) table {
	head := []string{"Workload", "Policy", "Valkey"}
	for _, s := range cacheSystems {
		head = append(head, s.title)
	}
	t := table{append(head, "Keys, % of Valkey's", "Most data, % of the limit")}
	for i, cell := range cells {
		row := []string{cell.workload.name, "`" + cell.policy + "`", fmt.Sprintf("%.1f", valkey[i].hits)}
		var keys, peaks []float64
		for _, system := range results {
			row = append(row, fmt.Sprintf("%.1f", system[i].hits))
			keys, peaks = append(keys, 100*system[i].keys/valkey[i].keys), append(peaks, 100*system[i].peak)
		}
		t.add(append(row, fmt.Sprintf("%.0f to %.0f", spreadOf(keys).min, spreadOf(keys).max),
			fmt.Sprintf("%.0f", spreadOf(peaks).max))...)
	}
	return t
}
