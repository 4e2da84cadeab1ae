//go:build unix

package resp

import (
	"io"
	"net"
	"os"
	"syscall"
)

// poller reads from a socket without holding a buffer while it waits: the runtime calls attempt when the socket may be
// readable.
type poller struct {
	raw    syscall.RawConn
	try    func(fd uintptr) bool // the method value attempt, allocated once
	buffer readBuffer
	n      int
	err    error
}

// newPoller returns nil unless conn is a plain socket, because a wrapper may have its own Read.
func newPoller(conn net.Conn, buffer readBuffer) *poller {
	var raw syscall.RawConn
	var err error
	switch nc := conn.(type) {
	case *net.TCPConn:
		raw, err = nc.SyscallConn()
	case *net.UnixConn:
		raw, err = nc.SyscallConn()
	default:
		return nil
	}
	if err != nil {
		return nil
	}
	r := &poller{raw: raw, buffer: buffer}
	r.try = r.attempt
	return r
}

// read waits until the socket is readable, and reads once.
func (r *poller) read() (int, error) {
	if err := r.raw.Read(r.try); err != nil {
		return 0, err
	}
	return r.n, r.err
}

// attempt returns false if there is nothing to read yet.
func (r *poller) attempt(fd uintptr) bool {
	space := r.buffer.readSpace()
	for {
		r.n, r.err = syscall.Read(int(fd), space)
		switch {
		case r.err == syscall.EINTR:
			continue
		case r.err == syscall.EAGAIN:
			r.buffer.releaseIfIdle()
			return false
		case r.err != nil:
			r.n, r.err = 0, os.NewSyscallError("read", r.err)
		case r.n == 0:
			r.err = io.EOF
		}
		return true
	}
}
