package resp

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"shoal/internal/loglimit"
	"shoal/internal/transport/loop"
	"shoal/internal/transport/secure"
	"shoal/resp/proto"
)

// The replies to a rejected connection. The second begins as Redis's does, and then lists shoal's remedies.
const (
	textMaxClients = "-ERR max number of clients reached\r\n"
	textDenied     = "-DENIED Redis is running in protected mode because protected mode is enabled and no password " +
		"is set for " +
		"the default user. In this mode connections are only accepted from the loopback interface. If you want to " +
		"connect from external computers you may adopt one of the following solutions: 1) Start the node with a " +
		"password, in the file that '--requirepass-file' names. 2) Send 'CONFIG SET requirepass <password>' from the " +
		"loopback interface, which holds until the node stops. 3) Send 'CONFIG SET protected-mode no' from " +
		"there, which " +
		"does so too; MAKE SURE then that the node is not publicly accessible from the internet.\r\n"
)

// After an error such as "too many open files", accepting pauses with exponential backoff.
const (
	minAcceptPause = 5 * time.Millisecond
	maxAcceptPause = time.Second
	acceptLogEvery = 10 * time.Second
	rejectTimeout  = time.Second // for writing a rejection
)

// acceptor is the server as a listener sees it.
type acceptor interface {
	admit(nc net.Conn) net.Conn // nil if the client was rejected
	beginDrain()
}

// listener accepts connections for redcon's accept loop, and passes on those that the server admits.
type listener struct {
	net.Listener
	server      acceptor
	stop, empty <-chan struct{} // see clientRegistry
	log         *slog.Logger

	closeOnce sync.Once
	pause     time.Duration // after the last accept error
	logLimit  loglimit.Limit
}

// Accept returns the next admitted connection. During shutdown it blocks until all connections have ended, because
// redcon closes all of them when Accept fails.
func (l *listener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil {
			if !l.backOff(err) {
				<-l.empty
				return nil, net.ErrClosed
			}
			continue
		}
		l.pause = 0
		if admitted := l.server.admit(nc); admitted != nil {
			return admitted, nil
		}
	}
}

// Close closes the underlying listener once. Both redcon and the server call it.
func (l *listener) Close() (err error) {
	l.closeOnce.Do(func() { err = l.Listener.Close() })
	return err
}

// backOff waits after an accept error. It returns false if the server is shutting down.
func (l *listener) backOff(err error) (retry bool) {
	select {
	case <-l.stop:
		return false
	default:
	}
	if errors.Is(err, net.ErrClosed) {
		l.server.beginDrain()
		return false
	}
	l.pause = min(max(2*l.pause, minAcceptPause), maxAcceptPause)
	if _, due := l.logLimit.Due(acceptLogEvery); due {
		l.log.Error("cannot accept clients", "error", err, "retry_in", l.pause)
	}
	timer := time.NewTimer(l.pause)
	defer timer.Stop()
	select {
	case <-l.stop:
	case <-timer.C:
	}
	return true
}

// admit registers a connection and wraps it for redcon. It returns nil if it has rejected the client.
func (s *Server) admit(nc net.Conn) net.Conn {
	settings := s.opts.Settings
	if s.opts.Users.AdmitsAll() && settings.ProtectedMode.Load() && !s.opts.IsLoopback(nc.RemoteAddr()) {
		s.stats.Denied.Add(1)
		reject(nc, textDenied)
		return nil
	}
	c := s.newConn(nc)
	switch s.clients.add(c, settings.MaxClients.Load()) {
	case errDraining:
		c.socket.Close()
		return nil
	case errMaxClients:
		s.stats.Rejected.Add(1)
		reject(c.socket.conn, textMaxClients)
		return nil
	}
	if !s.opts.Users.AdmitsAll() { // a password that was set since newConn did not find c in the registry
		c.SetAuthenticated(false)
	}
	s.stats.Connections.Add(1)
	return &redconConn{
		Conn: c.socket.conn, socket: c.socket, serve: func() { s.serve(c) }, forget: func() { s.forget(c) },
	}
}

// nextLoop returns the event loop for a new connection, or nil.
func (s *Server) nextLoop() *loop.Loop {
	if len(s.opts.Loops) == 0 {
		return nil
	}
	return s.opts.Loops[s.adopted.Add(1)%uint64(len(s.opts.Loops))]
}

func (s *Server) newConn(nc net.Conn) *Conn {
	c := &Conn{
		id: s.nextClientID(), created: s.opts.Now(), remote: nc.RemoteAddr().String(), local: nc.LocalAddr().String(),
		backend: s.opts.Backend, settings: s.opts.Settings, manyExecutors: len(s.opts.Loops) > 1,
		access: &s.access, ended: make(chan struct{}),
		locks:  heldLocks{issued: &s.lockTokens},
		memory: memoryAccount{budgets: &s.budgets}, reads: newReadWindow(&s.largestValue),
	}
	_, c.tls = nc.(*secure.Conn)
	c.tx.memory = &c.memory
	c.socket = newSocket(nc, s.nextLoop(), &s.sockets, c, &c.memory)
	c.socket.mayRestore = func(request proto.RowRequest) bool { return s.mayRestore(c, request) }
	c.w = proto.NewWriter(2, c.socket.send, func(text string) string {
		text = c.tx.errorReply(text)
		s.errorCounts.add(text)
		c.uncertain.note(text)
		return text
	})
	c.SetProto(2)
	c.lastActive.Store(c.created.UnixNano())
	c.SetAuthenticated(s.opts.Users.AdmitsAll())
	return c
}

// reject writes an error and closes the connection. The write does not block, because the socket's buffer is empty. As
// with Redis, a client that has already sent something may get a reset instead.
func reject(nc net.Conn, text string) {
	defer nc.Close()
	if nc.SetWriteDeadline(time.Now().Add(rejectTimeout)) != nil {
		return
	}
	if _, err := nc.Write([]byte(text)); err != nil {
		return
	}
	if half, ok := nc.(interface{ CloseWrite() error }); ok {
		half.CloseWrite()
	}
}

// isLoopback is the default of Options.IsLoopback.
func isLoopback(addr net.Addr) bool {
	switch a := addr.(type) {
	case *net.TCPAddr:
		return a.IP.IsLoopback()
	case *net.UnixAddr:
		return true
	}
	return false
}
