package resp

import "time"

// whileBlocked calls wait outside the event loop, while the client counts as blocked. Its channel tells of the timeout,
// unless that is 0, of CLIENT UNBLOCK and of a disconnection. If wait returns clientGone, the connection closes.
func whileBlocked(
	s *Server, c *Conn, timeout time.Duration, wait func(interrupted <-chan unblockReason) unblockReason,
) (why unblockReason) {
	if s.flush(c); c.closing { // the earlier replies are sent, and no buffer is held while blocked
		return clientGone
	}
	defer c.openWriter()
	end := make(chan unblockReason, 1)
	c.blocked.Store(&end)
	defer c.blocked.Store(nil)
	if c.socket.closed.Load() { // closed before c.blocked was set
		c.unblock(clientGone)
	}
	s.blocked.Add(1)
	defer s.blocked.Add(-1)
	defer c.socket.watchDisconnect(func() { c.unblock(clientGone) })()
	if timeout > 0 {
		s.blockedWithTimeout.Add(1)
		defer s.blockedWithTimeout.Add(-1)
		defer time.AfterFunc(timeout, func() { interrupt(end, byTimeout) }).Stop()
	}
	c.outsideLoop(func() { why = wait(end) })
	c.closing = c.closing || why == clientGone
	return why
}
