package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"shoal/node"
	"shoal/resp"
)

// drainTime bounds what SIGTERM waits for: running batches end within their timeout.
const drainTime = 8 * time.Second

func serveCommand() *cobra.Command {
	s := newSettings()
	c := checked(&cobra.Command{
		Use:   "serve [FILE]",
		Short: "Run one node",
		Long: "Run one node. With empty folders, N nodes that are told to join each other found a cluster together; " +
			"without --join and --expect a " +
			"node is a cluster of one.\n\nFILE has the form of redis.conf: each flag is a directive, and Redis's own " +
			"are known. The command line " +
			"counts before the environment, and that before the file.",
		Example: "  shoal serve\n  shoal serve /etc/redis/redis.conf --port 7000\n" +
			"  shoal serve --cluster-secret-file secret --join 10.0.0.1,10.0.0.2,10.0.0.3 --expect 3",
		RunE: func(c *cobra.Command, args []string) error {
			if err := s.gather(strings.Join(args, "")); err != nil {
				return wrong(err)
			}
			return serve(c, s)
		},
	}, 0, 1, "serve wants one configuration file, or none")
	c.Flags().SortFlags = false
	c.Flags().AddFlagSet(s.FlagSet)
	s.FlagSet = c.Flags() // which knows what was said on the command line
	complete(c)
	return c
}

// complete tells shells which values there are.
func complete(c *cobra.Command) {
	for name, values := range map[string][]string{
		"appendfsync": {"always", "one", "everysec", "no"}, "loglevel": logLevels,
		"maxmemory-policy": resp.PolicyNames(),
		"tls-auth-clients": {"yes", "no", "optional"}, "tls-cluster": {"yes", "no", "optional"},
		"tls-protocols": {"TLSv1.2", "TLSv1.3"},
	} {
		if err := c.RegisterFlagCompletionFunc(name,
			cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)); err != nil {
			panic(err) // there is no such flag
		}
	}
}

func serve(c *cobra.Command, s *settings) error {
	level, err := s.logLevel()
	if err != nil {
		return wrong(err)
	}
	o := &s.Options
	o.Log, o.LogLevel = newLog(c.ErrOrStderr(), level)
	if names := s.ignored(); len(names) > 0 {
		o.Log.Warn("these settings of Redis have no meaning here", "names", strings.Join(names, " "))
	}
	if names := strangers(knownVariables(c.Root()), os.Environ()); len(names) > 0 {
		o.Log.Warn("these variables are no settings of shoal", "names", strings.Join(names, " "))
	}
	started := endsWhileStarting(c.Context(), o.Log)
	if err := s.finish(); err != nil {
		return wrong(err)
	}
	limitMemory(o)
	leaveGarbageRoom()
	dir, inside, err := dataFolder(o.Dir)
	if err != nil {
		return err
	}
	if inside {
		o.Log.Warn("the folder holds Redis's data, which is left alone and not read: this node has a folder inside",
			"dir", dir)
	}
	o.Dir = dir
	if o.Name == "" {
		if o.Name, err = nameIn(o.Dir); err != nil {
			return err
		}
	}
	o.Shown = s.shown()
	return keepServing(c.Context(), s, started)
}

// newLog returns a logger and the variable that changes its level.
func newLog(w io.Writer, level slog.Level) (*slog.Logger, *slog.LevelVar) {
	current := new(slog.LevelVar)
	current.Set(level)
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: current})), current
}

// keepServing runs the node until it is to end. It calls started when that can be done in order.
func keepServing(ctx context.Context, s *settings, started func() bool) error {
	o := &s.Options
	o.OnFatal = die
	if err := node.ClaimFolder(vfs.Default, o.Dir); err != nil {
		return err
	}
	copied, err := putBack(o.Dir)
	if err != nil {
		return err
	}
	if o.Restored = o.Restored || copied; o.Restored {
		o.Log.Warn("the folder was put back from a copy: the node takes what it lacks from the others before it "+
			"answers by itself", "dir", o.Dir)
	}
	for {
		if err = runNode(ctx, s, started); !errors.Is(err, node.ErrReset) && !errors.Is(err, node.ErrForced) ||
			ctx.Err() != nil {
			return err
		}
		o.Restored, started = false, endsWhileStarting(ctx, o.Log)
	}
}

// endsWhileStarting ends the process when it is asked to, until started is called: reading a large folder takes its
// time, and there is nothing yet to be stopped in order. The folder stands being left at any moment.
func endsWhileStarting(ctx context.Context, log *slog.Logger) (started func() bool) {
	return context.AfterFunc(ctx, func() {
		log.Info("stopped while it was starting")
		os.Exit(0)
	})
}

// die ends the process at once: after a failed fsync nothing that is still in memory may be acknowledged.
func die(err error) {
	fmt.Fprintln(os.Stderr, "shoal: the disk failed:", err)
	os.Exit(exitDisk)
}

func runNode(ctx context.Context, s *settings, started func() bool) error {
	o, world := &s.Options, realWorld()
	world.Listen = func(addr string) (net.Listener, error) {
		if addr == o.Listen {
			return s.listenForClients()
		}
		if _, port, _ := net.SplitHostPort(addr); o.TLS.Port != 0 && port == strconv.Itoa(o.TLS.Port) {
			all, err := listenAll(addr, s.extra)
			if err != nil {
				return nil, err
			}
			return together(all), nil
		}
		return net.Listen("tcp", addr)
	}
	n, err := node.Start(*o, world)
	if err != nil {
		return err
	}
	started()
	notify("STATUS=waiting for the other nodes")
	if o.Restored { // the store remembers it from now on
		if err := markOrigin(o.Dir, filepath.Join(o.Dir, originFile)); err != nil {
			o.Log.Error("the folder will be taken for a copy at the next start, too", "err", err)
		}
	}
	var failed error
	select {
	case <-n.Ready():
		o.Log.Info("ready", "clients", n.ClientAddr())
		notify(daemon.SdNotifyReady + "\nSTATUS=serves clients at " + n.ClientAddr().String())
		select {
		case <-ctx.Done():
		case failed = <-n.Failed():
		}
	case <-ctx.Done():
	case failed = <-n.Failed():
	}
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	o.Log.Info("stopping")
	notify(daemon.SdNotifyStopping)
	if errors.Is(failed, node.ErrLeft) {
		o.Log.Info(failed.Error())
		failed = nil
	}
	if errors.Is(failed, resp.ErrShutdown) {
		failed = nil
	}
	return errors.Join(failed, n.Close(drain))
}

func (s *settings) listenForClients() (net.Listener, error) {
	all, err := listenAll(s.Listen, s.extra)
	if err == nil && s.socket != "" {
		near, err := listenNear(s.socket, s.socketMode)
		if err != nil {
			return nil, errors.Join(err, closeAll(all))
		}
		all = append(all, near)
	}
	if err != nil {
		return nil, err
	}
	return together(all), nil
}
