package resp

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"shoal/internal/wire"
	"shoal/resp/proto"
	"shoal/ring"
)

// CLIENT TRACKING lets clients cache values, and sends them an invalidation when a value changes. An owner of a key
// stores every write to it, so each node sees the changes to its own keys. A read of any other key is invalidated
// immediately. Invalidations go through the outbox, so they never overtake the reply that carries the value.

// tracker is one client's CLIENT TRACKING state. The options do not change after trackingTable.set.
type tracker struct {
	broadcast, optIn, optOut, noLoop bool
	redirect                         int64       // ID of the client that receives the invalidations; 0 for this one
	redirectNode                     ring.NodeID // of that client; 0: this node
	prefixes                         []string    // BCAST: keys that are invalidated whether or not the client read them

	redirectBroken atomic.Bool // that client has disconnected
	mayCache       bool        // the client may have cached values; guarded by trackingTable.mu
	window         scriptWindow

	// Only the connection's goroutine uses these.
	caching       bool     // CLIENT CACHING applies to the next command
	read          [][]byte // stored keys that the current pipeline has read
	awaitsScripts bool     // the current pipeline has opened the window
}

// redirectID returns the reply to CLIENT GETREDIR. t is nil while tracking is off.
func (t *tracker) redirectID() int64 {
	if t == nil {
		return -1
	}
	return t.redirect
}

// prefixMemory returns the bytes that the prefixes count for. t is nil while tracking is off.
func (t *tracker) prefixMemory() (bytes int) {
	if t == nil {
		return 0
	}
	for _, prefix := range t.prefixes {
		bytes += subscriptionMemory(len(prefix))
	}
	return bytes
}

// tracks reports whether the keys of a command must be recorded.
func (t *tracker) tracks(cmd *Command) bool {
	return (cmd.Has(FlagReadonly) || runsScript(cmd)) && t.tracksNext()
}

func runsScript(cmd *Command) bool { return cmd.Data != nil && cmd.Data.Help.Group == groupScripting }

// tracksNext reports whether the client may cache what its current command reads.
func (t *tracker) tracksNext() bool {
	return t != nil && (!t.optIn || t.caching) && (!t.optOut || !t.caching)
}

// commandDone ends CLIENT CACHING, which applies to one command or one transaction.
func (t *tracker) commandDone(cmd *Command, inTransaction bool) {
	if t != nil && !inTransaction && (cmd.parent == nil || cmd.parent.Name != "client") {
		t.caching = false
	}
}

// Tracks reports whether any client has tracking on.
func (s *Server) Tracks() bool { return s.tracking.active.Load() > 0 }

// Changed invalidates keys for the clients that track them.
func (s *Server) Changed(changes []wire.Change) { s.tracking.invalidateChanges(changes) }

// ChangedAll invalidates all keys for all clients that may have cached any.
func (s *Server) ChangedAll() { s.tracking.invalidateAll() }

// trackingTable records which clients have read which keys, and sends the invalidations.
type trackingTable struct {
	relay    Relay
	pusher   *pusher
	registry *clientRegistry // to find the target of REDIRECT
	limit    *atomic.Int64   // tracking-table-max-keys
	active   atomic.Int32    // len(clients)
	notices  noticeQueue

	mu       sync.Mutex
	clients  map[int64]*Conn    // with tracking on
	watchers []*Conn            // those that look at every change, for prefixes or a script's window; by ID
	readers  map[string][]int64 // by key: IDs of the clients that read it since it last changed; some may be stale
	items    int                // IDs in readers
	targets  map[int64]*Conn    // to which clients of other nodes redirect
}

// set turns tracking on for a client, replaces its options, or turns tracking off if t is nil.
func (x *trackingTable) set(c *Conn, t *tracker) {
	old := c.tracker.Load()
	if old == nil && t == nil {
		return
	}
	c.memory.prefixes = t.prefixMemory()
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case t == nil:
		delete(x.clients, c.id)
		if x.active.Add(-1) == 0 {
			clear(x.readers)
			x.items = 0
		}
	case old == nil:
		if x.clients == nil {
			x.clients, x.readers = map[int64]*Conn{}, map[string][]int64{}
		}
		x.clients[c.id] = c
		x.active.Add(1)
	default:
		t.mayCache, t.read = old.mayCache, old.read
	}
	c.tracker.Store(t)
	x.updateWatcher(c)
}

