package resp

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"shoal/ring"
)

// CLIENT TRACKING: clients keep values that they have read, and are told when these change. An owner of a key stores
// every write to it, so each node knows by itself what has changed of the keys that it owns; who reads others is told
// at once that they may have. What is told goes into the client's feed, which leaves after the replies of its pipeline:
// so it cannot come before the value that it is about.

// tracking is who has read which keys of this node, and who wants to know of all.
type tracking struct {
	on atomic.Int32 // clients that track

	sync.Mutex
	clients map[int64]*Conn
	readers map[string][]int64 // of each key, by the clients' ids, since it changed last. Who is gone stays for a while
	items   int                // in readers
}

// tracker is what a client asked for. Others read it under the lock of tracking, but for the last fields, which are the
// connection's own.
type tracker struct {
	broadcast, optIn, optOut, noLoop bool
	redirect                         int64    // the client that is told instead, 0: this one
	prefixes                         []string // of keys that are told whoever has read them
	broken                           bool     // the one that is told is gone
	holds                            bool     // it may have values

	caching bool     // CLIENT CACHING was said for the next command
	read    [][]byte // in this pipeline, as the keys are stored
}

// Change is a stored key that was written, and the client of this node that did it, if that is known and wants to know
// (wire.Op.By).
type Change struct {
	Key []byte
	By  int64
}

// Tracks reports whether any client wants to know what changes.
func (s *Server) Tracks() bool { return s.tracking.on.Load() > 0 }

// remember notes the keys that a command is about to read, before it does: a write that comes in between is told.
func (c *Conn) remember(cmd *Command, args [][]byte) {
	t := c.tracker.Load()
	reads := cmd.Has(FlagReadonly) || cmd.Data != nil && cmd.Data.Help.Group == groupScripting // which may read
	if t == nil || !reads || t.optIn && !t.caching || t.optOut && t.caching {
		return
	}
	keys := cmd.keysOf(args)
	if len(keys) == 0 {
		return
	}
	if c.DB() > 0 {
		for i, key := range keys {
			keys[i] = c.stored(key)
		}
	}
	t.read = append(t.read, keys...)
	x := &c.srv.tracking
	x.Lock()
	defer x.Unlock()
	t.holds = true
	if t.broadcast {
		return
	}
	for _, key := range keys {
		x.add(string(key), c.id)
	}
	c.srv.trimReaders()
}

// spent ends CLIENT CACHING, which is for one command, or all of a transaction.
func (c *Conn) spent(cmd *Command) {
	if t := c.tracker.Load(); t != nil && t.caching && c.multi == nil &&
		(cmd.parent == nil || cmd.parent.Name != "client") {
		t.caching = false
	}
}

func (x *tracking) add(key string, id int64) {
	ids := x.readers[key]
	if slices.Contains(ids, id) {
		return
	}
	if len(ids) == cap(ids) && len(ids) > 0 {
		before := len(ids)
		ids = slices.DeleteFunc(ids, func(id int64) bool { return x.clients[id] == nil })
		x.items += len(ids) - before
	}
	x.readers[key] = append(ids, id)
	x.items++
}

// boundReaders changes tracking-table-max-keys.
func (s *Server) boundReaders(most int64) {
	s.tracking.Lock()
	defer s.tracking.Unlock()
	s.opts.Settings.TrackedKeys.Store(most)
	s.trimReaders()
}

// trimReaders forgets keys beyond tracking-table-max-keys, whose readers are told that they changed. The lock is held.
func (s *Server) trimReaders() {
	x, most := &s.tracking, int(s.opts.Settings.TrackedKeys.Load())
	if most == 0 || len(x.readers) <= most {
		return
	}
	for key := range x.readers {
		s.tellReaders(Change{Key: []byte(key)})
		if len(x.readers) <= most {
			return
		}
	}
}

// answered looks at what was read in a pipeline when it was answered. What this node may not hear of when it changes is
// told to have changed.
func (c *Conn) answered() {
	t := c.tracker.Load()
	if t == nil || len(t.read) == 0 {
		return
	}
	if unheard := c.srv.opts.Relay.Unheard(t.read); len(unheard) > 0 {
		x := &c.srv.tracking
		x.Lock()
		c.srv.invalidate(c, unheard)
		x.Unlock()
	}
	clear(t.read)
	t.read = t.read[:0]
}

