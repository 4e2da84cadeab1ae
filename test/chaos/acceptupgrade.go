package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"shoal/internal/sleep"
)

// upgrade follows docs/operations.md under load: each of three nodes is stopped, started with the new program, and
// waited for. Clients go on asking all three, and try once more at the next.
func upgrade(ctx context.Context, h *house) error {
	var nodes []*node
	for i := range 3 {
		nodes = append(nodes, h.node(i, names[i], "--strict"))
		nodes[i].Program = cmp.Or(h.older, h.shoal)
	}
	if err := cluster(ctx, nodes...); err != nil {
		return err
	}
	load := newPlot(h.some(lifeKeys), nodes...)
	defer load.stop()
	if err := load.run(ctx, lifeClients, h.pause); err != nil {
		return err
	}
	for _, n := range nodes {
		sleep.For(ctx, noticeAfter)
		if err := n.Signal(syscall.SIGTERM); err != nil {
			return err
		}
		select {
		case <-n.Exited:
		case <-time.After(endsWithin):
			return fmt.Errorf("%s does not end %v after SIGTERM", n.Name, endsWithin)
		}
		n.Program = h.shoal
		if err := errors.Join(n.Err, n.Start()); err != nil {
			return err
		}
		for ctx.Err() == nil && n.Running() && n.client.Ping(ctx).Err() != nil {
			sleep.For(ctx, lookEvery)
		}
		if err := h.operate(ctx, n, nil, "status", "--wait"); err != nil {
			return err
		}
		h.say("%s runs the new program; the slowest operation took %v", n.Name, load.slowest())
	}
	load.judge(ctx, h, nodes...)
	h.measured("failed with clients that try twice", float64(load.counts().late), 0, "operations")
	return ctx.Err()
}
