package webconsole

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"time"

	"shoal/internal/statushttp"
	"shoal/internal/transport/secure"
	"shoal/resp"
)

// How many requests of each kind run at once. Clients that have not logged in can occupy only the first two.
const (
	parallelFiles  = 8
	parallelLogins = 4
	parallelCalls  = 16
)

const (
	commandTimeout = 30 * time.Second
	readTimeout    = 10 * time.Second
	writeTimeout   = commandTimeout + 15*time.Second
	idleTimeout    = time.Minute
	maxHeaderBytes = 16 << 10
)

// Node is a running node.
type Node struct {
	Name     string
	Entrance resp.Entrance
}

// Nodes finds the nodes on which commands run.
type Nodes interface {
	// Find returns the node with a name, or for "" the one that serves the console. It fails if that is not running.
	Find(name string) (Node, error)
}

// Options say what a Server serves.
type Options struct {
	Nodes        Nodes
	Playground   Playground           // nil: there is none
	Hosts        []string             // accepted in Host, besides localhost, the listener's IP and the certificate's
	Certificates *secure.Certificates // nil: plain HTTP
	Log          *slog.Logger
	Now          func() time.Time // nil: time.Now
}

// Server answers on one listener.
type Server struct {
	http *http.Server
	url  string
	done chan struct{}
}

// Serve answers on the listener until Close.
func Serve(ln net.Listener, o Options) *Server {
	if o.Now == nil {
		o.Now = time.Now
	}
	conns, mux := &statushttp.Listener{Listener: ln}, http.NewServeMux()
	a := &api{nodes: o.Nodes, playground: o.Playground, sessions: newSessions(o.Now)}
	mux.Handle("GET /", conns.Limit(parallelFiles, pages()))
	mux.Handle("POST /api/login", conns.Limit(parallelLogins, endpoint(a.logIn)))
	mux.Handle("POST /api/", a.requireSession(conns.Limit(parallelCalls, a.routes())))
	s := &Server{
		http: &http.Server{
			Handler: newGuard(o.Hosts, o.Certificates, mux), ConnContext: statushttp.WithConn,
			ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout,
			MaxHeaderBytes: maxHeaderBytes, ErrorLog: slog.NewLogLogger(o.Log.Handler(), slog.LevelDebug),
		},
		url: "http://" + ln.Addr().String() + "/", done: make(chan struct{}),
	}
	ln = conns
	if o.Certificates != nil {
		ln, s.url = tls.NewListener(conns, o.Certificates.ForClients()), "https://"+ln.Addr().String()+"/"
	}
	go func() {
		defer close(s.done)
		_ = s.http.Serve(ln) // http.ErrServerClosed
	}()
	return s
}

// URL returns the address of the first page.
func (s *Server) URL() string { return s.url }

// Close stops answering, and cancels the requests in progress.
func (s *Server) Close() {
	_ = s.http.Close() // nothing is lost if the listener fails to close
	<-s.done
}
