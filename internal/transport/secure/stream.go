package secure

import (
	"errors"
	"sync"
)

const (
	record   = 16 << 10 // the most that TLS seals as one, bytes
	mostRest = 64 << 10 // sealed bytes that wait for the socket: a record and answers to what the other end asks of TLS
)

// Stream is a connection under TLS for a loop, which must never wait: it reads and writes what is possible at once. One
// goroutine may read and another write at a time.
type Stream struct {
	conn  *Conn
	read  func([]byte) (int, error) // of the socket; 0 and no error: there is nothing now
	write func([]byte) (int, error) // to the socket, as much as it takes now

	held bool // the last byte that was written counts as not taken, until all of its record has left

	lock sync.Mutex // guards rest
	rest []byte     // sealed, and not taken by the socket yet
}

// Over has TLS go on over a socket that is read and written by these functions, and nothing else from now on.
func (c *Conn) Over(read, write func([]byte) (int, error)) *Stream {
	s := &Stream{conn: c, read: read, write: write}
	c.under.stream.Store(s)
	return s
}

// errNothing is what crypto/tls is told when there is nothing to read now. It goes on later where it was, since the
// error says that it is temporary.
var errNothing = nothing{}

type nothing struct{}

func (nothing) Error() string   { return "nothing to read now" }
func (nothing) Timeout() bool   { return true }
func (nothing) Temporary() bool { return true }

var errUnread = errors.New("the peer sends TLS control messages but does not read the replies")

// Read reads what has come, perhaps nothing. more: there may be more, without anything new from the socket.
func (s *Stream) Read(b []byte) (n int, more bool, err error) {
	for n < len(b) {
		got, err := s.conn.Conn.Read(b[n:])
		n += got
		switch {
		case errors.Is(err, errNothing):
			return n, false, nil
		case err != nil && n > 0:
			return n, true, nil // it comes again
		case err != nil:
			return 0, true, err
		}
	}
	return n, true, nil
}

// Write writes what the socket takes now, perhaps nothing. What was not taken must be written next.
//
// A record that has been sealed must leave as it is. So when the socket takes a part of one, the rest is kept, and all
// but its last byte is said to be taken: whoever has bytes left comes again.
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

// Bye tells the other end that nothing more comes, if the socket takes it now. Any goroutine may call it.
func (s *Stream) Bye() { _ = s.conn.CloseWrite() }

// receive is a read of crypto/tls.
func (s *Stream) receive(b []byte) (int, error) {
	n, err := s.read(b)
	if n == 0 && err == nil {
		err = errNothing
	}
	return n, err
}

// send is a write of crypto/tls, of whole records. It takes all of them.
func (s *Stream) send(b []byte) (int, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	n := 0
	if len(s.rest) == 0 {
		var err error
		if n, err = s.write(b); err != nil || n == len(b) {
			return n, err
		}
	}
	if len(s.rest)+len(b)-n > mostRest {
		return n, errUnread
	}
	s.rest = append(s.rest, b[n:]...)
	return len(b), nil
}

// flush reports whether nothing waits for the socket any more.
func (s *Stream) flush() (whole bool, err error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if len(s.rest) == 0 {
		return true, nil
	}
	n, err := s.write(s.rest)
	if s.rest = s.rest[n:]; len(s.rest) == 0 {
		s.rest = nil
	}
	return s.rest == nil, err
}
