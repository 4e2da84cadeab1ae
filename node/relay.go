package node

import (
	"strconv"

	"shoal/pubsub"
	"shoal/resp"
	"shoal/ring"
	"shoal/types"
)

// relay shows the node's pubsub.Relay to the front door.
type relay struct{ n *Node }

var _ resp.Relay = relay{}

// soon runs f as part of a tick that the loop ends, where there is one: it may be a task of the loop that calls.
func (n *Node) soon(f func(now int64)) {
	if !n.loop.Running() {
		n.tick(f)
		return
	}
	n.step(f)
	n.loop.Kick()
}

func (r relay) Listen(k pubsub.Kind, names []string, by int) {
	r.n.soon(func(int64) {
		for _, name := range names {
			r.n.mu.relay.Listen(k, name, by)
		}
	})
}

func (r relay) Tell() {
	known := make(chan struct{})
	r.n.soon(func(now int64) {
		r.n.mu.token++
		if r.n.mu.closed || r.n.mu.relay.Tell(r.n.mu.token, now+r.n.opts.Timeout.Milliseconds()) {
			close(known)
			return
		}
		r.n.mu.told[r.n.mu.token] = known
	})
	<-known
}

func (r relay) Events() types.Events {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.n.mu.relay.Setting().Events
}

func (r relay) SetEvents(e types.Events) {
	r.n.soon(func(int64) {
		r.n.mu.relay.Set(r.n.wall(), e)
		r.n.notify()
	})
	r.Tell()
}

// notify lets the machines know which events are wanted. The lock is held.
func (n *Node) notify() {
	if e := n.mu.relay.Setting().Events; e != n.mu.events {
		n.mu.events = e
		n.mu.Coord.Eval.Notify(e)
	}
	n.mu.Reaper.Tell(n.now(), n.mu.events&types.ExpiredEvents != 0 || n.server.Tracks())
}

// publishEvents tells what was done to keys in this tick. The lock is held.
func (n *Node) publishEvents() {
	events := n.mu.Coord.Effects().Events
	for _, ref := range n.mu.Reaper.Ended() {
		if n.mu.events&types.ExpiredEvents != 0 && n.mu.Coord.View.Leads(ref.Partition) { // each owner notices
			events = append(events, types.KeyEvent{
				Key: ref.Key, Event: types.Event{Class: types.ExpiredEvents, Name: "expired"},
			})
		}
	}
	if len(events) == 0 || n.mu.relay.Deaf() {
		return
	}
	publish := func(channel string, body []byte) {
		m := pubsub.Message{Channel: []byte(channel), Body: body}
		n.mu.relay.Publish(m)
		n.server.Deliver(m)
	}
	for _, e := range events {
		if e.Class == types.Published {
			publish(e.Name, e.Key)
			continue
		}
		db, key := ring.DatabaseOf(e.Key)
		if n.mu.events&types.ByKey != 0 {
			publish("__keyspace@"+strconv.Itoa(db)+"__:"+string(key), []byte(e.Name))
		}
		if n.mu.events&types.ByEvent != 0 {
			publish("__keyevent@"+strconv.Itoa(db)+"__:"+e.Name, key)
		}
	}
}

// takeKnown lets those go on whose words are known. The lock is held.
func (n *Node) takeKnown() {
	for _, token := range n.mu.relay.Known() {
		close(n.mu.told[token])
		delete(n.mu.told, token)
	}
}

// Publish costs a look where nobody else listens.
func (r relay) Publish(m pubsub.Message) (receivers int) {
	n := r.n
	n.mu.Lock()
	sent := n.mu.relay.Stats.Sent
	receivers = n.mu.relay.Publish(m)
	sends := n.mu.relay.Stats.Sent != sent
	n.mu.Unlock()
	if sends {
		n.soon(func(int64) {})
	}
	return receivers
}

func (r relay) Listeners(k pubsub.Kind, name []byte) int {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.n.mu.relay.Listeners(k, name)
}

func (r relay) Names(k pubsub.Kind, pattern []byte) []string {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.n.mu.relay.Names(k, pattern)
}

func (r relay) Topics(k pubsub.Kind) int {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	return r.n.mu.relay.Count(k)
}
