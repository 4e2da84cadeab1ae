package pubsub

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// tellMost is what a node tells the others of its clients at most, as bytes of names. Beyond that it asks for every
// message, until it is down to half of it: no node may fill another one's memory.
const (
	tellMost = 4 << 20
	nameCost = 64 // beside the name itself
)

// Relay knows what the clients of all nodes listen to, and passes messages on. It is a wire.Part, and not safe for
// concurrent use.
type Relay struct {
	index   Index[*peer]
	self    *peer
	peers   []*peer // that are connected, in the order in which they came
	told    int     // cost of what the own clients listen to
	wide    bool    // it was too much to be told
	setting Setting
	waits   []wait // in the order in which they began, which is that in which they end, but for the time
	known   []uint64
	arrived []Message
	outs    []wire.Out
	Stats   Stats
}

// Stats counts since the Relay was made.
type Stats struct {
	Sent    uint64 // messages to other nodes, once for each of them
	Dropped uint64 // messages that did not go to a node since it was too slow, once for each such node
	Arrived uint64 // messages of other nodes
}

// peer is a node as this one knows it.
type peer struct {
	id         ring.NodeID
	everything bool // it wants every message
	out        [streams]outflow
	in         [streams]inflow
	receivers  int // of the message that is being published, as told
}

// wait is somebody who waits until others know what he told.
type wait struct {
	token uint64
	until int64
	marks []mark
}

// mark is a place in the stream of words to a node.
type mark struct {
	peer *peer
	at   uint64
}

// NewRelay makes the Relay of a node that is alone.
func NewRelay(self ring.NodeID) *Relay { return &Relay{self: &peer{id: self}} }

// Listen says that so many more of the own clients listen to a name, or fewer.
func (r *Relay) Listen(k Kind, name string, by int) {
	n := r.index.Add(k, name, r.self, by)
	switch {
	case by > 0 && n == by:
		r.told += len(name) + nameCost
	case by < 0 && n == 0:
		r.told -= len(name) + nameCost
	}
	if r.wide && r.told < tellMost/2 || !r.wide && r.told > tellMost {
		r.wide = !r.wide
		for _, p := range r.peers {
			r.tellFromScratch(p)
		}
	} else if !r.wide && len(r.peers) > 0 {
		b := listens(k, name, n)
		for _, p := range r.peers {
			r.tell(p, b)
		}
	}
}

// Setting is the newest notify-keyspace-events that this node has heard of. It is forgotten when all nodes are down at
// once.
func (r *Relay) Setting() Setting { return r.setting }

// Set changes which events are told, for all nodes.
func (r *Relay) Set(now int64, e types.Events) {
	r.setting = Setting{Events: e, At: max(now, r.setting.At+1), By: r.self.id}
	for _, p := range r.peers {
		r.tell(p, r.setting.record())
	}
}

// Deaf reports whether nobody listens to any channel, on any node.
func (r *Relay) Deaf() bool {
	return r.index.Count(Channel)+r.index.Count(Pattern) == 0 &&
		!slices.ContainsFunc(r.peers, func(p *peer) bool { return p.everything })
}

// tell says something to a node. One that does not take it for long is told all again instead, which is bounded.
func (r *Relay) tell(p *peer, b []byte) {
	f := &p.out[words]
	if f.push(b); f.waiting > 3*tellMost {
		f.forget()
		r.tellFromScratch(p)
		for i := range r.waits {
			for j := range r.waits[i].marks {
				if m := &r.waits[i].marks[j]; m.peer == p {
					m.at = f.pushed
				}
			}
		}
	}
}

func (r *Relay) tellFromScratch(p *peer) {
	f := &p.out[words]
	f.push(record(sayReset, 0, nothing))
	f.push(r.setting.record())
	if r.wide {
		f.push(record(sayEverything, 0, nothing))
		return
	}
	r.index.Of(r.self, func(k Kind, name string, n int) { f.push(listens(k, name, n)) })
}

// Tell reports whether all nodes that are connected know what was said so far. If not, the token is among Known as soon
// as they do, are gone, or the time is over.
func (r *Relay) Tell(token uint64, until int64) bool {
	w := wait{token: token, until: until}
	for _, p := range r.peers {
		if f := &p.out[words]; f.taken < f.pushed {
			w.marks = append(w.marks, mark{p, f.pushed})
		}
	}
	if len(w.marks) == 0 {
		return true
	}
	r.waits = append(r.waits, w)
	return false
}

// settle ends waits. now is 0 where no time has passed.
func (r *Relay) settle(now int64) {
	open := func(m mark) bool { return m.peer.out[words].taken < m.at && slices.Contains(r.peers, m.peer) }
	n := 0
	for n < len(r.waits) && (now >= r.waits[n].until || !slices.ContainsFunc(r.waits[n].marks, open)) {
		r.known = append(r.known, r.waits[n].token)
		n++
	}
	r.waits = slices.Delete(r.waits, 0, n)
}

