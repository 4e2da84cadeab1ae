package tcp

import (
	"fmt"
	"net"
	"slices"
	"time"
)

// writeChunk bounds one call of Write, so that its deadline does not depend on how much is queued.
const writeChunk = 1 << 20

// writer drains an outbox into a connection. Each write contains all queued small frames and one fragment of a large
// frame.
type writer struct {
	conn    net.Conn
	box     *outbox
	stall   time.Duration // longest time one write may take
	armed   time.Time     // when the deadline was last extended
	batch   []byte        // being written
	spare   []byte        // for the outbox to fill meanwhile
	written int           // bytes of small frames written since the last take
	bulk    int           // the same for large frames
	large   []outgoing    // in flight, in round-robin order
	lastID  uint16
}

// outgoing is a large frame in flight.
type outgoing struct {
	id   uint16
	rest []byte
}

// run writes until done is closed or a write fails.
func (w *writer) run(done <-chan struct{}) error {
	for {
		w.fill()
		if len(w.batch) > 0 {
			if err := w.flush(); err != nil {
				return err
			}
			continue
		}
		select {
		case <-w.box.wake:
		case <-done:
			return nil
		}
	}
}

// fill moves the next bytes to write into batch.
func (w *writer) fill() {
	small, large := w.box.take(w.spare, len(w.large), w.written, w.bulk)
	w.spare, w.batch = w.batch, small
	w.written, w.bulk = len(small), 0
	if large != nil {
		w.large = append(w.large, outgoing{id: w.nextID(), rest: large})
	}
	if len(w.large) > 0 {
		w.fragment()
	}
}

// fragment appends the next fragment of the large frame whose turn it is.
func (w *writer) fragment() {
	o := w.large[0]
	n := min(len(o.rest), FragmentSize)
	more := n < len(o.rest)
	w.batch = appendUnit(w.batch, typeData, o.id, more, o.rest[:n])
	w.bulk = n
	o.rest = o.rest[n:]
	w.large = slices.Delete(w.large, 0, 1)
	if more {
		w.large = append(w.large, o)
	}
}

// nextID returns the stream ID for a large frame, which is never 0.
func (w *writer) nextID() uint16 {
	w.lastID++
	if w.lastID == 0 {
		w.lastID = 1
	}
	return w.lastID
}

// flush writes the batch and empties it.
func (w *writer) flush() error {
	for rest := w.batch; len(rest) > 0; {
		if err := w.arm(); err != nil {
			return err
		}
		n, err := w.conn.Write(rest[:min(len(rest), writeChunk)])
		if err != nil {
			return fmt.Errorf("write: %w", err)
		}
		rest = rest[n:]
	}
	w.batch = w.batch[:0]
	if cap(w.batch) > keepBuffer {
		w.batch = nil
	}
	return nil
}

// arm extends the write deadline once an eighth of it has passed.
func (w *writer) arm() error {
	if time.Since(w.armed) < w.stall/8 {
		return nil
	}
	w.armed = time.Now()
	return w.conn.SetWriteDeadline(w.armed.Add(w.stall))
}
