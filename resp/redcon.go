package resp

import (
	"errors"
	"net"

	"github.com/tidwall/redcon"
)

// handoverCommand is the only input that redcon's parser gets from a connection. Its handler detaches the connection,
// because redcon's own loop would allocate three times per pipeline and hold 12 KiB for each idle client.
const handoverCommand = "*1\r\n$4\r\nTAKE\r\n"

var errDetached = errors.New("resp: redcon read a detached connection")

// redconConn is an admitted connection as redcon sees it, until detach.
type redconConn struct {
	net.Conn
	socket   *socket
	serve    func() // serves the client until it disconnects
	forget   func() // unregisters a client that was never served
	detached bool
}

// Read returns handoverCommand, and never a byte from the client.
func (r *redconConn) Read(dst []byte) (int, error) {
	if r.detached {
		return 0, errDetached
	}
	return copy(dst, handoverCommand), nil
}

// Write serves redcon's flush of its empty buffer. Replies do not pass through it.
func (r *redconConn) Write(b []byte) (int, error) {
	if err := r.socket.send(b); err != nil {
		return 0, err
	}
	return len(b), nil
}

func (r *redconConn) Close() error { return r.socket.Close() }

// detach is redcon's command handler.
func detach(rc redcon.Conn, _ redcon.Command) {
	r, ok := rc.NetConn().(*redconConn)
	if !ok || r.detached {
		rc.Close()
		return
	}
	r.detached = true
	rc.Detach()
	if task := r.socket.task; task != nil {
		task.Go(r.serve)
		return
	}
	go r.serve()
}

// redconClosed is redcon's callback for a connection that has ended or was detached.
func redconClosed(rc redcon.Conn, _ error) {
	if r, ok := rc.NetConn().(*redconConn); ok && !r.detached {
		r.forget()
	}
}
