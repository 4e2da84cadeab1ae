package tcp

import (
	"fmt"
	"sync"
	"time"
)

// A write costs a few microseconds however small it is, as much as adding dozens of small frames to another write. A
// frame below gatherBelow bytes that comes within gather of the last write is therefore queued for the writer, and
// later frames join it until the writer runs. A request and its answer are further apart than that; the frames of a
// burst are not.
const (
	gather      = 10 * time.Microsecond
	gatherBelow = 16 << 10
)

// outbox is the sending end of one connection. A small frame with nothing ahead of it is written immediately, as far as
// possible without blocking. Everything else is queued for the writer: small frames encoded and concatenated, large
// ones as they are. The lock is held only for copying and for non-blocking writes.
type outbox struct {
	queued *backlog
	wake   chan struct{} // signals that something may be queued
	born   time.Time
	gather time.Duration // see the constant

	mu        sync.Mutex
	direct    func([]byte) (int, error) // non-blocking write; nil: everything goes through the writer
	busy      bool                      // the writer is writing, so new frames must be queued
	small     []byte                    // direct may already have written the start of the first frame
	large     [][]byte
	lastWrite time.Duration // when bytes were last written, since born
}

// newOutbox returns an outbox that queues what the backlog allows. For direct, see outbox.
func newOutbox(queued *backlog, direct func([]byte) (int, error)) *outbox {
	return &outbox{queued: queued, direct: direct, wake: make(chan struct{}, 1), born: time.Now(), gather: gather}
}

// push sends a unit: HeaderSize reserved bytes followed by the frame. The caller may reuse the unit afterwards, unless
// the frame is larger than FragmentSize, in which case the outbox keeps it. ErrNoRoom means that a large frame was not
// accepted. After any other error, ErrQueueFull or a write error, the connection must be closed.
func (o *outbox) push(unit []byte) error {
	var whole []byte
	if len(unit)-HeaderSize > FragmentSize {
		whole = unit[HeaderSize:]
	} else {
		seal(unit, typeData, 0, false)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case whole != nil && !o.queued.admitLarge(len(whole)):
		return ErrNoRoom
	case whole == nil && !o.queued.fitsSmall(len(unit)):
		return ErrQueueFull
	}
	idle := len(o.small) == 0 && len(o.large) == 0
	switch {
	case whole != nil:
		o.large = append(o.large, whole)
	case idle && !o.busy && (len(unit) >= gatherBelow || time.Since(o.born)-o.lastWrite >= o.gather):
		return o.send(unit)
	default:
		o.enqueue(unit)
	}
	if idle {
		o.wakeWriter()
	}
	return nil
}

// enqueue appends bytes to the queue of small frames.
func (o *outbox) enqueue(b []byte) {
	o.small = append(o.small, b...)
	o.queued.small.Add(int64(len(b)))
}

// wakeWriter wakes the writer.
func (o *outbox) wakeWriter() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// take returns the queued small frames, and keeps buf as the next queue. If fewer than maxStreams large frames are in
// flight, it also returns the next large one. written and bulk are the bytes of small and large frames written since
// the last call. While the writer has something to write, it owns the connection and push only queues.
func (o *outbox) take(buf []byte, underWay, written, bulk int) (small, large []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if written+bulk > 0 {
		o.queued.release(written, bulk)
		o.lastWrite = time.Since(o.born)
	}
	small = o.small
	o.small = buf[:0]
	if underWay < maxStreams && len(o.large) > 0 {
		large = o.large[0]
		o.large[0] = nil
		o.large = o.large[1:]
	}
	o.busy = len(small) > 0 || large != nil || underWay > 0
	return small, large
}

// ping sends a heartbeat, unless data is queued or was written less than quiet ago. After an error, the connection must
// be closed.
func (o *outbox) ping(quiet time.Duration) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.busy || len(o.small) > 0 || len(o.large) > 0 || time.Since(o.born)-o.lastWrite < quiet {
		return nil
	}
	var unit [HeaderSize]byte
	seal(unit[:], typePing, 0, false)
	return o.send(unit[:])
}

// control queues one of the transport's own units after the queued small frames. After an error, the connection must be
// closed.
func (o *outbox) control(unit []byte) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.queued.fitsSmall(len(unit)) {
		return ErrQueueFull
	}
	o.enqueue(unit)
	o.wakeWriter()
	return nil
}

// send writes as much as possible without blocking, and queues the rest. Nothing may be queued ahead of it.
func (o *outbox) send(unit []byte) error {
	if o.direct != nil {
		n, err := o.direct(unit)
		if err != nil {
			return fmt.Errorf("write: %w", err)
		}
		if n > 0 {
			o.lastWrite = time.Since(o.born)
		}
		if unit = unit[n:]; len(unit) == 0 {
			return nil
		}
	}
	o.enqueue(unit)
	o.wakeWriter()
	return nil
}
