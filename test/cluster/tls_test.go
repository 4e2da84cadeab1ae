package cluster

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/transport/secure"
	"shoal/internal/transport/tcp"
)

// certificates are those of all machines, and of clients that show one.
func (w *world) certificates() *secure.Certificates {
	w.t.Helper()
	files, err := secure.Issue(w.t.TempDir(), ipOf("n1"), ipOf("n2"), ipOf("n3"))
	if err != nil {
		w.t.Fatal(err)
	}
	certs, err := secure.Open(files, secure.Clients{Auth: tls.RequireAndVerifyClientCert}, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	return certs
}

// tlsDialer connects from a host of the network over TLS, with a client certificate.
func (w *world) tlsDialer(certs *secure.Certificates) func(context.Context, string, string) (net.Conn, error) {
	w.t.Helper()
	cfg, err := secure.Client(certs.Files())
	if err != nil {
		w.t.Fatal(err)
	}
	dial := w.dialer(inside)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		to := cfg.Clone()
		to.ServerName, _, _ = net.SplitHostPort(addr)
		return tls.Client(conn, to), nil
	}
}

// A cluster without a plain port, whose nodes use TLS with each other, works like any other. Plain and cluster clients
// find every node.
func TestTLSOnlyCluster(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		certs := w.certificates()
		n1, n2, n3 := w.three(func(o *node.Options) {
			host, _, _ := net.SplitHostPort(o.Listen)
			o.Listen = host + ":0"
			o.TLS = node.TLS{Certificates: certs, Port: 6379, Cluster: tcp.Required}
		})
		dial := w.tlsDialer(certs)
		w.eventually(5*time.Second, "each node knows the ports of the others", func() string {
			for _, m := range []*machine{n1, n2, n3} {
				c := m.client(func(o *redis.Options) { o.Dialer = dial })
				if nodes := fmt.Sprint(do(t, c, "CLUSTER", "NODES")); strings.Contains(nodes, ":0@") {
					return nodes
				}
			}
			return ""
		})
		c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{clientAddr("n1")}, Dialer: dial})
		w.atEnd(func() { _ = c.Close() })
		for i := range 100 {
			do(t, c, "SET", fmt.Sprint("k", i), i)
		}
		for _, m := range []*machine{n1, n2, n3} {
			one := m.client(func(o *redis.Options) { o.Dialer = dial })
			want(t, one, "100", "DBSIZE")
			want(t, one, "99", "GET", "k99")
		}
		if err := n1.client().Ping(background).Err(); err == nil {
			t.Error("a client without TLS is served")
		}
	})
}

// A cluster moves to TLS between nodes without downtime: each node restarts first with optional TLS, and then with
// required TLS.
func TestNodesAreMovedToTLSOneByOne(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		certs := w.certificates()
		n1, n2, n3 := w.three()
		all := []*machine{n1, n2, n3}
		do(t, n1.client(), "SET", "k", "v0")
		round := 0
		for _, mode := range []tcp.Security{tcp.Optional, tcp.Required, tcp.Optional, tcp.Plain} {
			for i, m := range all {
				round++
				other := all[(i+1)%3].client()
				m.stop()
				want(t, other, "OK", "SET", "k", fmt.Sprint("v", round))
				m.opts.TLS = node.TLS{Certificates: certs, Cluster: mode}
				m.up()
				w.together(5*time.Second, all...)
				want(t, m.client(), fmt.Sprint("v", round), "GET", "k")
			}
		}
	})
}
