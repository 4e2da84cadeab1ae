package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"shoal/test/launch"
	"shoal/test/resptest"
)

// importOptions describes live imports under random commands.
type importOptions struct {
	runs, worlds        int
	seed                uint64
	cluster, standalone bool
	shoal, redis        string
}

func importCommand(ctx context.Context, args []string) (err error) {
	var o importOptions
	f := flag.NewFlagSet("import", flag.ExitOnError)
	f.IntVar(&o.runs, "runs", 20, "imports")
	f.IntVar(&o.worlds, "worlds", 12, "worlds that are played before each cut-over; more follow during it")
	f.Uint64Var(&o.seed, "seed", 1, "that of the first run")
	f.BoolVar(&o.cluster, "cluster", false, "import from a Redis Cluster of two shards")
	f.BoolVar(&o.standalone, "standalone", false, "import into strong databases")
	f.StringVar(&o.shoal, "shoal", "", "a built shoal (default: build ./cmd/shoal)")
	f.StringVar(&o.redis, "redis", "redis-server", "the source: a redis-server or valkey-server program")
	if err := f.Parse(args); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "shoal-differ-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if o.shoal == "" {
		if o.shoal, err = launch.Build(ctx, dir); err != nil {
			return err
		}
	}
	group := &launch.Group{Dir: dir}
	defer func() { err = errors.Join(err, group.Stop()) }()
	sources, err := o.startSources(ctx, group)
	if err != nil {
		return err
	}
	target, err := group.StartDev(ctx, o.shoal, 3, o.standalone)
	if err != nil {
		return err
	}
	for seed := o.seed; seed < o.seed+uint64(o.runs); seed++ {
		run := importRun{o, seed, sources, target, filepath.Join(dir, fmt.Sprint("state-", seed))}
		if err := run.play(ctx, dir); err != nil {
			return fmt.Errorf("--seed %d --runs 1: %w", seed, err)
		}
	}
	fmt.Printf("%d of %[1]d imports have reached a clean cut-over\n", o.runs)
	return nil
}

