package tcp

import (
	"encoding/binary"
	"math"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"shoal/internal/transport/loop"
	"shoal/ring"
)

// A peer in another site differs in three ways: it may be silent for longer, its bytes are counted, and its heartbeats
// are receipts, which say how many bytes of frames have arrived.

const (
	// farSilence is how many times DownAfter such a peer may be silent. TCP needs about half of that to repeat a
	// segment twice over 250 ms.
	farSilence = 3
	// farRequest is what a one-shot request to such a peer may take beyond a local one: five round trips with TLS, and
	// a few lost segments.
	farRequest = 3 * time.Second

	receiptSize = 8 // payload of a typeReceipt unit
)

// flow follows the payload bytes on one connection to another site.
type flow struct {
	traffic *traffic
	sent    atomic.Uint64
	read    atomic.Uint64
	allowed atomic.Uint64 // the connection is congested while sent exceeds it
	safe    atomic.Uint64 // it has Room until sent reaches this
	heard   atomic.Int64  // when the last bytes arrived, since born

	delivered  atomic.Uint64 // of sent, by the last receipt
	assembling atomic.Bool   // a part of a fragmented frame has arrived

	born   time.Time
	window window // only the reader uses it
}

// traffic counts the bytes of the frames that were exchanged with a peer, on all connections.
type traffic struct{ sent, received atomic.Uint64 }

func newFlow(t *traffic, connections int) *flow {
	f := &flow{traffic: t, born: time.Now(), window: newWindow(connections)}
	f.allowed.Store(f.window.size)
	f.safe.Store(f.window.least)
	return f
}

func (f *flow) onSent(payload int) {
	f.sent.Add(uint64(payload))
	f.traffic.sent.Add(uint64(HeaderSize + payload))
}

func (f *flow) onBytes() { f.heard.Store(int64(time.Since(f.born))) }

func (f *flow) silence() time.Duration { return time.Since(f.born) - time.Duration(f.heard.Load()) }

func (f *flow) onRead(payload int) {
	f.read.Add(uint64(payload))
	f.traffic.received.Add(uint64(HeaderSize + payload))
}

func (f *flow) onReceipt(payload []byte) {
	received := binary.BigEndian.Uint64(payload)
	sent := max(f.sent.Load(), received) // a frame is counted after it is sent
	f.window.onReceipt(time.Since(f.born), sent, received)
	f.delivered.Store(received)
	f.safe.Store(received + max(f.window.proven, f.window.least))
	f.allowed.Store(received + f.window.size)
}

func (f *flow) receipt() []byte {
	return appendUnit(nil, typeReceipt, 0, false, binary.BigEndian.AppendUint64(nil, f.read.Load()))
}

// maxUnsent is how many bytes may wait in the socket of such a peer. Small frames cannot pass those, and by default
// they can take seconds on a slow link, which makes Raft replace its leader.
const maxUnsent = 64 << 10

func limitUnsent(conn net.Conn) {
	if looped, ok := conn.(*loop.Conn); ok {
		_ = looped.LimitUnsent(maxUnsent) // the connection works without it
	}
}

// farChannels returns an executor's connections to a peer in another site, or none for any other peer.
func (t *Transport) farChannels(id ring.NodeID, span ring.Span) []*channel {
	p := (*t.table.Load())[id]
	if p == nil || !p.far {
		return nil
	}
	if l := p.link.Load(); l != nil {
		return l.within(span)
	}
	return nil
}

// Congested reports whether more than half a second of traffic is on its way from the executor of a span to a peer in
// another site. A connection counts as fast until it has been full. Congested takes no lock.
func (t *Transport) Congested(id ring.NodeID, span ring.Span) bool {
	for _, c := range t.farChannels(id, span) {
		if c.flow.sent.Load() >= c.flow.allowed.Load() {
			return true
		}
	}
	return false
}

// Heard reports whether anything has arrived within the last two heartbeats from a peer in another site. Any of its
// connections counts, because they share the network's queue, where one's large value delays the others' heartbeats.
// It takes no lock.
func (t *Transport) Heard(id ring.NodeID) bool {
	heard := func(c *channel) bool { return c.flow.silence() <= 2*t.cfg.PingEvery }
	return slices.ContainsFunc(t.farChannels(id, ring.Span{}), heard)
}

// Sending reports whether more than a fragment is on its way from the executor of a span to a peer in another site. It
// takes no lock.
func (t *Transport) Sending(id ring.NodeID, span ring.Span) bool {
	sending := func(c *channel) bool { return c.flow.sent.Load() > c.flow.delivered.Load()+FragmentSize }
	return slices.ContainsFunc(t.farChannels(id, span), sending)
}

// Receiving reports whether a fragmented frame is arriving from a peer in another site for the executor of a span. It
// takes no lock.
func (t *Transport) Receiving(id ring.NodeID, span ring.Span) bool {
	return slices.ContainsFunc(t.farChannels(id, span), func(c *channel) bool { return c.flow.assembling.Load() })
}

// Room returns how many bytes that can wait the executor of a span may send to a peer now. Unlike Congested, it counts
// only on the speed that the connections have shown. Within a site there is no limit.
func (t *Transport) Room(id ring.NodeID, span ring.Span) int {
	room := math.MaxInt
	for _, c := range t.farChannels(id, span) {
		room = min(room, int(int64(c.flow.safe.Load()-c.flow.sent.Load())))
	}
	return room
}

// Traffic returns the bytes of the frames that were sent to a peer in another site, and received from it.
func (t *Transport) Traffic(id ring.NodeID) (sent, received uint64) {
	p := (*t.table.Load())[id]
	if p == nil {
		return 0, 0
	}
	return p.traffic.sent.Load(), p.traffic.received.Load()
}

// RequestAllowance returns the time to add to the timeout of one-shot requests to all peers. It is 0 unless a peer in
// another site is connected, so nobody waits longer for a site that is cut off.
func (t *Transport) RequestAllowance() time.Duration {
	for _, p := range *t.table.Load() {
		if p.far && p.link.Load() != nil {
			return farRequest
		}
	}
	return 0
}

// silenceOf returns the silence after which a peer is down.
func (t *Transport) silenceOf(p *peer) time.Duration {
	if p.far {
		return farSilence * t.cfg.DownAfter
	}
	return t.cfg.DownAfter
}

// mayBeDistant reports whether a node that is not known to be in this site may be in another.
func (t *Transport) mayBeDistant() bool {
	for _, p := range *t.table.Load() {
		if p.far {
			return true
		}
	}
	return t.cfg.InSite
}

// acceptLimit returns how long an acceptor waits for TLS, and then for the handshake.
func (t *Transport) acceptLimit() time.Duration {
	if t.mayBeDistant() {
		return maxHandshake
	}
	return handshakeTimeout
}

// handshakeLimit returns how long a dialler waits for TLS, and then for the handshake, on a connection that took the
// given time to open. That time is one round trip, unless a proxy has answered, so it is not relied on between sites.
func (t *Transport) handshakeLimit(addr string, opening time.Duration) time.Duration {
	if t.mayBeDistant() && !t.isNear(addr) {
		return maxHandshake
	}
	return min(handshakeTimeout+4*opening, maxHandshake)
}

func (t *Transport) isNear(addr string) bool {
	for _, p := range *t.table.Load() {
		if !p.far && *p.addr.Load() == addr {
			return true
		}
	}
	return false
}
