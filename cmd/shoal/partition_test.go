package main

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"shoal/internal/transport/loop"
)

func TestNetworkPartitionSeparatesTheHalves(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0") // the third of four nodes
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	addr := ln.Addr().String()
	w := newNetwork(ln.Addr().(*net.TCPAddr).Port-2, 4)
	link, err := w.world(0).Dial(context.Background(), addr)
	if err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	w.readCommands(strings.NewReader("cut\nwhat\n"), &said, nil)
	want := "cut: network partition separates n1 and n2 from n3 and n4\ntype cut or heal\n"
	if said.String() != want {
		t.Errorf("%s", said.String())
	}
	if _, err := link.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a connection outlives the cut: %v", err)
	}
	if _, err := w.world(1).Dial(context.Background(), addr); !errors.Is(err, errPartitioned) {
		t.Errorf("dialled over the cut: %v", err)
	}
	near, err := w.world(3).Dial(context.Background(), addr)
	if err != nil {
		t.Fatal(err)
	}
	w.heal()
	again, err := w.world(0).Dial(context.Background(), addr)
	if err != nil {
		t.Fatal(err)
	}
	_, _, _ = link.Close(), near.Close(), again.Close()
	if len(w.links) > 0 {
		t.Errorf("%d connections are remembered that are closed", len(w.links))
	}
}

// An event loop that has adopted a socket closes it when a network partition starts, and the link is then removed.
func TestNetworkPartitionClosesAdoptedSockets(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	w := newNetwork(ln.Addr().(*net.TCPAddr).Port-1, 2)
	for range 3 {
		conn, err := w.world(0).Dial(context.Background(), ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		l := loop.New(func() time.Duration { return -1 })
		defer l.Close()
		taken := l.Adopt(conn)
		if taken == nil {
			t.Skip("there are no loops on this system")
		}
		w.separate([]int{0}, []int{1})
		if !taken.Closed() {
			t.Fatal("it outlives the cut")
		}
		w.heal()
	}
	if len(w.links) != 1 {
		t.Errorf("%d connections are remembered", len(w.links))
	}
}
