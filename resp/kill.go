package resp

import "time"

// A killed client starts no further command. One that is in flight cannot be taken back, so the connection stays open
// for its reply, which may hold a popped element. It gets no further pushed message.

// killGrace is how long a killed connection may stay open.
const killGrace = 500 * time.Millisecond

// kill ends the connection after the command in flight, but within killGrace. Any goroutine may call it.
func (c *Conn) kill() {
	if c.socket.stopped.Swap(true) {
		return
	}
	time.AfterFunc(killGrace, func() { c.socket.Close() })
	c.socket.drain()
	c.unblock(clientGone)
}

// killed reports whether the connection has been killed, and is still open.
func (c *Conn) killed() bool { return c.socket.stopped.Load() && !c.socket.closed.Load() }

// awaitKilled waits up to killGrace until killed connections have ended, so that none of their commands takes effect
// after the caller's reply.
func awaitKilled(conns []*Conn) {
	late := time.NewTimer(killGrace)
	defer late.Stop()
	for _, c := range conns {
		select {
		case <-c.ended:
		case <-late.C:
			return
		}
	}
}
