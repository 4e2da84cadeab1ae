package types

import "shoal/internal/causal"

// RENAME and COPY write every element again under a new dot. For a heavy collection that is too much for the
// coordinator's tick, so they run as a long script does.

// mustWaitFor reports whether the contents of a key are too large to be copied in this run.
func (s *Space) mustWaitFor(key []byte) bool {
	x, _ := s.find(key)
	return s.Hurried && x != nil && s.HeavyFrom.Heavy(x.row)
}

var replyTooLong = Reply{Form: Error, Err: ErrLongScript}

// CarriesHeavy reports whether an operation is the Fetch or Place of a RENAME or COPY across slots, for a heavy
// collection. It can then run on a Space. row returns the row of its key.
func CarriesHeavy(code Code, args [][]byte, heavy causal.HeavyFrom, row func() causal.Row) bool {
	return len(args) > 0 && (code == Fetch && heavy.Heavy(row()) || code == Place && heavy.HeavyEncoding(args[0]))
}

// carryHeavy runs an operation for which CarriesHeavy was true.
func (s *Space) carryHeavy(code Code, key []byte, args [][]byte) Reply {
	if s.refusesWrite(code) {
		return failure(ErrImporting)
	}
	if s.Hurried {
		return replyTooLong
	}
	s.call.Code, s.call.Args = code, args
	if code == Fetch {
		return s.on(key, false, (*Call).fetch)
	}
	return s.on(key, false, (*Call).place)
}

// WritesHeavy reports whether the Space has written a heavy collection as a flat row.
func (s *Space) WritesHeavy() bool {
	for i := range s.places {
		if x := &s.places[i]; x.written && s.HeavyFrom.MayBeHeavy(x.row) {
			return true
		}
	}
	return false
}

// Settle computes Changes in advance, with the heavy collections in the large form. They are numbered from last on, as
// after Rebase, and cannot be numbered again.
func (s *Space) Settle(last causal.Dot) {
	s.Rebase(last, 0)
	s.settled = s.Changes()
	for i := range s.settled {
		dots := s.settled[i].Dots
		s.SettledDots = append(causal.ReserveDots(s.SettledDots, len(dots)), dots...)
		if c := &s.settled[i]; s.HeavyFrom.MayBeHeavy(c.After) {
			c.After = c.After.ToLarge(1)
			s.place(c.Key).row = c.After
		}
	}
}
