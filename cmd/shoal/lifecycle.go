package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/coreos/go-systemd/v22/daemon"

	"shoal/internal/node"
	"shoal/resp"
)

// drainTime bounds the wait after SIGTERM. Running batches finish within their own timeout.
const drainTime = 8 * time.Second

// keepServing runs the node until the process should exit. It calls started once a graceful shutdown is possible.
func keepServing(ctx context.Context, s *settings, started func() bool) error {
	o := &s.Options
	o.OnFatal = die
	if err := node.ClaimDataDir(vfs.Default, o.Dir); err != nil {
		return err
	}
	if hasLeft(o.Dir) && !o.Isolated {
		started()
		return s.afterRemoval(ctx, node.ErrLeft)
	}
	copied, err := wasRestored(o.Dir)
	if err != nil {
		return err
	}
	if o.Restored = o.Restored || copied; o.Restored {
		o.Log.Warn("the data directory was restored from a copy: the node syncs with the others "+
			"before it trusts its replicas", "dir", o.Dir)
	}
	shown := &soleNode{name: o.Name}
	closeConsole, err := s.serveConsole(shown)
	if err != nil {
		return err
	}
	defer closeConsole()
	closeHealth := s.serveHealth(shown)
	defer closeHealth()
	for {
		cause, err := runNode(ctx, s, shown, started)
		switch {
		case err != nil:
			return errors.Join(cause, err)
		case node.Removed(cause):
			return s.afterRemoval(ctx, cause)
		case !restarts(cause):
			return cause
		case ctx.Err() != nil: // the next start completes the change
			notify(daemon.SdNotifyStopping)
			return nil
		}
		o.Restored, started = false, exitOnCancelDuringStartup(ctx, o.Log)
	}
}

// restarts reports whether a node that ended for this cause is started again in the same process.
func restarts(cause error) bool {
	return errors.Is(cause, node.ErrReset) || errors.Is(cause, node.ErrForced) ||
		errors.Is(cause, node.ErrRolledBack) || errors.Is(cause, node.ErrFewerThreads)
}

// runNode starts a node and closes it when it ends. The cause is why it ended, nil if an operator stopped it. The
// error is a failure to start or to close it.
func runNode(ctx context.Context, s *settings, shown *soleNode, started func() bool) (cause, err error) {
	o := &s.Options
	n, err := node.Start(*o, s.endpoints.world(o.Peer))
	if err != nil {
		return nil, err
	}
	started()
	shown.running.Store(n)
	defer shown.running.Store(nil)
	notify("STATUS=waiting for the other nodes")
	if o.Restored { // the store remembers it from now on
		if err := markOrigin(o.Dir, filepath.Join(o.Dir, originFile)); err != nil {
			o.Log.Error("the data directory will be treated as a copy at the next start too", "err", err)
		}
	}
	select {
	case <-n.Ready():
		o.Log.Info("ready", "clients", n.ClientAddr())
		notify(daemon.SdNotifyReady + "\nSTATUS=serving clients at " + n.ClientAddr().String())
		select {
		case <-ctx.Done():
		case cause = <-n.Failed():
		}
	case <-ctx.Done():
	case cause = <-n.Failed():
	}
	switch {
	case restarts(cause):
		o.Log.Info("restarting", "why", cause)
		notify("STATUS=restarting: " + cause.Error())
	case node.Removed(cause): // afterRemoval decides whether the process ends
		o.Log.Info("stopping", "why", cause)
	default:
		o.Log.Info("stopping")
		notify(daemon.SdNotifyStopping)
	}
	if errors.Is(cause, node.ErrLeft) {
		if err := markLeft(o.Dir); err != nil {
			o.Log.Warn("cannot record in the data directory that the node has left", "err", err)
		}
	}
	if errors.Is(cause, resp.ErrShutdown) {
		cause = nil
	}
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	return cause, n.Close(drain)
}

// exitOnCancelDuringStartup exits the process on a stop request, until started is called. Reading a large data
// directory takes time, nothing needs a graceful shutdown yet, and the directory survives an interruption at any
// moment.
func exitOnCancelDuringStartup(ctx context.Context, log *slog.Logger) (started func() bool) {
	return context.AfterFunc(ctx, func() {
		log.Info("stopped during start-up")
		os.Exit(0)
	})
}

// die exits immediately: after a failed fsync, nothing that is still in memory may be acknowledged.
func die(err error) {
	fmt.Fprintln(os.Stderr, "shoal: the disk failed:", err)
	os.Exit(exitDisk)
}
