package resp

import (
	"fmt"
	"iter"
	"math/bits"
	"sync/atomic"
	"time"
)

// times is a histogram of call durations with four buckets per doubling, so a percentile is off by at most 20 %.
type times struct {
	micros  atomic.Int64 // all together
	classes [timeClasses]atomic.Int64
}

const timeClasses = 4 * 32 // the last is for more than an hour

// classOf returns the bucket of a duration in µs. From 4 on, the three most significant bits select it.
func classOf(micros int64) int {
	if micros < 4 {
		return int(max(micros, 0))
	}
	n := bits.Len64(uint64(micros)) // 3 and more
	return min(4*(n-2)+int(micros>>(n-3))&3, timeClasses-1)
}

// classEnd returns the longest duration in a bucket, in µs.
func classEnd(class int) int64 {
	if class < 4 {
		return int64(class)
	}
	n := class/4 + 2
	return int64(4|class&3+1)<<(n-3) - 1
}

// add records calls that each took the same time.
func (t *times) add(micros, calls int64) {
	t.micros.Add(micros * calls)
	t.classes[classOf(micros)].Add(calls)
}

func (t *times) count() (n int64) {
	for i := range t.classes {
		n += t.classes[i].Load()
	}
	return n
}

// percentile returns the duration in µs that p percent of the calls did not exceed.
func (t *times) percentile(p float64) int64 {
	left := int64(p / 100 * float64(t.count()))
	for i := range t.classes {
		left -= t.classes[i].Load()
		if left < 0 {
			return classEnd(i)
		}
	}
	return classEnd(timeClasses - 1)
}

func (t *times) reset() {
	t.micros.Store(0)
	for i := range t.classes {
		t.classes[i].Store(0)
	}
}

// timesOf returns the command's histogram, which it allocates on first use.
func (s *CommandStats) timesOf() *times {
	if t := s.times.Load(); t != nil {
		return t
	}
	s.times.CompareAndSwap(nil, new(times))
	return s.times.Load()
}

// took records calls that each took d.
func (c *Command) took(d time.Duration, calls int64) {
	if calls > 0 {
		c.stats.timesOf().add(d.Microseconds(), calls)
	}
}

// namedClient identifies a client in the slow log.
type namedClient interface {
	RemoteAddr() string
	Name() string
}

// commandTimer records slow calls for SLOWLOG and LATENCY.
type commandTimer struct {
	settings *Settings
	now      func() time.Time
	slowLog  slowLog
	latency  latencyLog
}

// record records the duration of one call.
func (t *commandTimer) record(c namedClient, cmd *Command, args [][]byte, d time.Duration) {
	cmd.took(d, 1)
	if t.isSlow(d) {
		t.logSlow(c, cmd, args, d)
	}
}

// isSlow reports whether a duration reaches the threshold of SLOWLOG or of LATENCY.
func (t *commandTimer) isSlow(d time.Duration) bool {
	limit, from := t.settings.SlowerThan.Load(), t.settings.LatencyThreshold.Load()
	return limit >= 0 && d.Microseconds() >= limit || from > 0 && d.Milliseconds() >= from
}

// logsAll reports whether SLOWLOG is set to record every call.
func (t *commandTimer) logsAll() bool { return t.settings.SlowerThan.Load() == 0 }

// logSlow adds a call to the logs whose threshold it reaches.
func (t *commandTimer) logSlow(c namedClient, cmd *Command, args [][]byte, d time.Duration) {
	if limit := t.settings.SlowerThan.Load(); limit >= 0 && d.Microseconds() >= limit && !cmd.Has(FlagSkipSlowlog) {
		t.slowLog.add(t.now(), d, redacted(cmd, args), c, int(t.settings.SlowLogMaxLen.Load()))
	}
	if from := t.settings.LatencyThreshold.Load(); from > 0 && d.Milliseconds() >= from {
		event := "command"
		if cmd.Has(FlagFast) {
			event = "fast-command"
		}
		t.latency.add(t.now(), event, d.Milliseconds())
	}
}

// latencyFields are INFO's latencystats.
func latencyFields(s *Server) (fields []InfoField) {
	s.Commands().each(func(c *Command) {
		if t := c.Stats().times.Load(); t != nil && t.count() > 0 {
			fields = append(fields, InfoField{"latency_percentiles_usec_" + c.FullName(),
				fmt.Sprintf("p50=%d,p99=%d,p99.9=%d",
					t.percentile(50), t.percentile(99), t.percentile(99.9))})
		}
	})
	return fields
}

// Called yields the commands and subcommands that were called since the start or the last ResetStats.
func (t *Table) Called() iter.Seq[*Command] {
	return func(yield func(*Command) bool) {
		done := false
		t.each(func(c *Command) {
			if st := c.Stats(); !done && st.Calls.Load()+st.Rejected.Load() > 0 {
				done = !yield(c)
			}
		})
	}
}

// each calls f for every command and subcommand.
func (t *Table) each(f func(*Command)) {
	for _, c := range t.All() {
		f(c)
		for _, sub := range c.Subcommands {
			f(sub)
		}
	}
}
