package strong

// stopwatch measures how long a replica takes to answer one kind of message. Like TCP, it times one message at a time.
// Messages have increasing numbers, and an answer covers the earlier ones.
type stopwatch struct {
	timed    stamp // the oldest unanswered message that it knows; zero: there is none
	newest   stamp
	smoothed int64 // the moving average in µs, which resolves less than the clock's ms
	measured bool
}

type stamp struct {
	number uint64
	sentAt int64
}

// smoothing is the inverse of a sample's weight in the average.
const smoothing = 16

func (s *stopwatch) running() bool { return s.timed.number != 0 }

func (s *stopwatch) sent(now int64, number uint64) {
	s.newest = stamp{number, now}
	if !s.running() {
		s.timed = s.newest
	}
}

func (s *stopwatch) answered(now int64, number uint64) {
	if !s.running() || number < s.timed.number {
		return
	}
	sample := 1000 * (now - s.timed.sentAt)
	if s.measured {
		s.smoothed += (sample - s.smoothed) / smoothing
	} else {
		s.smoothed, s.measured = sample, true
	}
	s.timed = stamp{}
	if number < s.newest.number {
		s.timed = s.newest
	}
}

// pace is the time, in µs, in which the fastest majority usually answers.
type pace int64

// Margins by which a replica may be slower than a pace, besides a share of that.
const (
	slowMargin    = 300 // µs, on average
	overdueMargin = 3   // ms, for one message; up to one of them is the clock's rounding
)

// overdueAt returns when the running stopwatch is overdue.
func (s *stopwatch) overdueAt(p pace) int64 { return s.timed.sentAt + 2*int64(p)/1000 + overdueMargin }

// keeps reports whether the replica usually answers about as soon as a majority does, and is not overdue now.
func (s *stopwatch) keeps(now int64, p pace) bool {
	return s.smoothed <= int64(p+p/4)+slowMargin && !(s.running() && now >= s.overdueAt(p))
}
