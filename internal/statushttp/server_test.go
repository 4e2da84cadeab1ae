package statushttp

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"shoal/test/bubble"
)

type backend struct{}

func (backend) Ready() string   { return "" }
func (backend) Serving() string { return "no leader" }
func (backend) Status() any     { return make([]int, 10_000) } // more than the response buffer holds

// pipes is a listener of unbuffered in-memory connections, which counts those that the server has open.
type pipes struct {
	backlog chan net.Conn
	closed  chan struct{}
	open    atomic.Int64
}

type countedConn struct {
	net.Conn
	closing func()
}

func (c countedConn) Close() error {
	c.closing()
	return c.Conn.Close()
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.backlog:
		p.open.Add(1)
		return countedConn{c, sync.OnceFunc(func() { p.open.Add(-1) })}, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error   { close(p.closed); return nil }
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// send connects and writes a request in the background.
func (p *pipes) send(t *testing.T, request string) net.Conn {
	client, server := net.Pipe()
	t.Cleanup(func() { client.Close() })
	p.backlog <- server
	if request != "" {
		go io.WriteString(client, request)
	}
	return client
}

func get(path string) string { return "GET " + path + " HTTP/1.1\r\nHost: node\r\n\r\n" }

// status reads a response within one second of virtual time, the default timeout of a Kubernetes probe.
func status(t *testing.T, c net.Conn) int {
	t.Helper()
	c.SetReadDeadline(time.Now().Add(time.Second))
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err == nil {
		_, err = io.Copy(io.Discard, response.Body)
	}
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode
}

func serve(t *testing.T, pprof bool) *pipes {
	p := &pipes{backlog: make(chan net.Conn, 4096), closed: make(chan struct{})}
	s := Serve(p, Options{Backend: backend{}, Metrics: prometheus.NewRegistry(), Pprof: pprof})
	t.Cleanup(func() { s.Close() })
	return p
}

func TestStalledClientsDoNotBlockProbes(t *testing.T) {
	for name, request := range map[string]string{
		"silent":            "",
		"unfinished header": "GET /healthz HTTP/1.1\r\nHo",
		"unfinished body":   "GET /healthz HTTP/1.1\r\nHost: node\r\nContent-Length: 100\r\n\r\nx",
		"unread probe":      get("/healthz"),
		"unread status":     get("/status.json"),
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				p := serve(t, true)
				for range 1000 {
					p.send(t, request)
				}
				for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
					if code := status(t, p.send(t, get(path))); code != http.StatusOK {
						t.Errorf("%s: status %d", path, code)
					}
				}
				synctest.Wait()
				if p.open.Load() > maxConns {
					t.Errorf("%d connections are open", p.open.Load())
				}
			})
		})
	}
}

func TestAResponseInProgressIsNotEvicted(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := serve(t, true)
		slow := p.send(t, get("/status.json"))
		for range 4 * maxConns {
			p.send(t, "")
		}
		status(t, p.send(t, get("/healthz")))
		if code := status(t, slow); code != http.StatusOK {
			t.Errorf("status %d", code)
		}
	})
}

func TestPprofCanBeSwitchedOff(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		if code := status(t, serve(t, true).send(t, get("/debug/pprof/"))); code != http.StatusOK {
			t.Errorf("with pprof: status %d", code)
		}
		p := serve(t, false)
		for _, path := range []string{"", "heap", "profile", "trace"} {
			if code := status(t, p.send(t, get("/debug/pprof/"+path))); code != http.StatusNotFound {
				t.Errorf("/debug/pprof/%s without pprof: status %d", path, code)
			}
		}
	})
}

func TestAReadyNodeNeedNotBeServing(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := serve(t, false)
		for path, want := range map[string]int{"/readyz": http.StatusOK, "/servingz": http.StatusServiceUnavailable} {
			if code := status(t, p.send(t, get(path))); code != want {
				t.Errorf("%s: status %d, want %d", path, code, want)
			}
		}
	})
}
