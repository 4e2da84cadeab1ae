package executor

import (
	"strconv"
	"sync"

	"shoal/internal/member"
	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/ring"
)

// relay carries pub/sub messages between nodes, and tells clients about keys: keyspace events, and the invalidations of
// CLIENT TRACKING. The executor's lock guards it.
type relay struct {
	env
	member  *member.Member
	store   *store
	clients Clients

	// delivering keeps a publisher's messages in order when they arrive on two connections. It is taken before the
	// executor's lock.
	delivering sync.Mutex

	conflicts *conflictWatch

	part    topicsPart // used only in the first executor
	covered []bool     // by partition, the last result of SeesAllWrites; nil while no client tracks keys
}

// publishEvents publishes the keyspace events and conflicts of this tick, and the messages of its scripts.
func (r *relay) publishEvents(events []types.KeyEvent) {
	topics := r.board.topics
	wanted := topics.Events()
	for _, ref := range r.member.Collector.ExpiredKeys() {
		// Every owner sees the key expire, but only one publishes the event.
		if wanted&types.ExpiredEvents != 0 && r.announces(ref.Partition) {
			events = append(events, types.KeyEvent{
				Key: ref.Key, Event: types.Event{Class: types.ExpiredEvents, Name: "expired"},
			})
		}
	}
	send := func(m pubsub.Message) {
		if _, relayed := topics.publish(m); relayed && !r.span.IsFirst() {
			topics.wake()
		}
		r.clients.Deliver(m)
	}
	r.conflicts.announce(topics, send)
	if len(events) == 0 || topics.noSubscribers() {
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
		if wanted&types.ByKey != 0 {
			publish("__keyspace@"+strconv.Itoa(db)+"__:"+string(key), []byte(e.Name))
		}
		if wanted&types.ByEvent != 0 {
			publish("__keyevent@"+strconv.Itoa(db)+"__:"+e.Name, key)
		}
	}
}

// announces reports whether this node publishes the expiries of a partition. Sites that have lost the home site, but
// not each other, still publish each once.
func (r *relay) announces(p ring.Partition) bool {
	return r.member.Coord.Election.Announces(p) && firstSiteOf(r.member, r.self.ID, p)
}
