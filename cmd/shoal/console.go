package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"sync/atomic"

	"shoal/internal/node"
	"shoal/internal/transport/secure"
	"shoal/internal/webconsole"
)

var errNotRunning = errors.New("the node is starting or stopping: try again")

// checkConsoleAddress validates --console, which may be empty.
func checkConsoleAddress(addr string) error {
	if _, err := strconv.ParseUint(portOf(addr), 10, 16); addr != "" && err != nil {
		return fmt.Errorf("--console %q: want host:port, such as %s", addr, defaultDevConsole)
	}
	return nil
}

// soleNode shows the console the node of shoal serve, which may restart within the process.
type soleNode struct {
	name    string
	running atomic.Pointer[node.Node] // nil between two runs
}

func (s *soleNode) Find(name string) (webconsole.Node, error) {
	switch n := s.running.Load(); {
	case name != "" && name != s.name:
		return webconsole.Node{}, fmt.Errorf("this console runs commands only through %s", s.name)
	case n == nil:
		return webconsole.Node{}, errNotRunning
	default:
		return webconsole.Node{Name: s.name, Entrance: n.Entrance()}, nil
	}
}

// serveConsole starts the console of shoal serve, if it has an address.
func (s *settings) serveConsole(nodes webconsole.Nodes) (stop func(), err error) {
	if s.console == "" {
		return func() {}, nil
	}
	ln, err := net.Listen("tcp", s.console)
	if err != nil {
		return nil, fmt.Errorf("console address %s: %w", s.console, err)
	}
	o := &s.Options
	machine, _ := os.Hostname() // without one, there is one name fewer
	server := webconsole.Serve(ln, webconsole.Options{
		Nodes: nodes, Certificates: o.TLS.Certificates, Log: o.Log,
		Hosts: append([]string{s.console, o.Announce, o.AnnouncePeer, machine}, s.consoleHosts...),
	})
	o.Log.Info("serving the console", "url", server.URL())
	if o.TLS.Certificates == nil && !ln.Addr().(*net.TCPAddr).IP.IsLoopback() {
		o.Log.Warn("the console refuses other machines, because it has no certificate for HTTPS: " +
			"set --tls-cert-file and --tls-key-file")
	}
	return server.Close, nil
}

// serveDevConsole starts the console of shoal dev, if it has an address, and prints its URL. The cluster is useful
// without it, so a failure is only reported.
func serveDevConsole(addr string, p *playground, certificates *secure.Certificates, out io.Writer) (stop func()) {
	if addr == "" {
		return func() {}
	}
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		host, _, _ := net.SplitHostPort(addr)
		ln, err = net.Listen("tcp", net.JoinHostPort(host, "0"))
	}
	if err != nil {
		fmt.Fprintf(out, "\nThe console cannot start: %v\n", err)
		return func() {}
	}
	server := webconsole.Serve(ln, webconsole.Options{
		Nodes: p, Playground: p, Hosts: []string{addr}, Certificates: certificates, Log: slog.New(slog.DiscardHandler),
	})
	fmt.Fprintf(out, "\nConsole: %s\n", server.URL())
	return server.Close
}
