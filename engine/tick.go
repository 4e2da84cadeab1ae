package engine

import (
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// maxTick bounds the bytes that a tick buffers in memory. A larger tick is written to the log in pieces, in order, and
// EndTick still covers all of them.
const maxTick = 4 << 20

// tick holds the changes since the last EndTick, encoded as a log record. They are already applied to the rows and
// clocks in memory.
type tick struct {
	b        []byte // wal.HeaderSize reserved bytes, then entries
	dots     []tickDot
	pushed   bool // a part is in the log
	durably  bool // fsync before it ends, regardless of the durability setting
	own      bool // it holds a dot issued here
	together bool // do not split the record now; see Together
	work     int  // rows and dots; background work is proportional to it

	counted tickCounts
	last    lastPut
}

// tickCounts batches updates to the store's atomic counters. An atomic addition per row would stall until the row's
// bytes had left the processor.
type tickCounts struct{ rows, dots int64 }

func (x *tickCounts) publish(to *counters) {
	to.tickRows.Add(x.rows)
	to.tickDots.Add(x.dots)
	*x = tickCounts{}
}

type tickDot struct {
	p   ring.Partition
	dot causal.Dot
	off uint32 // of its entry in b
}

// Len returns the number of buffered bytes.
func (t *tick) Len() int { return len(t.b) - wal.HeaderSize }

func (t *tick) reset() {
	if cap(t.b) > 2*maxTick || t.b == nil {
		t.b = make([]byte, wal.HeaderSize, 64<<10)
	}
	t.b, t.dots, t.last = t.b[:wal.HeaderSize], t.dots[:0], lastPut{}
}

// push writes the buffered part of the tick to the log.
func (s *journal) push() error {
	if err := s.writable(); err != nil {
		return err
	}
	if s.tick.Len() == 0 {
		return nil
	}
	s.tick.counted.publish(&s.stats)
	// The record may overrun its segment if the disk has space. Full then refuses further writes.
	at, err := s.wal.Append(s.tick.b)
	if err != nil {
		return err
	}
	num := s.wal.Segment()
	for i := range s.tick.dots {
		d := &s.tick.dots[i]
		s.logDot(d.p, d.dot, num, uint32(at)+d.off)
	}
	s.tick.reset()
	s.tick.pushed = true
	return nil
}

// pushLarge keeps the tick within maxTick. EndTick reports any error.
func (s *journal) pushLarge() {
	if len(s.tick.b) > maxTick && !s.tick.together {
		_ = s.push()
	}
}

// Together runs f and writes the rows that it puts in one log record, so a crash keeps all of them or none. f may look
// up rows, but must not read the log or scan.
func (s *journal) Together(f func()) {
	s.tick.together = true
	f()
	s.tick.together = false
	s.pushLarge()
}

// Full returns an error that wraps ErrFull while there is no space for more writes: the disk is full, or checkpoints
// cannot free the log. Callers check it before starting a write, so that the write can be refused without effect; space
// for a few large ticks is reserved beyond this check. Reads continue, and the condition clears when space is freed.
// If one store of a directory is full, so are all, from its next Maintain on.
func (s *journal) Full() error {
	if err := s.writable(); err != nil {
		return err
	}
	if err := s.refuses(); err != nil {
		return err
	}
	return s.disk.fullElsewhere(s.id)
}

// refuses is Full for the store's own log.
func (s *journal) refuses() error { return s.wal.Refuses(s.tick.Len(), s.spiller.lastError()) }

// Sync performs the deferred fsync. If it returns nil, every tick that ended before the call is on disk. It is safe for
// concurrent use and does not block ticks.
func (s *journal) Sync() error {
	if err := s.failure(); err != nil {
		return err
	}
	return s.wal.Sync()
}

func (s *journal) noteLogged(r *replica, n int) {
	r.changed = true
	r.touched, r.durable.copied = s.wal.Seq()+1, false
	s.tick.counted.dots += int64(n)
	s.tick.work += n
	s.pushLarge()
}

func (s *journal) noteDots(r *replica, p ring.Partition, dots []causal.Dot, at int) {
	for _, d := range dots {
		if r.Watermark.Covers(d) {
			continue
		}
		s.tick.dots = append(s.tick.dots, tickDot{p, d, uint32(at)})
		if r.logged.add(d) {
			s.stats.logEntries.Add(1)
		}
	}
}

// LogPosition is the sequence number of the last record written to the log. The sum over all stores never decreases
// over a restart, even with another number of stores, unless the data directory has lost records.
func (s *journal) LogPosition() uint64 { return s.wal.Seq() }