// updateWatcher adds a client to the watchers or removes it, according to its tracker. The lock is held.
func (x *trackingTable) updateWatcher(c *Conn) {
	t := c.tracker.Load()
	watches := t != nil && (len(t.prefixes) > 0 || t.window.changed != nil)
	at, listed := slices.BinarySearchFunc(x.watchers, c, func(a, b *Conn) int { return cmp.Compare(a.id, b.id) })
	switch {
	case watches && !listed:
		x.watchers = slices.Insert(x.watchers, at, c)
	case listed && !watches:
		x.watchers = slices.Delete(x.watchers, at, at+1)
	}
}

// trackedKeys returns the stored keys of a command whose reply the client may cache, and otherwise none.
func trackedKeys(c *Conn, cmd *Command, args [][]byte) [][]byte {
	if !c.tracker.Load().tracks(cmd) {
		return nil
	}
	keys := cmd.keysOf(args)
	if c.DB() > 0 {
		keys = slices.Clone(keys) // they may be a part of args
		for i, key := range keys {
			keys[i] = c.storedKey(key)
		}
	}
	return keys
}

// recordReads records the keys of a command. Call it before the command runs, so that no write is missed.
func (x *trackingTable) recordReads(c *Conn, cmd *Command, args [][]byte) {
	if keys := trackedKeys(c, cmd, args); len(keys) > 0 {
		x.recordKeys(c, c.tracker.Load(), keys...)
	}
}

// invalidateAfterReply invalidates the keys of a command whose reply may be out of date. A blocked one may have had its
// invalidations during the wait. One in a transaction may have run before tracking applied to it.
// Such a script has not reported the keys that it computed, so all keys are invalidated.
func (x *trackingTable) invalidateAfterReply(c *Conn, cmd *Command, args [][]byte) {
	keys := trackedKeys(c, cmd, args)
	if runsScript(cmd) && c.tracker.Load().tracksNext() {
		keys = nil
	} else if len(keys) == 0 {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.send(c, keys)
}

// recordKeys records stored keys that a client is about to read.
func (x *trackingTable) recordKeys(c *Conn, t *tracker, keys ...[]byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.addReads(c, t, keys)
}

// addReads is recordKeys with the lock held.
func (x *trackingTable) addReads(c *Conn, t *tracker, keys [][]byte) {
	t.read = append(t.read, keys...)
	t.mayCache = true
	if t.broadcast {
		return
	}
	for _, key := range keys {
		x.addReader(string(key), c.id)
	}
	x.evict()
}

// addReader also drops the key's stale IDs whenever its list would have to grow. The lock is held.
func (x *trackingTable) addReader(key string, id int64) {
	ids := x.readers[key]
	if slices.Contains(ids, id) {
		return
	}
	if before := len(ids); before == cap(ids) {
		ids = slices.DeleteFunc(ids, func(id int64) bool { return x.clients[id] == nil })
		x.items += len(ids) - before
	}
	x.readers[key] = append(ids, id)
	x.items++
}

// setLimit changes tracking-table-max-keys.
func (x *trackingTable) setLimit(keys int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.limit.Store(keys)
	x.evict()
}

// evict invalidates arbitrary keys until the table is within its limit. The lock is held.
func (x *trackingTable) evict() {
	limit := int(x.limit.Load())
	if limit == 0 || len(x.readers) <= limit {
		return
	}
	for key := range x.readers {
		x.invalidateReaders(wire.Change{Key: []byte(key)})
		if len(x.readers) <= limit {
			return
		}
	}
}

// invalidateUnobserved invalidates the keys that a pipeline has read and whose writes this node may not see.
func (x *trackingTable) invalidateUnobserved(c *Conn) {
	t := c.tracker.Load()
	if t == nil {
		return
	}
	x.afterScripts(c, t)
	if len(t.read) == 0 {
		return
	}
	var keys [][]byte
	c.atExecutor(func() { keys = x.relay.Uncacheable(t.read) })
	if len(keys) > 0 {
		x.mu.Lock()
		x.send(c, keys)
		x.mu.Unlock()
	}
	clear(t.read)
	t.read = t.read[:0]
}

func (x *trackingTable) invalidateChanges(changes []wire.Change) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, change := range changes {
		x.invalidateReaders(change)
	}
	for _, c := range x.watchers {
		t := c.tracker.Load()
		for i := 0; i < len(changes) && t.window.changed != nil; i++ {
			if !(t.noLoop && changes[i].By == c.id) {
				t.window.note(changes[i].Key)
			}
		}
		for _, prefix := range t.prefixes {
			if keys := t.changedUnder(prefix, changes, c.id); len(keys) > 0 {
				x.send(c, keys)
			}
		}
	}
}

