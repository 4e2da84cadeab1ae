package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// exitRemoved is the exit status of a node that is no longer a member.
const exitRemoved = 4

// subcommand runs shoal against the first node, as an operator would.
func (f *fleet) subcommand(ctx context.Context, name string, args ...string) error {
	out, err := exec.CommandContext(ctx, f.shoal, append([]string{name, "--at", f.nodes[0].Addr}, args...)...).
		CombinedOutput()
	if err != nil {
		return fmt.Errorf("shoal %s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	f.say("shoal %s %s", name, strings.Join(args, " "))
	return nil
}

func (f *fleet) ringCommand(ctx context.Context, args ...string) error {
	return f.subcommand(ctx, "ring", args...)
}

func (f *fleet) awaitSettledRing(ctx context.Context) error {
	return f.ringCommand(ctx, "status", "--wait", "--timeout", movedWithin.String())
}

// underCheckedLoad runs a scenario while clients write and compete for locks, and then reads all writes back.
func (f *fleet) underCheckedLoad(ctx context.Context, clients []*redis.Client, scenario func() error) error {
	s := newShelf(f.some(5000), valueSize)
	if err := s.fill(ctx, clients, upTo(len(s.tried))); err != nil {
		return err
	}
	load, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	for _, kind := range lockKinds {
		all.Go(func() { f.compete(load, kind) })
	}
	all.Go(func() { f.say("%d SETs were acknowledged", s.disturb(load, clients)[acknowledged]) })
	err := scenario()
	stop()
	all.Wait()
	if err != nil {
		return err
	}
	for _, bad := range s.readAll(ctx, f.nodes[0]) {
		f.fault("%s", bad)
	}
	return ctx.Err()
}

// changeReplicas takes five nodes from N=3 to 5 and back, --cycles times, and hits a node during each change.
func changeReplicas(ctx context.Context, h *house) error {
	f, err := h.newFleet(ctx, 5)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	r := rand.New(rand.NewPCG(h.seed, 0))
	return f.underCheckedLoad(ctx, f.hasty, func() error {
		for turn := range 2 * h.turns {
			if err := f.awaitSettledRing(ctx); err != nil {
				return err
			}
			if err := f.ringCommand(ctx, "replicas", strconv.Itoa(5-2*(turn%2))); err != nil {
				return err
			}
			sleep.For(ctx, time.Duration(r.IntN(1500))*time.Millisecond)
			i := r.IntN(len(f.nodes))
			kind := nodeFaults[r.IntN(len(nodeFaults))]
			fault := kind.aim(f, i)
			f.say("%s of %s", kind.name, f.nodes[i].Name)
			if err := fault.begin(); err != nil {
				return err
			}
			sleep.For(ctx, h.hold)
			if err := fault.end(); err != nil {
				return err
			}
		}
		return f.awaitSettledRing(ctx)
	})
}

// forgetSilentNode removes a node whose packets are dropped. It still runs and has clients, and must end when it
// returns.
func forgetSilentNode(ctx context.Context, h *house) error {
	f, err := h.newFleet(ctx, 4)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	old, cut := f.nodes[3], f.isolationOf(3, true)
	return f.underCheckedLoad(ctx, f.hasty, func() error {
		if err := cut.begin(); err != nil {
			return err
		}
		sleep.For(ctx, h.hold)
		err := f.ringCommand(ctx, "forget", old.Name)
		if err == nil || !strings.Contains(err.Error(), "--switched-off") {
			return fmt.Errorf("without --switched-off, the outcome is: %w", err)
		}
		err = f.ringCommand(ctx, "forget", old.Name, "--switched-off", "--wait", "--timeout", movedWithin.String())
		if err != nil {
			return err
		}
		if err := cut.end(); err != nil {
			return err
		}
		select {
		case <-old.Exited:
		case <-time.After(time.Minute):
			return fmt.Errorf("%s goes on after its return", old.Name)
		}
		if status := old.Exit().Error(); !strings.HasSuffix(status, strconv.Itoa(exitRemoved)) {
			return fmt.Errorf("%s has ended with %s: %s", old.Name, status, old.ExitMessage())
		}
		return nil
	})
}
