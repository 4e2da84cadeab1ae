package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"strconv"
	"strings"
	"sync"

	"shoal/internal/node"
	"shoal/internal/transport/loop"
	"shoal/ring/gossip"
)

// network connects the nodes of a cluster in this process. It can simulate a network partition between the first half
// of the nodes and the rest.
type network struct {
	first, count int // the first node's peer port, and the number of nodes
	sync.Mutex
	cut   bool
	links map[*link]bool // the connections between the two halves
}

var errPartitioned = errors.New("simulated network partition")

// apart reports whether a node and an address are on different sides of the partition.
func (w *network) separated(node int, addr string) bool {
	_, port, _ := net.SplitHostPort(addr)
	n, err := strconv.Atoi(port)
	other := n - w.first
	return err == nil && other >= 0 && other < w.count && (node < w.count/2) != (other < w.count/2)
}

func (w *network) isPartitioned() bool {
	w.Lock()
	defer w.Unlock()
	return w.cut
}

// world returns the real world, with this network between the nodes.
func (w *network) world(self int) node.World {
	world := realWorld()
	dial, listen := world.Dial, world.ListenPacket
	world.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		if !w.separated(self, addr) {
			return dial(ctx, addr)
		}
		if w.isPartitioned() {
			return nil, errPartitioned
		}
		conn, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		l := &link{TCPConn: conn.(*net.TCPConn), of: w}
		w.Lock()
		defer w.Unlock()
		if w.cut { // the partition began during the dial
			return nil, errors.Join(errPartitioned, conn.Close())
		}
		maps.DeleteFunc(w.links, func(old *link, _ bool) bool { return old.loop != nil && old.loop.Closed() })
		w.links[l] = true
		return l, nil
	}
	world.ListenPacket = func(addr string) (gossip.PacketConn, error) {
		conn, err := listen(addr)
		return packets{conn, w, self}, err
	}
	return world
}

// set starts or ends the network partition.
func (w *network) set(cut bool) {
	w.Lock()
	defer w.Unlock()
	w.cut = cut
	for l := range w.links {
		switch { // the connection's user gets an error and closes it again
		case !cut:
		case l.loop != nil:
			_ = l.loop.Close()
		default:
			_ = l.TCPConn.Close()
		}
	}
}

// link is a connection between the two halves.
type link struct {
	*net.TCPConn
	of   *network
	loop *loop.Conn // the event loop's connection that owns the socket, or nil
}

// Socket and Adopted let a node's event loop take over the socket. Without them, nodes in this process would be slower
// than standalone nodes.
func (l *link) Socket() net.Conn { return l.TCPConn }

func (l *link) Adopted(by *loop.Conn) {
	l.of.Lock()
	l.loop = by
	cut := l.of.cut
	l.of.Unlock()
	if cut {
		_ = by.Close()
	}
}

func (l *link) Close() error {
	l.of.Lock()
	delete(l.of.links, l)
	l.of.Unlock()
	return l.TCPConn.Close()
}

// packets drops the packets that would cross a network partition.
type packets struct {
	gossip.PacketConn
	of   *network
	node int
}

func (p packets) WriteTo(b []byte, addr net.Addr) (int, error) {
	if p.of.isPartitioned() && p.of.separated(p.node, addr.String()) {
		return len(b), nil
	}
	return p.PacketConn.WriteTo(b, addr)
}

// readCommands starts and ends the network partition as the user types cut and heal.
func (w *network) readCommands(in io.Reader, out io.Writer) {
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		switch strings.TrimSpace(lines.Text()) {
		case "cut":
			w.set(true)
			fmt.Fprintf(out, "cut: network partition separates %s from %s\n",
				w.names(0, w.count/2), w.names(w.count/2, w.count))
		case "heal":
			w.set(false)
			fmt.Fprintln(out, "healed")
		default:
			fmt.Fprintln(out, "type cut or heal")
		}
	}
}

func (w *network) names(from, to int) string {
	var names []string
	for i := from; i < to; i++ {
		names = append(names, "n"+strconv.Itoa(i+1))
	}
	return strings.Join(names, " and ")
}
