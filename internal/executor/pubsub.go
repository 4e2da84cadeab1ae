package executor

import (
	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/ring"
)

// PubSub routes pub/sub messages between nodes. Its methods are those of resp.Relay.
type PubSub struct {
	exec  *Executor
	relay *relay
}

// PubSub returns the Executor's part in pub/sub.
func (x *Executor) PubSub() PubSub { return PubSub{x, &x.relay} }

func (s PubSub) Listen(k pubsub.Kind, names []string, by int) {
	s.exec.soon(func(int64) {
		for _, name := range names {
			s.relay.topics.Listen(k, name, by)
		}
	})
}

func (s PubSub) Confirm() {
	r, barrier := s.relay, make(chan struct{})
	s.exec.soon(func(now int64) {
		r.lastBarrier++
		if s.exec.service.closed || r.topics.Confirm(r.lastBarrier, now+r.opts.Timeout.Milliseconds()) {
			close(barrier)
			return
		}
		r.barriers[r.lastBarrier] = barrier
	})
	<-barrier
}

func (s PubSub) Events() (e types.Events) {
	s.exec.locked(func() { e = s.relay.topics.Setting().Events })
	return e
}

func (s PubSub) SetEvents(e types.Events) {
	s.exec.soon(func(now int64) {
		s.relay.topics.Set(s.relay.clock.Wall(), e)
		s.exec.configureMember(now)
	})
	s.Confirm()
}

// Publish needs a tick only if another node has a subscriber.
func (s PubSub) Publish(m pubsub.Message) (receivers int) {
	topics, relayed := s.relay.topics, false
	s.exec.locked(func() {
		before := topics.Stats.Sent
		receivers = topics.Publish(m)
		relayed = topics.Stats.Sent != before
	})
	if relayed {
		s.exec.soon(func(int64) {})
	}
	return receivers
}

func (s PubSub) SendDirect(to ring.NodeID, body []byte) (accepted bool) {
	s.exec.soon(func(int64) { accepted = s.relay.topics.SendDirect(to, body) })
	return accepted
}

func (s PubSub) Receivers(k pubsub.Kind, channel []byte) (n int) {
	s.exec.locked(func() { n = s.relay.topics.Receivers(k, channel) })
	return n
}

func (s PubSub) Listeners(k pubsub.Kind, name []byte) (n int) {
	s.exec.locked(func() { n = s.relay.topics.Listeners(k, name) })
	return n
}

func (s PubSub) Names(k pubsub.Kind, pattern []byte) (names []string) {
	s.exec.locked(func() { names = s.relay.topics.Names(k, pattern) })
	return names
}

func (s PubSub) Count(k pubsub.Kind) (n int) {
	s.exec.locked(func() { n = s.relay.topics.Count(k) })
	return n
}

func (s PubSub) Uncacheable(keys [][]byte) (uncacheable [][]byte) {
	s.exec.locked(func() { uncacheable = s.relay.uncacheable(keys) })
	return uncacheable
}

// deliverMessages passes other nodes' pub/sub messages to the local subscribers, outside the executor's lock.
func (x *Executor) deliverMessages() {
	x.relay.delivering.Lock()
	defer x.relay.delivering.Unlock()
	var messages []pubsub.Message
	var direct []pubsub.Direct
	x.locked(func() { messages, direct = x.relay.topics.Arrived(), x.relay.topics.ArrivedDirect() })
	for _, m := range messages {
		x.clients.Deliver(m)
	}
	for _, d := range direct {
		x.clients.DeliverDirect(d)
	}
}
