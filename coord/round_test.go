package coord

import (
	"testing"

	"shoal/ring"
)

func TestTheStateOfAWriteRound(t *testing.T) {
	hint := func(at int, s fallbackState) []fallback { return []fallback{{node: 9, position: at, state: s}} }
	for _, c := range []struct {
		name                   string
		acked, asked, required ownerSet
		fallbacks              []fallback
		conflict               bool
		want                   roundState
	}{
		{name: "two copies", acked: 0b011, want: roundReached},
		{name: "two copies despite a conflict", acked: 0b011, conflict: true, want: roundReached},
		{name: "a copy and an open request", acked: 0b001, asked: 0b010, want: roundWaiting},
		{name: "a required owner is missing", acked: 0b110, asked: 0b001, required: 0b001, want: roundWaiting},
		{name: "a copy and a hint", acked: 0b001, fallbacks: hint(1, fallbackHolds), want: roundReached},
		{name: "a copy and an open hint", acked: 0b001, fallbacks: hint(1, fallbackAsked), want: roundWaiting},
		{name: "a refused hint", acked: 0b001, fallbacks: hint(1, fallbackDone), want: roundFailed},
		{name: "a hint for an owner with a copy", acked: 0b001, fallbacks: hint(0, fallbackHolds), want: roundFailed},
		{name: "nobody is left", acked: 0b001, want: roundFailed},
		{name: "a lost vote", acked: 0b001, conflict: true, want: roundConflict},
	} {
		r := writeRound{
			round: round{need: 2, asked: c.asked, fallbacks: c.fallbacks},
			acked: c.acked, required: c.required, conflict: c.conflict,
		}
		if got := r.state(); got != c.want {
			t.Errorf("%s: state %d, want %d", c.name, got, c.want)
		}
	}
}

func TestAWriteRoundCountsOnlyCurrentOwners(t *testing.T) {
	r := writeRound{
		round: round{need: 2, asked: 0b100, refused: 0b010, fallbacks: []fallback{{9, 1, fallbackHolds}}},
		acked: 0b001,
	}
	r.remap([]ring.NodeID{1, 2, 3}, []ring.NodeID{3, 4, 2})
	if r.held() != 0 || r.open() != 0b001 || !r.untried(2) {
		t.Fatalf("held %03b, open %03b, refused %03b", r.held(), r.open(), r.refused)
	}
}

func TestAReadRoundCountsOnlyOwnersThatAreInSync(t *testing.T) {
	r := readRound{round: round{need: 2}}
	r.answer(0, true)
	r.answer(1, false)
	if r.reached() || r.missing() != 1 || r.untried(1) {
		t.Fatalf("reached %v, %d missing", r.reached(), r.missing())
	}
	r.answer(2, true)
	if !r.reached() {
		t.Fatal("two owners that are in sync are no quorum")
	}
}
