package tcp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

const (
	readBuffer     = 64 << 10
	readBufferFull = readBuffer + HeaderSize + FragmentSize // used once fragments or bursts arrive
)

// reader reads frames from a connection. An unfragmented frame is returned in place, without copying.
type reader struct {
	conn    net.Conn
	silence time.Duration // longest time without a byte; 0: the connection's own deadline
	armed   time.Time     // when the deadline was last extended
	buf     []byte
	r, w    int  // unread bytes are buf[r:w]
	filled  bool // the last read filled the buffer, so a larger one would help
	parts   assembly
	max     int
	onPing  func() // may be nil

	onPosition func(uint64)  // nil: positions are ignored
	flow       *flow         // nil: the peer is in this site
	group      *arrivals     // nil: it is, or this is its only connection
	heard      time.Duration // from group.onBytes
}

func newReader(conn net.Conn, maxFrame int, silence time.Duration) *reader {
	return &reader{
		conn: conn, silence: silence, max: maxFrame,
		buf: make([]byte, readBuffer), parts: assembly{max: maxFrame},
	}
}

// next returns the next frame. It is valid until the next call, unless it was fragmented; then the caller owns it.
func (rd *reader) next() ([]byte, error) {
	for {
		h, payload, err := rd.unit()
		if err != nil {
			return nil, err
		}
		if h.kind == typePing {
			if rd.onPing != nil {
				rd.onPing()
			}
			continue
		}
		if h.kind == typePosition {
			if rd.onPosition != nil {
				rd.onPosition(binary.BigEndian.Uint64(payload))
			}
			continue
		}
		if h.kind == typeReceipt {
			if rd.flow != nil {
				rd.flow.onReceipt(payload)
			}
			continue
		}
		if rd.flow != nil {
			rd.flow.onRead(len(payload))
		}
		if h.stream == 0 {
			if len(payload) > rd.max {
				return nil, fmt.Errorf("%w: %w", ErrProtocol, ErrFrameSize)
			}
			return payload, nil
		}
		frame, err := rd.parts.add(h, payload)
		if rd.flow != nil {
			rd.flow.assembling.Store(len(rd.parts.open) > 0)
		}
		if err != nil || frame != nil {
			return frame, err
		}
	}
}

// more reports whether the buffer holds the end of another frame, so that next returns it, or an error, without a read.
func (rd *reader) more() bool {
	for b := rd.buf[rd.r:rd.w]; len(b) >= HeaderSize; {
		h, err := decodeHeader(b)
		if err != nil {
			return true // next returns the error
		}
		if len(b) < HeaderSize+h.length {
			return false
		}
		if h.kind == typeData && !h.more {
			return true
		}
		b = b[HeaderSize+h.length:]
	}
	return false
}

// unit returns the next header and its payload.
func (rd *reader) unit() (header, []byte, error) {
	if err := rd.need(HeaderSize); err != nil {
		return header{}, nil, err
	}
	h, err := decodeHeader(rd.buf[rd.r:])
	if err != nil {
		return header{}, nil, err
	}
	if err := rd.need(HeaderSize + h.length); err != nil {
		return header{}, nil, err
	}
	b := rd.buf[rd.r : rd.r+HeaderSize+h.length]
	rd.r += len(b)
	payload := b[HeaderSize:]
	return h, payload, h.check(b[:8], payload)
}

// need reads until n unread bytes are buffered. n is at most HeaderSize+FragmentSize.
func (rd *reader) need(n int) error {
	if rd.w-rd.r >= n {
		return nil
	}
	if rd.r == rd.w || len(rd.buf)-rd.r < n || len(rd.buf)-rd.w < len(rd.buf)/2 || rd.filled {
		rd.makeRoom(n)
	}
	for rd.w-rd.r < n {
		if err := rd.arm(); err != nil {
			return err
		}
		got, err := rd.read(rd.buf[rd.w:])
		rd.w += got
		rd.filled = rd.w == len(rd.buf)
		if got == 0 && err != nil {
			return silent(err)
		}
		if rd.flow != nil { // on a slow link, a whole fragment takes longer than a heartbeat
			rd.flow.onBytes()
		}
	}
	return nil
}

// read reads from the connection, beyond its deadline while the peer's other connections receive bytes.
func (rd *reader) read(b []byte) (int, error) {
	for {
		got, err := rd.conn.Read(b)
		switch {
		case rd.group == nil:
			return got, err
		case got > 0:
			rd.heard = rd.group.onBytes()
			return got, err
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return 0, err
		}
		deadline := rd.group.deadline(rd.heard, rd.silence)
		if !time.Now().Before(deadline) {
			return 0, err
		}
		if err := rd.conn.SetReadDeadline(deadline); err != nil {
			return 0, err
		}
	}
}

// makeRoom moves the unread bytes to the front of the buffer. It grows the buffer if n bytes would not fit or the last
// read filled it.
func (rd *reader) makeRoom(n int) {
	to := rd.buf
	switch {
	case n > len(to):
		to = make([]byte, readBufferFull)
	case rd.filled && len(to) < readBufferFull:
		to = make([]byte, min(2*len(to), readBufferFull))
	}
	rd.filled = false
	rd.w = copy(to, rd.buf[rd.r:rd.w])
	rd.r = 0
	rd.buf = to
}

// arm extends the read deadline. It skips the update if the deadline is at most a sixteenth too early.
func (rd *reader) arm() error {
	if rd.silence == 0 {
		return nil
	}
	if time.Since(rd.armed) < rd.silence/16 {
		return nil
	}
	rd.armed = time.Now()
	return rd.conn.SetReadDeadline(rd.armed.Add(rd.silence))
}

// silent converts a timeout to ErrSilent.
func silent(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return ErrSilent
	}
	return err
}
