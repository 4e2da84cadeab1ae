package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"shoal/internal/sleep"
	"shoal/test/launch"
)

// Faults that consist of more than one restart, or of a restart elsewhere.

const answersWithin = time.Minute

// storm kills and starts a node in quick succession: it dies while it starts, while it catches up, and while it serves.
func (d *driver) storm(ctx context.Context, i, times int, r *rand.Rand) error {
	for range times {
		d.kill(i)
		sleep.For(ctx, time.Duration(r.IntN(200))*time.Millisecond)
		if err := d.start(i); err != nil {
			return err
		}
		sleep.For(ctx, time.Duration(r.IntN(1500))*time.Millisecond)
	}
	return nil
}

// roll restarts every node, beginning with one, the next as soon as the one before answers. Nodes that another fault
// has are left out.
func (d *driver) roll(ctx context.Context, first int, gently bool) error {
	for k := range d.nodes {
		i := (first + k) % len(d.nodes)
		if ctx.Err() != nil || !d.takeThis(i) {
			continue
		}
		err := d.restart(ctx, i, gently)
		d.give(i)
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *driver) restart(ctx context.Context, i int, gently bool) error {
	if gently {
		if err := d.end(i); err != nil {
			return err
		}
	} else {
		d.kill(i)
	}
	if err := d.start(i); err != nil {
		return err
	}
	_, err := d.until(ctx, answersWithin, func() string {
		if d.nodes[i].client.Ping(ctx).Err() != nil {
			return d.nodes[i].Name + " does not answer after a restart"
		}
		return ""
	})
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// takeThis reserves a node if no fault has it.
func (d *driver) takeThis(i int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.busy[i] {
		return false
	}
	d.busy[i] = true
	return true
}

// moveOne gives a node another address while it is down, as machines get one. Its command line is the old one but for
// that, and nobody else is told: who remembers whom must do.
func (d *driver) moveOne(ctx context.Context, i int, down time.Duration) error {
	d.kill(i)
	addr, err := d.net.Fronts[i].Move()
	if err != nil {
		return err
	}
	n := d.nodes[i]
	n.Args = slices.Clone(n.Args)
	n.Args[announced(n.Args)] = addr
	d.say("%s comes back at another address", n.Name)
	sleep.For(ctx, down)
	return d.start(i)
}

func announced(args []string) int { return slices.Index(args, "--announce-peer") + 1 }

// invite tells a node that remembers nobody where the others are by now.
func (f *fleet) invite(i int) {
	var fronts []string
	for _, front := range f.net.Fronts {
		fronts = append(fronts, front.Address())
	}
	n := f.nodes[i]
	n.Args = append(slices.Clone(n.Args[:announced(n.Args)+1]), launch.Bootstrapping(fronts)...)
}