func (o importOptions) startSources(ctx context.Context, group *launch.Group) (shards []*launch.Process, _ error) {
	prompt := []string{"--repl-diskless-sync-delay", "0"}
	if !o.cluster {
		server, err := group.StartRedis(ctx, launch.Place{}, o.redis, prompt...)
		return []*launch.Process{server}, err
	}
	for i, slots := range [][2]string{{"0", "8191"}, {"8192", "16383"}} {
		bus, err := group.Ports(1)
		if err != nil {
			return nil, err
		}
		args := append([]string{"--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(bus)}, prompt...)
		server, err := group.StartRedis(ctx, launch.Place{}, o.redis, args...)
		if err != nil {
			return nil, err
		}
		if _, err := server.Ask(ctx, "CLUSTER", "ADDSLOTSRANGE", slots[0], slots[1]); err != nil {
			return nil, err
		}
		if i > 0 {
			meet := []string{"CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(server.Port()), strconv.Itoa(bus)}
			if _, err := shards[0].Ask(ctx, meet...); err != nil {
				return nil, err
			}
		}
		shards = append(shards, server)
	}
	for _, server := range shards {
		if err := server.AwaitReply(ctx, "cluster_state:ok", "CLUSTER", "INFO"); err != nil {
			return nil, err
		}
	}
	return shards, nil
}

// snapshotWorlds is the number of worlds that are played before the importer starts.
const snapshotWorlds = 2

// importRun is one import.
type importRun struct {
	importOptions
	number  uint64
	sources []*launch.Process
	target  *launch.Process
	state   string
}

func (r importRun) play(ctx context.Context, dir string) error {
	for _, server := range r.sources {
		if _, err := server.Ask(ctx, "CONFIG", "SET", "min-replicas-to-write", "0"); err != nil {
			return err
		}
	}
	for _, server := range append([]*launch.Process{r.target}, r.sources...) {
		if _, err := server.Ask(ctx, "FLUSHALL"); err != nil {
			return err
		}
	}
	reference, err := identify(ctx, r.sources[0].Addr)
	if errors.Is(err, errOldReference) { // it refuses the newer commands
		reference, err = redis74, nil
	}
	if err != nil {
		return err
	}
	world := uint64(0)
	playWhile := func(going func() bool) error {
		for ; going(); world++ {
			if err := r.send(ctx, reference, world); err != nil {
				return err
			}
		}
		return nil
	}
	if err := playWhile(func() bool { return world < snapshotWorlds }); err != nil {
		return err
	}
	url := "redis://" + r.sources[0].Addr
	group, err := launch.NewGroup(dir)
	if err != nil {
		return err
	}
	defer group.Close()
	importer := group.Add("import", r.shoal, "import", url, "--at", r.target.Addr, "--state", r.state)
	if err := importer.Start(); err != nil {
		return err
	}
	err = importer.Await(ctx, "loads the snapshots", func() error {
		if strings.Count(importer.Output(), "Loaded the snapshot") < len(r.sources) {
			return errors.New("it has not said so")
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := playWhile(func() bool { return world < uint64(r.worlds) }); err != nil {
		return err
	}
	finished := make(chan error, 1)
	go func() { finished <- r.tool(ctx, "import", "--finish", "--freeze", "--state", r.state) }()
	err = playWhile(func() bool {
		time.Sleep(100 * time.Millisecond) // leaves the importer time to catch up
		return len(finished) == 0
	})
	if err := errors.Join(err, <-finished); err != nil {
		return fmt.Errorf("%w\n%s", err, importer.Output())
	}
	for line := range strings.Lines(importer.Output()) {
		if strings.HasPrefix(line, "  key ") || strings.Contains(line, "cannot apply") {
			fmt.Printf("seed %d: %s\n", r.number, strings.TrimSpace(line))
		}
	}
	return r.tool(ctx, "compare", url, "--at", r.target.Addr)
}

// tool runs a subcommand of shoal.
func (r importRun) tool(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, r.shoal, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("shoal %s: %w\n%s", args[0], err, out)
	}
	return nil
}

// send gives the commands of a world to every shard, which refuses those of another. The replies do not matter.
func (r importRun) send(ctx context.Context, reference references, world uint64) error {
	commands := [][]string{{"select", strconv.Itoa(databaseOf(world))}}
	for _, p := range newWorld(reference, r.number, world, 1, !r.cluster) {
		for _, c := range p.commands() {
			if r.isImported(c.args, world) {
				commands = append(commands, c.args)
			}
		}
	}
	for _, server := range r.sources {
		c, err := resptest.Connect(ctx, server.Addr)
		if err != nil {
			return err
		}
		_, err = c.Do(commands)
		c.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// isImported reports whether the manual promises that all effects of a command in that world reach the target.
func (r importRun) isImported(args []string, world uint64) bool {
	switch {
	case world < snapshotWorlds:
		return true
	case world < uint64(r.worlds):
		return !readsPendingEntries(args)
	}
	return !slices.ContainsFunc(args, mayChangeSilently)
}

// readsPendingEntries recognizes an XREADGROUP with an ID other than ">". Redis does not replicate the delivery counts
// that it raises, and a cut-over does not compare them.
func readsPendingEntries(args []string) bool {
	streams := slices.IndexFunc(args, func(word string) bool { return strings.EqualFold(word, "streams") })
	if streams < 0 || !strings.EqualFold(args[0], "xreadgroup") {
		return false
	}
	keysAndIDs := args[streams+1:]
	return slices.ContainsFunc(keysAndIDs[len(keysAndIDs)/2:], func(id string) bool { return id != ">" })
}

// mayChangeSilently recognizes the commands of which Redis does not replicate every effect: it omits a new consumer
// that receives nothing, and the zero bytes that a BITFIELD adds before it fails. Only the first comparison of a
// cut-over finds those, so these commands are not sent after it.
func mayChangeSilently(word string) bool {
	return slices.Contains([]string{"xreadgroup", "xclaim", "xautoclaim", "fail"}, strings.ToLower(word))
}
