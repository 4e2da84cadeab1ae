package engine

import (
	"fmt"

	"shoal/internal/causal"
)

// String returns the name that operators use: a value of Redis's appendfsync, or "one".
func (d Durability) String() string {
	switch d {
	case Always:
		return "always"
	case No:
		return "no"
	case One:
		return "one"
	}
	return "everysec"
}

// ParseDurability is the inverse of String.
func ParseDurability(name string) (Durability, error) {
	for _, d := range []Durability{EverySec, Always, No, One} {
		if d.String() == name {
			return d, nil
		}
	}
	return 0, fmt.Errorf("%q: want always, one, everysec or no", name)
}

// syncsNow reports whether the tick must be fsynced before it ends.
func (s *journal) syncsNow() bool {
	d := Durability(s.durability.Load())
	return s.tick.durably || d == Always || d == One && s.tick.own
}

// noteOwn records whether this node issued one of the dots. If so, it coordinates the write, and with durability One
// the reply waits for its fsync. Other replicas may defer theirs.
func (s *journal) noteOwn(r *replica, dots []causal.Dot) {
	for _, d := range dots {
		s.tick.own = s.tick.own || d.Actor == r.ActorID
	}
}

// SetDurability changes the durability of all stores of the directory, starting with their current ticks. After an
// error the old setting stays in force, or the stores have stopped. It is safe for concurrent use.
//
// The run file must record that fsyncs are deferred whenever an acknowledged write may not be on disk; otherwise a
// power failure would lose that write undetected.
func (s *shared) SetDurability(d Durability) error {
	if err := s.failure(); err != nil || d == Durability(s.durability.Load()) {
		return err
	}
	if d != Always {
		if err := s.run.update(func(r *runState) { r.deferred = true }); err != nil {
			return err
		}
	}
	s.durability.Store(uint32(d))
	if d == Always || d == One {
		// A tick writes before it reads the setting, so each one either fsyncs itself or is covered here.
		return s.syncLogs()
	}
	return nil
}
