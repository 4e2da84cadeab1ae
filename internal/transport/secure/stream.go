package secure

import (
	"errors"
	"sync"
)

const (
	record     = 16 << 10 // maximum plaintext of a TLS record, in bytes
	maxPending = 64 << 10 // encrypted bytes waiting for the socket: a record, and replies to control messages
)

// Stream is a non-blocking TLS connection for an event loop. One goroutine may read while another writes.
type Stream struct {
	conn  *Conn
	read  func([]byte) (int, error) // reads the socket; 0 and no error: no data yet
	write func([]byte) (int, error) // writes as much as the socket accepts now

	held bool // the last byte is reported as unwritten until its whole record has been sent

	lock    sync.Mutex // guards rest
	pending []byte     // encrypted bytes that the socket has not accepted yet
}

// Over switches the connection to the given non-blocking functions, which do all its I/O from now on.
func (c *Conn) Over(read, write func([]byte) (int, error)) *Stream {
	s := &Stream{conn: c, read: read, write: write}
	c.raw.stream.Store(s)
	return s
}

// errNothing tells crypto/tls that there is no data yet. The error is temporary, so a later read resumes where this one
// stopped.
var errNothing = nothing{}

type nothing struct{}

func (nothing) Error() string   { return "nothing to read now" }
func (nothing) Timeout() bool   { return true }
func (nothing) Temporary() bool { return true }

var errUnread = errors.New("the peer sends TLS control messages but does not read the replies")

// Read returns the available data, possibly none. more means that further data may be buffered, without new input on
// the socket.
func (s *Stream) Read(b []byte) (n int, more bool, err error) {
	for n < len(b) {
		got, err := s.conn.Conn.Read(b[n:])
		n += got
		switch {
		case errors.Is(err, errNothing):
			return n, false, nil
		case err != nil && n > 0:
			return n, true, nil // the next call returns the error
		case err != nil:
			return 0, true, err
		}
	}
	return n, true, nil
}

// Write writes as much as the socket accepts now, possibly nothing. The unwritten bytes must be written next.
//
// An encrypted record must be sent unchanged. When the socket accepts only part of one, Write keeps the rest and
// reports all but the last byte as written, so that the caller calls again.
func (s *Stream) Write(b []byte) (n int, err error) {
	for n < len(b) {
		if s.held {
			if whole, err := s.flush(); !whole || err != nil {
				return n, err
			}
			s.held = false
			n++
			continue
		}
		piece := b[n:min(len(b), n+record)]
		if _, err := s.conn.Conn.Write(piece); err != nil {
			return n, err
		}
		n += len(piece)
		if whole, err := s.flush(); !whole || err != nil {
			s.held = true
			return n - 1, err
		}
	}
	return n, nil
}

// Bye sends a close_notify alert, if the socket accepts it now. Any goroutine may call it.
func (s *Stream) Bye() { _ = s.conn.CloseWrite() }

// receive serves a read by crypto/tls.
func (s *Stream) receive(b []byte) (int, error) {
	n, err := s.read(b)
	if n == 0 && err == nil {
		err = errNothing
	}
	return n, err
}

// send serves a write of whole records by crypto/tls. It buffers what the socket does not accept.
func (s *Stream) send(b []byte) (int, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	n := 0
	if len(s.pending) == 0 {
		var err error
		if n, err = s.write(b); err != nil || n == len(b) {
			return n, err
		}
	}
	if len(s.pending)+len(b)-n > maxPending {
		return n, errUnread
	}
	s.pending = append(s.pending, b[n:]...)
	return len(b), nil
}

// flush writes buffered bytes, and reports whether none remain.
func (s *Stream) flush() (whole bool, err error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if len(s.pending) == 0 {
		return true, nil
	}
	n, err := s.write(s.pending)
	if s.pending = s.pending[n:]; len(s.pending) == 0 {
		s.pending = nil
	}
	return s.pending == nil, err
}
