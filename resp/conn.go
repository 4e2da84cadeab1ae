package resp

import (
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/resp/proto"
	"shoal/ring"
)

// Writer encodes the replies of commands.
type Writer = proto.Writer

// Conn is one client: its socket and the state that its commands have set. A command that needs more gets the Server as
// an argument. Other goroutines may use the immutable and atomic fields and the names; the rest belongs to the
// connection's own goroutine.
type Conn struct {
	id            int64
	created       time.Time
	remote, local string // host:port
	tls           bool
	backend       Backend
	settings      *Settings
	access        *accessControl
	ended         chan struct{} // closed when the connection has left the clientRegistry

	manyExecutors bool // the Backend has several

	socket *socket
	w      Writer
	memory memoryAccount
	reads  readWindow

	closing      bool // close after the replies written so far
	skipReply    bool // CLIENT REPLY SKIP applies to the next command
	repliesOff   bool // CLIENT REPLY OFF is in force
	backendReady bool // already checked in this pipeline

	admitted admission // of the command that is being dispatched

	sites       *plan.Sites      // as of that check; nil without sites
	strong      ring.DatabaseSet // the strong databases, as of that check; it changes only between batches
	wroteStrong strongWrites

	lookups   lookupCache
	calls     callCounter
	routing   routing
	scripts   scriptReferences
	written   unsyncedWrites
	uncertain uncertainWrites
	export    exportState
	importer  importerState

	tx            transaction
	locks         heldLocks
	subscriptions subscriptions
	tracker       atomic.Pointer[tracker]     // nil while CLIENT TRACKING is off
	blocked       atomic.Pointer[blockedWait] // nil unless a command is blocked
	blockedCall   atomic.Pointer[blockedCall] // nil unless the blocked command waits for keys
	paused        atomic.Bool                 // it is blocked by CLIENT PAUSE
	monitoring    atomic.Bool                 // the client has sent MONITOR
	quitting      atomic.Bool                 // CloseAfterReply was called

	db       atomic.Int32
	version  atomic.Int32 // of RESP
	readOnly atomic.Bool
	noEvict  atomic.Bool // only shown, because clients are not evicted
	noTouch  atomic.Bool
	authed   atomic.Bool
	account  atomic.Pointer[catalog.Account] // nil for the default user
	login    atomic.Pointer[login]           // nil until AUTH or RESET

	// For CLIENT LIST.
	lastActive         atomic.Int64 // start of the last pipeline, unix ns
	commands           atomic.Int64
	queryLen, queryCap atomic.Int64 // of the query buffer at the last pipeline, bytes
	names              struct {
		sync.Mutex
		client, libName, libVer string
	}
}

// ID returns the CLIENT ID, which is positive, unique in the cluster, and increases with each connection of a node.
func (c *Conn) ID() int64 { return c.id }

// RemoteAddr returns the client's host:port.
func (c *Conn) RemoteAddr() string { return c.remote }

// Name returns the name set by CLIENT SETNAME, or "".
func (c *Conn) Name() string {
	c.names.Lock()
	defer c.names.Unlock()
	return c.names.client
}

// SetName sets the client's name, which the caller has validated.
func (c *Conn) SetName(name string) {
	c.names.Lock()
	defer c.names.Unlock()
	c.names.client = name
}

// SetLibName sets CLIENT SETINFO LIB-NAME, which the caller has validated.
func (c *Conn) SetLibName(name string) {
	c.names.Lock()
	defer c.names.Unlock()
	c.names.libName = name
}

// SetLibVer sets CLIENT SETINFO LIB-VER, which the caller has validated.
func (c *Conn) SetLibVer(version string) {
	c.names.Lock()
	defer c.names.Unlock()
	c.names.libVer = version
}

// Proto returns the RESP version, 2 or 3.
func (c *Conn) Proto() int { return int(c.version.Load()) }

// SetProto switches the RESP version, beginning with the reply to the current command.
func (c *Conn) SetProto(version int) {
	c.version.Store(int32(version))
	c.w.SetProto(version)
}

// Authenticated reports whether AUTH has succeeded, or no password was required when the client connected.
func (c *Conn) Authenticated() bool { return c.authed.Load() }

