package resp

import (
	"errors"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"shoal/internal/transport/loop"
)

// A client's close arrives behind all that it has sent. So a socket keeps reading while a command is blocked, or that
// command would pop an element for a client that has left.

// Limits of reading ahead, in bytes. Beyond them, a disconnect goes unnoticed until the command ends.
const (
	readAheadChunk  = 512 // the least room for one read
	maxReadAhead    = 16 << 20
	maxAllReadAhead = 64 << 20 // of all sockets together
)

// watchDisconnect calls disconnected once if the client disconnects before stop is called. Nothing else reads the
// socket while a command is blocked.
func (s *socket) watchDisconnect(disconnected func()) (stop func()) {
	if s.task != nil {
		s.task.Watch(loopWatcher{s.task, s.readMoreAhead, disconnected})
		return func() { s.task.Watch(nil) }
	}
	_ = s.conn.SetReadDeadline(time.Time{})
	done := make(chan struct{})
	var stopped atomic.Bool
	go func() {
		defer close(done)
		for !stopped.Load() {
			switch err := s.readMoreAhead(s.conn.Read); {
			case err == errReadAheadFull:
				return
			case errors.Is(err, os.ErrDeadlineExceeded): // set by stop, or by wake
				_ = s.conn.SetReadDeadline(time.Time{})
			case err != nil:
				disconnected()
				return
			}
		}
	}()
	return func() {
		stopped.Store(true)
		_ = s.conn.SetReadDeadline(past)
		<-done
		_ = s.conn.SetReadDeadline(s.readDeadline)
	}
}

// loopWatcher is watchDisconnect in an event loop, which reports the disconnect itself.
type loopWatcher struct {
	task         *loop.Conn
	readMore     func(read func([]byte) (int, error)) error
	disconnected func()
}

func (w loopWatcher) Ended() { w.disconnected() }

func (w loopWatcher) Readable() {
	for err := error(nil); err == nil && w.task.MayRead(); {
		err = w.readMore(w.task.ReadNow)
	}
}

var errReadAheadFull = errors.New("resp: no room to read ahead")

// readMoreAhead reads once, and keeps the bytes for the parser. A socket that holds none may always read, so that it
// notices a close behind nothing.
func (s *socket) readMoreAhead(read func([]byte) (int, error)) error {
	had := len(s.readAhead)
	if had >= maxReadAhead || had > 0 && s.config.readAheadBytes.Load() >= maxAllReadAhead {
		return errReadAheadFull
	}
	buffer := slices.Grow(s.readAhead, readAheadChunk)
	n, err := read(buffer[had:cap(buffer)])
	if n > 0 {
		s.readAhead = buffer[:had+n]
		s.config.readAheadBytes.Add(int64(n))
	}
	return err
}

// dropReadAhead forgets the first n bytes that were read ahead.
func (s *socket) dropReadAhead(n int) {
	s.config.readAheadBytes.Add(-int64(n))
	s.readAhead = s.readAhead[n:]
	if len(s.readAhead) == 0 {
		s.readAhead = nil
	}
}
