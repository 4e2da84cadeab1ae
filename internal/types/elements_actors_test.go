package types

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
)

// A coordinator takes a new actor ID at each start. A large collection stays large however many actors write to it.
func TestALargeCollectionOfManyActorsIsReadAgain(t *testing.T) {
	s := newStore(t)
	s.large = true
	for i := range 1100 {
		s.r.ActorID, s.r.Seq = causal.Actor(i+1), 0
		s.do("hset", "k", "f", fmt.Sprint(i))
	}
	row, err := causal.DecodeRow(s.rows["k"].Append(nil))
	if err != nil || !causal.Same(row, s.rows["k"]) {
		t.Fatalf("it is not what was written: %v", err)
	}
}
