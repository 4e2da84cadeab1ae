package types

import "github.com/cespare/xxhash/v2"

// Absences lets WATCH notice a key that was missing, and has been created and removed since. Its row may be gone by
// then, so the coordinator remembers the key in memory: WATCH gives it a ticket, and any write takes the ticket away.
//
// A ticket is never issued twice. One that is forgotten, because another node coordinates or too many keys are watched,
// therefore aborts a transaction needlessly, but hides no write. The same holds for two keys with the same hash.
//
// The zero value is ready for use.
type Absences struct {
	last          uint64
	recent, older map[uint64]uint64 // tickets by the hash of their key
}

// maxRecentAbsences is the number of other missing keys that can be watched before a ticket may be forgotten. Tickets
// are never released, so twice as many are kept, in about 5 MB.
const maxRecentAbsences = 1 << 16

// AbsencesFrom returns Absences whose tickets follow last. It is for a coordinator that shares its actor ID with its
// predecessors, and must not repeat their tickets.
func AbsencesFrom(last uint64) Absences { return Absences{last: last} }

// Ticket returns a number that stays the same until the key is written.
func (a *Absences) Ticket(key []byte) uint64 {
	hash := xxhash.Sum64(key)
	ticket, ok := a.recent[hash]
	if ok {
		return ticket
	}
	ticket, ok = a.older[hash]
	if !ok {
		a.last++
		ticket = a.last
	}
	if a.recent == nil || len(a.recent) >= maxRecentAbsences {
		a.recent, a.older = map[uint64]uint64{}, a.recent
	}
	a.recent[hash] = ticket
	return ticket
}

// HasTicket reports whether a write of the key would take a ticket away.
func (a *Absences) HasTicket(key []byte) bool {
	if len(a.recent)+len(a.older) == 0 {
		return false
	}
	hash := xxhash.Sum64(key)
	return a.recent[hash] != 0 || a.older[hash] != 0
}

// Written must be called for every write that the coordinator stores, or marks as processed.
func (a *Absences) Written(key []byte) {
	if len(a.recent)+len(a.older) == 0 {
		return
	}
	hash := xxhash.Sum64(key)
	delete(a.recent, hash)
	delete(a.older, hash)
}

// ShareTickets makes a Space that runs on another goroutine get its tickets within calls of exclusive.
func (s *Space) ShareTickets(exclusive func(f func())) {
	get := s.snapshot.Ticket
	s.snapshot.Ticket = func(key []byte) (ticket uint64) {
		exclusive(func() { ticket = get(key) })
		return ticket
	}
}

// absenceOf returns the state of a missing key, for its Mark. The ticket covers the writes whose keys the coordinator
// has learned. Those that it knows only from another owner's clock may have been to any key of the partition.
func absenceOf(s *Snapshot, stored []byte) uint64 {
	state := combine(uint64(s.Last.Actor), s.Adoptions)
	if s.Ticket != nil {
		state = combine(state, s.Ticket(stored))
	}
	return state
}
