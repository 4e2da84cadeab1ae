package resp

import (
	"bytes"
	"cmp"
	"time"

	"shoal/internal/acl"
)

// blockedCall is a copy of the command in which a client is blocked, so that changed ACL rules can be applied to it.
type blockedCall struct {
	cmd  *Command
	args [][]byte
}

func newBlockedCall(cmd *Command, args [][]byte) *blockedCall {
	b := &blockedCall{cmd, make([][]byte, len(args))}
	for i, arg := range args {
		b.args[i] = bytes.Clone(arg)
	}
	return b
}

// forbidden reports whether a user may not make the call. A nil call is not forbidden.
func (b *blockedCall) forbidden(access *accessControl, user *acl.User) bool {
	if b == nil {
		return false
	}
	why, _ := user.Check(new(access.callOf(b.cmd, b.args)))
	return why != acl.Allowed
}

// denial returns the error for a call that was found forbidden, and logs it. The rules may have changed again since.
func (b *blockedCall) denial(s *Server, c *Conn) (errText string) {
	if u := s.access.restrictedUser(c); u != nil {
		errText = s.access.check(c, u, b.cmd, b.args)
	}
	return cmp.Or(errText, "NOPERM the user lost the permission for this command while it was blocked")
}

// whileBlocked calls wait outside the event loop, while the client counts as blocked. Its channel reports the timeout
// (unless that is 0), CLIENT UNBLOCK and a disconnection. If wait returns clientGone, the connection closes.
func (s *Server) whileBlocked(
	c *Conn, timeout time.Duration, wait func(interrupted <-chan unblockReason) unblockReason,
) (why unblockReason) {
	s.flush(c)
	if c.closing { // the earlier replies are sent, and no buffer is held while blocked
		return clientGone
	}
	defer c.openWriter()
	b := c.beginWait()
	s.blocked.Add(1)
	defer s.blocked.Add(-1)
	defer c.socket.watchDisconnect(func() { c.unblock(clientGone) })()
	if timeout > 0 {
		s.blockedWithTimeout.Add(1)
		defer s.blockedWithTimeout.Add(-1)
		defer time.AfterFunc(timeout, func() { b.interrupt(byTimeout) }).Stop()
	}
	c.outsideLoop(func() {
		defer c.socket.pushWhileBlocked(func() bool { return false })()
		why = wait(b.interrupts)
		c.endWait(b, why)
	})
	c.closing = c.closing || why == clientGone
	return why
}
