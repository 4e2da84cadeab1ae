package node

import (
	"strconv"

	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/resp"
	"shoal/ring"
)

// relay joins the front door with the other nodes' subscribers, and tells clients what happens to keys: events and
// invalidations.
type relay struct {
	n *Node

	// under the node's lock
	topics *pubsub.Relay
	events types.Events             // that the machines tell
	told   map[uint64]chan struct{} // by token: closed when all know what this node's clients listen to
}

var _ resp.Relay = (*relay)(nil)

// soon runs f as part of a tick that the loop ends, where there is one: it may be a task of the loop that calls.
func (r *relay) soon(f func(now int64)) {
	if !r.n.loop.Running() {
		r.n.tick(f)
		return
	}
	r.n.step(f)
	r.n.loop.Kick()
}

func (r *relay) Listen(k pubsub.Kind, names []string, by int) {
	r.soon(func(int64) {
		for _, name := range names {
			r.topics.Listen(k, name, by)
		}
	})
}

func (r *relay) Tell() {
	known := make(chan struct{})
	r.soon(func(now int64) {
		r.n.mu.token++
		if r.n.mu.closed || r.topics.Tell(r.n.mu.token, now+r.n.opts.Timeout.Milliseconds()) {
			close(known)
			return
		}
		r.told[r.n.mu.token] = known
	})
	<-known
}

func (r *relay) Events() types.Events {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.topics.Setting().Events
}

func (r *relay) SetEvents(e types.Events) {
	r.soon(func(int64) {
		r.topics.Set(r.n.wall(), e)
		r.notify()
	})
	r.Tell()
}

// notify lets the machines know which events are wanted. The lock is held.
func (r *relay) notify() {
	if e := r.topics.Setting().Events; e != r.events {
		r.events = e
		r.n.mu.Coord.Eval.Notify(e)
	}
	r.n.mu.Collector.Tell(r.n.now(), r.events&types.ExpiredEvents != 0 || r.n.server.Tracks())
}

// publishEvents tells what was done to keys in this tick. The lock is held.
func (r *relay) publishEvents() {
	events := r.n.mu.Coord.Effects().Events
	for _, ref := range r.n.mu.Collector.Ended() {
		if r.events&types.ExpiredEvents != 0 && r.n.mu.Coord.View.Leads(ref.Partition) { // each owner notices
			events = append(events, types.KeyEvent{
				Key: ref.Key, Event: types.Event{Class: types.ExpiredEvents, Name: "expired"},
			})
		}
	}
	if len(events) == 0 || r.topics.Deaf() {
		return
	}
	publish := func(channel string, body []byte) {
		m := pubsub.Message{Channel: []byte(channel), Body: body}
		r.topics.Publish(m)
		r.n.server.Deliver(m)
	}
	for _, e := range events {
		if e.Class == types.Published {
			publish(e.Name, e.Key)
			continue
		}
		db, key := ring.DatabaseOf(e.Key)
		if r.events&types.ByKey != 0 {
			publish("__keyspace@"+strconv.Itoa(db)+"__:"+string(key), []byte(e.Name))
		}
		if r.events&types.ByEvent != 0 {
			publish("__keyevent@"+strconv.Itoa(db)+"__:"+e.Name, key)
		}
	}
}

// takeKnown lets those go on whose words are known. The lock is held.
func (r *relay) takeKnown() {
	for _, token := range r.topics.Known() {
		close(r.told[token])
		delete(r.told, token)
	}
}

// Publish costs a look where nobody else listens.
func (r *relay) Publish(m pubsub.Message) (receivers int) {
	r.n.mu.Lock()
	sent := r.topics.Stats.Sent
	receivers = r.topics.Publish(m)
	sends := r.topics.Stats.Sent != sent
	r.n.mu.Unlock()
	if sends {
		r.soon(func(int64) {})
	}
	return receivers
}

func (r *relay) Listeners(k pubsub.Kind, name []byte) int {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.topics.Listeners(k, name)
}

func (r *relay) Names(k pubsub.Kind, pattern []byte) []string {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.topics.Names(k, pattern)
}

func (r *relay) Topics(k pubsub.Kind) int {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.topics.Count(k)
}
