package resp

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"shoal/internal/acl"
	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/resp/proto"
	"shoal/ring"
)

// Relay tracks the subscriptions of the whole cluster and forwards messages to other nodes. Many connections call it
// concurrently. All methods except Confirm may be called from an event loop.
type Relay interface {
	// Starting returns nil, unless the node has just started and may still connect to a member. The channel is closed
	// once it has connected to all, or an operation would have timed out.
	Starting() <-chan struct{}

	// Listen changes the number of this node's subscribers to each of the names.
	Listen(k pubsub.Kind, names []string, by int)

	// Confirm waits until the other nodes have confirmed the changes so far, or an operation would time out.
	Confirm()

	// Publish copies a message to the other nodes that have subscribers for it, and returns the number of those.
	Publish(m pubsub.Message) (receivers int)

	// SendDirect has another node call Server.DeliverDirect; see pubsub.Relay.SendDirect.
	SendDirect(to ring.NodeID, body []byte) (accepted bool)

	// Events returns the cluster's notify-keyspace-events. SetEvents changes it and waits for all reachable nodes.
	Events() types.Events
	SetEvents(e types.Events)

	// Uncacheable returns those of the keys for which this node may not see every write.
	Uncacheable(keys [][]byte) [][]byte

	Topics
}

// Topics describes the subscriptions of the whole cluster.
type Topics interface {
	Receivers(k pubsub.Kind, channel []byte) int  // subscribers that a message would reach, also by patterns
	Listeners(k pubsub.Kind, name []byte) int     // subscribers to exactly this name
	Names(k pubsub.Kind, pattern []byte) []string // names with a subscriber; a nil pattern matches all
	Count(k pubsub.Kind) int                      // the number of such names
}

// subscriptions are the channels, patterns and shard channels of one client. Other goroutines may read the counts,
// and the names under the lock of the broker.
type subscriptions struct {
	names [pubsub.Kinds]map[string]struct{}
	count [pubsub.Kinds]atomic.Int32
}

// set adds or removes a subscription, and reports whether that changed anything.
func (s *subscriptions) set(k pubsub.Kind, name string, on bool) bool {
	if _, had := s.names[k][name]; had == on {
		return false
	}
	if s.names[k] == nil {
		s.names[k] = map[string]struct{}{}
	}
	if on {
		s.names[k][name] = struct{}{}
	} else {
		delete(s.names[k], name)
	}
	s.count[k].Store(int32(len(s.names[k])))
	return true
}

// memoryToAdd returns the bytes that the names count for, apart from those that are subscribed to already.
func (s *subscriptions) memoryToAdd(k pubsub.Kind, names [][]byte) (bytes int) {
	for _, name := range names {
		if _, has := s.names[k][string(name)]; !has {
			bytes += subscriptionMemory(len(name))
		}
	}
	return bytes
}

func (s *subscriptions) sorted(k pubsub.Kind) []string { return slices.Sorted(maps.Keys(s.names[k])) }

func (s *subscriptions) counts() (counts [pubsub.Kinds]int) {
	for k := range s.count {
		counts[k] = int(s.count[k].Load())
	}
	return counts
}

func (s *subscriptions) total() (n int) {
	for k := range s.count {
		n += int(s.count[k].Load())
	}
	return n
}

// replyCount returns the count in a reply to SUBSCRIBE and similar commands. Shard channels are counted separately.
func (s *subscriptions) replyCount(k pubsub.Kind) int {
	if k == pubsub.Shard {
		return int(s.count[k].Load())
	}
	return int(s.count[pubsub.Channel].Load() + s.count[pubsub.Pattern].Load())
}

// broker delivers pub/sub messages to the subscribers on this node.
type broker struct {
	relay  Relay
	pusher *pusher
	access *accessControl

	mu    sync.Mutex
	index pubsub.Index[*Conn]
}

// set subscribes or unsubscribes a client, and reports whether that changed anything. The caller passes the changes on
// to the relay.
func (b *broker) set(c *Conn, k pubsub.Kind, name string, on bool) bool {
	c.socket.openOutbox()
	b.mu.Lock()
	defer b.mu.Unlock()
	if !c.subscriptions.set(k, name, on) {
		return false
	}
	by := 1
	if !on {
		by = -1
	}
	b.index.Add(k, name, c, by)
	c.memory.subscribed += by * subscriptionMemory(len(name))
	return true
}

// unsubscribeAll ends all subscriptions of a client without notifying it.
func (b *broker) unsubscribeAll(c *Conn) {
	if !c.subscribed() {
		return
	}
	for k := range pubsub.Kinds {
		if names := c.subscriptions.sorted(k); len(names) > 0 {
			for _, name := range names {
				b.set(c, k, name, false)
			}
			b.relay.Listen(k, names, -1)
		}
	}
}

