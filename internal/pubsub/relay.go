package pubsub

import (
	"slices"

	"shoal/internal/types"
	"shoal/ring"
)

// maxAnnouncedBytes limits the size of the subscription names that a node announces to its peers. Above the limit, the
// node asks for every message until it is back below half of it, so that no node can exhaust another's memory.
const (
	maxAnnouncedBytes = 4 << 20
	nameCost          = 64 // overhead per name, in addition to its length
)

// Relay tracks the subscriptions of all nodes' clients and forwards messages to them. It is a wire.Part, and is not
// safe for concurrent use.
type Relay struct {
	index          Index[*peer]
	self           *peer
	peers          []*peer // the nodes to which there is a route
	router         router
	start          start
	lastSession    uint64 // the highest session number used
	announcedBytes int    // size of the local clients' subscriptions
	overLimit      bool   // the subscriptions exceeded maxAnnouncedBytes
	setting        Setting
	waits          []wait // oldest first, which is also the order of completion, apart from timeouts
	known          []uint64
	arrived        []Message
	direct         []Direct
	Stats          Stats
}

// Stats holds counters since the Relay was created.
type Stats struct {
	Sent    uint64 // messages sent, counted once per destination node
	Dropped uint64 // messages dropped because a node was too slow, counted once per such node
	Arrived uint64 // messages received from other nodes
}

// wait is a caller that waits for peers to acknowledge its announcements.
type wait struct {
	token uint64
	until int64
	marks []mark
}

// mark is an offset in the control stream to a peer.
type mark struct {
	peer *peer
	at   uint64
}

// NewRelay returns a Relay without peers for one boot of a node.
func NewRelay(id ring.NodeID, boot uint64) *Relay {
	self := process{id, boot}
	return &Relay{self: &peer{process: self}, router: router{self: self}}
}

// Listen changes the number of local clients that subscribe to a name by a positive or negative amount.
func (r *Relay) Listen(k Kind, name string, by int) {
	n := r.index.Add(k, name, r.self, by)
	switch {
	case by > 0 && n == by:
		r.announcedBytes += len(name) + nameCost
	case by < 0 && n == 0:
		r.announcedBytes -= len(name) + nameCost
	}
	if r.overLimit && r.announcedBytes < maxAnnouncedBytes/2 || !r.overLimit && r.announcedBytes > maxAnnouncedBytes {
		r.overLimit = !r.overLimit
		for _, p := range r.peers {
			r.announceAll(p)
		}
	} else if !r.overLimit && len(r.peers) > 0 {
		b := subscriptionRecord(k, name, n)
		for _, p := range r.peers {
			r.announce(p, b)
		}
	}
}

// Setting returns the newest notify-keyspace-events value that this node has seen. The value is lost if all nodes are
// down at once.
func (r *Relay) Setting() Setting { return r.setting }

// Set changes which keyspace events are published, on all nodes.
func (r *Relay) Set(now int64, e types.Events) {
	r.setting = Setting{Events: e, At: max(now, r.setting.At+1), By: r.self.id}
	for _, p := range r.peers {
		r.announce(p, r.setting.record())
	}
}

// NoSubscribers reports whether no client on any node has a subscription.
func (r *Relay) NoSubscribers() bool {
	return r.index.Count(Channel)+r.index.Count(Pattern)+r.index.Count(Shard) == 0 &&
		!slices.ContainsFunc(r.peers, (*peer).getsEverything)
}

// announce queues a control record for a peer. If the peer falls far behind, its backlog is replaced by the full
// current state, which is bounded.
func (r *Relay) announce(p *peer, b []byte) {
	f := &p.out[control]
	f.push(b)
	if f.waiting > 3*maxAnnouncedBytes {
		f.forget()
		r.announceAgain(p)
	}
}

// announceAgain replaces announcements that were discarded, and makes their waits last until the new ones have arrived.
func (r *Relay) announceAgain(p *peer) {
	r.announceAll(p)
	for i := range r.waits {
		for j := range r.waits[i].marks {
			if m := &r.waits[i].marks[j]; m.peer == p {
				m.at = p.out[control].pushed
			}
		}
	}
}

// announceAll replaces what a peer knows. The setting comes last, because the peer sends every message until then.
func (r *Relay) announceAll(p *peer) {
	f := &p.out[control]
	f.push(record(recordReset, 0, emptyPayload))
	if r.overLimit {
		f.push(record(recordSendAll, 0, emptyPayload))
	} else {
		r.index.Of(r.self, func(k Kind, name string, n int) { f.push(subscriptionRecord(k, name, n)) })
	}
	f.push(r.setting.record())
}

