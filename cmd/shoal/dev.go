package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/node"
	"shoal/internal/transport/secure"
	"shoal/internal/transport/tcp"
	"shoal/resp"
)

const settleTime = 5 * time.Second

func devCommand() *cobra.Command {
	var nodes, port int
	var dir string
	var verbose, secured bool
	var deadline time.Duration
	c := checked(&cobra.Command{
		Use: "dev", Short: "Run a cluster in this process, for trying things out",
		Long: "Run a cluster in this process, for trying things out. Type cut to split its nodes with a network " +
			"partition, and heal to reconnect them.",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := fromEnvironment(c.Flags()); err != nil {
				return wrong(err)
			}
			ctx := c.Context()
			if !signal.Ignored(syscall.SIGHUP) { // a closed terminal stops the cluster cleanly, except under nohup
				var stop func()
				ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
				defer stop()
			}
			return dev(ctx, nodes, port, dir, verbose, secured, deadline, c.InOrStdin(), c.OutOrStdout(),
				c.ErrOrStderr())
		},
	}, 0, 0, "")
	c.Flags().IntVar(&nodes, "nodes", 3, "number of nodes")
	c.Flags().IntVar(&port, "port", 6379, "client port of the first node; the others follow")
	c.Flags().StringVar(&dir, "dir", "", "`directory` to keep the data in (default: a temporary one, removed at exit)")
	c.Flags().BoolVar(&verbose, "verbose", false, "show the nodes' logs")
	c.Flags().DurationVar(&deadline, "deadline", node.DefaultTimeout, "`timeout` of an operation")
	c.Flags().BoolVar(&secured, "tls", false,
		"use TLS for clients and between nodes, with certificates generated in --dir")
	return c
}

func dev(
	ctx context.Context, nodes, port int, dir string, verbose, secured bool, deadline time.Duration, stdin io.Reader,
	stdout, stderr io.Writer,
) error {
	switch {
	case nodes < 1 || nodes > 64:
		return wrong(fmt.Errorf("--nodes %d: want 1 to 64", nodes))
	case port < 1 || port+nodes-1+10000 > 65535:
		return wrong(fmt.Errorf("--port %d: too high: each peer port is the client port + 10000", port))
	}
	if dir == "" {
		tmp, err := os.MkdirTemp("", "shoal-dev-")
		if err != nil {
			return err
		}
		defer func() { _ = os.RemoveAll(tmp) }()
		dir = tmp
	}
	level := levelNothing
	if verbose {
		level = slog.LevelInfo
	}
	c := devCluster{
		dir: dir, port: port, deadline: deadline, level: level, stdout: stdout, stderr: stderr,
		network: &network{first: port + 10000, count: nodes, links: map[*link]bool{}},
	}
	how := ""
	if secured {
		certs, err := devTLS(filepath.Join(dir, "tls"))
		if err != nil {
			return err
		}
		c.certificates, how = certs, " --tls --cacert "+certs.Files().CA
	}
	err := c.start(ctx, nodes)
	if err == nil {
		fmt.Fprintf(stdout, "\nConnect to any of them, for example:\n  redis-cli -p %d%s\n  redis-cli -c -p %d%s\n"+
			"Type cut to simulate a network partition, and heal to end it. Ctrl-C stops the cluster.\n",
			port, how, port+nodes-1, how)
		readInBackground()
		go c.network.readCommands(stdin, stdout)
		err = c.supervise(ctx)
	}
	if ctx.Err() != nil || errors.Is(err, resp.ErrShutdown) {
		err = nil
	}
	return errors.Join(err, c.stop())
}

// devCluster is a cluster in this process, on consecutive ports of the loopback interface.
type devCluster struct {
	dir      string
	port     int
	deadline time.Duration
	level    slog.Level
	stdout   io.Writer
	stderr   io.Writer
	nodes    []*devNode

	network *network

	certificates *secure.Certificates // nil: without TLS
}

func (c *devCluster) start(ctx context.Context, count int) error {
	var join []string
	for i := range count {
		join = append(join, address(c.port+i+10000))
	}
	for i := range count {
		o := node.Options{
			Name:      "n" + strconv.Itoa(i+1),
			Listen:    address(c.port + i),
			Dir:       filepath.Join(c.dir, "n"+strconv.Itoa(i+1)),
			Join:      join,
			Expect:    count,
			Timeout:   c.deadline,
			ReadLease: node.DefaultReadLease,
			OnFatal:   die,
		}
		o.Log, o.LogLevel = newLog(c.stderr, c.level)
		if c.certificates != nil {
			o.Listen = address(0)
			o.TLS = node.TLS{Certificates: c.certificates, Port: c.port + i, Cluster: tcp.Required}
		}
		world := c.network.world(i)
		world.OpenFiles = func(need int64) int64 { return raiseFileLimit(need*int64(count)) / int64(count) }
		n, err := node.Start(o, world)
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, &devNode{Node: n, options: o, world: world})
	}
	for i, n := range c.nodes {
		if err := c.await(ctx, n.Node); err != nil {
			return err
		}
		c.settle(ctx, n.Node)
		fmt.Fprintf(c.stdout, "n%d ready on %s\n", i+1, n.ClientAddr())
	}
	return nil
}

func (c *devCluster) await(ctx context.Context, n *node.Node) error {
	select {
	case <-n.Ready():
		return nil
	case err := <-n.Failed():
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// settle waits until the node sees all others and its replicas are in sync, so that the first commands succeed. The
// wait is bounded, because a reused cluster may have had more nodes than are started now.
func (c *devCluster) settle(ctx context.Context, n *node.Node) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for ctx.Err() == nil {
		if st := n.Status(); st.Live == st.Members && st.ReplicasInSync == st.Replicas {
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// supervise keeps the nodes running until the cluster is stopped, and returns the first failure of any of them.
func (c *devCluster) supervise(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var running sync.WaitGroup
	for _, n := range c.nodes {
		running.Go(func() {
			if err := n.keepRunning(ctx); node.Removed(err) {
				fmt.Fprintf(c.stdout, "%s stopped: %v\n", n.options.Name, err)
			} else if err != nil {
				cancel(err)
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// devNode is one node of a devCluster, with the state needed to restart it.
type devNode struct {
	*node.Node // nil once the node has stopped
	options    node.Options
	world      node.World
}

// keepRunning restarts the node whenever it asks for that. It returns why the node ended, nil if ctx ended first.
func (n *devNode) keepRunning(ctx context.Context) error {
	for {
		var cause error
		select {
		case <-ctx.Done():
			return nil
		case cause = <-n.Failed():
		}
		drain, cancel := context.WithTimeout(ctx, drainTime)
		err := n.Close(drain)
		cancel()
		if n.Node = nil; err != nil || !restarts(cause) {
			return errors.Join(cause, err)
		}
		if n.Node, err = node.Start(n.options, n.world); err != nil {
			return err
		}
	}
}

func (c *devCluster) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	var errs []error
	for _, n := range c.nodes {
		if n.Node != nil {
			errs = append(errs, n.Close(ctx))
		}
	}
	return errors.Join(errs...)
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
