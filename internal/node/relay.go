package node

import (
	"strconv"
	"sync"

	"shoal/internal/member"
	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/resp"
	"shoal/ring"
)

// relay carries pub/sub messages between nodes, and tells clients about keys: keyspace events, and the invalidations of
// CLIENT TRACKING. The executor's lock guards it.
type relay struct {
	env
	member *member.Member
	store  *store
	server *resp.Server

	// delivering keeps a publisher's messages in order when they arrive on two connections. It is taken before the
	// executor's lock.
	delivering sync.Mutex

	conflicts *conflictWatch

	topics *pubsub.Relay
	events types.Events // the keyspace events that the coordinator reports
	// A barrier is closed once all peers know this node's subscriptions.
	barriers    map[uint64]chan struct{}
	lastBarrier uint64
	covered     []bool // by partition, the last result of seesAllWrites; nil while no client tracks keys
}

// applyEventSetting tells the state machines which keyspace events are wanted.
func (r *relay) applyEventSetting() {
	if e := r.topics.Setting().Events; e != r.events {
		r.events = e
		r.member.Coord.Eval.Notify(e, r.member.Collector.ExpiryReported)
		r.member.Strong.Notify(e)
	}
	r.member.Collector.ReportExpired(r.clock.now(), r.events&(types.ExpiredEvents|types.HashEvents) != 0 ||
		r.server.Tracks())
}

// publishEvents publishes the keyspace events and conflicts of this tick, and the messages of its scripts.
func (r *relay) publishEvents() {
	events := append(r.member.Coord.Effects().Events, r.member.Strong.Effects().Events...)
	for _, ref := range r.member.Collector.ExpiredKeys() {
		// Every owner sees the key expire, but only one publishes the event.
		if r.events&types.ExpiredEvents != 0 && r.member.Coord.Election.Leads(ref.Partition) {
			events = append(events, types.KeyEvent{
				Key: ref.Key, Event: types.Event{Class: types.ExpiredEvents, Name: "expired"},
			})
		}
	}
	send := func(m pubsub.Message) {
		r.topics.Publish(m)
		r.server.Deliver(m)
	}
	r.conflicts.announce(r.topics, send)
	if len(events) == 0 || r.topics.NoSubscribers() {
		return
	}
	publish := func(channel string, body []byte) { send(pubsub.Message{Channel: []byte(channel), Body: body}) }
	for _, e := range events {
		if m, ok := pubsub.ScriptMessage(e); ok {
			send(m)
			continue
		}
		db, key := ring.DatabaseOf(e.Key)
		if e.Name == "restore" && r.member.Map().Modes()[db].Mode.Switching() { // the key has only been copied
			continue
		}
		if r.events&types.ByKey != 0 {
			publish("__keyspace@"+strconv.Itoa(db)+"__:"+string(key), []byte(e.Name))
		}
		if r.events&types.ByEvent != 0 {
			publish("__keyevent@"+strconv.Itoa(db)+"__:"+e.Name, key)
		}
	}
}

// behindBrokenLink reports whether a node is reached only through another one.
func (r *relay) behindBrokenLink(id ring.NodeID) bool {
	via := r.topics.Via(id)
	return via != 0 && via != id
}

// releaseConfirmed closes the barriers that all peers have confirmed.
func (r *relay) releaseConfirmed() {
	for _, token := range r.topics.Confirmed() {
		close(r.barriers[token])
		delete(r.barriers, token)
	}
}

// releaseAll closes every barrier, at shutdown.
func (r *relay) releaseAll() {
	for _, barrier := range r.barriers {
		close(barrier)
	}
	clear(r.barriers)
}

// pubsubService runs the RESP server's calls on the relay, through the executor.
type pubsubService struct {
	exec  *executor
	relay *relay
}

var _ resp.Relay = pubsubService{}

func (s pubsubService) Listen(k pubsub.Kind, names []string, by int) {
	s.exec.soon(func(int64) {
		for _, name := range names {
			s.relay.topics.Listen(k, name, by)
		}
	})
}

func (s pubsubService) Confirm() {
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

func (s pubsubService) Events() (e types.Events) {
	s.exec.locked(func() { e = s.relay.topics.Setting().Events })
	return e
}

func (s pubsubService) SetEvents(e types.Events) {
	s.exec.soon(func(int64) {
		s.relay.topics.Set(s.relay.clock.wall(), e)
		s.relay.applyEventSetting()
	})
	s.Confirm()
}

// Publish needs a tick only if another node has a subscriber.
func (s pubsubService) Publish(m pubsub.Message) (receivers int) {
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

func (s pubsubService) Receivers(k pubsub.Kind, channel []byte) (n int) {
	s.exec.locked(func() { n = s.relay.topics.Receivers(k, channel) })
	return n
}

func (s pubsubService) Listeners(k pubsub.Kind, name []byte) (n int) {
	s.exec.locked(func() { n = s.relay.topics.Listeners(k, name) })
	return n
}

func (s pubsubService) Names(k pubsub.Kind, pattern []byte) (names []string) {
	s.exec.locked(func() { names = s.relay.topics.Names(k, pattern) })
	return names
}

func (s pubsubService) Count(k pubsub.Kind) (n int) {
	s.exec.locked(func() { n = s.relay.topics.Count(k) })
	return n
}

func (s pubsubService) Uncacheable(keys [][]byte) (uncacheable [][]byte) {
	s.exec.locked(func() { uncacheable = s.relay.uncacheable(keys) })
	return uncacheable
}