// Known are the tokens of waits that have ended, valid until Reset.
func (r *Relay) Known() []uint64 { return r.known }

// Publish sends a message to the nodes whose clients listen to it, and returns how many clients those are, as far as
// told. The message's bytes are copied.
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
		if p.receivers = 0; n == 0 && !p.everything {
			continue
		}
		if b == nil {
			b = m.record()
		}
		if f := &p.out[messages]; f.waiting+len(b) > waitMost {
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

// Listeners is how many clients of all nodes listen to the name itself, as far as told.
func (r *Relay) Listeners(k Kind, name []byte) (n int) {
	for _, l := range r.index.Exactly(k, name) {
		n += l.N
	}
	return n
}

// Names are those that clients of any node listen to and that fit a pattern, in order; nil: all.
func (r *Relay) Names(k Kind, pattern []byte) []string { return r.index.Names(k, pattern) }

// Count is how many names of a kind clients of any node listen to.
func (r *Relay) Count(k Kind) int { return r.index.Count(k) }

// Arrived gives out the messages of other nodes, each once.
func (r *Relay) Arrived() []Message {
	all := r.arrived
	r.arrived = nil
	return all
}

// Up begins to speak with a node.
func (r *Relay) Up(_ int64, id ring.NodeID) {
	p := &peer{id: id}
	r.peers = append(r.peers, p)
	r.tellFromScratch(p)
}

// Down forgets what a node's clients listen to, and what was on the way to it.
func (r *Relay) Down(_ int64, id ring.NodeID) {
	i := slices.IndexFunc(r.peers, func(p *peer) bool { return p.id == id })
	if i < 0 {
		return
	}
	r.index.Drop(r.peers[i])
	r.peers = slices.Delete(r.peers, i, i+1)
	r.outs = slices.DeleteFunc(r.outs, func(o wire.Out) bool { return o.To == id })
	r.settle(0)
}

// Step takes in what a node says.
func (r *Relay) Step(_ int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		msg := &msgs[i]
		if msg.Kind != wire.MsgStream && msg.Kind != wire.MsgStreamAck || msg.ID >= streams {
			continue
		}
		at := slices.IndexFunc(r.peers, func(p *peer) bool { return p.id == from })
		if at < 0 {
			return
		}
		p := r.peers[at]
		if msg.Kind == wire.MsgStream {
			p.in[msg.ID].take(msg.Blob, func(b []byte) bool { return r.hear(p, b) })
			continue
		}
		f := &p.out[msg.ID]
		if f.taken = max(f.taken, min(msg.Digest, f.pushed-uint64(f.waiting))); msg.ID == words {
			r.settle(0)
		}
	}
}

// hear takes in a record, and reports false when it cannot be read.
func (r *Relay) hear(p *peer, b []byte) (ok bool) {
	if len(b) == 0 {
		return false
	}
	switch what, b := b[0], b[1:]; what {
	case sayListens:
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
	case sayReset:
		r.index.Drop(p)
		p.everything = false
	case sayEverything:
		p.everything = true
	case sayEvents:
		s, ok := readSetting(b)
		if !ok {
			return false
		}
		if s.newer(r.setting) {
			r.setting = s
		}
	case sayMessage:
		m, ok := readMessage(b)
		if !ok {
			return false
		}
		r.Stats.Arrived++
		r.arrived = append(r.arrived, m)
	default:
		return false
	}
	return true
}

// Tick lets time pass.
func (r *Relay) Tick(now int64) { r.settle(now) }

// Outs is what is to be sent.
func (r *Relay) Outs() []wire.Out {
	for _, p := range r.peers {
		for s := range uint64(streams) {
			if in := &p.in[s]; in.taken > in.confirmed && (s == words || in.taken-in.confirmed >= confirm) {
				in.confirmed = in.taken
				r.outs = append(r.outs, wire.Out{
					To: p.id, Msg: wire.Message{Kind: wire.MsgStreamAck, ID: s, Digest: in.taken},
				})
			}
			for b := p.out[s].next(); b != nil; b = p.out[s].next() {
				r.outs = append(r.outs, wire.Out{To: p.id, Msg: wire.Message{Kind: wire.MsgStream, ID: s, Blob: b}})
			}
		}
	}
	return r.outs
}

// Reset empties Outs and Known.
func (r *Relay) Reset() {
	clear(r.outs)
	r.outs, r.known = r.outs[:0], r.known[:0]
}

func nothing(b []byte) []byte { return b }
