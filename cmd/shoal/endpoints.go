package main

import (
	"errors"
	"net"
	"os"
	"sync"

	"shoal/internal/node"
	"shoal/ring/gossip"
)

// endpoints are the addresses on which a node listens. The first of each list is the one that the node announces.
type endpoints struct {
	clients     []bindAddress // for the plain port, the TLS port and the Sentinel port
	peers       []bindAddress // none: other nodes cannot connect
	noPlainPort bool
	socket      string // "" none
	socketMode  os.FileMode
}

// world returns the real environment, which opens the node's ports on these endpoints. peer is Options.Peer.
func (e *endpoints) world(peer string) node.World {
	w := realWorld()
	w.ListenClients, w.ListenPacket = e.listenClients, e.listenGossip
	w.Listen = func(addr string) (net.Listener, error) {
		if addr != peer {
			return net.Listen("tcp", addr)
		}
		all, err := listenAll(e.peers, portOf(addr))
		if err != nil {
			return nil, err
		}
		return mergeListeners(all), nil
	}
	return w
}

func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr) // the node has checked its addresses
	return port
}

func (e *endpoints) listenClients(addr string, main bool) (_ net.Listener, err error) {
	var all []net.Listener
	if !main || !e.noPlainPort {
		if all, err = listenAll(e.clients, portOf(addr)); err != nil {
			return nil, err
		}
	}
	if main && e.socket != "" {
		ln, err := listenUnix(e.socket, e.socketMode)
		if err != nil {
			return nil, errors.Join(err, closeAll(all))
		}
		all = append(all, ln)
	}
	return mergeListeners(all), nil
}

// listenGossip opens the UDP port on the announced address, the only one to which other nodes send.
func (e *endpoints) listenGossip(addr string) (gossip.PacketConn, error) {
	if len(e.peers) == 0 {
		return &noPackets{closed: make(chan struct{})}, nil
	}
	return net.ListenPacket("udp"+string(e.peers[0].family), addr)
}

// noPackets stands in for the UDP port of a node that has no peer port.
type noPackets struct {
	closed chan struct{}
	once   sync.Once
}

func (p *noPackets) ReadFrom([]byte) (int, net.Addr, error) {
	<-p.closed
	return 0, nil, net.ErrClosed
}

func (p *noPackets) WriteTo([]byte, net.Addr) (int, error) {
	return 0, errors.New("the node has no peer port")
}

func (p *noPackets) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}
