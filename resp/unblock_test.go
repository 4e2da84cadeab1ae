package resp

import (
	"testing"

	"shoal/internal/wire"
)

// pendingTurn is a wait whose turn has been given, but not yet taken by the client's goroutine.
type pendingTurn struct{ turns chan wire.Turn }

func (p pendingTurn) Turns() <-chan wire.Turn { return p.turns }
func (p pendingTurn) HasTurn() bool           { return true }
func (p pendingTurn) Missed(int, bool)        {}
func (p pendingTurn) Leave() bool             { return false }

// Go chooses at random between the turn and the interrupt, so the test is repeated.
func TestAnInterruptedClientDoesNotUseAPendingTurn(t *testing.T) {
	s := &Server{clients: &clientRegistry{}}
	pop := func(int) wire.Result {
		t.Fatal("the client has run its command")
		return wire.Result{}
	}
	for range 64 {
		waiting := pendingTurn{make(chan wire.Turn, 1)}
		waiting.turns <- wire.Turn{ClientRuns: true}
		b := &blockedWait{interrupts: make(chan unblockReason, 1)}
		b.interrupt(byError)
		var r wire.Result
		if why := awaitTurn(s, &Conn{}, waiting, 0, b, pop, &r); why != byError || r.Err != errUnblocked {
			t.Fatalf("the wait has ended for reason %d, with the error %q", why, r.Err)
		}
	}
}
