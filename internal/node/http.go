package node

import (
	"fmt"

	"shoal/internal/console"
	"shoal/internal/stats"
)

func (n *Node) startConsole() error {
	if n.opts.HTTP == "" {
		return nil
	}
	ln, err := n.world.Listen(n.opts.HTTP)
	if err != nil {
		return fmt.Errorf("http address %s: %w", n.opts.HTTP, err)
	}
	n.console = console.Serve(ln, console.Options{Backend: httpBackend{n}, Metrics: n.metrics, Pprof: !n.opts.NoPprof})
	return nil
}

// httpBackend shows the node to the HTTP server.
type httpBackend struct{ n *Node }

func (b httpBackend) Ready() string { return b.n.NotReady() }

func (b httpBackend) Status() any {
	st := b.n.Status()
	return stats.Document(&st)
}
