package executor

import (
	"sync"
	"sync/atomic"

	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Topics is the node's pubsub.Relay, made safe for concurrent use. The first executor drives it as a wire.Part, but all
// executors and clients use it, so it has a lock of its own, under which no other is taken.
type Topics struct {
	events atomic.Uint64 // mirrors the relay's setting
	wake   func()        // has the first executor run a tick, which sends what the relay has queued

	started atomic.Pointer[chan struct{}] // see Starting; it changes under the lock

	mu    sync.Mutex
	relay *pubsub.Relay
	// A barrier is closed once all peers know this node's subscriptions.
	barriers    map[uint64]chan struct{}
	lastBarrier uint64
	closed      bool
}

func newTopics(self ring.NodeID, boot uint64, wake func()) *Topics {
	return &Topics{relay: pubsub.NewRelay(self, boot), barriers: map[uint64]chan struct{}{}, wake: wake}
}

// with calls f under the lock.
func (t *Topics) with(f func(r *pubsub.Relay)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(t.relay)
}

// Events returns the cluster's notify-keyspace-events.
func (t *Topics) Events() types.Events { return types.Events(t.events.Load()) }

func (t *Topics) noteEvents() {
	if e := t.relay.Setting().Events; e != t.Events() {
		t.events.Store(uint64(e))
	}
}

func (t *Topics) setEvents(now int64, e types.Events) {
	t.with(func(r *pubsub.Relay) {
		r.Set(now, e)
		t.noteEvents()
	})
}

// expect is pubsub.Relay.Expect.
func (t *Topics) expect(members []ring.NodeID, patience int64) {
	t.with(func(r *pubsub.Relay) {
		r.Expect(members, patience)
		if r.Starting() && !t.closed {
			t.started.CompareAndSwap(nil, new(make(chan struct{})))
		}
	})
}

// Starting returns a channel that is closed when pubsub.Relay.Starting becomes false, or nil if it is false.
func (t *Topics) Starting() <-chan struct{} {
	if started := t.started.Load(); started != nil {
		return *started
	}
	return nil
}

func (t *Topics) endStart() {
	if started := t.started.Swap(nil); started != nil {
		close(*started)
	}
}

// Listen is pubsub.Relay.Listen for several names.
func (t *Topics) Listen(k pubsub.Kind, names []string, by int) {
	t.with(func(r *pubsub.Relay) {
		for _, name := range names {
			r.Listen(k, name, by)
		}
	})
	t.wake()
}

// confirm waits until the peers know the changes so far, or for the given time.
func (t *Topics) confirm(until int64) {
	var barrier chan struct{}
	t.with(func(r *pubsub.Relay) {
		t.lastBarrier++
		if !t.closed && !r.Confirm(t.lastBarrier, until) {
			barrier = make(chan struct{})
			t.barriers[t.lastBarrier] = barrier
		}
	})
	t.wake()
	if barrier != nil {
		<-barrier
	}
}

// Publish is pubsub.Relay.Publish. It needs a tick only if another node has a subscriber.
func (t *Topics) Publish(m pubsub.Message) int {
	receivers, relayed := t.publish(m)
	if relayed {
		t.wake()
	}
	return receivers
}

func (t *Topics) publish(m pubsub.Message) (receivers int, relayed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := t.relay.Stats.Sent
	receivers = t.relay.Publish(m)
	return receivers, t.relay.Stats.Sent != before
}

// SendDirect is pubsub.Relay.SendDirect.
func (t *Topics) SendDirect(to ring.NodeID, body []byte) (accepted bool) {
	t.with(func(r *pubsub.Relay) { accepted = r.SendDirect(to, body) })
	t.wake()
	return accepted
}

// Receivers is pubsub.Relay.Receivers.
func (t *Topics) Receivers(k pubsub.Kind, channel []byte) (n int) {
	t.with(func(r *pubsub.Relay) { n = r.Receivers(k, channel) })
	return n
}

// Listeners is pubsub.Relay.Listeners.
func (t *Topics) Listeners(k pubsub.Kind, name []byte) (n int) {
	t.with(func(r *pubsub.Relay) { n = r.Listeners(k, name) })
	return n
}

// Names is pubsub.Relay.Names.
func (t *Topics) Names(k pubsub.Kind, pattern []byte) (names []string) {
	t.with(func(r *pubsub.Relay) { names = r.Names(k, pattern) })
	return names
}

// Count is pubsub.Relay.Count.
func (t *Topics) Count(k pubsub.Kind) (n int) {
	t.with(func(r *pubsub.Relay) { n = r.Count(k) })
	return n
}

// Via returns the connected peer through which another node is reached, which may be that node; 0 if there is none.
func (t *Topics) Via(id ring.NodeID) (via ring.NodeID) {
	t.with(func(r *pubsub.Relay) { via = r.Via(id) })
	return via
}

// behindBrokenLink reports whether a node is reached only through another one.
func (t *Topics) behindBrokenLink(id ring.NodeID) bool {
	via := t.Via(id)
	return via != 0 && via != id
}

func (t *Topics) hasSubscriptionsOf(id ring.NodeID) (has bool) {
	t.with(func(r *pubsub.Relay) { has = r.HasSubscriptionsOf(id) })
	return has
}

func (t *Topics) noSubscribers() (none bool) {
	t.with(func(r *pubsub.Relay) { none = r.NoSubscribers() })
	return none
}

// close ends every wait for a confirmation, at shutdown.
func (t *Topics) close() {
	t.with(func(*pubsub.Relay) {
		t.closed = true
		for _, barrier := range t.barriers {
			close(barrier)
		}
		clear(t.barriers)
		t.endStart()
	})
}

// topicsPart is Topics as a wire.Part. The first executor's lock guards it.
type topicsPart struct {
	topics  *Topics
	arrived bool // the last Step has left messages for the local subscribers
}

func (p *topicsPart) Up(now int64, peer ring.NodeID) {
	p.topics.with(func(r *pubsub.Relay) { r.Up(now, peer) })
}

func (p *topicsPart) Down(now int64, peer ring.NodeID) {
	p.topics.with(func(r *pubsub.Relay) { r.Down(now, peer) })
}

func (p *topicsPart) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	p.topics.with(func(r *pubsub.Relay) {
		r.Step(now, from, msgs)
		p.topics.noteEvents()
		p.arrived = r.HasArrivals()
	})
}

func (p *topicsPart) Tick(now int64) { p.topics.with(func(r *pubsub.Relay) { r.Tick(now) }) }

// Outs may be read without the lock: only the methods of a wire.Part add messages, and no sent bytes ever change.
func (p *topicsPart) Outs() (outs []wire.Out) {
	p.topics.with(func(r *pubsub.Relay) { outs = r.Outs() })
	return outs
}

// Reset also closes the barriers that all peers have confirmed, and the channel of Starting.
func (p *topicsPart) Reset() {
	t := p.topics
	t.with(func(r *pubsub.Relay) {
		for _, token := range r.Confirmed() {
			if barrier := t.barriers[token]; barrier != nil {
				close(barrier)
				delete(t.barriers, token)
			}
		}
		if t.started.Load() != nil && !r.Starting() {
			t.endStart()
		}
		r.Reset()
	})
}
