//go:build unix

package tcp

import (
	"errors"
	"net"
	"os"
	"syscall"

	"shoal/internal/transport/loop"
)

// direct writes to a socket without blocking, bypassing the runtime's poller. It is not safe for concurrent use.
type direct struct {
	raw syscall.RawConn
	try func(fd uintptr) bool // the method value of attempt, created once because that allocates

	// The state of the current call.
	b   []byte
	n   int
	err error
}

// newDirect returns a function that writes as much as the connection accepts without blocking, possibly nothing. It
// returns nil if the connection is not a socket.
func newDirect(conn net.Conn) func([]byte) (int, error) {
	if looped, ok := conn.(*loop.Conn); ok {
		return looped.TryWrite
	}
	sc, ok := conn.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return nil
	}
	d := &direct{raw: raw}
	d.try = d.attempt
	return d.write
}

func (d *direct) write(b []byte) (int, error) {
	d.b, d.n, d.err = b, 0, nil
	err := d.raw.Write(d.try)
	d.b = nil
	if err == nil {
		err = d.err
	}
	switch {
	case err == nil:
		return max(d.n, 0), nil
	case errors.Is(err, syscall.EAGAIN):
		return 0, nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		// The deadline of the writer's last write has expired. The writer sets a new one before it writes.
		return 0, nil
	}
	return 0, err
}

// attempt makes one write. It always returns true, because false would wait until the socket is writable.
func (d *direct) attempt(fd uintptr) bool {
	for {
		d.n, d.err = syscall.Write(int(fd), d.b)
		if d.err != syscall.EINTR {
			return true
		}
	}
}
