package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/node"
	"shoal/internal/transport/secure"
	"shoal/resp"
)

// defaultDevConsole is where shoal dev serves the console, unless the port is taken.
const defaultDevConsole = "127.0.0.1:8379"

// devFlags are the flags of shoal dev.
type devFlags struct {
	nodes, port      int
	sentinelPort     int
	dir, console     string
	verbose, secured bool
	standalone       bool
	deadline         time.Duration
}

func devCommand() *cobra.Command {
	var f devFlags
	c := checked(&cobra.Command{
		Use: "dev", Short: "Run a cluster in this process, for trying things out",
		Long: "Run a cluster in this process, for trying things out. Type cut to split its nodes with a network " +
			"partition, and heal to reconnect them. Its web console can also cut single links and stop nodes.",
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
			return dev(ctx, f, c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr())
		},
	}, 0, 0, "")
	c.Flags().IntVar(&f.nodes, "nodes", 3, "number of nodes")
	c.Flags().IntVar(&f.port, "port", 6379,
		"client port of the first node; the others follow, and peer ports are 10000 higher")
	c.Flags().IntVar(&f.sentinelPort, "sentinel-port", 0,
		"Sentinel `port` of the first node, such as 26379; the others follow (default: none)")
	c.Flags().StringVar(&f.console, "console", defaultDevConsole,
		"`host:port` of the web console, or off; if the port is taken, a free one is used")
	c.Flags().StringVar(&f.dir, "dir", "",
		"`directory` to keep the data in (default: a temporary one, removed at exit)")
	c.Flags().BoolVar(&f.standalone, "standalone", false,
		"act as a single Redis: all databases are strongly consistent")
	c.Flags().BoolVar(&f.verbose, "verbose", false, "show the nodes' logs")
	c.Flags().DurationVar(&f.deadline, "deadline", node.DefaultTimeout, "`timeout` of an operation")
	c.Flags().BoolVar(&f.secured, "tls", false,
		"use TLS for clients and between nodes, with certificates generated in --dir")
	return c
}

func (f *devFlags) check() error {
	if f.console == "off" {
		f.console = ""
	}
	switch {
	case f.nodes < 1 || f.nodes > 64:
		return fmt.Errorf("--nodes %d: want 1 to 64", f.nodes)
	case f.port < 1 || f.port+f.nodes-1+10000 > 65535:
		return fmt.Errorf("--port %d: too high: each peer port is the client port + 10000", f.port)
	case f.sentinelPort < 0 || f.sentinelPort+f.nodes-1 > 65535:
		return fmt.Errorf("--sentinel-port %d: want a port, with one above it for each further node", f.sentinelPort)
	}
	return checkConsoleAddress(f.console)
}

func dev(ctx context.Context, f devFlags, stdin io.Reader, stdout, stderr io.Writer) (err error) {
	if err := f.check(); err != nil {
		return wrong(err)
	}
	if f.dir == "" {
		if f.dir, err = os.MkdirTemp("", "shoal-dev-"); err != nil {
			return err
		}
		defer func() { _ = os.RemoveAll(f.dir) }()
	}
	var certificates *secure.Certificates
	how := ""
	if f.secured {
		if certificates, err = devTLS(filepath.Join(f.dir, "tls")); err != nil {
			return err
		}
		how = " --tls --cacert " + certificates.Files().CA
	}
	c := newDevCluster(f, certificates, stdout, stderr)
	if err = c.start(ctx); err == nil {
		p := &playground{cluster: c}
		closeConsole := serveDevConsole(f.console, p, certificates, stdout)
		follow := " -c"
		if f.standalone {
			follow = ""
		}
		fmt.Fprintf(stdout, "\nConnect to any of them, for example:\n  redis-cli -p %d%s\n  redis-cli%s -p %d%s\n"+
			"Type cut to simulate a network partition, and heal to end it. Ctrl-C stops the cluster.\n",
			f.port, how, follow, f.port+f.nodes-1, how)
		if f.sentinelPort != 0 {
			fmt.Fprintf(stdout, "Sentinel clients find the master %s at ports %d to %d.\n",
				node.DefaultSentinelName, f.sentinelPort, f.sentinelPort+f.nodes-1)
		}
		readInBackground()
		go c.network.readCommands(stdin, stdout, p.HealAll)
		select {
		case <-ctx.Done():
		case err = <-c.failed:
		}
		closeConsole()
	}
	if ctx.Err() != nil || errors.Is(err, resp.ErrShutdown) {
		err = nil
	}
	if errors.Is(err, syscall.EADDRINUSE) {
		err = fmt.Errorf("%w: stop the program that has it, or choose other ports, as in --port %d", err, f.port+100)
	}
	return errors.Join(err, c.stop())
}
