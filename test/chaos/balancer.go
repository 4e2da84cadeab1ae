package main

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// balancer passes each connection to the next node that accepts it. It has no health checks, so clients also reach
// nodes that are paused or cut off.
type balancer struct {
	listener net.Listener
	targets  []string
	stop     context.CancelFunc
	running  sync.WaitGroup
	open     atomic.Int64 // connections
}

func newBalancer(ctx context.Context, addr string, targets []string) (*balancer, error) {
	listener, err := net.Listen("tcp4", addr)
	if err != nil {
		return nil, err
	}
	b := &balancer{listener: listener, targets: targets}
	ctx, b.stop = context.WithCancel(ctx)
	b.running.Go(func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			b.running.Go(func() { b.serve(ctx, client, turn) })
		}
	})
	return b, nil
}

func (b *balancer) serve(ctx context.Context, client net.Conn, turn int) {
	defer client.Close()
	for i := range b.targets {
		server, err := net.DialTimeout("tcp4", b.targets[(turn+i)%len(b.targets)], time.Second)
		if err != nil {
			continue
		}
		b.open.Add(1)
		defer b.open.Add(-1)
		ctx, end := context.WithCancel(ctx)
		relay := func(to, from net.Conn) {
			_, _ = io.Copy(to, from) // either side sees a failure as a closed connection
			end()
		}
		b.running.Go(func() { relay(server, client) })
		b.running.Go(func() { relay(client, server) })
		<-ctx.Done()
		_ = server.Close()
		return
	}
}

func (b *balancer) close() {
	_ = b.listener.Close()
	b.stop()
	b.running.Wait()
}
