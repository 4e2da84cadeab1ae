//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// stockCommand is a command line for redis-benchmark, which replaces __rand_int__ with one of 100,000 numbers.
type stockCommand struct {
	name string
	line string
}

var limiterScript = redis.NewScript(
	"local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end return n")

var stockValue = strings.Repeat("v", 32)

// GET follows SET, so that it finds its keys.
var stockCommands = []stockCommand{
	{"SET", "SET key:__rand_int__ " + stockValue},
	{"GET", "GET key:__rand_int__"},
	{"HSET", "HSET hash field:__rand_int__ " + stockValue},
	{"XADD with MAXLEN ~", "XADD stream MAXLEN ~ 10000 * job " + stockValue},
	{"Rate-limiter script", "EVALSHA " + limiterScript.Hash() + " 1 limit:__rand_int__"},
}

// measureCommands compares the CPU time of common commands, sent by redis-benchmark. Both systems keep running and
// take turns.
func measureCommands(ctx context.Context, b *bench) (findings, error) {
	var both []*target
	for _, s := range []system{threeNodes, valkeyPeer} {
		t, err := newTarget(ctx, b, s)
		if err != nil {
			return findings{}, err
		}
		defer t.stop()
		if err := limiterScript.Load(ctx, t.client).Err(); err != nil {
			return findings{}, err
		}
		both = append(both, t)
	}
	result := table{{"Command", "Pipeline", "shoal CPU µs/op", "Valkey CPU µs/op", "Times Valkey"}}
	for _, c := range stockCommands {
		for _, pipeline := range []int{1, 16} {
			if !b.selects(c.name) {
				continue
			}
			fmt.Fprintf(b.progress, "%s, pipeline %d\n", c.name, pipeline)
			var cpu [2][]float64
			var times []float64
			for round := range b.rounds {
				for k, t := range both {
					used, err := t.cost(ctx, func() (int, error) { return t.stockLoad(ctx, c.line, pipeline) })
					if err != nil {
						return findings{}, fmt.Errorf("%s on %s: %w", c.name, t.system.name, err)
					}
					cpu[k] = append(cpu[k], used.cpu)
				}
				times = append(times, cpu[0][round]/cpu[1][round])
			}
			result.add(c.name, strconv.Itoa(pipeline), significant(spreadOf(cpu[0]).median),
				significant(spreadOf(cpu[1]).median), spreadOf(times).format(1))
		}
	}
	return findings{table: result}, nil
}

// stockLoad runs redis-benchmark with 50 clients, which fails at the first error reply, and returns the number of
// commands.
func (t *target) stockLoad(ctx context.Context, line string, pipeline int) (int, error) {
	n := t.bench.limit
	if n == 0 {
		n = int(t.bench.seconds.Seconds()*stockRate/2) * min(pipeline, 4)
	}
	host, port, err := net.SplitHostPort(t.addrs[0])
	if err != nil {
		return 0, err
	}
	args := []string{"-h", host, "-p", port, "--csv", "-n", strconv.Itoa(n), "-r", "100000",
		"-P", strconv.Itoa(pipeline)}
	out, err := exec.CommandContext(ctx, "redis-benchmark", append(args, strings.Fields(line)...)...).CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("redis-benchmark: %w: %s", err, out)
	}
	return n, nil
}
