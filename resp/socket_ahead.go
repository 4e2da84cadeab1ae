package resp

import (
	"context"
	"errors"
	"os"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/transport/loop"
)

// A socket keeps reading, within aheadLimits, in two cases in which it cannot run the requests yet:
//
//   - A command is blocked. A client's close arrives behind all that it has sent, and the command must not pop an
//     element for a client that has left. Beyond the limits, a disconnect goes unnoticed until the command ends.
//   - A write is blocked. Many clients send a whole pipeline before they read a reply, so each side would wait for the
//     other. Beyond the limits, the write times out.

const (
	writeStall   = 5 * time.Millisecond  // until a blocked write without an event loop starts to read ahead
	roomInterval = 50 * time.Millisecond // between checks whether other sockets or settings have made room
	roomTimeouts = 5                     // see readerDuringWrite
)

// watchDisconnect calls disconnected once if the client disconnects before stop is called. Nothing else reads the
// socket while a command is blocked.
func (s *socket) watchDisconnect(disconnected func()) (stop func()) {
	s.commandBlocked = true
	readMore := func(read func([]byte) (int, error)) error {
		return s.ahead.fill(aheadLimitsOf(s.config.settings), read)
	}
	stopReading := s.keepReading(readMore, disconnected)
	return func() {
		stopReading()
		s.commandBlocked = false
	}
}

// readsAheadOfWrite reports whether a blocked write must start to read ahead.
func (s *socket) readsAheadOfWrite() bool { return !s.commandBlocked && s.client.Authenticated() }

// writeThroughLoop writes all of b to a connection of an event loop, from its task or outside it.
func (s *socket) writeThroughLoop(b []byte) (int, error) {
	n, err := s.task.TryWrite(b)
	if err != nil || n == len(b) {
		return n, err
	}
	if s.readsAheadOfWrite() {
		stop := s.keepReadingDuringWrite()
		defer stop()
	}
	write := s.task.Write
	if s.task.Within() {
		write = s.task.Send
	}
	rest, err := write(b[n:])
	return n + rest, err
}

// writeWithoutLoop writes all of b to a connection that cannot tell whether a write will block.
func (s *socket) writeWithoutLoop(b []byte) (int, error) {
	if !s.readsAheadOfWrite() {
		return s.conn.Write(b)
	}
	if s.stall == nil {
		s.stall = newStallTimer(s.keepReadingDuringWrite)
	}
	s.stall.start()
	defer s.stall.stop()
	return s.conn.Write(b)
}

// keepReadingDuringWrite reads ahead until stop is called.
func (s *socket) keepReadingDuringWrite() (stop func()) {
	return s.keepReading(s.readerDuringWrite(), func() {})
}

// readerDuringWrite returns a reader for the write that is blocked now. A client that is still sending has not stopped
// reading, so each chunk of requests renews the write's deadline. So does waiting for room that other clients hold,
// for up to roomTimeouts write timeouts.
func (s *socket) readerDuringWrite() aheadReader {
	timed := s.writeDeadline != 0
	lastChunkAt := s.config.uptime()
	return func(read func([]byte) (int, error)) error {
		limits := aheadLimitsOf(s.config.settings)
		limits.mayBorrow = timed // without a deadline, a client could remain the borrower forever
		chunks := s.ahead.held / aheadChunk
		err := s.ahead.fill(limits, read)
		now := s.config.uptime()
		sending := s.ahead.held/aheadChunk > chunks
		if sending {
			lastChunkAt = now
		}
		waiting := err == errReadAheadFull && s.ahead.held < limits.one
		if timed && (sending || waiting && now-lastChunkAt < roomTimeouts*s.config.writeTimeout) {
			_ = s.conn.SetWriteDeadline(s.config.epoch.Add(s.config.writeDeadlineAt(now)))
		}
		return err
	}
}

// aheadReader reads ahead once with the given function.
type aheadReader func(read func([]byte) (int, error)) error

// keepReading calls readMore whenever data arrives, and disconnected once if the client disconnects, until stop is
// called.
func (s *socket) keepReading(readMore aheadReader, disconnected func()) (stop func()) {
	if s.task != nil {
		s.task.Watch(&loopWatcher{task: s.task, readMore: readMore, disconnected: disconnected})
		return func() { s.task.Watch(nil) }
	}
	_ = s.conn.SetReadDeadline(time.Time{})
	done := make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			switch err := readMore(s.conn.Read); {
			case err == errReadAheadFull:
				sleep.For(ctx, roomInterval)
			case errors.Is(err, os.ErrDeadlineExceeded): // set by stop, or by wake
				_ = s.conn.SetReadDeadline(time.Time{})
			case err != nil:
				disconnected()
				return
			}
		}
	}()
	return func() {
		cancel()
		_ = s.conn.SetReadDeadline(past)
		<-done
		_ = s.conn.SetReadDeadline(s.readDeadline)
	}
}

// loopWatcher is keepReading in an event loop, which reports the disconnect itself.
type loopWatcher struct {
	task         *loop.Conn
	readMore     aheadReader
	disconnected func()
	retry        *time.Timer // nil until there is no room
}

func (w *loopWatcher) Ended() { w.disconnected() }

// Readable reads one chunk, so that a client that sends without pause does not hold up the loop.
func (w *loopWatcher) Readable() (more bool) {
	err := w.readMore(w.task.ReadNow)
	switch {
	case err != errReadAheadFull:
	case w.retry == nil:
		w.retry = time.AfterFunc(roomInterval, w.task.RemindWatcher)
	default:
		w.retry.Reset(roomInterval)
	}
	return err == nil
}

// stallTimer begins an activity if writeStall passes between start and stop, and ends it in stop.
type stallTimer struct {
	timer *time.Timer
	begun chan func() // passes the function that ends the activity
	fire  func()
}

func newStallTimer(begin func() (end func())) *stallTimer {
	begun := make(chan func(), 1)
	return &stallTimer{begun: begun, fire: func() { begun <- begin() }}
}

func (t *stallTimer) start() {
	if t.timer == nil {
		t.timer = time.AfterFunc(writeStall, t.fire)
		return
	}
	t.timer.Reset(writeStall)
}

func (t *stallTimer) stop() {
	if !t.timer.Stop() {
		end := <-t.begun
		end()
	}
}
