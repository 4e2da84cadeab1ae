package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"

	"shoal/internal/node"
)

// The health socket answers a container's health check, which knows neither the node's arguments nor its credentials.
// It speaks HTTP, and tells no more than the probes of the --http port.
const (
	pingPath    = "/ping"
	servingPath = "/serving"

	maxHealthBytes = 16 << 10 // of a request or a reply
)

var errNoHealthSocket = errors.New("no health socket is open")

// healthAddress returns an abstract Unix address, which needs no writable directory. Containers that share a network
// share those addresses too, so it includes the mount namespace.
func healthAddress(name string) (string, error) {
	namespace, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return "", fmt.Errorf("a health socket needs Linux with /proc: %w", err)
	}
	return "@shoal/" + namespace + "/" + name, nil
}

func listenHealth(name string) (net.Listener, error) {
	addr, err := healthAddress(name)
	if err != nil {
		return nil, err
	}
	return net.Listen("unix", addr)
}

func dialHealth(name string) (net.Conn, error) {
	addr, err := healthAddress(name)
	if err != nil {
		return nil, err
	}
	return net.DialTimeout("unix", addr, askTimeout)
}

// serveHealth opens the health socket, if it has a name. The image sets one for every node, including those whose
// health is checked in another way, so a failure is only logged.
func (s *settings) serveHealth(shown *soleNode) (stop func()) {
	if s.healthSocket == "" {
		return func() {}
	}
	ln, err := listenHealth(s.healthSocket)
	if err != nil {
		s.Log.Warn("cannot open the health socket, so shoal ping --health-socket does not reach this node", "err", err)
		return func() {}
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+pingPath, healthCheck(shown, (*node.Node).Refusal))
	mux.Handle("GET "+servingPath, healthCheck(shown, (*node.Node).NotServing))
	server := &http.Server{
		Handler: mux, ReadTimeout: askTimeout, WriteTimeout: askTimeout, MaxHeaderBytes: maxHealthBytes,
	}
	go func() { _ = server.Serve(ln) }() // it ends with http.ErrServerClosed
	return func() { _ = server.Close() }
}

// healthCheck answers 503 with the node's problem, or 200 if it has none.
func healthCheck(shown *soleNode, problem func(*node.Node) string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		why := errNotRunning.Error()
		if n := shown.running.Load(); n != nil {
			why = problem(n)
		}
		if why != "" {
			http.Error(w, why, http.StatusServiceUnavailable)
		}
	}
}

// askHealth runs one check on a health socket, and returns the node's problem as an error.
func askHealth(ctx context.Context, name, path string) error {
	conn, err := dialHealth(name)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoHealthSocket, err)
	}
	defer conn.Close()
	dial := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: askTimeout}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost"+path, nil)
	if err != nil {
		return err
	}
	reply, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("the node does not answer on its health socket: %w", errors.Unwrap(err))
	}
	defer reply.Body.Close()
	if reply.StatusCode == http.StatusOK {
		return nil
	}
	why, err := io.ReadAll(io.LimitReader(reply.Body, maxHealthBytes))
	if err != nil {
		return err
	}
	return errors.New(strings.TrimSpace(string(why)))
}
