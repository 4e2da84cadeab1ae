package tcp

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/transport/loop"
	"shoal/internal/wire"
	"shoal/ring"
)

// peer is a member to stay connected with.
type peer struct {
	id     ring.NodeID
	far    bool // see Peer.Far
	addr   atomic.Pointer[string]
	ctx    context.Context // cancelled when the node is no longer a peer
	cancel context.CancelFunc

	latest atomic.Pointer[link] // the newest connection, whatever its state
	link   atomic.Pointer[link] // the connection that is up
	turn   chan struct{}        // held while a connection is up, so that one ends before the next begins
	heard  chan struct{}        // holds a token if the peer has sent a request while it was not connected

	executors atomic.Int32 // the connections of the last link that was up

	traffic traffic // counted only if far
	groups  uint32  // that this node has begun to dial; only keepDialling uses it

	mu         sync.Mutex
	gatherings map[*gathering]struct{}
}

// remove stops dialling the peer and closes its connection.
func (p *peer) remove(cause error) {
	p.cancel()
	if l := p.latest.Load(); l != nil {
		l.close(cause)
	}
}

// link is the group of connections to a peer, after their handshakes.
type link struct {
	channels []*channel // in the order of their spans
	queued   *backlog   // of all channels
	remote   Identity
	dialled  bool      // by this node
	arrivals *arrivals // nil unless the peer is in another site, and has several connections

	spare    atomic.Pointer[spare]
	reported atomic.Uint64 // the log position last sent to the peer, plus 1

	ended atomic.Bool
	cause error // set before done is closed
	done  chan struct{}
}

// channel is one connection of a link.
type channel struct {
	conn net.Conn
	span ring.Span
	box  *outbox
	flow *flow // nil: the peer is in this site
}

func newChannel(conn net.Conn, span ring.Span, queued *backlog) *channel {
	c := &channel{conn: conn, span: span, box: newOutbox(queued, newDirect(conn))}
	if _, looped := conn.(*loop.Conn); looped {
		c.box.gather = 0
	}
	return c
}

// within returns the channels of an executor's span.
func (l *link) within(span ring.Span) []*channel {
	first, end := span.Partitions(len(l.channels))
	return l.channels[first:end]
}

// close ends the connections. Only the first cause is reported.
func (l *link) close(cause error) {
	if l.ended.CompareAndSwap(false, true) {
		l.cause = cause
		close(l.done)
		for _, c := range l.channels {
			_ = c.conn.Close()
		}
	}
}

// serve runs a link after its handshakes, on the caller's goroutine, until it ends. A newer link from the same
// process replaces an older one, because the peer would not have dialled if it still had the old one.
func (t *Transport) serve(p *peer, l *link) {
	defer func() {
		for _, c := range l.channels {
			t.untrack(c.conn)
		}
	}()
	if t.tracksProgress(l) {
		if err := t.cfg.Progress.Admit(p.id, l.remote.Recorded); err != nil {
			l.close(err)
			return
		}
	}
	if old := p.latest.Swap(l); old != nil {
		old.close(ErrReplaced)
	}
	if p.ctx.Err() != nil {
		l.close(ErrRemoved)
	}
	if err := t.checkLevel(l.remote, preamblePeer); err != nil { // it was raised since the handshake
		l.close(err)
	}
	defer func() {
		l.close(ErrClosed)
		p.latest.CompareAndSwap(l, nil)
	}()
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-l.done:
		return
	}
	if !l.ended.Load() {
		t.exchange(p, l)
	}
}

// exchange runs a link from OnUp to OnDown.
func (t *Transport) exchange(p *peer, l *link) {
	var writers, readers sync.WaitGroup
	if p.far {
		l.arrivals = newArrivals(len(l.channels))
	}
	for _, c := range l.channels {
		if p.far {
			c.flow = newFlow(&p.traffic, len(l.channels))
			limitUnsent(c.conn)
		}
		writers.Go(func() {
			w := writer{conn: c.conn, box: c.box, stall: stallFactor * t.silenceOf(p)}
			if err := w.run(l.done); err != nil {
				l.close(err)
			}
		})
	}
	if err := t.reportPosition(l); err != nil {
		l.close(err)
	}
	p.executors.Store(int32(len(l.channels)))
	p.link.Store(l)
	t.cfg.OnUp(l.remote)
	for _, c := range l.channels[1:] {
		readers.Go(func() { l.close(t.runReader(p, l, c)) })
	}
	l.close(t.runReader(p, l, l.channels[0]))
	readers.Wait()
	p.link.Store(nil)
	t.dropSpare(l)
	writers.Wait()
	t.cfg.OnDown(p.id, l.remote.Incarnation, l.cause)
}

// runReader calls read, on the loop if the loop has adopted the connection.
func (t *Transport) runReader(p *peer, l *link, c *channel) error {
	task, ok := c.conn.(*loop.Conn)
	if !ok {
		return t.read(p, l, c)
	}
	cause := make(chan error, 1)
	task.Go(func() { cause <- t.read(p, l, c) })
	return <-cause
}

// read delivers frames until a connection ends, and returns the cause.
func (t *Transport) read(p *peer, l *link, c *channel) error {
	rd := newReader(c.conn, t.cfg.MaxFrame, t.silenceOf(p))
	rd.flow, rd.group = c.flow, l.arrivals
	rd.parts.sizeOf = t.cfg.FrameSize
	rd.onPing = t.beats.heard
	if t.tracksProgress(l) {
		rd.onPosition = func(position uint64) {
			t.cfg.Progress.Record(p.id, wire.Progress{Boot: l.remote.Incarnation, Position: position})
		}
	}
	_, looped := c.conn.(*loop.Conn)
	from := Source{p.id, l.remote.Incarnation, c.span}
	for {
		frame, err := rd.next()
		if err != nil {
			return err
		}
		t.cfg.OnFrame(from, frame, looped || rd.more())
	}
}

// dialSoon ends the pause before the next dial. A node that has started cannot dial the peers with lower IDs, and waits
// only briefly for them before it serves reads from its own, stale replicas. Its first requests show that it is back.
func (p *peer) dialSoon() {
	if p.link.Load() != nil {
		return
	}
	select {
	case p.heard <- struct{}{}:
	default:
	}
}

// keepDialling keeps the peer connected until it is removed.
func (t *Transport) keepDialling(p *peer) {
	defer t.wg.Done()
	wait := minBackoff
	for p.ctx.Err() == nil {
		l, err := t.dialPeer(p)
		if err == nil {
			t.serve(p, l)
			wait = minBackoff
		} else if p.ctx.Err() == nil {
			t.log.info("dial "+p.id.String()+" "+kindOf(err), "cannot connect to peer", "peer", t.cfg.Name(p.id),
				"addr", *p.addr.Load(), "cause", err)
		}
		select {
		case <-time.After(wait):
		case <-p.heard:
		case <-p.ctx.Done():
		}
		if err != nil {
			wait = min(2*wait, maxBackoff)
		}
	}
}

// dialPeer makes one attempt at each address of the peer.
func (t *Transport) dialPeer(p *peer) (l *link, err error) {
	if t.cfg.Stuck() {
		return nil, errors.New("this node waits for its disk")
	}
	ctx, cancel := context.WithTimeout(p.ctx, handshakeTimeout)
	defer cancel()
	err = ErrNoAddress
	for _, addr := range t.cfg.Resolve(ctx, *p.addr.Load()) {
		if l, err = t.dialGroup(p, addr); err == nil || p.ctx.Err() != nil {
			break
		}
	}
	return l, err
}
