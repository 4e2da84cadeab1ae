package resp

import (
	"slices"
	"sync"

	"shoal/internal/pubsub"
	"shoal/internal/types"
)

// Relay knows what the clients of all nodes listen to, and brings messages to those of other nodes. Its methods are
// called by many connections at once, and may be called by a task of a loop, but for Tell.
type Relay interface {
	// Listen says that so many more of this node's clients listen to the names, or fewer.
	Listen(k pubsub.Kind, names []string, by int)
	// Tell waits until the other nodes know what was said, as long as an operation may take.
	Tell()
	// Publish sends a message to the other nodes whose clients listen to it, and returns how many clients those are. It
	// copies the message.
	Publish(m pubsub.Message) (receivers int)

	// Events is notify-keyspace-events of the cluster; SetEvents changes it, and returns when all nodes that are there
	// know.
	Events() types.Events
	SetEvents(e types.Events)

	// Unheard are those of the keys of which this node does not, or may not, hear each write.
	Unheard(keys [][]byte) [][]byte

	Listeners(k pubsub.Kind, name []byte) int     // clients of all nodes that listen to the name
	Names(k pubsub.Kind, pattern []byte) []string // that clients of any node listen to; a nil pattern fits all
	Topics(k pubsub.Kind) int                     // how many those are
}

// topics are what the clients of this node listen to.
type topics struct {
	sync.Mutex
	index pubsub.Index[*Conn]
}

// Publish sends a message to all who listen to it, on all nodes, and returns how many clients they are. The other nodes
// count as they last said.
func (s *Server) Publish(m pubsub.Message) int {
	return s.Deliver(m) + s.opts.Relay.Publish(m)
}

// Deliver sends a message to the clients of this node that listen to it, and returns how many they are. It copies the
// message, and waits for no client.
func (s *Server) Deliver(m pubsub.Message) (receivers int) {
	t := &s.topics
	t.Lock()
	defer t.Unlock()
	word := "message"
	if m.Kind == pubsub.Shard {
		word = "smessage"
	}
	receivers = s.spread(t.index.Exactly(m.Kind, m.Channel), word, m.Channel, m.Body)
	if m.Kind == pubsub.Channel {
		t.index.Matching(m.Channel, func(pattern string, who []pubsub.Listener[*Conn]) {
			receivers += s.spread(who, "pmessage", []byte(pattern), m.Channel, m.Body)
		})
	}
	return receivers
}

// spread puts words into the feeds of clients, in the protocol of each.
func (s *Server) spread(who []pubsub.Listener[*Conn], first string, rest ...[]byte) int {
	var forms [2][]byte // RESP2, RESP3
	for _, l := range who {
		proto := l.Who.Proto()
		if forms[proto-2] == nil {
			size := 64
			for _, b := range rest {
				size += len(b) + 16
			}
			w := Writer{proto: proto, buf: make([]byte, 0, size)}
			w.Push(1 + len(rest))
			w.BulkString(first)
			for _, b := range rest {
				w.Bulk(b)
			}
			forms[proto-2] = w.buf
		}
		s.send(l.Who, forms[proto-2])
	}
	return len(who)
}

// listens reports whether the client listens to anything.
func (c *Conn) listens() bool {
	f := c.feed.Load()
	return f != nil && f.total() > 0
}

// listensOnly reports whether the client may send little else for now: in RESP2 it could not tell replies from
// messages.
func (c *Conn) listensOnly() bool { return c.Proto() == 2 && c.listens() }

func (f *feed) total() (n int) {
	for k := range f.count {
		n += int(f.count[k].Load())
	}
	return n
}

// topicsOf is what SUBSCRIBE and its kin count: sharded channels are apart.
func (f *feed) topicsOf(k pubsub.Kind) int {
	if k == pubsub.Shard {
		return int(f.count[k].Load())
	}
	return int(f.count[pubsub.Channel].Load() + f.count[pubsub.Pattern].Load())
}

// needFeed is the connection's feed, which it has from then on.
func (c *Conn) needFeed() *feed {
	if c.feed.Load() == nil {
		c.feed.CompareAndSwap(nil, &feed{all: &c.srv.fed})
	}
	return c.feed.Load()
}

// listen lets the client listen to a name, or not any more, and reports whether that is new.
func (c *Conn) listen(k pubsub.Kind, name string, on bool) bool {
	f := c.needFeed()
	if _, had := f.names[k][name]; had == on {
		return false
	}
	by := 1
	if on {
		if f.names[k] == nil {
			f.names[k] = map[string]struct{}{}
		}
		f.names[k][name] = struct{}{}
	} else {
		by = -1
		delete(f.names[k], name)
	}
	f.count[k].Add(int32(by))
	t := &c.srv.topics
	t.Lock()
	defer t.Unlock()
	t.index.Add(k, name, c, by)
	return true
}

// endListening ends all that the client listens to. It is not told.
func (c *Conn) endListening() {
	f := c.feed.Load()
	if f == nil {
		return
	}
	for k := range pubsub.Kinds {
		if names := f.list(k); len(names) > 0 {
			for _, name := range names {
				c.listen(k, name, false)
			}
			c.srv.opts.Relay.Listen(k, names, -1)
		}
	}
}

// list is what the client listens to, in order.
func (f *feed) list(k pubsub.Kind) []string {
	names := make([]string, 0, len(f.names[k]))
	for name := range f.names[k] {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// noRelay is the Relay of a server without other nodes.
type noRelay struct {
	sync.Mutex
	relay *pubsub.Relay
}

func (a *noRelay) Tell()                      {}
func (a *noRelay) Publish(pubsub.Message) int { return 0 }

func (a *noRelay) Unheard([][]byte) [][]byte { return nil }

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

func (a *noRelay) Topics(k pubsub.Kind) int {
	a.Lock()
	defer a.Unlock()
	return a.relay.Count(k)
}
