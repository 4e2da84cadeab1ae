package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/tool/verify"
)

// maxVerifyDuration bounds the record of operations, which is kept in memory.
const maxVerifyDuration = time.Hour

// sentinelVerifyDuration is longer than the usual default, because Sentinels take a while to demote a former master.
const sentinelVerifyDuration = 3 * time.Minute

func verifyCommand() *cobra.Command {
	o := verify.Options{Threads: []int{1}}
	c := checked(&cobra.Command{
		Use: "verify", Short: "Check the guarantees on a temporary cluster, under faults",
		Long: "Start a temporary cluster of six processes on free loopback ports. Clients write keys, increment " +
			"counters, take locks and work on queues while the network is partitioned, nodes are killed and a disk " +
			"is lost. Then every operation is checked against the guarantees. It needs Linux, but no privileges.\n\n" +
			"With --sentinel there are three standalone nodes, and the clients find the master through Sentinel. " +
			"--against then runs a Redis master, two replicas and three Sentinels through the same faults.\n\n" +
			"With --sites the nodes are in two sites 80 ms apart. The link is cut, and each site is killed and " +
			"restarted. After the duration, one site is lost for good.\n\n" +
			"The exit status is 1 after a violation, and the logs are then kept. It is also 1 if there were too few " +
			"faults or acknowledged operations to prove anything. What Redis loses does not change it.",
		Example: "  shoal verify\n  shoal verify --standalone\n  shoal verify --against redis-server\n" +
			"  shoal verify --sentinel --against redis-server\n  shoal verify --sites",
	}, 0, 0, "")
	c.Flags().DurationVar(&o.Duration, "duration", time.Minute,
		"how long the clients run; a fault of each kind takes about 30s (with --sentinel: about 1m, and default 3m)")
	c.Flags().Uint64Var(&o.Seed, "seed", 0, "`number` that chooses the faults (default: a random one)")
	c.Flags().StringVar(&o.Redis, "against", "",
		"also run the unique writes through the same network partitions on a Redis Cluster of this `program`")
	c.Flags().BoolVar(&o.Standalone, "standalone", false,
		"check a cluster of strong databases: aim the faults at the leader, and permit no repeated number or job")
	c.Flags().BoolVar(&o.Sentinel, "sentinel", false,
		"like --standalone, with three nodes and Sentinel clients; --against then uses Redis with three Sentinels")
	c.Flags().BoolVar(&o.Sites, "sites", false,
		"check two sites of three nodes: cut the link between them, kill each, and lose one")
	c.Flags().Var(threadListFlag{&o.Threads}, "threads", threadListUsage)
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		if err := fromEnvironment(c.Flags()); err != nil {
			return wrong(err)
		}
		if o.Sites && (o.Standalone || o.Sentinel || c.Flags().Changed("against")) {
			return wrong(errors.New("--sites cannot be combined with --standalone, --sentinel or --against"))
		}
		if o.Sentinel && !c.Flags().Changed("duration") {
			o.Duration = sentinelVerifyDuration
		}
		if o.Duration <= 0 || o.Duration > maxVerifyDuration {
			return wrong(fmt.Errorf("--duration %v: want more than 0s and at most 1h", o.Duration))
		}
		if c.Flags().Changed("against") {
			if o.Redis, err = exec.LookPath(o.Redis); err != nil {
				return wrong(fmt.Errorf("--against needs the name or path of a redis-server, 7.0 or later: %w", err))
			}
		}
		if !c.Flags().Changed("seed") {
			o.Seed = rand.Uint64N(1_000_000)
		}
		if o.Shoal, err = os.Executable(); err != nil {
			return err
		}
		o.Env = withoutNodeSettings(os.Environ())
		ctx := c.Context()
		if !signal.Ignored(syscall.SIGHUP) { // a closed terminal cleans up too, except under nohup
			var stop func()
			ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
			defer stop()
		}
		return verify.Run(ctx, o, c.OutOrStdout())
	}
	return c
}

// withoutNodeSettings removes the variables that are meant for a real node, which could change the temporary nodes'
// settings or connect them to something else. The result is never nil, which would mean the whole environment.
func withoutNodeSettings(env []string) []string {
	return slices.DeleteFunc(append([]string{}, env...), func(v string) bool {
		return strings.HasPrefix(v, envPrefix) || strings.HasPrefix(v, "NOTIFY_SOCKET=")
	})
}
