package member

import (
	"errors"
	"testing"

	"shoal/ring"
)

func TestOnlyAStoppedMemberIsReplaced(t *testing.T) {
	newcomer := named(peer)
	newcomer.ID = 9
	for _, c := range []struct {
		name             string
		n                int
		found            Probe
		linked           bool
		granted, refused bool
	}{
		{name: "alive", found: Probe{Alive: true}, refused: true},
		{name: "silent"},
		{name: "still connected", found: Probe{Vacant: true}, linked: true},
		{name: "another N", n: 5, found: Probe{Vacant: true}, refused: true},
		{name: "gone", n: 3, found: Probe{Vacant: true}, granted: true},
	} {
		b := newFixture(t).withThreeMembers(t)
		if c.linked {
			b.Up(b.now, peer, 5, ring.LatestLevel)
		}
		next, err := b.Roster.Successor(b.now, b.Map(), JoinRequest{Member: newcomer, N: c.n}, c.found)
		if (err == nil) != c.granted || errors.As(err, new(Refusal)) != c.refused {
			t.Fatalf("%s: %v", c.name, err)
		}
		if c.granted {
			b.Roster.install(b.now, b.Map(), next)
			if next.Knows(peer) || !b.Roster.Replaces(newcomer.ID) || b.Roster.Replaces(other) {
				t.Fatalf("%s: the members are %v", c.name, next.Members)
			}
		}
	}
}

func TestAMemberIsAwayAfterAWhileWithoutAConnection(t *testing.T) {
	b := newFixture(t).withThreeMembers(t)
	b.Up(b.now, peer, 5, ring.LatestLevel)
	later := b.now + b.cfg.AwayAfter + 1
	if b.Roster.Away(later, self) || b.Roster.Away(later, peer) || !b.Roster.Away(later, other) {
		t.Fatal("the member that was never met is not the only one that is away")
	}
	b.Down(later, peer)
	if b.Roster.Away(later+1, peer) || !b.Roster.Away(later+b.cfg.AwayAfter+1, peer) {
		t.Fatal("the while is not counted from the end of the connection")
	}
}
