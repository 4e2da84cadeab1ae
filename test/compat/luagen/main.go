package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"shoal/test/launch"
	"shoal/test/resptest"
)

type options struct {
	from, programs uint64
	shrink         int
	shoal          string
	print          bool
}

func main() {
	var o options
	flag.Uint64Var(&o.from, "from", 0, "the first seed")
	flag.Uint64Var(&o.programs, "programs", 100_000, "how many programs to compare")
	flag.IntVar(&o.shrink, "shrink", 20, "how many differences to shrink; later ones are printed with their seed only")
	flag.StringVar(&o.shoal, "shoal", "", "a shoal binary (default: build ./cmd/shoal)")
	flag.BoolVar(&o.print, "print", false, "print the program of the first seed, and run nothing")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "luagen:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, out io.Writer) (err error) {
	g, err := loadGrammar()
	if err != nil {
		return err
	}
	if o.print {
		_, err := fmt.Fprintln(out, g.generate(o.from, nil).script())
		return err
	}
	dir, err := os.MkdirTemp("", "shoal-luagen-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if o.shoal == "" {
		if o.shoal, err = launch.Build(ctx, dir); err != nil {
			return err
		}
	}
	if err := os.Setenv("LC_ALL", "C"); err != nil { // Redis compares Lua strings by the locale that it inherits
		return err
	}
	group := &launch.Group{Dir: dir}
	defer func() { err = errors.Join(err, group.Stop()) }()
	redis, err := group.StartRedis(ctx, launch.Place{}, "redis-server")
	if err != nil {
		return err
	}
	shoal, err := group.StartDev(ctx, o.shoal, 1, false)
	if err != nil {
		return err
	}
	var c comparer
	if c.redis, err = resptest.Dial(ctx, redis.Addr, 2); err != nil {
		return err
	}
	defer c.redis.Close()
	if c.shoal, err = resptest.Dial(ctx, shoal.Addr, 2); err != nil {
		return err
	}
	defer c.shoal.Close()
	return o.compare(ctx, g, &c, out)
}

// compare runs the programs and reports the differences to out.
func (o options) compare(ctx context.Context, g grammar, c *comparer, out io.Writer) error {
	different, failed, traced := 0, 0, 0
	for seed := o.from; seed < o.from+o.programs; seed++ {
		program := g.generate(seed, nil)
		result, err := c.run(program)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
		if result.invalid() {
			return fmt.Errorf("seed %d: the grammar produced an invalid program: %s", seed, result.redis)
		}
		if result.redis.Failed() {
			failed++
		}
		traced += len(result.redis.Items)
		if !result.differs() {
			continue
		}
		different++
		if different > o.shrink {
			fmt.Fprintf(out, "seed %d differs:\n%s\n", seed, result)
			continue
		}
		if result, err = c.shrink(g, program, result); err != nil {
			return fmt.Errorf("shrinking seed %d: %w", seed, err)
		}
		text := strings.Join(slices.DeleteFunc(strings.Split(program.String(), "\n"), isBlank), "\n")
		fmt.Fprintf(out, "seed %d differs; after prelude.lua, without blank lines:\n%s\n%s\n\n", seed, text, result)
	}
	fmt.Fprintf(out, "%d programs, %d trace entries, %d ended in an error on Redis\n", o.programs, traced, failed)
	if different > 0 {
		return fmt.Errorf("%d of %d programs differ", different, o.programs)
	}
	return nil
}

func isBlank(line string) bool { return strings.TrimSpace(line) == "" }
