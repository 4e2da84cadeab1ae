package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

// rollout restarts three nodes in turn with empty data directories, each as soon as the one before it answers /readyz,
// as Kubernetes does without volumes. No key may be lost, including those that clients write meanwhile.
func rollout(ctx context.Context, h *house) error {
	var nodes []*node
	var clients []*redis.Client
	for i := range 3 {
		nodes = append(nodes, h.node(i, names[i]))
		clients = append(clients, nodes[i].client)
	}
	if err := cluster(ctx, nodes...); err != nil {
		return err
	}
	s := newShelf(h.some(200_000), valueSize)
	if err := s.fill(ctx, clients, upTo(len(s.tried))); err != nil {
		return err
	}
	load, stop := context.WithCancel(ctx)
	defer stop()
	written := make(chan score, 1)
	go func() { written <- s.disturb(load, clients) }()
	for _, n := range nodes {
		from := time.Now()
		if err := h.restartEmpty(n); err != nil {
			return err
		}
		for !n.ready(ctx) {
			if ctx.Err() != nil || !n.Running() || time.Since(from) > 5*backWithin {
				return fmt.Errorf("%s is not ready after %v", n.Name, time.Since(from))
			}
			sleep.For(ctx, 10*time.Millisecond)
		}
		h.say("%s is ready again after %.1f s", n.Name, time.Since(from).Seconds())
	}
	stop()
	h.say("%d SETs were acknowledged during the rollout", (<-written)[acknowledged])
	bad := s.readAll(ctx, nodes[0])
	for _, b := range bad {
		h.fault("after the rollout: %s", b)
	}
	if len(bad) == 0 {
		h.say("pass: all %d keys are right", len(s.tried))
	}
	return ctx.Err()
}

// restartEmpty stops a node with SIGTERM, deletes its data directory and starts it again.
func (h *house) restartEmpty(n *node) error {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-n.Exited:
	case <-time.After(endsWithin):
		return fmt.Errorf("%s does not end %v after SIGTERM", n.Name, endsWithin)
	}
	if err := os.RemoveAll(filepath.Join(h.home(n.Name), n.Name)); err != nil {
		return err
	}
	return n.Start()
}

// ready reports whether /readyz answers 200.
func (n *node) ready(ctx context.Context) bool {
	ctx, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+"/readyz", nil)
	if err != nil {
		return false
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	_ = res.Body.Close()
	return res.StatusCode == http.StatusOK
}