// changedUnder returns the keys with a prefix that the tracker's client must be told about, each once.
func (t *tracker) changedUnder(prefix string, changes []wire.Change, client int64) (keys [][]byte) {
	listed := map[string]bool{}
	for _, change := range changes {
		_, name := ring.DatabaseOf(change.Key)
		ignored := t.noLoop && change.By == client
		if strings.HasPrefix(string(name), prefix) && !ignored && !listed[string(change.Key)] {
			listed[string(change.Key)] = true
			keys = append(keys, change.Key)
		}
	}
	return keys
}

func (x *trackingTable) invalidateAll() {
	x.mu.Lock()
	defer x.mu.Unlock()
	clear(x.readers)
	x.items = 0
	for _, id := range x.sortedIDs() {
		c := x.clients[id]
		t := c.tracker.Load()
		t.window.changed = nil
		if t.mayCache || t.broadcast {
			t.mayCache = false
			x.send(c, nil)
		}
	}
}

func (x *trackingTable) sortedIDs() []int64 {
	ids := make([]int64, 0, len(x.clients))
	for id := range x.clients {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// invalidateReaders notifies the readers of a key and removes them from the table. A writer with NOLOOP is not told, so
// it stays: a read that follows its write in one pipeline was recorded before this change. The lock is held.
func (x *trackingTable) invalidateReaders(change wire.Change) {
	ids := x.readers[string(change.Key)]
	if ids == nil {
		return
	}
	delete(x.readers, string(change.Key))
	x.items -= len(ids)
	for _, id := range ids {
		c := x.clients[id]
		if c == nil {
			continue
		}
		switch t := c.tracker.Load(); {
		case t.broadcast:
		case t.noLoop && change.By == id:
			x.addReader(string(change.Key), id)
		default:
			x.send(c, [][]byte{change.Key})
		}
	}
}

// send pushes an invalidation to a client or its REDIRECT target. nil stands for all keys. The lock is held.
func (x *trackingTable) send(c *Conn, keys [][]byte) {
	switch t := c.tracker.Load(); {
	case t.redirect == 0:
		x.push(c, false, keys)
	case t.redirectNode != 0 && !t.redirectBroken.Load():
		x.notices.add(t.redirectNode, keysNotice(t.redirect, keys))
	default:
		if to := x.registry.find(t.redirect); to != nil {
			x.push(to, true, keys)
		} else {
			x.breakRedirect(c, t)
		}
	}
}

// breakRedirect tells a client that its REDIRECT target has gone.
func (x *trackingTable) breakRedirect(c *Conn, t *tracker) {
	t.redirectBroken.Store(true)
	if c.Proto() == 3 {
		w := proto.NewWriter(3, nil, nil)
		w.Push(2)
		w.BulkString("tracking-redir-broken")
		w.Int(t.redirect)
		x.pusher.push(c, w.Bytes())
	}
}

// push encodes an invalidation for a connection. redirected says that it is a REDIRECT target, perhaps its own.
func (x *trackingTable) push(to *Conn, redirected bool, keys [][]byte) {
	w := proto.NewWriter(to.Proto(), nil, nil)
	switch {
	case w.Proto() == 3:
		w.Push(2)
		w.BulkString("invalidate")
	case redirected && to.subscribed():
		w.Push(3)
		w.BulkString("message")
		w.BulkString("__redis__:invalidate")
	default: // the client could not distinguish the message from a reply
		return
	}
	if keys == nil {
		w.Null()
	} else {
		w.Array(len(keys))
		for _, key := range keys {
			_, name := ring.DatabaseOf(key) // as in Redis, an invalidation does not name the database
			w.Bulk(name)
		}
	}
	x.pusher.push(to, w.Bytes())
}

// counts returns the tracking statistics of INFO.
func (x *trackingTable) counts() (keys, items, prefixes, clients int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	all := map[string]bool{}
	for _, c := range x.clients {
		for _, prefix := range c.tracker.Load().prefixes {
			all[prefix] = true
		}
	}
	return len(x.readers), x.items, len(all), len(x.clients)
}
