package tcp

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/transport/loop"
	"shoal/ring"
)

// Transport manages the peer connections of one node. It is safe for concurrent use.
type Transport struct {
	cfg  Config
	keys [][]byte // for handshake proofs: this node dials with the first and accepts any
	log  *limitedLog

	executors int // of this node

	beats beats

	ctx    context.Context // cancelled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	table      atomic.Pointer[map[ring.NodeID]*peer] // immutable; replaced by SetPeers
	minLevel   atomic.Uint32                         // see RequireLevel
	handshakes halfOpen
	requests   chan struct{} // semaphore for one-shot requests

	mu       sync.Mutex // guards the fields below; never held across a wait or network I/O
	closed   bool
	listener net.Listener
	conns    map[net.Conn]struct{} // all that Close must close
	turns    map[ring.NodeID]chan struct{}
}

// New returns a Transport that is not started yet.
func New(cfg Config) *Transport {
	cfg = cfg.withDefaults()
	t := &Transport{
		cfg:       cfg,
		executors: max(1, len(cfg.Loops)),
		keys:      [][]byte{handshakeKey(cfg.Secret)},
		log:       newLimitedLog(cfg.Log),
		requests:  make(chan struct{}, maxRequests),
		conns:     make(map[net.Conn]struct{}),
		turns:     make(map[ring.NodeID]chan struct{}),
	}
	if len(cfg.AcceptSecret) > 0 {
		t.keys = append(t.keys, handshakeKey(cfg.AcceptSecret))
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.table.Store(&map[ring.NodeID]*peer{})
	t.beats = beats{every: t.cfg.PingEvery, born: time.Now(), due: time.NewTimer(t.cfg.PingEvery), ping: t.ping}
	return t
}

// handshakeKey derives the key for the proofs, so that the same secret can serve other purposes too. An empty secret
// gives a public constant, and the proofs then show only that the peer is alive.
func handshakeKey(secret []byte) []byte {
	key, err := hkdf.Key(sha256.New, secret, nil, "shoal peer handshake", sha256.Size)
	if err != nil {
		panic(fmt.Sprintf("tcp: handshake key: %v", err)) // only for an absurd key length
	}
	return key
}

// Start opens the listener and begins to accept. The error is the listener's, or ErrClosed.
func (t *Transport) Start() error {
	ln, err := t.cfg.Listen()
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		_ = ln.Close()
		return ErrClosed
	}
	t.listener = ln
	t.wg.Add(2)
	go t.accept(ln)
	go t.keepBeating()
	return nil
}

// SetPeers replaces the set of members to stay connected to, ignoring this node itself. Connections to removed members
// are closed. A changed address takes effect at the next dial.
func (t *Transport) SetPeers(peers []Peer) {
	self := t.cfg.Self().Node
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return
	}
	old := *t.table.Load()
	next := make(map[ring.NodeID]*peer, len(peers))
	for _, want := range peers {
		if want.ID == self || next[want.ID] != nil {
			continue
		}
		p := old[want.ID]
		if p == nil || p.far != want.Far {
			p = t.newPeer(want, self)
		}
		p.addr.Store(&want.Addr)
		next[want.ID] = p
	}
	t.table.Store(&next)
	t.mu.Unlock()
	for id, p := range old {
		if next[id] != p {
			p.remove(ErrRemoved)
		}
	}
}

// newPeer creates a peer, and starts dialling it if this node has the lower ID. t.mu must be held.
func (t *Transport) newPeer(want Peer, self ring.NodeID) *peer {
	turn := t.turns[want.ID]
	if turn == nil {
		turn = make(chan struct{}, 1)
		t.turns[want.ID] = turn
	}
	p := &peer{id: want.ID, far: want.Far, turn: turn, heard: make(chan struct{}, 1)}
	p.gatherings = map[*gathering]struct{}{}
	p.addr.Store(&want.Addr)
	p.ctx, p.cancel = context.WithCancel(t.ctx)
	if self < want.ID {
		t.wg.Add(1)
		go t.keepDialling(p)
	}
	return p
}

// Send sends a frame on the connection of a span, without waiting for the network. unit consists of HeaderSize bytes,
// in which Send writes the header, followed by the frame; a shorter unit panics. The caller may reuse the buffer when
// Send returns, because unwritten bytes are copied. The exception is a frame larger than FragmentSize, which is sent in
// fragments from the caller's buffer and must not be modified.
//
// True means only that the frame was written to the socket or queued. Send returns false if:
//
//   - the peer has no such connection, or the frame is larger than MaxFrame;
//   - the frame is larger than FragmentSize, and about MaxQueued bytes of such frames are queued;
//   - the queue of small frames would exceed MaxQueued bytes, which closes the connection with ErrQueueFull;
//   - the write failed, which closes the connection with that error.
func (t *Transport) Send(to ring.NodeID, span ring.Span, unit []byte) bool {
	p := (*t.table.Load())[to]
	if p == nil {
		return false
	}
	l := p.link.Load()
	if l == nil || len(l.channels) != span.Of() {
		return false
	}
	c := l.channels[span.Index]
	if n := len(unit) - HeaderSize; n > t.cfg.MaxFrame {
		t.log.warn("frame too large", "message to peer dropped: too large",
			"peer", t.cfg.Name(to), "bytes", n, "limit", t.cfg.MaxFrame)
		return false
	}
	if err := c.box.push(unit); err != nil {
		if err != ErrNoRoom {
			l.close(err)
		}
		return false
	}
	if p.far {
		c.flow.onSent(len(unit) - HeaderSize)
	}
	return true
}

// Up reports whether the peer is connected.
func (t *Transport) Up(id ring.NodeID) bool {
	p := (*t.table.Load())[id]
	return p != nil && p.link.Load() != nil
}

// Remote returns the identity of a connected peer, or false if it is not connected.
func (t *Transport) Remote(id ring.NodeID) (Identity, bool) {
	p := (*t.table.Load())[id]
	if p == nil {
		return Identity{}, false
	}
	l := p.link.Load()
	if l == nil {
		return Identity{}, false
	}
	return l.remote, true
}

// Close closes every connection, drops queued frames, and waits for all goroutines and callbacks of the Transport to
// end. Gossip streams belong to the code that took them, and stay open.
func (t *Transport) Close() {
	t.mu.Lock()
	t.closed = true
	ln := t.listener
	conns := make([]net.Conn, 0, len(t.conns))
	for c := range t.conns {
		conns = append(conns, c)
	}
	t.mu.Unlock()

	t.cancel()
	if ln != nil {
		_ = ln.Close()
	}
	for _, p := range *t.table.Load() {
		p.remove(ErrClosed)
	}
	for _, c := range conns {
		_ = c.Close()
	}
	t.wg.Wait()
}

// track registers a connection for Close to close. It returns false if the Transport is already closed.
func (t *Transport) track(c net.Conn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return false
	}
	t.conns[c] = struct{}{}
	return true
}

// adopt hands a connection to a loop after its handshake, if possible, and returns the connection to use.
func (t *Transport) adopt(conn net.Conn, to *loop.Loop) net.Conn {
	looped := to.Adopt(conn)
	if looped == nil {
		return conn
	}
	t.untrack(conn)
	if !t.track(looped) {
		_ = looped.Close() // the reader sees the closed connection
	}
	return looped
}

func (t *Transport) untrack(c net.Conn) {
	t.mu.Lock()
	delete(t.conns, c)
	t.mu.Unlock()
}
