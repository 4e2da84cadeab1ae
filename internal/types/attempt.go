package types

import "slices"

// savedPlace is a key of a Space as it was before the running attempt first wrote to it.
type savedPlace struct {
	index int // in Space.places
	place
}

// Attempt calls run, which may execute several commands, and rolls back their writes unless it returns true. If run
// read existing state and then only created keys or only deleted keys, it becomes a conditional write. So it does if it
// took a lock, whatever else it wrote. The cost depends on the keys that run touches, not on those of the whole Space.
func (s *Space) Attempt(run func() (stays bool)) {
	events, readState, conditional, compares := len(s.Events), s.ReadsState, s.Conditional, s.Compares
	swaps := s.Swaps
	s.scripted, s.ReadsState = true, false
	s.attempts++
	if run() {
		exists := func(x *place) bool { return x.row.LiveCount(s.snapshot.Now) > 0 }
		creates := !slices.ContainsFunc(s.saved, func(x savedPlace) bool { return exists(&x.place) })
		removes := !slices.ContainsFunc(s.saved, func(x savedPlace) bool { return exists(&s.places[x.index]) })
		locks := slices.ContainsFunc(s.saved, func(x savedPlace) bool {
			return !exists(&x.place) && s.places[x.index].isNewLock(s.snapshot.Now)
		})
		s.Conditional = s.Conditional || locks || s.ReadsState && len(s.saved) > 0 && (creates || removes)
		s.ReadsState = s.ReadsState || readState
	} else {
		s.overlay = nil
		for _, x := range s.saved {
			s.places[x.index] = x.place
		}
		s.Events, s.ReadsState, s.Conditional, s.Compares = s.Events[:events], readState, conditional, compares
		s.Swaps = swaps
	}
	clear(s.saved)
	s.scripted, s.saved = false, s.saved[:0]
}

// isNewLock reports whether a key that the operation has created may be a lock: the operation had found it absent, and
// has given it a TTL.
func (x *place) isNewLock(now int64) bool {
	return x.foundAbsent && x.row.ExpiresAt() > now && !isCounter(x.row)
}

// NeedsMajority reports whether the conditional write that has run on a Space must be refused if the owners cannot vote
// on it. A deletion need not. Neither need a script that leaves only counters, as the first call of a rate limiter
// does: each side of a network partition may count alone.
func (s *Space) NeedsMajority() bool {
	uncounted := func(x place) bool { return x.written && !isCounter(x.row) }
	onlyCounts := s.attempts > 0 && !slices.ContainsFunc(s.places, uncounted)
	return s.Swaps || !s.Removes() && !onlyCounts
}

// protect keeps the running attempt, if any, from changing in place what a rollback would restore.
func (s *Space) protect(x *place) {
	if s.scripted && x.savedIn != s.attempts {
		x.draft.share()
	}
}

// save records a key's state before a write, if that is the running attempt's first write to it.
func (s *Space) save(x *place) {
	if s.scripted && x.savedIn != s.attempts {
		s.saved = append(s.saved, savedPlace{x.index, *x})
		x.savedIn = s.attempts
	}
}
