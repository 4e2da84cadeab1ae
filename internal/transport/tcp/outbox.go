package tcp

import (
	"fmt"
	"sync"
	"time"
)

// A write costs some microseconds however little it writes, as much as dozens of small frames in one write. So a frame
// below gatherBelow bytes that follows what was written less than gather ago is left to the writer: until that runs,
// the frames after it join. A request and its answer are further apart than this, the frames of a burst are not.
const (
	gather      = 10 * time.Microsecond
	gatherBelow = 16 << 10
)

// outbox is the sending end of one connection. A small frame that nothing precedes is written at once, as far as the
// connection takes it without waiting. The rest waits here for the writer: small frames in wire form, one after
// another, and large ones whole. Its lock is held while bytes are copied and for a write that does not wait, never
// longer.
type outbox struct {
	limit  int
	wake   chan struct{} // holds a token when something may be waiting
	born   time.Time
	gather time.Duration // see the constant

	mu     sync.Mutex
	direct func([]byte) (int, error) // writes what the connection takes at once; nil: everything goes to the writer
	busy   bool                      // the writer is writing: whatever is sent now must follow
	small  []byte                    // the first frame may have lost its beginning to direct
	large  [][]byte
	queued int           // bytes of small frames waiting, and taken but not yet written
	bulk   int           // the same of large ones
	said   time.Duration // when bytes last went out, since born
}

// newOutbox makes an outbox of at most limit waiting bytes. direct: see outbox.
func newOutbox(limit int, direct func([]byte) (int, error)) *outbox {
	return &outbox{limit: limit, direct: direct, wake: make(chan struct{}, 1), born: time.Now(), gather: gather}
}

// push sends a unit: HeaderSize bytes of room and the frame. The unit is the caller's again afterwards, unless its
// frame is larger than FragmentSize: then it is kept as it is. After ErrNoRoom the large frame was not taken; after any
// other error, which is ErrQueueFull or that of the write, the connection must be closed.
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
	case whole != nil && o.bulk > 0 && o.bulk+len(whole) > o.limit:
		return ErrNoRoom
	case whole == nil && o.queued+len(unit) > o.limit:
		return ErrQueueFull
	}
	idle := len(o.small) == 0 && len(o.large) == 0
	switch {
	case whole != nil:
		o.large = append(o.large, whole)
		o.bulk += len(whole)
	case idle && !o.busy && (len(unit) >= gatherBelow || time.Since(o.born)-o.said >= o.gather):
		return o.send(unit)
	default:
		o.small = append(o.small, unit...)
		o.queued += len(unit)
	}
	if idle {
		o.call()
	}
	return nil
}

// call wakes the writer.
func (o *outbox) call() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// take returns the small frames that wait, leaving buf for the next ones, and, if fewer than maxStreams large ones are
// under way, the next large one. written and bulk are how many bytes of small and large frames are off the caller's
// hands since the last call. As long as the caller has something to write the connection is his, and push only queues.
func (o *outbox) take(buf []byte, underWay, written, bulk int) (small, large []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queued -= written
	o.bulk -= bulk
	if written+bulk > 0 {
		o.said = time.Since(o.born)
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

// ping says that this end is there, unless something was said less than quiet ago, or waits to be. An error is that of
// the write: the connection must be closed.
func (o *outbox) ping(quiet time.Duration) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.busy || len(o.small) > 0 || len(o.large) > 0 || time.Since(o.born)-o.said < quiet {
		return nil
	}
	var unit [HeaderSize]byte
	seal(unit[:], typePing, 0, false)
	return o.send(unit[:])
}

// control queues a small unit of the transport's own, behind the small frames that wait. An error closes the
// connection, as in push.
func (o *outbox) control(unit []byte) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.queued+len(unit) > o.limit {
		return ErrQueueFull
	}
	o.small = append(o.small, unit...)
	o.queued += len(unit)
	o.call()
	return nil
}

// send writes what the connection takes at once and leaves the rest to the writer. Nothing precedes it.
func (o *outbox) send(unit []byte) error {
	if o.direct != nil {
		n, err := o.direct(unit)
		if err != nil {
			return fmt.Errorf("write: %w", err)
		}
		if n > 0 {
			o.said = time.Since(o.born)
		}
		if unit = unit[n:]; len(unit) == 0 {
			return nil
		}
	}
	o.small = append(o.small, unit...)
	o.queued += len(unit)
	o.call()
	return nil
}
