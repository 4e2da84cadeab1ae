package tcp

import (
	"net"
	"slices"
	"sync"
)

// halfOpen holds the accepted connections that are in their handshake. At the limit the oldest gives way, so that idle
// connections cannot lock out peers.
type halfOpen struct {
	mu    sync.Mutex
	conns []net.Conn // the oldest first
}

// add returns the connection that the caller must close to make room, or nil.
func (h *halfOpen) add(conn net.Conn) (oldest net.Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.conns) == maxHandshakes {
		oldest = h.conns[0]
		h.conns = slices.Delete(h.conns, 0, 1)
	}
	h.conns = append(h.conns, conn)
	return oldest
}

// remove does nothing if the connection has given way.
func (h *halfOpen) remove(conn net.Conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.conns = slices.DeleteFunc(h.conns, func(c net.Conn) bool { return c == conn })
}
