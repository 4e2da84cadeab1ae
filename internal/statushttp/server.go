package statushttp

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// perRoute is how many requests one route serves at once. Each route has its own limit, so slow readers of /metrics or
// long profiles delay no other route.
const perRoute = 4

// Backend is the node that is shown.
type Backend interface {
	Ready() string   // "" when the next node of a rolling restart may stop, else what this one waits for
	Serving() string // "" while the node can complete writes, else why not
	Status() any     // a value for /status.json
}

// Server answers on one listener.
type Server struct {
	http *http.Server
	done chan struct{}
}

// Options say what a Server serves.
type Options struct {
	Backend Backend
	Metrics prometheus.Gatherer
	Pprof   bool // serve /debug/pprof/
}

// Serve answers on the listener until Close.
func Serve(ln net.Listener, o Options) *Server {
	conns, mux := &Listener{Listener: ln}, http.NewServeMux()
	handle := func(path string, h http.HandlerFunc) { mux.Handle("GET "+path, conns.Limit(perRoute, h)) }
	// The probes only fill the response buffer, so no client can hold one of their slots.
	handle("/healthz", func(w http.ResponseWriter, _ *http.Request) { say(w, http.StatusOK, "ok\n") })
	handle("/readyz", probe(o.Backend.Ready))
	handle("/servingz", probe(o.Backend.Serving))
	handle("/metrics", promhttp.HandlerFor(o.Metrics, promhttp.HandlerOpts{}).ServeHTTP)
	handle("/status.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		_ = e.Encode(o.Backend.Status()) // the client went away
	})
	if o.Pprof {
		handle("/debug/pprof/", pprof.Index)
		handle("/debug/pprof/profile", pprof.Profile)
		handle("/debug/pprof/trace", pprof.Trace)
	}
	s := &Server{
		http: &http.Server{
			Handler: mux, ConnContext: WithConn, MaxHeaderBytes: 16 << 10,
			ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second, // pprof adds the length of a profile
		},
		done: make(chan struct{}),
	}
	go func() {
		defer close(s.done)
		_ = s.http.Serve(conns) // http.ErrServerClosed
	}()
	return s
}

// probe answers 503 with the obstacle, if there is one.
func probe(obstacle func() string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		if why := obstacle(); why != "" {
			say(w, http.StatusServiceUnavailable, why+"\n")
			return
		}
		say(w, http.StatusOK, "ok\n")
	}
}

func say(w http.ResponseWriter, code int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(code)
	_, _ = w.Write([]byte(text)) // the client went away
}

// Close stops answering.
func (s *Server) Close() error {
	err := s.http.Close()
	<-s.done
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
