package membership

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/internal/transport/tcp"
	. "shoal/test/cluster"
)

// A cluster without a plain port, whose nodes use TLS with each other, works like any other. Plain and cluster clients
// find every node.
func TestTLSOnlyCluster(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		certs := w.Certificates()
		n1, n2, n3 := w.Three(func(o *node.Options) {
			host, _, _ := net.SplitHostPort(o.Listen)
			o.Listen = host + ":0"
			o.TLS = node.TLS{Certificates: certs, Port: 6379, Cluster: tcp.Required}
		})
		dial := w.TLSDialer(certs)
		w.Eventually(5*time.Second, "each node knows the ports of the others", func() string {
			for _, m := range []*Machine{n1, n2, n3} {
				c := m.Client(func(o *redis.Options) { o.Dialer = dial })
				if nodes := fmt.Sprint(Do(t, c, "CLUSTER", "NODES")); strings.Contains(nodes, ":0@") {
					return nodes
				}
			}
			return ""
		})
		c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{ClientAddr("n1")}, Dialer: dial})
		w.AtEnd(func() { _ = c.Close() })
		for i := range 100 {
			Do(t, c, "SET", fmt.Sprint("k", i), i)
		}
		for _, m := range []*Machine{n1, n2, n3} {
			one := m.Client(func(o *redis.Options) { o.Dialer = dial })
			Want(t, one, "100", "DBSIZE")
			Want(t, one, "99", "GET", "k99")
		}
		if err := n1.Client().Ping(Background).Err(); err == nil {
			t.Error("a client without TLS is served")
		}
	})
}

// A cluster moves to TLS between nodes without downtime: each node restarts first with optional TLS, and then with
// required TLS.
func TestNodesAreMovedToTLSOneByOne(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		certs := w.Certificates()
		n1, n2, n3 := w.Three()
		all := []*Machine{n1, n2, n3}
		Do(t, n1.Client(), "SET", "k", "v0")
		round := 0
		for _, mode := range []tcp.Security{tcp.Optional, tcp.Required, tcp.Optional, tcp.Plain} {
			for i, m := range all {
				round++
				other := all[(i+1)%3].Client()
				m.Stop()
				Want(t, other, "OK", "SET", "k", fmt.Sprint("v", round))
				m.Opts.TLS = node.TLS{Certificates: certs, Cluster: mode}
				m.Up()
				w.Together(5*time.Second, all...)
				Want(t, m.Client(), fmt.Sprint("v", round), "GET", "k")
			}
		}
	})
}
