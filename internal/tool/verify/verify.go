package verify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"shoal/internal/sleep"
)

// convergeWithin is how long the nodes may take, once they report that they have recovered, to return every write.
const convergeWithin = 15 * time.Second

// Options configures a run.
type Options struct {
	Shoal    string   // the program that runs the nodes
	Redis    string   // the redis-server to compare with; empty for none
	Env      []string // the environment of the nodes
	Duration time.Duration
	Seed     uint64
	Threads  []int // which the nodes take in turn; none: the default

	// Standalone makes the databases strong. The faults are then aimed at the leader, and no anomaly is permitted.
	Standalone bool
	// Sentinel runs three standalone nodes, whose clients find the master through Sentinel. Redis then has three
	// Sentinels instead of a cluster, and gets all the faults.
	Sentinel bool
	// Sites puts the nodes in two sites, and aims the faults at whole sites. It excludes the other modes and Redis.
	Sites bool
}

func (o Options) shoalNodes() int {
	if o.Sentinel {
		return machineCount
	}
	return nodeCount
}

// Run prints its progress and a report. It returns nil only if the run was long enough to mean something and shoal
// kept every guarantee; what Redis loses is reported but is no error. After a failure the logs and data directories
// are kept, and the error says where. Cancelling ctx stops the nodes and removes them.
func Run(ctx context.Context, o Options, out io.Writer) error {
	if runtime.GOOS != "linux" {
		return errors.New("verify needs Linux to tell the nodes' connections apart: run it in a container")
	}
	logging.Disable() // the clients' errors are expected, and counted
	dir, err := os.MkdirTemp("", "shoal-verify-")
	if err != nil {
		return err
	}
	o.Standalone = o.Standalone || o.Sentinel
	r := &run{Options: o, out: out, began: time.Now()}
	err = r.execute(ctx, dir)
	switch {
	case ctx.Err() != nil:
		err = errors.New("interrupted: the nodes are stopped, and nothing was verified")
	case err != nil && !errors.Is(err, errInconclusive):
		return fmt.Errorf("%w; the logs and data directories are in %s", err, dir)
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// run is one execution of the command.
type run struct {
	Options
	out   io.Writer
	began time.Time
	shoal *shoalCluster
	redis *redisCluster // nil without Options.Redis, and with Options.Sentinel
}

func (r *run) say(format string, args ...any) {
	fmt.Fprintf(r.out, "%4.0fs  %s\n", time.Since(r.began).Seconds(), fmt.Sprintf(format, args...))
}

func (r *run) execute(ctx context.Context, dir string) error {
	ports, err := reservePorts()
	if err != nil {
		return err
	}
	defer ports.release()
	settings := "default settings"
	if r.Standalone {
		settings = "--standalone"
	}
	if r.Sites {
		settings = fmt.Sprintf("the sites %s and %s, %v apart", homeSite, awaySite, siteRoundTrip)
	}
	r.say("starting %d shoal nodes on 127.0.0.1 with %s (seed %d)", r.shoalNodes(), settings, r.Seed)
	if r.shoal, err = newShoalCluster(r.Options, filepath.Join(dir, "shoal"), ports); err != nil {
		return err
	}
	defer r.shoal.close()
	if err := r.shoal.form(ctx); err != nil {
		return err
	}
	if r.Redis != "" && !r.Sentinel {
		r.say("starting a Redis Cluster of %d nodes", nodeCount)
		if r.redis, err = newRedisCluster(r.Redis, filepath.Join(dir, "redis"), r.Env, ports); err != nil {
			return err
		}
		defer r.redis.close()
		if err := r.redis.form(ctx); err != nil {
			return err
		}
	}
	var report *report
	switch {
	case r.Sentinel:
		report, err = r.testSentinel(ctx, dir, ports)
	case r.Sites:
		report, err = r.testSites(ctx)
	default:
		report, err = r.test(ctx)
	}
	if err != nil {
		return err
	}
	report.print(r.out)
	return report.err()
}

// test runs the clients through the faults, and checks what they recorded.
func (r *run) test(ctx context.Context) (*report, error) {
	workloads := []workload{&writes{}, &counters{}, &locks{}, &queues{}}
	redisWrites := &writes{}
	r.say("clients at every node write keys, increment counters, take locks and work on queues for %v", r.Duration)
	load := newLoad(ctx, r.Seed, nodeCount)
	for _, w := range workloads {
		load.start(w, r.shoal.send)
	}
	if r.redis != nil {
		load.start(redisWrites, r.redis.send)
	}
	faults, err := r.injectFaults(ctx)
	load.stop()
	if err != nil {
		return nil, err
	}

	r.say("reading everything back through each node")
	report := &report{faults: faults, strong: r.Standalone}
	if report.shoal, err = r.checkShoal(ctx, workloads); err != nil {
		return nil, err
	}
	if r.redis != nil {
		result, err := redisWrites.check(ctx, r.redis.reader)
		if err != nil {
			return nil, fmt.Errorf("reading from the Redis Cluster: %w", err)
		}
		report.redis = &comparison{server: r.redis.version(ctx), result: result}
	}
	report.crashes = r.shoal.crashes()
	return report, nil
}

// checkShoal checks each workload through every node, once the cluster has recovered.
func (r *run) checkShoal(ctx context.Context, workloads []workload) ([]result, error) {
	if err := r.shoal.recover(ctx); err != nil {
		return nil, err
	}
	return r.checkThrough(ctx, 1<<len(r.shoal.nodes)-1, workloads)
}

// checkThrough checks each workload through some nodes. Replicas of a merging database may still be converging, so
// there a violation counts only if it remains after convergeWithin.
func (r *run) checkThrough(ctx context.Context, nodes nodeSet, workloads []workload) ([]result, error) {
	deadline := time.Now().Add(convergeWithin)
	var results []result
	for _, w := range workloads {
		result, err := r.shoal.checkEach(ctx, nodes, w)
		for (err != nil || result.violations.count > 0 && !r.Standalone) && time.Now().Before(deadline) &&
			sleep.For(ctx, time.Second) {
			result, err = r.shoal.checkEach(ctx, nodes, w)
		}
		if err != nil {
			return nil, err
		}
		if r.Standalone {
			result.forbidAnomalies()
		}
		results = append(results, result)
	}
	return results, ctx.Err()
}
