package executor

import (
	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/ring"
)

// PubSub routes pub/sub messages between nodes. Its methods are those of resp.Relay.
type PubSub struct {
	*Topics
	set *Set
}

// PubSub returns the executors' part in pub/sub.
func (s *Set) PubSub() PubSub { return PubSub{s.board.topics, s} }

// ExpectMembers begins the time in which the node connects to the members of its first ring map; see Topics.Starting.
func (p PubSub) ExpectMembers(m *ring.Map) {
	var members []ring.NodeID
	for _, x := range m.Members {
		members = append(members, x.ID)
	}
	p.expect(members, p.set.first().opts.Timeout.Milliseconds())
}

func (p PubSub) Confirm() {
	first := p.set.first()
	p.confirm(first.clock.Now() + first.opts.Timeout.Milliseconds())
}

func (p PubSub) SetEvents(e types.Events) {
	p.setEvents(p.set.first().clock.Wall(), e)
	for _, x := range p.set.all {
		x.entry.mail.stir()
	}
	p.Confirm()
}

func (p PubSub) Uncacheable(keys [][]byte) (uncacheable [][]byte) {
	for x, own := range p.set.keysByExecutor(keys) {
		x.locked(func() { uncacheable = append(uncacheable, x.relay.uncacheable(own)...) })
	}
	return uncacheable
}

// deliverMessages passes other nodes' pub/sub messages to the local subscribers, outside the executor's lock. Only the
// first executor calls it.
func (x *Executor) deliverMessages() {
	x.relay.delivering.Lock()
	defer x.relay.delivering.Unlock()
	var messages []pubsub.Message
	var direct []pubsub.Direct
	x.board.topics.with(func(r *pubsub.Relay) { messages, direct = r.Arrived(), r.ArrivedDirect() })
	for _, m := range messages {
		x.clients.Deliver(m)
	}
	for _, d := range direct {
		x.clients.DeliverDirect(d)
	}
}
