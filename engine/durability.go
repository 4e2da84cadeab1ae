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
	return s.tick.durably || s.opt.Durability == Always || s.opt.Durability == One && s.tick.own
}

// noteOwn records whether this node issued one of the dots. If so, it coordinates the write, and with durability One
// the reply waits for its fsync. Other replicas may defer theirs.
func (s *journal) noteOwn(r *replica, dots []causal.Dot) {
	for _, d := range dots {
		s.tick.own = s.tick.own || d.Actor == r.ActorID
	}
}

// SetDurability changes the durability of a running store, starting with the current tick. After an error the old
// setting stays in force. The run file must record that fsyncs are deferred whenever an acknowledged write may not be
// on disk; otherwise a power failure would lose that write undetected.
func (s *Store) SetDurability(d Durability) error {
	if err := s.writable(); err != nil || d == s.opt.Durability {
		return err
	}
	if d == Always || d == One {
		if err := s.Sync(); err != nil {
			return err
		}
	}
	if d != Always && !s.run.deferred {
		next := s.run
		next.deferred = true
		if err := writeRun(s.fs, s.opt.Dir, next); err != nil {
			return err
		}
		s.run = next
	}
	s.opt.Durability = d
	return nil
}
