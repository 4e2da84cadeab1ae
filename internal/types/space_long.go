package types

import (
	"math"

	"shoal/internal/carve"
	"shoal/internal/causal"
)

// This file supports a Space that runs for a long time, while its replica goes on.

// Approximate sizes in bytes.
const (
	keyMemory   = 512 // a key of a Space, with its rows but without their values
	eventMemory = 64  // a published message, without its channel and text
)

// Memory estimates the bytes that the Space holds beyond the values that it was given.
func (s *Space) Memory() int64 { return int64(s.grown) + int64(len(s.places))*keyMemory }

// Attempts returns the number of scripts that have run since Begin.
func (s *Space) Attempts() int { return s.attempts }

// Rebase renumbers the Space's writes so that they follow last, the replica's newest dot. The replica may have issued
// dots since Begin, but under the same actor ID, and for none of the Space's keys. hlc is the newest hybrid
// logical clock value that the coordinator has issued.
func (s *Space) Rebase(last causal.Dot, hlc uint64) {
	s.snapshot.HLC = max(s.snapshot.HLC, hlc)
	if last == s.last {
		return
	}
	next := last
	var dots []causal.Dot
	for i := range s.places {
		if x := &s.places[i]; x.written {
			dots = x.row.Renumber(s.last, &next, dots[:0])
		}
	}
	s.last, s.snapshot.Last = last, next
}

// Fork returns a copy of the rules for another goroutine, with its own memory and random numbers. last is the replica's
// newest dot.
func (r *Rules) Fork(last causal.Dot) Rules {
	fork := *r
	fork.Arena, fork.randomSource = new(causal.Arena), randomSource(r.randomSource.below(math.MaxInt, last))
	fork.Bytes = new(carve.Bytes)
	return fork
}
