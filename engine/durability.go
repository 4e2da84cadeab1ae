package engine

import (
	"fmt"

	"shoal/internal/causal"
)

// String is the name that operators use: Redis's appendfsync, and "one" of the copies.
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

// syncsNow reports whether the tick must be on the disk before it ends.
func (s *journal) syncsNow() bool {
	return s.tick.durably || s.opt.Durability == Always || s.opt.Durability == One && s.tick.own
}

// noteOwn notes whether a dot of the tick was issued here: then this node coordinates the write, and with One the
// answer waits for this disk. The copies on other nodes are theirs to defer.
func (s *journal) noteOwn(r *replica, dots []causal.Dot) {
	for _, d := range dots {
		s.tick.own = s.tick.own || d.Actor == r.ActorID
	}
}

// SetDurability changes the durability of a running store, from the current tick on. After an error the old one stays
// in force. The run file must say that fsyncs are deferred whenever an acknowledged write may not be on the disk, or a
// power cut would lose that write unnoticed.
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