// Changed tells who has read keys that these have changed.
func (s *Server) Changed(changes []Change) {
	x := &s.tracking
	x.Lock()
	defer x.Unlock()
	for _, change := range changes {
		s.tellReaders(change)
	}
	for _, id := range x.ids() {
		c := x.clients[id]
		t := c.tracker.Load()
		for _, prefix := range t.prefixes {
			var keys [][]byte
			for _, change := range changes {
				_, name := ring.DatabaseOf(change.Key)
				known := slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, change.Key) })
				if strings.HasPrefix(string(name), prefix) && !(t.noLoop && change.By == id) && !known {
					keys = append(keys, change.Key)
				}
			}
			if len(keys) > 0 {
				s.invalidate(c, keys)
			}
		}
	}
}

// ChangedAll tells everybody who may hold values that any of them may have changed.
func (s *Server) ChangedAll() {
	x := &s.tracking
	x.Lock()
	defer x.Unlock()
	clear(x.readers)
	x.items = 0
	for _, id := range x.ids() {
		c := x.clients[id]
		if t := c.tracker.Load(); t.holds || t.broadcast {
			t.holds = false
			s.invalidate(c, nil)
		}
	}
}

func (x *tracking) ids() []int64 {
	ids := make([]int64, 0, len(x.clients))
	for id := range x.clients {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// tellReaders tells the readers of a key, and forgets them. The lock is held.
func (s *Server) tellReaders(change Change) {
	x := &s.tracking
	ids := x.readers[string(change.Key)]
	if ids == nil {
		return
	}
	delete(x.readers, string(change.Key))
	x.items -= len(ids)
	for _, id := range ids {
		if c := x.clients[id]; c != nil {
			if t := c.tracker.Load(); !t.broadcast && !(t.noLoop && change.By == id) {
				s.invalidate(c, [][]byte{change.Key})
			}
		}
	}
}

// invalidate tells a client, or the one that it named for that, that keys have changed; nil: all. The lock is held.
func (s *Server) invalidate(c *Conn, keys [][]byte) {
	t, to := c.tracker.Load(), c
	if t.redirect != 0 {
		if to = s.client(t.redirect); to == nil {
			t.broken = true
			if c.Proto() == 3 {
				w := Writer{proto: 3}
				w.Push(2)
				w.BulkString("tracking-redir-broken")
				w.Int(t.redirect)
				s.send(c, w.buf)
			}
			return
		}
	}
	w := Writer{proto: to.Proto()}
	switch {
	case w.proto == 3:
		w.Push(2)
		w.BulkString("invalidate")
	case to != c && to.listens():
		w.Push(3)
		w.BulkString("message")
		w.BulkString("__redis__:invalidate")
	default: // it could not tell this from a reply
		return
	}
	if keys == nil {
		w.Null()
	} else {
		w.Array(len(keys))
		for _, key := range keys {
			_, name := ring.DatabaseOf(key) // as in Redis, which does not say of what database
			w.Bulk(name)
		}
	}
	s.send(to, w.buf)
}

// client finds a connection by its id, nil when it is gone or about to go.
func (s *Server) client(id int64) *Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.mu.conns[id]; c != nil && !c.leaves.Load() && !c.guard.closed.Load() {
		return c
	}
	return nil
}

// track begins or changes what a client is told, nil: nothing any more.
func (c *Conn) track(t *tracker) {
	was := c.tracker.Load()
	if was == nil && t == nil {
		return
	}
	x := &c.srv.tracking
	x.Lock()
	defer x.Unlock()
	c.tracker.Store(t)
	switch {
	case t == nil:
		delete(x.clients, c.id)
		if x.on.Add(-1) == 0 {
			clear(x.readers)
			x.items = 0
		}
	case was == nil:
		if x.clients == nil {
			x.clients, x.readers = map[int64]*Conn{}, map[string][]int64{}
		}
		x.clients[c.id] = c
		x.on.Add(1)
	}
}

// trackingCounts are keys, their readers, prefixes and clients.
func (s *Server) trackingCounts() (keys, items, prefixes, clients int) {
	x := &s.tracking
	x.Lock()
	defer x.Unlock()
	all := map[string]bool{}
	for _, c := range x.clients {
		for _, prefix := range c.tracker.Load().prefixes {
			all[prefix] = true
		}
	}
	return len(x.readers), x.items, len(all), len(x.clients)
}
