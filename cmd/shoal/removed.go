package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"shoal/internal/node"
)

// leftFile marks the data directory of a node that has left its cluster. Its last ring map still lists the node, so
// without the mark it would serve as a member again until another member contradicts it.
const leftFile = "left"

func markLeft(dir string) error {
	return os.WriteFile(filepath.Join(dir, leftFile),
		[]byte("This node has left its cluster. Empty this directory to start a new node in it.\n"), 0o600)
}

func hasLeft(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, leftFile))
	return err == nil
}

// whenRemoved are the values of --when-removed.
var whenRemoved = []string{"auto", "exit", "wait"}

// waitsWhenRemoved reports whether the process stays once its node is no longer a member. Kubernetes and Docker's
// restart policies start a container again whatever its exit status is.
func (s *settings) waitsWhenRemoved() bool {
	inContainer := os.Getenv("KUBERNETES_SERVICE_HOST") != "" || os.Getpid() == 1
	return s.whenRemoved == "wait" || s.whenRemoved == "auto" && inContainer
}

// afterRemoval handles a node that is no longer a member and that a restart cannot make a member again.
func (s *settings) afterRemoval(ctx context.Context, cause error) error {
	const remedy = "to join as a new node, start with an empty data directory"
	// systemd counts an exit before READY=1 as a failure, and would restart the service.
	notify(daemon.SdNotifyReady + "\nSTATUS=" + cause.Error())
	if s.waitsWhenRemoved() {
		s.Log.Warn(cause.Error()+"; the process serves no data and waits to be stopped", "remedy", remedy, "dir", s.Dir)
		defer notify(daemon.SdNotifyStopping)
		return idle(ctx, s.HTTP, cause.Error())
	}
	notify(daemon.SdNotifyStopping)
	if errors.Is(cause, node.ErrLeft) {
		s.Log.Warn(cause.Error(), "remedy", remedy, "dir", s.Dir)
		return nil
	}
	return cause
}

// idle waits until the process is stopped. On the HTTP address, if there is one, it is alive but not ready.
func idle(ctx context.Context, addr, why string) error {
	if addr != "" {
		ln, err := net.Listen("tcp", addr)
		if err != nil {
			return fmt.Errorf("http address %s: %w", addr, err)
		}
		mux := http.NewServeMux()
		mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
		mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, why, http.StatusServiceUnavailable)
		})
		server := &http.Server{
			Handler: mux, ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second, MaxHeaderBytes: 16 << 10,
		}
		defer server.Close()
		go func() { _ = server.Serve(ln) }() // it ends with http.ErrServerClosed
	}
	<-ctx.Done()
	return nil
}
