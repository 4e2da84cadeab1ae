package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/node"
	"shoal/internal/stats"
	"shoal/internal/transport/secure"
	"shoal/resp"
	"shoal/ring"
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
	threads          []int
	deadline, delay  time.Duration
	sites            []string
}

const (
	maxDevNodes = 64
	maxDevSites = ring.MaxN / 3 // each has three replicas
	maxDevDelay = 500 * time.Millisecond
)

// count returns the number of nodes in all sites.
func (f *devFlags) count() int { return f.nodes * max(1, len(f.sites)) }

func devCommand() *cobra.Command {
	var f devFlags
	c := checked(&cobra.Command{
		Use: "dev", Short: "Run a cluster in this process, for trying things out",
		Long: "Run a cluster in this process, for trying things out. Type cut to split its nodes with a network " +
			"partition, and heal to reconnect them. Its web console can also cut single links and stop nodes.\n\n" +
			"With --sites, each site has three nodes, on consecutive ports in the order of the list. The first site " +
			"is home, and cut separates the last one from the others.",
		Example: "  shoal dev\n  shoal dev --sites eu,us --delay 80ms",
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
	c.Flags().IntVar(&f.nodes, "nodes", 3, "number of nodes; with --sites, in each site")
	c.Flags().StringSliceVar(&f.sites, "sites", nil, "`names` of sites, such as eu,us (default: none)")
	c.Flags().DurationVar(&f.delay, "delay", 0, "round-trip `time` between the sites, such as 80ms")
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
	f.threads = []int{1}
	c.Flags().Var(threadListFlag{&f.threads}, "threads", threadListUsage)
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
	if err := f.checkSites(); err != nil {
		return err
	}
	switch most := maxDevNodes / max(1, len(f.sites)); {
	case f.nodes < 1 || f.nodes > most:
		return fmt.Errorf("--nodes %d: want 1 to %d", f.nodes, most)
	case f.port < 1 || f.port+f.count()-1+peerPortOffset > 65535:
		return fmt.Errorf("--port %d: too high: each peer port is the client port + 10000", f.port)
	case f.sentinelPort < 0 || f.sentinelPort+f.count()-1 > 65535:
		return fmt.Errorf("--sentinel-port %d: want a port, with one above it for each further node", f.sentinelPort)
	}
	return checkConsoleAddress(f.console)
}

func (f *devFlags) checkSites() error {
	list := strings.Join(f.sites, ",")
	switch n := len(f.sites); {
	case n == 0 && f.delay != 0:
		return errors.New("--delay needs --sites, as in --sites eu,us")
	case n == 1 || n > maxDevSites:
		return fmt.Errorf("--sites %s: want 2 to %d names", list, maxDevSites)
	case slices.Contains(f.sites, ""):
		return fmt.Errorf("--sites %s: each site needs a name", list)
	case len(slices.Compact(slices.Sorted(slices.Values(f.sites)))) < n:
		return fmt.Errorf("--sites %s: a site is named twice", list)
	case f.delay < 0 || f.delay > maxDevDelay:
		return fmt.Errorf("--delay %v: want 0s to %v", f.delay, maxDevDelay)
	}
	return nil
}

// describeShape names the home site, and warns if a reused directory holds another cluster than the flags describe.
func (f *devFlags) describeShape(out io.Writer, first stats.Status) {
	if f.sites != nil && first.HasSites() {
		fmt.Fprintf(out, "The home site is %s, and a round trip between sites takes %v.\n", first.Sites.Home, f.delay)
	}
	sameSites := f.sites == nil && !first.HasSites() || f.sites != nil && first.Sites.Own == f.sites[0]
	if first.Members != f.count() || !sameSites {
		fmt.Fprintf(out, "Warning: the cluster in %s has other members or sites than --nodes and --sites describe, so "+
			"commands may fail: see shoal status, or use an empty --dir.\n", f.dir)
	}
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
			f.port, how, follow, f.port+f.count()-1, how)
		f.describeShape(stdout, c.started)
		if f.sentinelPort != 0 {
			fmt.Fprintf(stdout, "Sentinel clients find the master %s at ports %d to %d.\n",
				node.DefaultSentinelName, f.sentinelPort, f.sentinelPort+f.count()-1)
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
