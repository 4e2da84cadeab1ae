package costs

import (
	"bytes"
	"cmp"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing/synctest"
	"time"
)

// network has connections that carry nothing until the test says so. That fixes the order of events. Unlike simnet, it
// allocates nothing in the steady state.
type network struct {
	mu        sync.Mutex
	listeners map[string]*listener
	pipes     []*pipe // ordered by their hosts, and then by age
	peerBytes int     // that nodes have written to each other
	loose     bool    // bytes arrive at once
}

// pipe is one direction of a connection. The network's lock guards it.
type pipe struct {
	from, to netip.AddrPort
	data     bytes.Buffer
	arrived  int // the bytes of data that may be read
	closed   bool
	changed  *sync.Cond
}

// settle delivers bytes until all goroutines wait and nothing is in transit. No time passes.
func (n *network) settle() {
	for synctest.Wait(); n.deliverEach(); synctest.Wait() {
	}
}

// deliverEach lets the reader of each pipe in turn process what is in transit, and reports whether there was any.
func (n *network) deliverEach() (any bool) {
	for at := n.deliverFrom(0); at >= 0; at = n.deliverFrom(at + 1) {
		synctest.Wait()
		any = true
	}
	return any
}

// deliverFrom delivers the bytes of the first pipe from an index on that has some, and returns its index, or -1.
func (n *network) deliverFrom(first int) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	for at := first; at < len(n.pipes); at++ {
		if p := n.pipes[at]; p.arrived < p.data.Len() {
			p.deliver()
			return at
		}
	}
	return -1
}

func (p *pipe) deliver() {
	p.arrived = p.data.Len()
	p.changed.Broadcast()
}

// loosen makes the network deliver by itself.
func (n *network) loosen() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loose = true
	for _, p := range n.pipes {
		p.deliver()
	}
}

func (n *network) bytesBetweenNodes() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.peerBytes
}

func (n *network) listen(addr string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		return nil, err
	}
	l := &listener{at: at, accepted: make(chan net.Conn, 64), closed: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[addr] = l
	return l, nil
}

func (n *network) dial(host netip.Addr, addr string) (*conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[addr]
	if l == nil {
		return nil, syscall.ECONNREFUSED
	}
	from := netip.AddrPortFrom(host, 1)
	there := &pipe{from: from, to: l.at, changed: sync.NewCond(&n.mu)}
	back := &pipe{from: l.at, to: from, changed: sync.NewCond(&n.mu)}
	peers := l.at.Port() == peerPort
	select {
	case l.accepted <- &conn{net: n, in: there, out: back, peers: peers}:
	default:
		return nil, syscall.ECONNREFUSED
	}
	n.pipes = slices.DeleteFunc(n.pipes, func(p *pipe) bool { return p.closed && p.data.Len() == 0 })
	n.pipes = append(n.pipes, there, back)
	slices.SortStableFunc(n.pipes, func(a, b *pipe) int {
		return cmp.Or(a.from.Addr().Compare(b.from.Addr()), a.to.Addr().Compare(b.to.Addr()))
	})
	return &conn{net: n, in: back, out: there, peers: peers}, nil
}

type listener struct {
	at       netip.AddrPort
	accepted chan net.Conn
	closed   chan struct{}
	closing  sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

// conn is one end of a connection. It has no deadlines, because nothing fails here.
type conn struct {
	net     *network
	in, out *pipe
	peers   bool // it is between two nodes
}

func (c *conn) Read(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	p := c.in
	for p.arrived == 0 {
		if p.closed && p.data.Len() == 0 {
			return 0, io.EOF
		}
		p.changed.Wait()
	}
	n, err := p.data.Read(b[:min(len(b), p.arrived)])
	p.arrived -= n
	return n, err
}

// take appends what has arrived to b, without waiting.
func (c *conn) take(b []byte) []byte {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	b = append(b, c.in.data.Next(c.in.arrived)...)
	c.in.arrived = 0
	return b
}

func (c *conn) Write(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.out.closed {
		return 0, net.ErrClosed
	}
	c.out.data.Write(b)
	if c.peers {
		c.net.peerBytes += len(b)
	}
	if c.net.loose {
		c.out.deliver()
	}
	return len(b), nil
}

func (c *conn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.in.data.Reset()
	c.in.arrived = 0
	for _, p := range []*pipe{c.in, c.out} {
		p.closed = true
		p.changed.Broadcast()
	}
	return nil
}

func (c *conn) LocalAddr() net.Addr              { return net.TCPAddrFromAddrPort(c.out.from) }
func (c *conn) RemoteAddr() net.Addr             { return net.TCPAddrFromAddrPort(c.out.to) }
func (c *conn) SetDeadline(time.Time) error      { return nil }
func (c *conn) SetReadDeadline(time.Time) error  { return nil }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
