package tcp

import (
	"context"
	"testing"
	"time"

	"shoal/test/bubble"
	"shoal/test/simnet"
)

// A host name may resolve to many nodes, including the dialling one. The peer is still found.
func TestAPeerIsFoundBehindAName(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		netw := simnet.New()
		var behind []string
		a := simNode(t, netw, 1, func(c *Config) {
			c.Resolve = func(context.Context, string) []string { return behind }
		})
		defer a.Close()
		b, c := simNode(t, netw, 2), simNode(t, netw, 3)
		defer b.Close()
		defer c.Close()
		b.SetPeers([]Peer{{ID: 1, Addr: a.addr}})
		behind = []string{a.addr, host(9) + ":7000", c.addr, b.addr}
		a.SetPeers([]Peer{{ID: 2, Addr: "all:7000"}})
		time.Sleep(time.Second)
		want(t, "found", a.Up(2), true)
	})
}
