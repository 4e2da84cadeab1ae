package main

import "shoal/internal/tool/refusal"

// outcome is what is known of a write.
type outcome byte

// The outcomes. The zero value is unknown, as a write is from when it is sent until it is answered.
const (
	unknown      outcome = iota // it may be applied or not, now or later
	acknowledged                // and says so
	refused                     // with an error that promises that nothing was written anywhere, or never sent
)

func (o outcome) String() string {
	return [...]string{"unknown", "acknowledged", "refused"}[o]
}

// outcomeOf reads an answer. Only what the server said can be a refusal, and a connection that was never made.
func outcomeOf(err error) outcome {
	if err == nil {
		return acknowledged
	}
	if refusal.Is(err) || refusal.Unsent(err) {
		return refused
	}
	return unknown
}

// score counts outcomes.
type score [3]int64

func (s score) total() int64 { return s[unknown] + s[acknowledged] + s[refused] }
