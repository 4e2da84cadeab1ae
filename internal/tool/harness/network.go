package harness

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Network is a proxy, TCP and UDP, that every pair of nodes talks through. Each node announces its front to the others;
// the front passes on to the node's own peer port by the lane of whoever dialed.
type Network struct {
	Fronts []*Front
	Lanes  [][]*Lane // from, to
	ctx    context.Context
	stop   context.CancelFunc
	wg     sync.WaitGroup

	// Unidentified counts the connections that were reset because no node had dialed them.
	Unidentified atomic.Int64
}

// Front stands before one node.
type Front struct {
	of   *Network
	i    int
	addr string       // what the node announces
	node *net.UDPAddr // where the node itself listens, TCP and UDP
	udp  atomic.Pointer[net.UDPConn]
	pid  func() int // of the node, 0 while it does not run

	mu  sync.Mutex
	tcp net.Listener // nil while the node is down: its address refuses
}

// NewNetwork makes the fronts of the nodes with these peer addresses. They refuse until Listen is called.
func NewNetwork(peers, fronts []string, pid func(i int) int) (*Network, error) {
	w := &Network{}
	w.ctx, w.stop = context.WithCancel(context.Background())
	for i, peer := range peers {
		node, err1 := net.ResolveUDPAddr("udp4", peer)
		at, err2 := net.ResolveUDPAddr("udp4", fronts[i])
		if err := errors.Join(err1, err2); err != nil {
			return nil, errors.Join(err, w.Close())
		}
		udp, err := net.ListenUDP("udp4", at)
		if err != nil {
			return nil, errors.Join(err, w.Close())
		}
		f := &Front{of: w, i: i, addr: udp.LocalAddr().String(), node: node, pid: func() int { return pid(i) }}
		f.udp.Store(udp)
		w.Fronts = append(w.Fronts, f)
		w.Lanes = append(w.Lanes, make([]*Lane, len(peers)))
		for j := range peers {
			w.Lanes[i][j] = newLane()
		}
	}
	for _, f := range w.Fronts {
		w.wg.Go(f.packets)
	}
	return w, nil
}

// Close ends everything and waits for it.
func (w *Network) Close() error {
	w.stop()
	for _, f := range w.Fronts {
		f.Refuse()
		_ = f.udp.Load().Close()
	}
	w.wg.Wait()
	return nil
}

// Address is where the other nodes reach this one.
func (f *Front) Address() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.addr
}

// Move gives a front that refuses connections a free address, and returns it.
func (f *Front) Move() (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	ln, err := net.Listen("tcp4", "127.0.0.1:0") // whose number is free for both
	if err != nil {
		return "", err
	}
	defer ln.Close()
	udp, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(ln.Addr().(*net.TCPAddr).AddrPort()))
	if err != nil {
		return "", err
	}
	old := f.udp.Swap(udp)
	f.addr = udp.LocalAddr().String()
	return f.addr, old.Close()
}

// Listen makes the front accept, as soon as its node runs.
func (f *Front) Listen() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tcp != nil {
		return nil
	}
	var err error
	for range 50 { // the port may be in the hands of a connection that is just ending
		if f.tcp, err = net.Listen("tcp4", f.addr); err == nil {
			ln := f.tcp
			f.of.wg.Go(func() { f.accept(ln) })
			return nil
		}
		f.tcp = nil
		time.Sleep(20 * time.Millisecond)
	}
	return fmt.Errorf("the front of a node: %w", err)
}

// Refuse makes the address refuse, as that of a dead process does.
func (f *Front) Refuse() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tcp != nil {
		_ = f.tcp.Close()
		f.tcp = nil
	}
}

func (f *Front) accept(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(10 * time.Millisecond)
			continue
		}
		f.of.wg.Go(func() { f.serve(conn) })
	}
}

// serve joins a connection with one to the node.
func (f *Front) serve(conn net.Conn) {
	defer conn.Close()
	pids := make([]int, len(f.of.Fronts))
	for i, other := range f.of.Fronts {
		pids[i] = other.pid()
	}
	from, ok := owner(conn, pids)
	if !ok {
		f.of.Unidentified.Add(1)
		reset(conn)
		return
	}
	inbound, outbound := f.of.Lanes[from][f.i], f.of.Lanes[f.i][from]
	if inbound.rejects() || outbound.rejects() {
		reset(conn)
		return
	}
	back, err := net.DialTimeout("tcp4", f.node.String(), time.Second)
	if err != nil {
		reset(conn)
		return
	}
	defer back.Close()
	ctx, stop := context.WithCancel(f.of.ctx)
	defer stop()
	go func() { // what blocks below ends with the network
		select {
		case <-ctx.Done():
		case <-inbound.rejection():
		case <-outbound.rejection():
		}
		if ctx.Err() == nil {
			reset(conn)
			reset(back)
		}
		_, _ = conn.Close(), back.Close()
	}()
	var both sync.WaitGroup
	both.Go(func() { inbound.stream(ctx, back, conn) })
	both.Go(func() { outbound.stream(ctx, conn, back) })
	both.Wait()
}

// packets passes on what nodes send to this front. A node sends from the port that it listens on, which tells who it
// is, and the packet arrives from that node's front.
func (f *Front) packets() {
	buf := make([]byte, 64<<10)
	for {
		n, from, err := f.udp.Load().ReadFromUDP(buf)
		if f.of.ctx.Err() != nil {
			return
		}
		if err != nil {
			continue // a node that is down refuses packets
		}
		for j, other := range f.of.Fronts {
			if other.node.Port == from.Port {
				b := append([]byte(nil), buf[:n]...)
				f.of.Lanes[j][f.i].packet(n, func() { _, _ = other.udp.Load().WriteToUDP(b, f.node) })
			}
		}
	}
}

// Cut swallows everything from one node to another, in this direction only.
func (w *Network) Cut(from, to int) { w.Lanes[from][to].Cut() }

// Heal takes one such cut back.
func (w *Network) Heal(from, to int) { w.Lanes[from][to].Heal() }

// Reject resets the connections between two nodes, now and until Admit, and drops the packets of this direction.
func (w *Network) Reject(from, to int) { w.Lanes[from][to].Reject() }

// Admit ends such a rejection.
func (w *Network) Admit(from, to int) { w.Lanes[from][to].Admit() }

// Received is how many bytes have reached the node from the others.
func (w *Network) Received(i int) (n int64) {
	for from := range w.Lanes {
		n += w.Lanes[from][i].bytes.Load()
	}
	return n
}

// Carried is how many bytes all nodes have sent each other.
func (w *Network) Carried() (n int64) {
	for i := range w.Lanes {
		n += w.Received(i)
	}
	return n
}

// reset makes a later Close send a TCP reset.
func reset(conn net.Conn) { _ = conn.(*net.TCPConn).SetLinger(0) }
