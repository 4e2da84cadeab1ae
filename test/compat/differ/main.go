package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"shoal/test/launch"
	"shoal/test/resptest"
)

type options struct {
	commands, worlds, mismatches int
	seed, from                   uint64
	nodes                        int
	standalone                   bool
	shoal, redis                 string
	reference                    references // what redis turned out to be
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	switch {
	case len(os.Args) > 1 && os.Args[1] == "product":
		err = productCommand(ctx, os.Args[2:])
	case len(os.Args) > 1 && os.Args[1] == "import":
		err = importCommand(ctx, os.Args[2:])
	default:
		err = worldsCommand(ctx)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "differ:", err)
		os.Exit(1)
	}
}

func worldsCommand(ctx context.Context) error {
	var o options
	flag.IntVar(&o.commands, "commands", 1_000_000, "commands to send, half of them to one node, half to three")
	flag.IntVar(&o.nodes, "nodes", 0, "only a cluster of so many nodes")
	flag.BoolVar(&o.standalone, "standalone", false, "start shoal with --standalone, and mix keys of all slots")
	flag.Uint64Var(&o.seed, "seed", 1, "all that is random follows from this")
	flag.Uint64Var(&o.from, "from", 0, "the first world")
	flag.IntVar(&o.worlds, "worlds", 1<<30, "the most worlds")
	flag.IntVar(&o.mismatches, "mismatches", 1, "go on until so many were found")
	flag.StringVar(&o.shoal, "shoal", "", "a built shoal (default: build ./cmd/shoal)")
	flag.StringVar(&o.redis, "redis", "redis-server", "the reference: a redis-server or valkey-server program")
	flag.Parse()
	return run(ctx, o)
}

func run(ctx context.Context, o options) (err error) {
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
	redis, err := group.StartRedis(ctx, launch.Place{}, o.redis)
	if err != nil {
		return err
	}
	if o.reference, err = identify(ctx, redis.Addr); err != nil {
		return err
	}
	sizes := []int{1, 3}
	if o.nodes > 0 {
		sizes = []int{o.nodes}
	}
	found := 0
	for _, nodes := range sizes {
		n, err := o.against(ctx, dir, redis.Addr, nodes, o.commands/len(sizes))
		if err != nil {
			return err
		}
		found += n
	}
	for _, d := range differences {
		if d.references&o.reference != 0 {
			fmt.Printf("%8d  %s\n", d.seen.Load(), d.why)
		}
	}
	if found > 0 {
		return fmt.Errorf("%d replies differ", found)
	}
	return nil
}

// against compares redis-server with a cluster of so many nodes, and returns how many replies differ.
func (o options) against(ctx context.Context, dir, redisAddr string, nodes, commands int) (found int, err error) {
	group, err := launch.NewGroup(dir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, group.Stop()) }()
	shoal, err := group.StartDev(ctx, o.shoal, nodes, o.standalone)
	if err != nil {
		return 0, err
	}
	matches, err := o.connect(ctx, redisAddr, shoal.Port(), nodes)
	if err != nil {
		return 0, err
	}
	from, sent, said := time.Now(), 0, 0
	n := o.from
	for ; sent < commands && n < o.from+uint64(o.worlds) && found < o.mismatches && ctx.Err() == nil; n++ {
		m := matches[n%2]
		before := m.commands
		world := newWorld(o.reference, o.seed, n, nodes, o.standalone)
		if err := m.choose(databaseOf(n)); err != nil {
			return found, err
		}
		bad, played, err := m.play(world)
		sent += m.commands - before
		title := fmt.Sprintf("--nodes %d --seed %d --from %d --worlds 1, RESP%d", nodes, o.seed, n, 2+n%2)
		if err != nil {
			return found, fmt.Errorf("%s: %w", title, err)
		}
		if bad != nil {
			found++
			if world, bad, err = m.shrink(world[:played], bad); err != nil {
				return found, fmt.Errorf("%s: %w", title, err)
			}
			report(title, world, bad)
		}
		if sent/100_000 > said {
			said = sent / 100_000
			fmt.Printf("%d nodes: %d commands after %.0f s\n", nodes, sent, time.Since(from).Seconds())
		}
	}
	fmt.Printf("%d nodes: %d commands in %d worlds, %.0f s\n", nodes, sent, n-o.from, time.Since(from).Seconds())
	return found, ctx.Err()
}

// connect makes the match in RESP2 and that in RESP3.
func (o options) connect(ctx context.Context, redisAddr string, firstPort, nodes int) (matches [2]*match, err error) {
	for i := range matches {
		m := &match{reference: o.reference}
		if m.redis, err = resptest.Dial(ctx, redisAddr, 2+i); err != nil {
			return matches, err
		}
		for node := range nodes {
			c, err := resptest.Dial(ctx, launch.Address(firstPort+node), 2+i)
			if err != nil {
				return matches, err
			}
			m.shoal = append(m.shoal, c)
		}
		matches[i] = m
	}
	return matches, nil
}

func report(title string, world []pipeline, bad *mismatch) {
	fmt.Printf("\n%s:\n", title)
	for _, p := range world {
		fmt.Println(p)
	}
	fmt.Printf("  %s\n  redis-server: %.1000s\n  shoal:        %.1000s\n", bad.call, bad.theirs, bad.ours)
}