// SetAuthenticated records the outcome of AUTH, HELLO or RESET.
func (c *Conn) SetAuthenticated(ok bool) {
	c.authed.Store(ok)
	c.memory.setAuthenticated(ok)
}

// ReadOnly reports whether the client has sent READONLY, which lets any owner answer its reads without a quorum.
func (c *Conn) ReadOnly() bool { return c.readOnly.Load() }

// SetReadOnly implements READONLY and READWRITE.
func (c *Conn) SetReadOnly(on bool) { c.readOnly.Store(on) }

// DB returns the selected database.
func (c *Conn) DB() int { return int(c.db.Load()) }

// CloseAfterReply closes the connection after the replies written so far. The rest of the pipeline does not run.
func (c *Conn) CloseAfterReply() {
	c.closing = true
	c.quitting.Store(true)
}

// inScript reports whether this is not a connection, but the client of a script's command.
func (c *Conn) inScript() bool { return c.socket == nil }

// subscribed reports whether the client has a pub/sub subscription.
func (c *Conn) subscribed() bool { return c.subscriptions.total() > 0 }

// inSubscriberMode reports whether the client may send only a few commands, because in RESP2 it could not distinguish
// replies from messages.
func (c *Conn) inSubscriberMode() bool { return c.Proto() == 2 && c.subscribed() }

// session returns the state that affects the operations of the client's next command.
func (c *Conn) session() plan.Session {
	db := c.DB()
	return plan.Session{DB: db, Strong: c.strong.Has(db), ReadOnly: c.ReadOnly(), Settings: c.settings.data.load()}
}

// inStrongDB reports whether the selected database is strong.
func (c *Conn) inStrongDB() bool { return c.strong != 0 && c.strong.Has(c.DB()) }

// storedKey returns the name under which a key of the selected database is stored.
func (c *Conn) storedKey(key []byte) []byte { return ring.InDatabase(c.DB(), key) }

// exec is Backend.Exec for a client, without blocking the event loop.
func (c *Conn) exec(ops []wire.Op, res []wire.Result) {
	c.noteWrites(ops)
	if c.locks.held() {
		c.locks.mark(ops)
	}
	switch {
	case len(c.scripts.list) == 0:
		c.send(ops, res)
	case c.inStrongDB():
		c.scripts.execInOrder(ops, res, c.send)
	default:
		c.scripts.exec(ops, res, c.send)
	}
}

var touchCode = types.Named("touch")

// send passes operations to the backend as they are.
func (c *Conn) send(ops []wire.Op, res []wire.Result) {
	if t := c.tracker.Load(); t != nil && t.noLoop {
		for i := range ops {
			ops[i].ClientID = c.id
		}
	}
	if c.noTouch.Load() {
		for i := range ops {
			ops[i].NoTouch = !ops[i].Code.Write() && ops[i].Code != touchCode
		}
	}
	if len(c.tx.watched) > 0 {
		for i := range ops {
			ops[i].Watching = true
		}
	}
	if c.importer.on.Load() {
		for i := range ops {
			ops[i].Importer = true
		}
	}
	if task := c.socket.task; !task.Within() {
		c.backend.Exec(ops, res)
	} else if c.backend.Start(ops, res, task) {
		task.Park()
	}
}

// execOne executes one operation.
func (c *Conn) execOne(op wire.Op) wire.Result {
	res := make([]wire.Result, 1)
	c.exec([]wire.Op{op}, res)
	return res[0]
}

// execOnKey executes one operation on a stored key.
func (c *Conn) execOnKey(code types.Code, key []byte, args ...[]byte) wire.Result {
	return c.execOne(wire.Op{Code: code, Key: key, Args: args})
}

// outsideLoop calls f, which may block or take long, without delaying the other clients of the event loop.
func (c *Conn) outsideLoop(f func()) { c.socket.task.Outside(f) }

// reserveMemory draws what c.memory is about to hold from the budget. It returns false if that is not available within
// budgetWait.
func (c *Conn) reserveMemory() bool { return c.socket.reserveMemory(budgetWait, c.w.Flush) }

// reserveMore is reserveMemory for n bytes that the caller then adds to a field of c.memory.
func (c *Conn) reserveMore(field *int, n int) bool {
	if n <= 0 {
		return true
	}
	*field += n
	ok := c.reserveMemory()
	*field -= n
	return ok
}

