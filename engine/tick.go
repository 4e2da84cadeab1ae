package engine

import (
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// maxTick bounds what a tick gathers in memory, bytes. A larger one goes to the log in pieces, in order; EndTick still
// answers for all of them.
const maxTick = 4 << 20

// tick is what came since the last EndTick, as the record that it becomes. Rows and clocks in memory have it already.
type tick struct {
	b       []byte // wal.HeaderSize bytes of room, then entries
	dots    []tickDot
	pushed  bool // a part is in the log
	durably bool // it must be on the disk before it ends, whatever the durability
	own     bool // it holds a dot issued here
	whole   bool // what is put now is not to be cut in pieces: see Together
	work    int  // rows and dots: what background work is paced by

	counted tickCounts
}

// tickCounts is what the store's counters have not been told yet. They are atomic, and an atomic addition for each row
// would wait until the row's bytes have left the processor.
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

// Len is the bytes gathered.
func (t *tick) Len() int { return len(t.b) - wal.HeaderSize }

func (t *tick) reset() {
	if cap(t.b) > 2*maxTick || t.b == nil {
		t.b = make([]byte, wal.HeaderSize, 64<<10)
	}
	t.b, t.dots = t.b[:wal.HeaderSize], t.dots[:0]
}

// push writes the tick so far to the log, as a piece.
func (s *journal) push() error {
	if err := s.writable(); err != nil {
		return err
	}
	if s.tick.Len() == 0 {
		return nil
	}
	s.tick.counted.publish(&s.stats)
	// Also beyond the room of its segment, as far as the disk takes it: Full refuses what would follow.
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

// pushLarge keeps the tick within maxTick. An error shows again in EndTick.
func (s *journal) pushLarge() {
	if len(s.tick.b) > maxTick && !s.tick.whole {
		_ = s.push()
	}
}

// Together lets f put rows of which a crash leaves all or none: they are in one record of the log. f reads nothing.
func (s *journal) Together(f func()) {
	s.tick.whole = true
	f()
	s.tick.whole = false
	s.pushLarge()
}

// Full answers an error that wraps ErrFull while there is no room for more writes: the disk is full, or background
// work cannot take anything out of the log. Callers ask before they begin a write, so that it can be refused with
// nothing done: behind this check room for a few large ticks is kept. Reads go on, and it ends by itself when there is
// space again.
func (s *journal) Full() error {
	if err := s.writable(); err != nil {
		return err
	}
	return s.wal.Refuses(s.tick.Len(), s.spiller.trouble())
}

// Sync fsyncs what was deferred: every tick that ended before the call is on the disk when it returns nil. Safe for
// concurrent use, and it does not hold up ticks.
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

// LogPosition is the sequence number of the last record written to the log. It never decreases over a restart, unless
// the data directory has lost records.
func (s *journal) LogPosition() uint64 { return s.wal.Seq() }
