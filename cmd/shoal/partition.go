package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"shoal/internal/node"
	"shoal/internal/transport/loop"
	"shoal/ring/gossip"
)

// network connects the nodes of a cluster in this process, which it knows by index. It can cut any link.
type network struct {
	first, count int           // the first node's peer port, and the number of nodes
	sites        []string      // each has the same number of consecutive nodes; nil: none
	roundTrip    time.Duration // between sites

	sync.Mutex
	cuts  map[pair]bool
	links map[*link]bool // the connections between nodes
}

// pair is two nodes, in ascending order.
type pair [2]int

func pairOf(a, b int) pair { return pair{min(a, b), max(a, b)} }

var errPartitioned = errors.New("simulated network partition")

func newNetwork(firstPeerPort, count int) *network {
	return &network{first: firstPeerPort, count: count, cuts: map[pair]bool{}, links: map[*link]bool{}}
}

// route returns the pair of a node and the one at a peer address, if there is one.
func (w *network) route(node int, addr string) (pair, bool) {
	port, err := strconv.Atoi(portOf(addr))
	other := port - w.first
	return pairOf(node, other), err == nil && other >= 0 && other < w.count
}

// siteOf returns the site of a node, or "".
func (w *network) siteOf(node int) string {
	if w.sites == nil {
		return ""
	}
	return w.sites[node*len(w.sites)/w.count]
}

// delayOf returns how long a link takes in one direction.
func (w *network) delayOf(p pair) time.Duration {
	if w.siteOf(p[0]) == w.siteOf(p[1]) {
		return 0
	}
	return w.roundTrip / 2
}

// halves returns the two sides of the usual network partition. With sites, the second is the last site.
func (w *network) halves() (left, right []int) {
	all := make([]int, w.count)
	for i := range all {
		all[i] = i
	}
	at := w.count / 2
	if w.sites != nil {
		at = w.count - w.count/len(w.sites)
	}
	return all[:at], all[at:]
}

// nameOf names some consecutive nodes, or their sites if there are any.
func (w *network) nameOf(nodes []int) string {
	names := devNames(nodes)
	for i := 0; w.sites != nil && i < len(nodes); i++ {
		names[i] = w.siteOf(nodes[i])
	}
	return strings.Join(slices.Compact(names), " and ")
}

func (w *network) isCut(p pair) bool {
	w.Lock()
	defer w.Unlock()
	return w.cuts[p]
}

// world returns the real world, with this network between the nodes.
func (w *network) world(self int) node.World {
	world := realWorld()
	dial, listen := world.Dial, world.ListenPacket
	world.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		ends, ok := w.route(self, addr)
		if !ok {
			return dial(ctx, addr)
		}
		if w.isCut(ends) {
			return nil, errPartitioned
		}
		conn, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		l := &link{TCPConn: conn.(*net.TCPConn), of: w, ends: ends}
		w.Lock()
		defer w.Unlock()
		if w.cuts[ends] { // the link was cut during the dial
			return nil, errors.Join(errPartitioned, conn.Close())
		}
		maps.DeleteFunc(w.links, func(old *link, _ bool) bool { return old.loop != nil && old.loop.Closed() })
		w.links[l] = true
		if delay := w.delayOf(ends); delay > 0 {
			return withDelay(l, delay), nil
		}
		return l, nil
	}
	world.ListenPacket = func(addr string) (gossip.PacketConn, error) {
		conn, err := listen(addr)
		return packets{conn, w, self}, err
	}
	return world
}

// edit changes the set of cut links, and closes their connections.
func (w *network) edit(change func(cuts map[pair]bool)) {
	w.Lock()
	defer w.Unlock()
	change(w.cuts)
	for l := range w.links {
		switch { // the connection's user gets an error and closes it again
		case !w.cuts[l.ends]:
		case l.loop != nil:
			_ = l.loop.Close()
		default:
			_ = l.TCPConn.Close()
		}
	}
}

// separate cuts exactly the links between two groups of nodes.
func (w *network) separate(left, right []int) {
	w.edit(func(cuts map[pair]bool) {
		clear(cuts)
		for _, a := range left {
			for _, b := range right {
				cuts[pairOf(a, b)] = true
			}
		}
	})
}

func (w *network) heal() { w.separate(nil, nil) }

// cutLinks lists the links that are cut, in order.
func (w *network) cutLinks() []pair {
	w.Lock()
	defer w.Unlock()
	return slices.SortedFunc(maps.Keys(w.cuts), func(a, b pair) int { return slices.Compare(a[:], b[:]) })
}

// sides divides nodes into the groups whose members are connected, directly or through each other.
func (w *network) sides(nodes []int) (groups [][]int) {
	for rest := slices.Clone(nodes); len(rest) > 0; {
		group := []int{rest[0]}
		rest = rest[1:]
		for i := 0; i < len(group); i++ {
			rest = slices.DeleteFunc(rest, func(other int) bool {
				connected := !w.isCut(pairOf(group[i], other))
				if connected {
					group = append(group, other)
				}
				return connected
			})
		}
		slices.Sort(group)
		groups = append(groups, group)
	}
	return groups
}

// link is a connection between two nodes.
type link struct {
	*net.TCPConn
	of   *network
	ends pair
	loop *loop.Conn // the event loop's connection that owns the socket, or nil
}

// Socket and Adopted let a node's event loop take over the socket. Without them, nodes in this process would be slower
// than standalone nodes.
func (l *link) Socket() net.Conn { return l.TCPConn }

func (l *link) Adopted(by *loop.Conn) {
	l.of.Lock()
	l.loop = by
	cut := l.of.cuts[l.ends]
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

// packets drops the packets that would cross a cut link, and delays those between sites.
type packets struct {
	gossip.PacketConn
	of   *network
	node int
}

func (p packets) WriteTo(b []byte, addr net.Addr) (int, error) {
	switch ends, ok := p.of.route(p.node, addr.String()); {
	case ok && p.of.isCut(ends):
		return len(b), nil
	case ok && p.of.delayOf(ends) > 0:
		held := bytes.Clone(b)
		time.AfterFunc(p.of.delayOf(ends), func() { _, _ = p.PacketConn.WriteTo(held, addr) })
		return len(b), nil
	}
	return p.PacketConn.WriteTo(b, addr)
}

// readCommands starts and ends a network partition between the halves of the cluster as the user types cut and heal.
func (w *network) readCommands(in io.Reader, out io.Writer, heal func() error) {
	left, right := w.halves()
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		switch strings.TrimSpace(lines.Text()) {
		case "cut":
			w.separate(left, right)
			fmt.Fprintf(out, "cut: network partition separates %s from %s\n", w.nameOf(left), w.nameOf(right))
		case "heal":
			if err := heal(); err != nil {
				fmt.Fprintln(out, err)
			}
			fmt.Fprintln(out, "healed")
		default:
			fmt.Fprintln(out, "type cut or heal")
		}
	}
}
