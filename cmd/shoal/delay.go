package main

import (
	"bytes"
	"net"
	"time"
)

const (
	delayedChunk  = 32 << 10 // bytes taken from a connection at once
	delayedChunks = 1024     // in flight in one direction, before the sender has to wait
)

// delayedConn is a connection on which everything takes a fixed time in each direction.
type delayedConn struct {
	net.Conn          // one end of a pipe
	socket   net.Conn // which the other end is joined to
}

// withDelay returns a connection that takes over a socket.
func withDelay(socket net.Conn, oneWay time.Duration) net.Conn {
	near, far := net.Pipe()
	go carry(socket, far, oneWay)
	go carry(far, socket, oneWay)
	return delayedConn{near, socket}
}

func (c delayedConn) LocalAddr() net.Addr  { return c.socket.LocalAddr() }
func (c delayedConn) RemoteAddr() net.Addr { return c.socket.RemoteAddr() }

// inFlight is a piece of a stream, and the moment at which it arrives.
type inFlight struct {
	data []byte
	due  time.Time
}

// carry copies one direction of a connection until either end fails, and then closes both.
func carry(to, from net.Conn, delay time.Duration) {
	chunks := make(chan inFlight, delayedChunks)
	go func() {
		defer close(chunks)
		buf := make([]byte, delayedChunk)
		for {
			n, err := from.Read(buf)
			if n > 0 {
				chunks <- inFlight{bytes.Clone(buf[:n]), time.Now().Add(delay)}
			}
			if err != nil {
				return
			}
		}
	}()
	for c := range chunks {
		time.Sleep(time.Until(c.due))
		if _, err := to.Write(c.data); err != nil {
			break
		}
	}
	_ = to.Close()
	_ = from.Close()
	for range chunks { // until the reader has noticed
	}
}