// hasForbidden reports whether a client is subscribed to a channel that a user may not use. Any goroutine may call it.
func (b *broker) hasForbidden(c *Conn, u *acl.User) bool {
	if !c.subscribed() {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for k := range pubsub.Kinds {
		for name := range c.subscriptions.names[k] {
			if !u.MaySubscribe(acl.Channel{Name: []byte(name), Pattern: k == pubsub.Pattern}) {
				return true
			}
		}
	}
	return false
}

func (b *broker) deliver(m pubsub.Message) (receivers int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	word := "message"
	if m.Kind == pubsub.Shard {
		word = "smessage"
	}
	receivers = b.fanOut(b.permittedSubscribers(b.index.Exactly(m.Kind, m.Channel), m), word, m.Channel, m.Body)
	if m.Kind == pubsub.Channel {
		b.index.Matching(m.Channel, func(pattern string, subscribers []pubsub.Listener[*Conn]) {
			permitted := b.permittedSubscribers(subscribers, m)
			receivers += b.fanOut(permitted, "pmessage", []byte(pattern), m.Channel, m.Body)
		})
	}
	return receivers
}

// permittedSubscribers returns the subscribers that may get a message. The announcement of a conflict needs read access
// to its key.
func (b *broker) permittedSubscribers(subscribers []pubsub.Listener[*Conn], m pubsub.Message) []pubsub.Listener[*Conn] {
	key, ok := conflictedKey(m.Channel)
	if !ok {
		return subscribers
	}
	return slices.DeleteFunc(slices.Clone(subscribers), func(l pubsub.Listener[*Conn]) bool {
		u := b.access.restrictedUser(l.Who)
		return u != nil && !u.Reads(key)
	})
}

// fanOut pushes a message to subscribers. It encodes the message once per RESP version.
func (b *broker) fanOut(subscribers []pubsub.Listener[*Conn], first string, rest ...[]byte) int {
	var encoded [2]message // RESP2, RESP3
	for _, l := range subscribers {
		version := l.Who.Proto()
		if encoded[version-2].bytes == nil {
			size := 64
			for _, part := range rest {
				size += len(part) + 16
			}
			w := proto.NewWriter(version, nil, nil)
			w.Grow(size)
			w.Push(1 + len(rest))
			w.BulkString(first)
			for _, part := range rest {
				w.Bulk(part)
			}
			encoded[version-2] = sharedMessage(w.Bytes())
		}
		b.pusher.pushMessage(l.Who, encoded[version-2])
	}
	return len(subscribers)
}

// Publish sends a message to its subscribers on all nodes, and returns their number. For other nodes it uses the number
// that they last reported.
func (s *Server) Publish(m pubsub.Message) int { return s.broker.deliver(m) + s.opts.Relay.Publish(m) }

// Deliver sends a message to its subscribers on this node, and returns their number. It copies the message and never
// waits for a client.
func (s *Server) Deliver(m pubsub.Message) (receivers int) { return s.broker.deliver(m) }

// noRelay is the Relay of a server without other nodes.
type noRelay struct {
	sync.Mutex
	relay *pubsub.Relay
}

func (a *noRelay) Starting() <-chan struct{}  { return nil }
func (a *noRelay) Confirm()                   {}
func (a *noRelay) Publish(pubsub.Message) int { return 0 }

func (a *noRelay) SendDirect(ring.NodeID, []byte) bool { return true }

func (a *noRelay) Uncacheable([][]byte) [][]byte { return nil }

func (a *noRelay) Events() types.Events {
	a.Lock()
	defer a.Unlock()
	return a.relay.Setting().Events
}

func (a *noRelay) SetEvents(e types.Events) {
	a.Lock()
	defer a.Unlock()
	a.relay.Set(0, e)
}

func (a *noRelay) Listen(k pubsub.Kind, names []string, by int) {
	a.Lock()
	defer a.Unlock()
	for _, name := range names {
		a.relay.Listen(k, name, by)
	}
}

func (a *noRelay) Receivers(k pubsub.Kind, channel []byte) int {
	a.Lock()
	defer a.Unlock()
	return a.relay.Receivers(k, channel)
}

func (a *noRelay) Listeners(k pubsub.Kind, name []byte) int {
	a.Lock()
	defer a.Unlock()
	return a.relay.Listeners(k, name)
}

func (a *noRelay) Names(k pubsub.Kind, pattern []byte) []string {
	a.Lock()
	defer a.Unlock()
	return a.relay.Names(k, pattern)
}

func (a *noRelay) Count(k pubsub.Kind) int {
	a.Lock()
	defer a.Unlock()
	return a.relay.Count(k)
}
