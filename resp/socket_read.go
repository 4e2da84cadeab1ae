package resp

import (
	"cmp"
	"io"
	"time"

	"shoal/resp/proto"
)

// nextPipeline reads until the parser has a complete command or a protocol error.
func (s *socket) nextPipeline() error {
	s.parser.Drop()
	for {
		if s.closing {
			if s.lingers {
				s.linger()
			}
			return io.EOF
		}
		if s.draining.Load() || s.closed.Load() {
			return errDraining
		}
		s.parse()
		if s.parser.Ready() {
			s.partialSince = time.Time{}
			return nil
		}
		if err := s.fill(); err != nil {
			return err
		}
	}
}

// parse parses what has arrived. A command with very many arguments is parsed outside the event loop.
func (s *socket) parse() {
	limits := proto.Limits{MaxBulk: s.config.settings.MaxBulk(), MaxRow: maxSavedRow, NoAuth: !s.client.Authenticated()}
	if s.parser.MissingArgs() < proto.PipelineArgs {
		s.parser.Parse(limits)
		return
	}
	s.task.Outside(func() { s.parser.Parse(limits) })
}

// fill reads once. If the socket is woken instead, it flushes the outbox.
func (s *socket) fill() error {
	if errText := s.makeSpace(); errText != "" {
		s.parser.Fail(errText)
		return nil
	}
	if err := s.updateReadDeadline(); err != nil {
		return err
	}
	n, err := s.readUnlessWoken()
	if n <= 0 && s.wasWoken(err) {
		s.woken.Store(false)
		s.readDeadline = past
		return s.flushOutbox()
	}
	if n <= 0 {
		return cmp.Or(err, io.ErrNoProgress)
	}
	if s.task.Within() { // a task reads once per loop cycle, so the other connections have just run
		s.sliceStart = s.config.uptime()
	} else {
		s.yieldIfDue()
	}
	s.parser.Advance(n)
	s.bytesIn.Add(int64(n))
	s.config.stats.BytesIn.Add(int64(n))
	return nil
}

// While messages arrive faster than it writes them, a socket waits briefly for input at an interval. Otherwise it would
// never read a subscriber's PING or UNSUBSCRIBE.
const (
	inputPollInterval = 20 * time.Millisecond
	inputPollTime     = time.Millisecond
)

// readUnlessWoken returns 0 and no error in place of a read if the outbox comes first.
func (s *socket) readUnlessWoken() (int, error) {
	if s.woken.Load() {
		if s.pushingSince == 0 || s.config.uptime()-s.pushingSince < inputPollInterval {
			s.yieldIfDue()
			return 0, nil
		}
		if err := s.conn.SetReadDeadline(time.Now().Add(inputPollTime)); err != nil {
			return 0, err
		}
	}
	s.pushingSince = 0
	return s.read()
}

// read reads into the parser's buffer. Where the platform allows it, an idle client holds no buffer while read waits.
func (s *socket) read() (int, error) {
	switch {
	case !s.ahead.empty():
		if s.task.Within() {
			s.task.Yield() // as a read from the socket would
		}
		return s.ahead.take(s.readSpace()), nil
	case s.task.Within():
		return s.readInLoop()
	case s.poller != nil:
		return s.poller.read()
	}
	return s.conn.Read(s.readSpace())
}

// abandonedAfter is the age at which a request is dropped if its client has disconnected. Only a node that was paused
// finds one so old on an idle connection. The client has gone on at another node, so the request would overwrite later
// writes, or pop a job for nobody.
const abandonedAfter = 2 * time.Second

// betweenCommands yields if that is due. It reports whether the rest of the pipeline is to be dropped, because the
// last command or the yield has lasted through a pause in which the client has disconnected.
func (s *socket) betweenCommands() (abandoned bool) {
	began := s.sliceStart
	s.yieldIfDue()
	return s.sliceStart-began >= abandonedAfter && s.task != nil && s.task.Abandoned(abandonedAfter)
}