// Confirm reports whether all reachable nodes have acknowledged the announcements so far. If not, the token appears in
// Confirmed once they have all acknowledged or become unreachable, or the deadline has passed.
func (r *Relay) Confirm(token uint64, until int64) bool {
	w := wait{token: token, until: until}
	for _, p := range r.peers {
		if f := &p.out[control]; f.taken < f.pushed {
			w.marks = append(w.marks, mark{p, f.pushed})
		}
	}
	if len(w.marks) == 0 {
		return true
	}
	r.waits = append(r.waits, w)
	return false
}

// settle completes the waits that are finished. now is 0 if no time has passed.
func (r *Relay) settle(now int64) {
	open := func(m mark) bool { return m.peer.out[control].taken < m.at && slices.Contains(r.peers, m.peer) }
	n := 0
	for n < len(r.waits) && (now >= r.waits[n].until || !slices.ContainsFunc(r.waits[n].marks, open)) {
		r.known = append(r.known, r.waits[n].token)
		n++
	}
	r.waits = slices.Delete(r.waits, 0, n)
}

// Confirmed returns the tokens of completed waits. The slice is valid until Reset.
func (r *Relay) Confirmed() []uint64 { return r.known }

// Publish sends a message to the peers that have subscribers for it, and returns the number of those subscribers as
// announced. It copies the message's bytes.
func (r *Relay) Publish(m Message) (receivers int) {
	if len(r.peers) == 0 {
		return 0
	}
	count := func(who []Listener[*peer]) {
		for _, l := range who {
			l.Who.receivers += l.N
		}
	}
	count(r.index.Exactly(m.Kind, m.Channel))
	if m.Kind == Channel {
		r.index.Matching(m.Channel, func(_ string, who []Listener[*peer]) { count(who) })
	}
	var b []byte
	for _, p := range r.peers {
		n := p.receivers
		p.receivers = 0
		if n == 0 && !p.getsEverything() {
			continue
		}
		if b == nil {
			b = m.record()
		}
		if f := &p.out[messages]; f.waiting+len(b) > maxQueuedBytes {
			r.Stats.Dropped++
			continue
		}
		p.out[messages].push(b)
		r.Stats.Sent++
		receivers += n
	}
	r.self.receivers = 0
	return receivers
}

// Receivers returns the announced number of clients on all nodes, including this one, that a message would reach.
func (r *Relay) Receivers(k Kind, channel []byte) int {
	n := r.Listeners(k, channel)
	if k == Channel {
		r.index.Matching(channel, func(_ string, who []Listener[*peer]) {
			for _, l := range who {
				n += l.N
			}
		})
	}
	return n
}

// Listeners returns the announced number of clients on all nodes that subscribe to exactly this name.
func (r *Relay) Listeners(k Kind, name []byte) (n int) {
	for _, l := range r.index.Exactly(k, name) {
		n += l.N
	}
	return n
}

// Names returns the names subscribed to on any node that match a pattern, sorted. A nil pattern matches all names.
func (r *Relay) Names(k Kind, pattern []byte) []string { return r.index.Names(k, pattern) }

// Count returns the number of names of a kind that have subscribers on any node.
func (r *Relay) Count(k Kind) int { return r.index.Count(k) }

// Arrived returns the messages received from peers since the last call.
func (r *Relay) Arrived() []Message {
	all := r.arrived
	r.arrived = nil
	return all
}

// applyRecord applies a record from a peer, and returns false if the record is malformed.
func (r *Relay) applyRecord(p *peer, b []byte) (ok bool) {
	if len(b) == 0 {
		return false
	}
	switch what, b := b[0], b[1:]; what {
	case recordSubscription:
		k, n, name, ok := readNumber(b)
		if !ok {
			return false
		}
		before := 0
		for _, l := range r.index.Exactly(k, name) {
			if l.Who == p {
				before = l.N
			}
		}
		r.index.Add(k, string(name), p, n-before)
	case recordReset:
		r.index.Drop(p)
		p.everything, p.announcing = false, true
	case recordSendAll:
		p.everything = true
	case recordEvents:
		s, ok := readSetting(b)
		if !ok {
			return false
		}
		p.announcing = false
		if s.newer(r.setting) {
			r.setting = s
		}
	case recordMessage:
		m, ok := readMessage(b)
		if !ok {
			return false
		}
		r.Stats.Arrived++
		r.arrived = append(r.arrived, m)
	case recordDirect:
		r.direct = append(r.direct, Direct{Peer: p.id, Body: b})
	default:
		return false
	}
	return true
}

// Tick completes the waits whose deadline has passed.
func (r *Relay) Tick(now int64) {
	r.settle(now)
	r.start.tick(now)
}

// Reset empties Outs and Confirmed.
func (r *Relay) Reset() {
	clear(r.router.outs)
	r.router.outs, r.known = r.router.outs[:0], r.known[:0]
}

func emptyPayload(b []byte) []byte { return b }
