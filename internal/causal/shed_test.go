package causal

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// expiringHash returns a hash of some of the first dots of two actors, with a TTL version whose deadline is 1000.
func expiringHash(t *rapid.T) (row Row) {
	for seq := range uint64(rapid.IntRange(2, 12).Draw(t, "fields")) {
		dot := Dot{Actor(rapid.IntRange(1, 2).Draw(t, "actor")), 2*seq + uint64(rapid.IntRange(1, 2).Draw(t, "gap"))}
		payload := ElementPayload(fmt.Append(nil, seq), []byte("value"))
		row = row.Add(Version{Dot: dot, Kind: KindHash, HLC: seq + 1, Expiry: 1000, Payload: payload})
	}
	return withTTL(row, Dot{3, 1}, 1000)
}

func withTTL(row Row, dot Dot, deadline int64) Row {
	v := Version{Dot: dot, HLC: 100 + uint64(dot.Actor)}
	v.AsTTL(deadline, ReachOpen)
	row = row.Add(v)
	row.ApplyNewestTTL()
	return row
}

// If the row that removes the TTL holds every element, shedding changes the result of no merge, in any order.
func TestSheddingLosesNothingThatATTLChangeHolds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		full := expiringHash(t)
		first := full.Versions[0].Dot
		removed := full.Discard(Context{Dots: []Dot{first}}).Add(Version{Dot: Dot{5, 1}})
		persisted := withTTL(full, Dot{4, 1}, 0)
		shed, err := DecodeRow(removed.Shed().Append(nil))
		if err != nil || len(shed.Versions) > 3 || !Same(shed.Unpacked(), removed) || shed.Visible(0) != nil {
			t.Fatalf("%v is shed to %v: %v", removed, shed, err)
		}
		want := Merge(removed, persisted).Append(nil)
		r := Replica{Clock: ClockOf(append(dotsOf(full.Versions), Dot{5, 1}))}
		for i, got := range []Row{
			Merge(shed, persisted), Merge(persisted, shed), Merge(Merge(shed, full), persisted),
			Merge(Merge(persisted, full.Shed()), shed), r.Admit(shed, persisted).Row,
		} {
			if string(got.Append(nil)) != string(want) || got.NeedsBurial() {
				t.Fatalf("merge %d is %v", i, got)
			}
		}
		lasting := Row{Versions: withoutTTL(full.Versions[:1]), Vector: Vector{first}}
		if got := Merge(lasting, full.Shed()); got.Visible(1000) != nil {
			t.Fatalf("a value from before the TTL outlives it: %v", got)
		}
		if a := r.Admit(shed, full); a.Changed || a.TwoValues || !a.Row.HasShed() {
			t.Fatalf("a late copy makes %+v", a)
		}
	})
}

// A delta has no values for the placeholders, so it needs the full row, unless it is old.
func TestAShedRowLacksWhatADeltaFollows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		full := expiringHash(t)
		shed, r := full.Shed(), Replica{Clock: ClockOf(dotsOf(full.Versions))}
		persisted := withTTL(Row{Vector: full.Vector}, Dot{4, 1}, 0)
		persisted.Delta = &Delta{Kind: KindHash, From: full.Vector}
		if !r.Admit(shed, persisted).Lacks {
			t.Fatal("the delta is merged")
		}
		old := Row{Vector: full.Vector, Delta: persisted.Delta}
		if a := r.Admit(shed, old); a.Lacks || a.Changed || !Same(a.Row, shed) {
			t.Fatalf("an old delta makes %+v", a)
		}
	})
}

// An owner that has shed a string must still tell the others that a concurrent count has expired with it.
func TestAShedStringStillEndsACount(t *testing.T) {
	row := Row{}.
		Add(Version{Dot: Dot{1, 1}, Kind: KindString, HLC: 500 << 16, Expiry: 1000, Payload: []byte("100")}).
		Add(Version{Dot: Dot{2, 1}, Kind: KindCount, HLC: 400 << 16, Flags: countFollows, Payload: []byte{0, 0}})
	for _, row := range []Row{row, row.Shed()} {
		missed, ended := row.CountEndedByString(2000)
		if !ended || missed != (MissedTTL{At: 1000, SetAt: 500 << 16}) {
			t.Errorf("%v: %+v, %v", row, missed, ended)
		}
	}
}