func (s *socket) readInLoop() (int, error) {
	mayBeAbandoned := s.bytesIn.Load() == 0 // the loop has had no event for a new connection yet
	for {
		if s.task.MayRead() {
			space := s.readSpace()
			n, err := s.task.TryRead(space[:min(len(space), loopReadSize)])
			if n > 0 && mayBeAbandoned && s.task.Abandoned(abandonedAfter) {
				s.config.stats.Abandoned.Add(1)
				return 0, io.EOF
			}
			if n > 0 || err != nil {
				return n, err
			}
		}
		s.releaseIfIdle()
		if err := s.task.WaitRead(); err != nil {
			return 0, err
		}
		mayBeAbandoned = s.task.Ended()
	}
}

// readBuffer is a buffer that is held only while there is something to read.
type readBuffer interface {
	readSpace() []byte
	releaseIfIdle()
}

func (s *socket) readSpace() []byte { return s.parser.Space() }

func (s *socket) releaseIfIdle() {
	if s.parser.Release() {
		s.accountForParser()
	}
}

func (s *socket) accountForParser() {
	s.memory.query = s.parser.Memory()
	if s.parser.Cap() <= proto.PooledBuffer {
		s.memory.releaseRow()
	}
	s.memory.settle()
}

// makeSpace compacts or grows the parser's buffer so that more input fits. It returns a protocol error if a memory
// limit prevents that.
func (s *socket) makeSpace() (errText string) {
	p := &s.parser
	if p.Buffered() == 0 {
		if p.Recycle(s.client.Authenticated()) {
			s.accountForParser()
		}
		return ""
	}
	if p.MostlyConsumed() {
		s.resize(p.Cap())
	}
	if !p.Full() {
		return ""
	}
	limit := int(min(max(s.config.settings.QueryBuffer.Load(), minQueryBuffer), proto.MaxBuffer))
	if bytes := s.oversizedRow(limit); bytes > 0 {
		if !s.reserveRow(bytes) {
			return errQueryMemory
		}
		limit = bytes
	}
	if p.Buffered() >= limit {
		s.config.stats.QueryTooLong.Add(1)
		return errQueryBuffer
	}
	size := min(p.NextSize(), limit)
	if size > proto.PooledBuffer || !s.client.Authenticated() {
		before := s.memory.query
		s.memory.query = p.Memory() - p.Cap() + size
		if !s.reserveMemory(s.config.readTimeout, nil) {
			s.memory.query = before
			if !s.client.Authenticated() {
				return errNoAuthMemory
			}
			return errQueryMemory
		}
	}
	s.resize(size)
	return ""
}

func (s *socket) resize(size int) {
	if size <= largeCopy {
		s.parser.Resize(size)
		return
	}
	s.task.Outside(func() { s.parser.Resize(size) })
}

func (s *socket) updateReadDeadline() error {
	if by := s.nextReadDeadline(); !by.Equal(s.readDeadline) {
		if err := s.conn.SetReadDeadline(by); err != nil {
			return err
		}
		s.readDeadline = by
	}
	if s.draining.Load() { // the call above may have replaced the deadline that drain set
		return errDraining
	}
	return nil
}

// nextReadDeadline gives an incomplete command the read timeout plus one second per 64 KiB received, an idle client the
// timeout setting, and an unauthenticated client at most the auth timeout since it connected or lost its login.
func (s *socket) nextReadDeadline() (by time.Time) {
	if received := s.parser.Buffered(); received > 0 {
		if s.partialSince.IsZero() {
			s.partialSince = time.Now()
		}
		by = s.partialSince.Add(s.config.readTimeout + time.Duration(received>>16)*time.Second)
	} else {
		s.partialSince = time.Time{}
		if seconds := s.config.settings.IdleTimeout.Load(); seconds > 0 && !s.client.listens() {
			by = time.Now().Add(time.Duration(seconds) * time.Second)
		}
	}
	if s.client.Authenticated() {
		s.noAuthSince = time.Time{}
		return by
	}
	if s.noAuthSince.IsZero() {
		s.noAuthSince = time.Now()
	}
	if auth := s.noAuthSince.Add(s.config.authTimeout); by.IsZero() || auth.Before(by) {
		return auth
	}
	return by
}