// beginPipeline takes the commands that the socket has read.
func (c *Conn) beginPipeline(now time.Time) proto.Pipeline {
	p := c.socket.parser.Take()
	c.lastActive.Store(now.UnixNano())
	c.commands.Add(int64(p.Len()))
	storeIfChanged(&c.queryLen, int64(p.Used))
	storeIfChanged(&c.queryCap, int64(p.Cap))
	c.backendReady = false
	c.importer.work()
	c.socket.accountForParser()
	return p
}

// storeIfChanged avoids an atomic store, which costs more than a load. The variable must have only one writer.
func storeIfChanged(at *atomic.Int64, n int64) {
	if at.Load() != n {
		at.Store(n)
	}
}

// openWriter gives the writer a pooled buffer. Call it as late as possible: a connection that waits for the backend
// needs none, and the most recently used buffer is still in the CPU cache. An unauthenticated client gets none, because
// its replies are short and it may never read them.
func (c *Conn) openWriter() {
	if c.Authenticated() {
		c.w.Acquire()
	}
}

// flush writes the remaining replies and then the outbox, and releases the memory of the pipeline.
func (c *Conn) flush() {
	c.w.Release()
	if c.w.Err() == nil {
		c.w.Fail(c.socket.flushOutbox())
	}
	c.memory.batch = 0
	c.memory.settle()
	c.closing = c.closing || c.w.Err() != nil
	c.socket.closing = c.closing
}

// ConnInfo is what CLIENT LIST and CLIENT INFO show of a connection.
type ConnInfo struct {
	ID                    int64
	RemoteAddr, LocalAddr string
	Name, LibName, LibVer string
	User                  string
	Proto, DB             int
	ReadOnly, Monitors    bool
	NoEvict, NoTouch      bool
	Blocked               bool
	Watched               int // keys
	Created, LastCommand  time.Time
	LastCommandName       string // such as "client|list"; "" before the first command
	Commands              int64
	BytesIn, BytesOut     int64
	QueryLen, QueryCap    int64 // bytes
	Queued                int64 // commands since MULTI; -1 outside a transaction

	Subscriptions [pubsub.Kinds]int
	Outbox        int // bytes of pushed messages that are not written yet

	Tracks, Broadcast, Broken bool  // CLIENT TRACKING
	Redirect                  int64 // -1 while tracking is off
}

// Info returns a snapshot of the connection. Any goroutine may call it.
func (c *Conn) Info() ConnInfo {
	i := ConnInfo{
		ID: c.id, User: c.userName(), RemoteAddr: c.remote, LocalAddr: c.local,
		Proto: c.Proto(), DB: c.DB(), ReadOnly: c.ReadOnly(), Monitors: c.monitoring.Load(),
		NoEvict: c.noEvict.Load(), NoTouch: c.noTouch.Load(), Watched: len(c.tx.watchedKeys()),
		Created: c.created, LastCommand: time.Unix(0, c.lastActive.Load()), Commands: c.commands.Load(),
		BytesIn: c.socket.bytesIn.Load(), BytesOut: c.socket.bytesOut.Load(),
		QueryLen: c.queryLen.Load(), QueryCap: c.queryCap.Load(), Queued: c.tx.queuedCount(),
		Blocked: c.blocked.Load() != nil, Subscriptions: c.subscriptions.counts(), Outbox: c.socket.outboxSize(),
	}
	if cmd := c.calls.last.Load(); cmd != nil {
		i.LastCommandName = cmd.FullName()
	}
	t := c.tracker.Load()
	i.Redirect = t.redirectID()
	if t != nil {
		i.Tracks, i.Broadcast, i.Broken = true, t.broadcast, t.redirectBroken.Load()
	}
	c.names.Lock()
	defer c.names.Unlock()
	i.Name, i.LibName, i.LibVer = c.names.client, c.names.libName, c.names.libVer
	return i
}

// atExecutor calls f, which takes the lock of a key's executor. If that can be another than the event loop's own, a
// slow command there must not stall the loop.
func (c *Conn) atExecutor(f func()) {
	if c.manyExecutors {
		c.outsideLoop(f)
	} else {
		f()
	}
}
