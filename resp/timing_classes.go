package resp

import "math/bits"

// Command classes group commands with similar latencies, to keep the number of metrics small.
const (
	classRead        = "read"
	classWrite       = "write"
	classScript      = "script"      // EVAL, FCALL
	classTransaction = "transaction" // EXEC; the commands in it are counted by themselves, too
	classOther       = "other"       // about the connection, the server, messages
)

// Class is the name of the command's class.
func (c *Command) Class() string {
	switch {
	case c.Name == "exec":
		return classTransaction
	case c.Data == nil:
		return classOther
	case c.Data.Help.Group == groupScripting:
		return classScript
	case c.Data.Code.Write():
		return classWrite
	}
	return classRead
}

// Duration is a histogram of call durations.
type Duration struct {
	Calls   uint64
	Seconds float64            // all together
	UpTo    map[float64]uint64 // calls that took at most the given seconds, cumulatively
}

// Durations returns the call durations by command class, since the start or the last ResetStats. It omits blocking
// commands.
func (s *Server) Durations() map[string]*Duration {
	all := map[string]*times{}
	s.Commands().each(func(c *Command) {
		from := c.stats.times.Load()
		if from == nil {
			return
		}
		to := all[c.Class()]
		if to == nil {
			to = new(times)
			all[c.Class()] = to
		}
		to.micros.Add(from.micros.Load())
		for i := range from.classes {
			to.classes[i].Add(from.classes[i].Load())
		}
	})
	out := map[string]*Duration{}
	for class, t := range all {
		out[class] = t.duration()
	}
	return out
}

// The range of the exported buckets, in µs. There are two per doubling.
const (
	shownFrom = 16
	shownTo   = 64 << 20
)

func (t *times) duration() *Duration {
	d := &Duration{Seconds: float64(t.micros.Load()) / 1e6, UpTo: map[float64]uint64{}}
	for i := range t.classes {
		d.Calls += uint64(t.classes[i].Load())
		if end := classEnd(i) + 1; end >= shownFrom && end <= shownTo && halfway(end) {
			d.UpTo[float64(end)/1e6] = d.Calls
		}
	}
	return d
}

// halfway reports whether n is a power of two, or in the middle between two.
func halfway(n int64) bool {
	power := int64(1) << (bits.Len64(uint64(n)) - 1)
	return n == power || 2*n == 3*power
}
